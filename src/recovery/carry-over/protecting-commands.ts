/**
 * Collects the commands that protect customers and the shop after a restore: erased customers stay erased, revoked keys stay
 * revoked, refused payments stay refused, and the access settings stay. They come from a given-up history.
 * A history is *given up* if the restored market goes on without what it did after the *fork*, the last
 * change that both have. `newest` is that history's last readable state, and `atRestorePoint` is the state that is restored.
 * The log holds commands, in entries that have an *index*. The *feed* holds their changes, by each command's *position*.
 */

import { readChangeRow, schema } from "../../app/schema.ts";
import { type Position, position } from "../../lib/units.ts";
import type { AnyChange } from "../../market/changes/change.ts";
import { personalRowOf, withoutCustomer } from "../../market/changes/erased-rows.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { RewindFork } from "../../market/core/feature.ts";
import { isHidden } from "../../market/items/item-table.ts";
import type { Market } from "../../market/state/market.ts";
import { readEntriesAfter } from "../../storage/archive/reading/later-entries.ts";
import { readChangePages, readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import type { ArchivedMarket, ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import { decodeRange } from "../../storage/store/row-ranges.ts";
import { applyAllOrFail } from "./apply-to-restored.ts";
import type { ComparedStates, Fork } from "./fork.ts";
import { createAdmissionCheck } from "./past-access.ts";
import { createRefusedErasureCheck } from "./refused-erasures.ts";

/** Each feature's hooks for a restore, which features call a *rewind*. `Feature.rewind` has their contracts. */
const restoreHooks = schema.features.flatMap(({ rewind }) => rewind ?? []);
/** A *final* change is one that a restore must not undo. So far, these are the refusals of payments. */
const finalChangeHandlers = new Map(
  restoreHooks.flatMap(({ final = [] }) => final.map((each) => [each.change.name, each])),
);

/** Receives the changes and commands that a restore drops, oldest first. */
export interface DroppedHistorySink {
  /** Receives one page of the dropped changes, encoded as in `ChangesPage`. */
  changes(rows: Uint8Array): void;
  /**
   * Receives a client's command that does not appear in the change feed. `isReplayed` is false if the command comes
   * after a damaged part of the archive.
   */
  command(command: AnyCommand, atMs: number, isReplayed: boolean): void;
  /** Called last, while `directory` still holds a closed database with the history's newest state. */
  finish(directory: string, forkPosition: Position): void;
}

/** Returns the commands that give the restored `market` the access settings, keys and webhooks of the state `newest`. */
export const collectAccessCommands = (market: Market, newest: Market, fork?: RewindFork): AnyCommand[] =>
  restoreHooks.flatMap(({ carryOver }) => carryOver?.(market, newest, fork) ?? []);

/** Returns the commands that repeat `command` in `market`. So far, only an erasure has any. */
const commandsToRepeat = (market: Market, command: AnyCommand, fork?: RewindFork): readonly AnyCommand[] =>
  restoreHooks.flatMap(({ repeat }) => repeat?.(market, command, fork) ?? []);

/**
 * Reads the given-up history's log and feed once each, for three purposes:
 * - It returns the `commands` that repeat erasures and refused payments. `hasLogGap` says that some may be missing.
 * - It passes to `dropped` what the restored market will lack.
 * - If damage stopped the replay, it applies the erasures after the damage to `newest`, whose orders `dropped` will list.
 *
 * `fork` is given only if the histories differ before the restore point. Otherwise `forkPosition` is the restore point's.
 */
export async function scanGivenUpHistory(
  archive: ArchivedMarket,
  { atRestorePoint, newest, forkPosition }: ComparedStates,
  dropped: DroppedHistorySink | undefined,
  fork?: Fork & RewindFork,
): Promise<{ readonly commands: readonly AnyCommand[]; readonly hasLogGap: boolean }> {
  const { market } = atRestorePoint;
  // Applying erasures advances `newest`, so note where its replay ended.
  const [lastReplayedIndex, lastReplayedPosition] = [newest.last.index, newest.market.position];
  const wasAdmitted = createAdmissionCheck(market, newest);
  const isRefusedErasure = createRefusedErasureCheck(newest, forkPosition);
  let commandPosition: number = market.position;
  const commands: AnyCommand[] = [];
  // A command whose effect the restore keeps is not listed as dropped. But with a `fork`, its ids may mean something else.
  const isEffectKept = (command: AnyCommand): boolean =>
    !fork && restoreHooks.some(({ keeps }) => keeps?.(market, command));
  let hasLogGap = false;
  for await (const entry of readEntriesAfter(archive, (fork ?? atRestorePoint.last).index)) {
    if ("missing" in entry) {
      hasLogGap = true;
      continue;
    }
    const isReplayed = entry.index <= lastReplayedIndex;
    for (const command of entry.commands) {
      commandPosition++;
      // `commandPosition` and `wasAdmitted` hold only along an unbroken replay from the restore point. Elsewhere, repeat
      // even an erasure that access control may have refused: that is safer than bringing erased data back.
      const canCheckAccess = !hasLogGap && isReplayed && !fork;
      for (const repeated of commandsToRepeat(market, command, fork)) {
        if (await isRefusedErasure(command, entry)) continue;
        if (!canCheckAccess || (await wasAdmitted(command, commandPosition))) commands.push(repeated);
      }
      if (!isReplayed) await applyAllOrFail(newest, commandsToRepeat(newest.market, command));
      const { from, changes: possibleChanges } = schema.kindOf(command);
      if (from !== "client") continue;
      const neverAppearsInFeed = possibleChanges.length === 0;
      const isDroppedOutsideFeed = !isReplayed || (neverAppearsInFeed && !isEffectKept(command));
      if (isDroppedOutsideFeed) dropped?.command(command, entry.at, isReplayed);
    }
  }
  // The refusals of payments come last, so that the erasures above do not affect the rows that the refusals create.
  for await (const rows of readChangePages(newest.store, {
    after: forkPosition,
    through: lastReplayedPosition,
  })) {
    dropped?.changes(rows);
    const changes = [...decodeRange(rows, readChangeRow)].flatMap((row) => row.changes);
    commands.push(...(await commandsForFinalChanges(atRestorePoint, changes)));
  }
  return { commands, hasLogGap };
}

/** The names of the items that are visible at the restore point, and hidden in the newest state. */
export const itemsHiddenLater = ({ atRestorePoint, newest }: ComparedStates): readonly string[] =>
  atRestorePoint.market.items.flatMap((item, i) => {
    const later = newest.market.items[i];
    return item && later && isHidden(later) && !isHidden(item) ? [item.name] : [];
  });

/** Collects only the refusals of payments after the fork. No erasures are read here, so the refusals omit the customer. */
export async function collectPaymentRefusals(states: ComparedStates): Promise<readonly AnyCommand[]> {
  const commands: AnyCommand[] = [];
  for await (const { changes } of readChangesAfter(states.newest, states.forkPosition))
    commands.push(...(await commandsForFinalChanges(states.atRestorePoint, changes.map(anonymizeChange))));
  return commands;
}

function anonymizeChange(change: AnyChange): AnyChange {
  const row = personalRowOf(schema, change);
  if (row === undefined) return change;
  return { ...change, [schema.personalField(change) as string]: withoutCustomer(row) };
}

/** Returns a command that repeats each final change among `changes`, unless `restored` already has that change. */
async function commandsForFinalChanges(restored: ReplayedMarket, changes: readonly AnyChange[]) {
  const commands: AnyCommand[] = [];
  for (const change of changes) {
    const handler = finalChangeHandlers.get(change.kind);
    if (handler === undefined) continue;
    const key = handler.change.key?.(change);
    const existing: AnyChange[] = [];
    if (key !== undefined)
      for await (const row of readChangesAfter(restored, position(0), { key })) existing.push(...row.changes);
    const command = handler.keep(change, existing);
    if (command !== undefined) commands.push(command);
  }
  return commands;
}
