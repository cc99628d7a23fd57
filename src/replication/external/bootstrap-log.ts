/**
 * Creates a market's log on an external engine (etcd or PostgreSQL). Only the first `up` and `restore` do this. A
 * replica never does, because it cannot tell a new engine from one that has lost its data.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { OperatingFailure } from "../../lib/failure.ts";
import { logIndex, term } from "../../lib/units.ts";
import type { EntryId } from "../log/port.ts";
import type { Engine, LogRecord } from "./port/engine.ts";
import { engineTimes } from "./port/engine-times.ts";

/** Some of the engine's machines may be down: each attempt asks another one. */
const attemptsMax = 20;

const emptyLogBase: EntryId = { index: logIndex(0), term: term(0) };

/**
 * Creates the log, which continues after `base`, an entry that the members' stores include. An existing log that never
 * had a leader is left over from an interrupted creation, and is replaced. Throws `OperatingFailure("wrong-data")` if
 * any other log exists.
 */
export async function bootstrapLog(
  engine: Engine,
  cluster: string,
  base: EntryId = emptyLogBase,
): Promise<void> {
  const record: Omit<LogRecord, "sequence"> = {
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
  };
  for (let left = attemptsMax; ; left--) {
    try {
      const stored = await engine.read();
      // An earlier attempt wrote the record, but its response was lost.
      if (stored?.cluster === cluster) return;
      if (stored !== undefined && stored.incarnation !== 0)
        throw new OperatingFailure("wrong-data", "There is a log with this name on the engine already.");
      if (await engine.write({ ...record, sequence: (stored?.sequence ?? 0) + 1 }, undefined)) return;
    } catch (error) {
      if (error instanceof OperatingFailure || left <= 1) throw error;
      await sleep(engineTimes.retryMs);
    }
  }
}
