/** Runs Bazaar's production front-end, catalog and replicas in the playground. */
import { present } from "../../../src/lib/assert.ts";
import { startCatalog } from "../../../src/processes/catalog/main.ts";
import { startFrontend } from "../../../src/processes/frontend/main.ts";
import { formatReplica } from "../../../src/processes/replica/format-replica.ts";
import { startOrderReplica } from "../../../src/processes/replica/main.ts";
import type { ProcessEvent, ProcessHost, RunningProcess } from "../../../src/protocol/process.ts";
import { leaseTimes } from "../../../src/replication/raft/lease-times.ts";
import { watchEntries } from "../../sim/modules/apply.ts";
import { currentMachine } from "../../sim/modules/clock.ts";
import { leasedReadsByMachine } from "../../sim/modules/leased-reads.ts";
import { simulatedClusterName as cluster } from "../../sim/modules/net.ts";
import { raftWatchers } from "../../sim/modules/raft-step.ts";
import type { CacheView, LogView, ProcessName, StockView } from "../protocol.ts";
import { createFrameLabeller } from "./bazaar-frames.ts";
import { narrateEvent, narrateRaftStep } from "./bazaar-narration.ts";
import { BazaarReplica } from "./bazaar-replica.ts";
import {
  aboutMessage,
  type Narrate,
  type Processes,
  type ProcessStatuses,
  type SystemImplementation,
} from "./implementation.ts";
import { addressOf, playgroundMarket, replicaNames, roleOf } from "./shop.ts";
import type { FrameDescription, SentFrame } from "./traffic.ts";

/**
 * The logs are compacted early, because the simulated disks are held in memory. But they keep more than the clock ticks
 * of the longest run, so that those alone never remove an order.
 */
const logSizes = { segmentBytes: 16 * 1024, keptLogBytes: 384 * 1024 } as const;
const replicaAddresses = replicaNames.map(addressOf);

export function createBazaar(processes: Processes, narrate: Narrate): SystemImplementation {
  const frameLabeller = createFrameLabeller();
  const replicas = new Map<string, BazaarReplica>();
  /** The indexes of the entries whose order was refused. */
  const refusedEntries = new Set<number>();
  const startedReplicas = new Set<ProcessName>();
  for (const name of replicaNames)
    replicas.set(name, new BazaarReplica(present(processes.get(name), name).machine));
  raftWatchers.add((raft, input) => {
    const name = currentMachine().name as ProcessName;
    narrateRaftStep(name, replicaOf(name).core, raft, input, narrate);
    replicaOf(name).stepped(raft);
  });
  watchEntries((_commands, position, _time, items) => {
    const stock = items.map(({ name, quantity }) => ({ item: name, quantity }));
    replicaOf(currentMachine().name).applied = { position, stock };
  });

  function replicaOf(name: string): BazaarReplica {
    return present(replicas.get(name), name);
  }

  return {
    title: "Bazaar",
    engine: "embedded",
    async format(): Promise<void> {
      for (const name of replicaNames) {
        const { disk } = replicaOf(name);
        const { machine } = disk.times;
        const { schedule } = machine;
        const identity = {
          cluster,
          replica: addressOf(name).id,
          bootstrapIds: replicaAddresses.map(({ id }) => id),
        };
        disk.runProcess(() => formatReplica(disk.directory, identity, logSizes.segmentBytes));
        while (machine.isRunning) await schedule.run(schedule.now + 10);
      }
    },

    start(name: ProcessName, host: ProcessHost): Promise<RunningProcess> {
      const listen = addressOf(name);
      const common = { name, id: listen.id, cluster, orders: replicaAddresses };
      const role = roleOf(name);
      if (role === "catalog") return startCatalog({ role, ...common, listen }, host);
      if (role === "frontend") {
        const catalogs = [addressOf("catalog-1")];
        return startFrontend(
          { role, ...common, listen, catalogs, market: playgroundMarket, secret: "5a".repeat(32) },
          host,
        );
      }
      const { disk } = replicaOf(name);
      const isCommonStart = !startedReplicas.has(name);
      startedReplicas.add(name);
      disk.start();
      return startOrderReplica(
        {
          role,
          ...common,
          ...logSizes,
          directory: disk.directory,
          isCommonStart,
          market: playgroundMarket,
          skipsScrubs: true,
        },
        host,
      );
    },

    exited(name: ProcessName): void {
      replicas.get(name)?.exited();
    },

    wipe(name: ProcessName): void {
      replicas.get(name)?.wipe();
    },

    describeFrame(frame: SentFrame): FrameDescription {
      const description = frameLabeller.describe(frame);
      const { from } = frame;
      if (description.role === "invalidation" && from !== "buyers")
        narrate(`${from} tells the front-end to drop the item from its cache.`, {
          ...aboutMessage(from, "frontend-1"),
          part: "cache",
        });
      return description;
    },

    emitted(name: ProcessName, event: ProcessEvent): void {
      const { machine } = present(processes.get(name), name);
      const isChangingLeader = leasedReadsByMachine.get(machine)?.isChangingLeader ?? false;
      if (event.kind === "entry-applied" && event.outcome !== "replayed" && event.order === undefined)
        refusedEntries.add(event.entry);
      narrateEvent({ name, replica: replicas.get(name), isChangingLeader }, event, narrate);
    },

    /**
     * Returns the replica that claims leadership in the highest term. A leader that was paused or cut off may still claim
     * it in an older one.
     */
    leader(statuses: ProcessStatuses): ProcessName | undefined {
      const leaders = replicaNames
        .map((name) => ({ name, term: 0, ...statuses.get(name) }))
        .filter(({ state }) => state === "leader");
      return leaders.sort((a, b) => b.term - a.term)[0]?.name;
    },

    cache(): CacheView {
      const { machine, isReady } = present(processes.get("frontend-1"), "the front-end");
      const reads = isReady ? leasedReadsByMachine.get(machine) : undefined;
      const rows = playgroundMarket.items.flatMap((_, i) => reads?.cache.find(i + 1)?.content?.rows ?? []);
      const lengthMs = leaseTimes.leaseMs;
      let leftMs = 0;
      while (leftMs < lengthMs && reads?.holds(machine.clock + leftMs)) leftMs++;
      return {
        items: rows.map(({ name, quantity }) => ({ item: name, quantity })),
        lease: { leftMs, lengthMs },
      };
    },

    log(process: ProcessName): LogView {
      const view = replicaOf(process).view();
      const entries = view.entries.map((row) =>
        row.isCommitted && row.requests.length === 1 && refusedEntries.has(row.index)
          ? { ...row, isRefused: true }
          : row,
      );
      return { process, ...view, entries };
    },

    stock(): readonly StockView[] {
      const applied = [...replicas.values()].flatMap(({ applied }) => applied ?? []);
      return applied.sort((a, b) => b.position - a.position)[0]?.stock ?? [];
    },
  };
}
