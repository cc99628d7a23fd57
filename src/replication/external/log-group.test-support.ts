/**
 * Runs three `EngineLog` replicas that share one engine (etcd, PostgreSQL or in-memory), for the log conformance tests.
 */
import assert from "node:assert/strict";
import { seededRandom } from "../../lib/random.ts";
import { logIndex, replicaId, term } from "../../lib/units.ts";
import type { LogGroup } from "../log/group.test-support.ts";
import { bootstrapLog } from "./bootstrap-log.ts";
import { EngineLog } from "./engine-log.ts";
import type { Engine } from "./port/engine.ts";

export interface CuttableEngine {
  readonly engine: Engine;
  /** Cuts the connection: no further request reaches the engine, as if the process had died. */
  readonly cut: () => void;
}

const replicaIds = [1, 2, 3].map(replicaId);
const cluster = "test";
let lastIncarnation = 0;

export async function openLogGroup(connect: () => CuttableEngine): Promise<LogGroup> {
  const up = new Map<number, { readonly log: EngineLog; readonly cut: () => void }>();
  const start = async (id: (typeof replicaIds)[number]): Promise<void> => {
    const { engine, cut } = connect();
    const options = {
      engine,
      id,
      incarnation: ++lastIncarnation,
      applied: { index: logIndex(0), term: term(0) },
      members: replicaIds,
      keptBytes: 0,
      random: seededRandom(lastIncarnation),
      onEvent: () => {},
      cluster,
      fitness: () => "fit" as const,
      onWentBack: () => assert.fail("the external log engine unexpectedly reverted to an earlier state"),
    };
    let log: EngineLog | undefined;
    // Keep trying to open the log, because the test's engine may lose responses.
    while (log === undefined) log = await EngineLog.open(options).catch(() => undefined);
    up.set(id, { log, cut });
  };
  const { engine: bootstrapper } = connect();
  await bootstrapLog(bootstrapper, cluster);
  await bootstrapper.close();
  for (const id of replicaIds) await start(id);
  return {
    members: () => [...up.values()].map(({ log }) => log),
    leader: () => [...up.values()].find(({ log }) => log.leadership.leading)?.log,
    crash: async (member) => {
      for (const [id, { log, cut }] of up) {
        if (log !== member) continue;
        up.delete(id);
        cut();
        await log.close();
      }
    },
    restart: async () => {
      for (const id of replicaIds) if (!up.has(id)) await start(id);
    },
    close: async () => {
      await Promise.all([...up.values()].map(({ log }) => log.close()));
    },
  };
}
