/**
 * Keeps a restore from carrying over an erasure that was refused because of an unfinished order or hold. The log has refused
 * commands too, without their outcome. The feed has the erasures that took effect, with the time of their log entry.
 */
import type { Command } from "../../app/schema.ts";
import type { Position } from "../../lib/units.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import { readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";

interface RecordedErasure {
  readonly at: number;
  readonly orders: readonly number[];
  readonly changes: readonly number[];
}

async function readErasures(newest: ReplayedMarket, after: Position): Promise<readonly RecordedErasure[]> {
  const found: RecordedErasure[] = [];
  for await (const { at, changes } of readChangesAfter(newest, after))
    for (const change of changes) if (change.kind === "customer-erased") found.push({ ...change, at });
  return found;
}

/**
 * Returns a function that tells whether a command after `forkPosition` is a conditional erasure that erased nothing.
 * Beyond the end of `newest` the outcome is not known, and the answer is false.
 */
export function createRefusedErasureCheck(
  newest: ReplayedMarket,
  forkPosition: Position,
): (command: AnyCommand, entry: { readonly index: number; readonly at: number }) => Promise<boolean> {
  const lastReplayedIndex = newest.last.index;
  let erasuresByTime: ReadonlyMap<number, readonly RecordedErasure[]> | undefined;
  return async (given, entry) => {
    const command = given as Command;
    if (command.kind !== "forget-customer" || !command.ifFinished || entry.index > lastReplayedIndex)
      return false;
    if (command.orders.length + command.changes.length === 0) return false;
    erasuresByTime ??= Map.groupBy(await readErasures(newest, forkPosition), ({ at }) => at);
    const [orders, changes] = [new Set<number>(command.orders), new Set<number>(command.changes)];
    // Several erasures can have the same time, so the rows must match too.
    const isItsRecord = (erased: RecordedErasure): boolean =>
      erased.orders.length + erased.changes.length > 0 &&
      erased.orders.every((number) => orders.has(number)) &&
      erased.changes.every((position) => changes.has(position));
    return !erasuresByTime.get(entry.at)?.some(isItsRecord);
  };
}
