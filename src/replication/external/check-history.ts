/** Whether the log on the engine is the one that a member has followed so far. */
import { logIndex, type Term } from "../../lib/units.ts";
import { LostLog } from "../log/lost-log.ts";
import type { EntryId } from "../log/port.ts";
import { type Engine, type LogRecord, lastIndexOf } from "./port/engine.ts";

const possibleCausesText =
  "The engine has lost data or was restored from a backup, or its address names another log.";
const divergedAdvice =
  "Other replicas have continued on it, so each side may have orders that the other lacks: compare `bazaar export NAME` of both.";

export const isOtherMarketsLog = (record: LogRecord, cluster: string): boolean =>
  (record.cluster ?? cluster) !== cluster;

/**
 * Returns the engine's log record. Throws `LostLog` unless the engine's log continues the log that the store has
 * applied up to `applied`. Any other error means that the check was inconclusive.
 */
export async function checkHistory(engine: Engine, cluster: string, applied: EntryId): Promise<LogRecord> {
  const record = await engine.read();
  if (record === undefined) throw new LostLog(`The log on the engine is gone. ${possibleCausesText}`);
  if (isOtherMarketsLog(record, cluster))
    throw new LostLog(`The log on the engine is that of another market. ${possibleCausesText}`);
  const { index } = applied;
  const { base, last } = record;
  if (index < base.index || index === 0) return record;
  const which = `entry ${index}, which this replica has applied. ${possibleCausesText}`;
  if (index > last) throw new LostLog(`The log on the engine ends before ${which}`);
  const found = index === base.index ? base.term : await termAt(engine, index);
  if (found !== applied.term)
    throw new LostLog(`The log on the engine differs at ${which} ${divergedAdvice}`);
  return record;
}

async function termAt(engine: Engine, index: number): Promise<Term> {
  const [chunk] = await engine.chunks(logIndex(index - 1), 1);
  if (chunk !== undefined && chunk.first <= index && lastIndexOf(chunk) >= index) return chunk.term;
  // The engine node that answered may not have the entry yet, or the leader has just removed it.
  throw new Error(`entry ${index} of the log cannot be read from the engine yet`);
}
