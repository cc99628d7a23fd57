/**
 * Runs Bazaar's production front-end, catalog and replicas in the playground, and turns their events into captions for
 * learners.
 */
import { present } from "../../../src/lib/assert.ts";
import { startCatalog } from "../../../src/processes/catalog/main.ts";
import { startFrontend } from "../../../src/processes/frontend/main.ts";
import { formatReplica } from "../../../src/processes/replica/format-replica.ts";
import { startOrderReplica } from "../../../src/processes/replica/main.ts";
import type { ProcessEvent, ProcessHost, RunningProcess } from "../../../src/protocol/process.ts";
import { formatEntryRange } from "../../../src/protocol/process-events.ts";
import { leaseTimes } from "../../../src/replication/raft/lease-times.ts";
import { SimDisk } from "../../sim/machines/disk.ts";
import { watchEntries } from "../../sim/modules/apply.ts";
import { leasedReadsByMachine } from "../../sim/modules/leased-reads.ts";
import { simulatedClusterName as cluster } from "../../sim/modules/net.ts";
import { mount } from "../../sim/modules/replica-disk.ts";
import type { CacheView, EntryView, ProcessName, StockView } from "../protocol.ts";
import { BazaarFrameLabeller } from "./bazaar-frames.ts";
import { createLogViewer } from "./bazaar-log.ts";
import type { Narrate, Processes, ProcessStatuses, SystemImplementation } from "./implementation.ts";
import { addressOf, playgroundMarket, replicaNames, roleOf } from "./shop.ts";
import type { FrameDescription, SentFrame } from "./traffic.ts";

/** Small log limits, so that the logs are compacted early: the simulated disks are held in memory. */
const logSizes = { segmentBytes: 16 * 1024, keptLogBytes: 16 * 1024 } as const;
const replicaAddresses = replicaNames.map(addressOf);

export class Bazaar implements SystemImplementation {
  readonly engine = "embedded";
  readonly #processes: Processes;
  readonly #narrate: Narrate;
  readonly #frameLabeller = new BazaarFrameLabeller();
  readonly #replicas = new Map<ProcessName, { disk: SimDisk; entries(): readonly EntryView[] }>();
  readonly #startedReplicas = new Set<ProcessName>();
  /** The stock after the newest entry that any replica has applied. */
  #newestStock = { position: 0, stock: [] as readonly StockView[] };

  constructor(processes: Processes, narrate: Narrate) {
    this.#processes = processes;
    this.#narrate = narrate;
    for (const name of replicaNames) {
      const disk = new SimDisk(processes[name].machine, `/${name}`);
      Object.assign(disk.times.latency, { syncMs: 1, stallChance: 0 });
      mount(disk);
      this.#replicas.set(name, { disk, entries: createLogViewer(disk) });
    }
    watchEntries((_commands, position, _time, items) => {
      if (position > this.#newestStock.position)
        this.#newestStock = {
          position,
          stock: items.map(({ name, quantity }) => ({ item: name, quantity })),
        };
    });
  }

  async format(): Promise<void> {
    for (const [name, { disk }] of this.#replicas) {
      const { machine } = this.#processes[name];
      const { schedule } = machine;
      const identity = {
        cluster,
        replica: addressOf(name).id,
        bootstrapIds: replicaAddresses.map(({ id }) => id),
      };
      machine.startProcess();
      disk.start();
      schedule.runOn(machine, 0, "input", () => {
        formatReplica(disk.directory, identity, logSizes.segmentBytes).then(
          () => machine.endProcess(),
          (error) => schedule.fail(error),
        );
      });
      while (machine.isRunning) await schedule.run(schedule.now + 10);
      disk.die();
    }
  }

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
    const { disk } = present(this.#replicas.get(name), name);
    const isCommonStart = !this.#startedReplicas.has(name);
    this.#startedReplicas.add(name);
    disk.start();
    return startOrderReplica(
      { role, ...common, ...logSizes, directory: disk.directory, isCommonStart, market: playgroundMarket },
      host,
    );
  }

  exited(name: ProcessName): void {
    this.#replicas.get(name)?.disk.die();
  }

  wipe(name: ProcessName): void {
    this.#replicas.get(name)?.disk.loseEverything();
  }

  describe(frame: SentFrame): FrameDescription {
    const description = this.#frameLabeller.describe(frame);
    if (description.role === "invalidation")
      this.#narrate(`${frame.from} tells the front-end to drop the item from its cache.`, "cache");
    return description;
  }

  emitted(name: ProcessName, event: ProcessEvent): void {
    const sentence = captionForEvent(name, event);
    if (sentence !== undefined) this.#narrate(sentence);
    const cacheSentence = cacheCaptionForEvent(event);
    if (cacheSentence !== undefined) this.#narrate(cacheSentence, "cache");
  }

  /**
   * Returns the replica that claims leadership in the highest term. A leader that was paused or cut off may still claim
   * it in an older one.
   */
  leader(statuses: ProcessStatuses): ProcessName | undefined {
    const leaders = replicaNames
      .map((name) => ({ name, term: 0, ...statuses.get(name) }))
      .filter(({ state }) => state === "leader");
    return leaders.sort((a, b) => b.term - a.term)[0]?.name;
  }

  cache(): CacheView {
    const { machine, isReady } = this.#processes["frontend-1"];
    const reads = isReady ? leasedReadsByMachine.get(machine) : undefined;
    const rows = playgroundMarket.items.flatMap((_, i) => reads?.cache.find(i + 1)?.content?.rows ?? []);
    const lengthMs = leaseTimes.leaseMs;
    let leftMs = 0;
    while (leftMs < lengthMs && reads?.holds(machine.clock + leftMs)) leftMs++;
    return {
      items: rows.map(({ name, quantity }) => ({ item: name, quantity })),
      lease: { leftMs, lengthMs },
    };
  }

  entries(name: ProcessName): readonly EntryView[] {
    return present(this.#replicas.get(name), name).entries();
  }

  stock(): readonly StockView[] {
    return this.#newestStock.stock;
  }
}

function captionForEvent(name: ProcessName, event: ProcessEvent): string | undefined {
  switch (event.kind) {
    case "command-sent":
      return event.isRepeated
        ? `The front-end has no reply, so it sends the order again, to ${event.to}, with the same id.`
        : `The front-end gives the order an id, and sends it to the leader, ${event.to}.`;
    case "entry-appended":
      return `${name} writes it to its log as entry ${event.entry}, which takes no stock yet.`;
    case "entry-applied":
      if (event.outcome === "replayed")
        return `${name} finds that an order with this id was already carried out: it repeats the first reply, and takes no stock.`;
      return `The entry is committed, which needs two of the three replicas: ${name} ${
        event.order === undefined
          ? "refuses the order"
          : `takes the stock and records order #${event.order} in one step`
      }.`;
    case "state-changed":
      if (event.state === "leader") return `The replicas elect ${name} as their new leader.`;
      return event.state === "follower" && event.leader !== null
        ? `${name} now follows order-${event.leader}.`
        : undefined;
    case "suffix-truncated":
      return `${name} discards its ${formatEntryRange(event)}, which no majority had accepted, and which never took any stock.`;
    default:
      return undefined;
  }
}

function cacheCaptionForEvent({ kind }: ProcessEvent): string | undefined {
  if (kind === "items-claimed") return "The front-end holds back look-ups of the item that it is ordering.";
  if (kind === "lease-lapsed")
    return "The front-end's lease was not renewed in time, so it empties its cache.";
  return undefined;
}
