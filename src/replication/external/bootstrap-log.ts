/**
 * Creates a market's log in etcd or PostgreSQL. Only a restore and the market's first `bazaar up` do this. A
 * replica never does, because it cannot tell a new server from one that has lost its data.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { OperatingFailure } from "../../lib/failure.ts";
import { logIndex, term } from "../../lib/units.ts";
import type { EntryId } from "../log/port.ts";
import type { Engine, LogRecord } from "./port/engine.ts";
import { engineTimes } from "./port/engine-times.ts";

/**
 * Creating the log is retried, because some etcd or PostgreSQL servers may be down. Each attempt tries another server.
 */
const attemptsMax = 20;

const emptyLogBase: EntryId = { index: logIndex(0), term: term(0) };

export const newLogRecord = (cluster: string, base: EntryId): Omit<LogRecord, "sequence"> => ({
  cluster,
  term: base.term,
  leader: undefined,
  incarnation: 0,
  last: base.index,
  released: base.index,
  leasesEnded: true,
  base,
  bytes: 0,
  baseBytes: 0,
});

/**
 * Creates an empty log in etcd or PostgreSQL. The log continues after `base`, the last entry that the replicas' stores
 * already include.
 *
 * If a log exists but never had a leader, an earlier creation was interrupted, and that log is replaced. Any other
 * existing log causes `OperatingFailure("wrong-data")`.
 */
export async function bootstrapLog(
  engine: Engine,
  cluster: string,
  base: EntryId = emptyLogBase,
): Promise<void> {
  const record = newLogRecord(cluster, base);
  for (let left = attemptsMax; ; left--) {
    try {
      const stored = await engine.read();
      // This market's log already exists: an earlier attempt created it, but the response was lost.
      if (stored?.cluster === cluster) return;
      if (stored !== undefined && stored.incarnation !== 0)
        throw new OperatingFailure(
          "wrong-data",
          "A log with this name already exists in etcd or PostgreSQL. Choose another name in the --log address.",
        );
      if (await engine.write({ ...record, sequence: (stored?.sequence ?? 0) + 1 }, undefined)) return;
    } catch (error) {
      if (error instanceof OperatingFailure || left <= 1) throw error;
      await sleep(engineTimes.retryMs);
    }
  }
}
