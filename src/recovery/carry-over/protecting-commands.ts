/**
 * Carries over what protects the market or its customers: erasures, revocations, access settings and refused payments.
 * Each feature declares these commands in `Feature.rewind`. This module collects them from a given-up history, and
 * applies them, like all other commands of a restore, with the restore as their actor.
 */

import { type Command, readChangeRow, requiredRules, schema } from "../../app/schema.ts";
import { assert } from "../../lib/assert.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { type Position, position } from "../../lib/units.ts";
import type { AnyChange } from "../../market/changes/change.ts";
import { personalRowOf, withoutCustomer } from "../../market/changes/erased-rows.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { RewindFork } from "../../market/core/feature.ts";
import { isHidden } from "../../market/items/item-table.ts";
import type { Market } from "../../market/state/market.ts";
import { accessSince, correctionsSince } from "../../market/versions.ts";
import { restoreActor } from "../../storage/archive/reading/irreversible.ts";
import { readEntriesAfter } from "../../storage/archive/reading/later-entries.ts";
import { readChangePages, readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import {
  type ArchivedMarket,
  appendEntry,
  type ReplayedMarket,
} from "../../storage/archive/reading/replay.ts";
import { decodeRange } from "../../storage/store/row-ranges.ts";
import type { Fork } from "./fork.ts";
import { createAdmissionCheck } from "./past-access.ts";

const featureRestoreHooks = schema.features.flatMap(({ rewind }) => rewind ?? []);
const irreversibleChangeHandlers = new Map(
  featureRestoreHooks.flatMap(({ final = [] }) => final.map((each) => [each.change.name, each])),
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
}

/** Returns the commands that give the restored `market` the access settings, keys and webhooks of the state `end`. */
export const collectAccessCommands = (
  market: Market,
  end: Market,
  fork?: RewindFork,
): readonly AnyCommand[] =>
  featureRestoreHooks.flatMap(({ carryOver }) => carryOver?.(market, end, fork) ?? []);

const commandsToRepeat = (market: Market, command: AnyCommand, fork?: RewindFork): readonly AnyCommand[] =>
  featureRestoreHooks.flatMap(({ repeat }) => repeat?.(market, command, fork) ?? []);

/**
 * Collects the commands from after the restore point that protect the market or its customers, such as erasures. The
 * restored market must repeat them. In the result, `isComplete` says whether all later entries could be read. Erasures
 * found after a damaged part of the archive are also applied to `end`, the replay of the newest state.
 */
export async function collectProtectingCommands(
  archive: ArchivedMarket,
  moment: ReplayedMarket,
  end: ReplayedMarket,
  dropped: DroppedHistorySink | undefined,
  fork?: Fork & RewindFork,
): Promise<{ readonly commands: readonly AnyCommand[]; readonly isComplete: boolean }> {
  const { market } = moment;
  const [lastReplayedIndex, through] = [end.last.index, end.market.position];
  const wasAdmitted = createAdmissionCheck(market, end);
  let commandPosition: number = market.position;
  const commands: AnyCommand[] = [];
  const survivesRestore = (command: AnyCommand): boolean =>
    !fork && featureRestoreHooks.some(({ keeps }) => keeps?.(market, command));
  let isComplete = true;
  for await (const entry of readEntriesAfter(archive, (fork ?? moment.last).index)) {
    if ("missing" in entry) {
      isComplete = false;
      continue;
    }
    const isReplayed = entry.index <= lastReplayedIndex;
    for (const command of entry.commands) {
      commandPosition++;
      // After a gap, damage or fork, a command's outcome is unknown. Repeating it is safer than bringing erased data back.
      const isOutcomeKnown = isComplete && isReplayed && !fork;
      for (const repeated of commandsToRepeat(market, command, fork))
        if (!isOutcomeKnown || (await wasAdmitted(command, commandPosition))) commands.push(repeated);
      // The dropped orders are listed from `end`, so erasures that its replay did not reach must apply there too.
      if (!isReplayed) await applyProtectingCommands(end, commandsToRepeat(end.market, command));
      const { from, changes } = schema.kindOf(command);
      if (from !== "client") continue;
      const isDroppedOutsideFeed = !isReplayed || (changes.length === 0 && !survivesRestore(command));
      if (isDroppedOutsideFeed) dropped?.command(command, entry.at, isReplayed);
    }
  }
  // Now add the commands that repeat irreversible changes, such as refused payments. They come last so that the
  // customer erasures collected above do not affect the rows that they create.
  for await (const rows of readChangePages(end.store, { after: (fork ?? market).position, through })) {
    dropped?.changes(rows);
    commands.push(...(await commandsForIrreversibleChanges(moment, decodeChanges(rows))));
  }
  return { commands, isComplete };
}

/** The names of the items that are visible at the restore point, and hidden in the newest state. */
export const itemsHiddenLater = (moment: Market, end: Market): readonly string[] =>
  moment.items.flatMap((item, i) => {
    const later = end.items[i];
    return item && later && isHidden(later) && !isHidden(item) ? [item.name] : [];
  });

/**
 * Returns commands that repeat the related market's irreversible changes after the position `after`, such as refused
 * payments. The commands omit customers' data, because another market may have erased those customers.
 */
export async function collectIrreversibleCommands(
  moment: ReplayedMarket,
  related: ReplayedMarket,
  after: Position,
): Promise<readonly AnyCommand[]> {
  const commands: AnyCommand[] = [];
  for await (const { changes } of readChangesAfter(related, after))
    commands.push(...(await commandsForIrreversibleChanges(moment, changes.map(anonymizeChange))));
  return commands;
}

function anonymizeChange(change: AnyChange): AnyChange {
  const row = personalRowOf(schema, change);
  return row === undefined
    ? change
    : { ...change, [schema.personalField(change) as string]: withoutCustomer(row) };
}

async function commandsForIrreversibleChanges(
  moment: ReplayedMarket,
  changes: readonly AnyChange[],
): Promise<readonly AnyCommand[]> {
  const commands: AnyCommand[] = [];
  for (const change of changes) {
    const handler = irreversibleChangeHandlers.get(change.kind);
    if (handler === undefined) continue;
    const key = handler.change.key?.(change);
    const existing: AnyChange[] = [];
    if (key !== undefined)
      for await (const row of readChangesAfter(moment, position(0), { key })) existing.push(...row.changes);
    const command = handler.keep(change, existing);
    if (command !== undefined) commands.push(command);
  }
  return commands;
}

const decodeChanges = (rows: Uint8Array): readonly AnyChange[] =>
  [...decodeRange(rows, readChangeRow)].flatMap(({ changes }) => changes);

interface ApplyRestoreCommandOptions {
  /** The command's time. The default is the time of the restore point, so that no scheduled sale begins or ends. */
  readonly at?: number;
  /** The rules version to which the market is upgraded before the command runs, unless it has a later one. */
  readonly rules?: number;
  /** The hash of the original request's body, to be stored with the reply (see `appendEntry`). */
  readonly body?: Hash128 | undefined;
}

/**
 * Applies a command to the restored market, recording the restore as its actor. Returns whether the market accepted it.
 */
export async function applyRestoreCommand<Given extends AnyCommand>(
  restored: ReplayedMarket,
  command: Given,
  { at = restored.atMs, rules = correctionsSince, body }: ApplyRestoreCommandOptions = {},
): Promise<boolean> {
  const version = Math.max(rules, requiredRules(command));
  if (version > restored.market.rules.version)
    await appendEntry(restored, { at: restored.atMs, commands: [{ kind: "adopt-rules", version }] });
  const signed: AnyCommand = { ...command, by: { ...command.by, ...restoreActor } };
  const [reply] = await appendEntry(restored, { at, commands: [signed as Command] }, body);
  return reply?.kind !== "refused";
}

/** Applies the commands in order, ignoring refusals. */
export async function applyRestoreCommands(
  restored: ReplayedMarket,
  commands: Iterable<AnyCommand>,
): Promise<void> {
  for (const command of commands) await applyRestoreCommand(restored, command);
}

/**
 * Applies the commands that protect the market or its customers (see `collectProtectingCommands`). The market must accept
 * every one of them.
 */
export async function applyProtectingCommands(
  restored: ReplayedMarket,
  commands: readonly AnyCommand[],
): Promise<void> {
  const rules = commands.reduce((most, command) => Math.max(most, requiredRules(command)), accessSince);
  for (const command of commands) {
    const isAccepted = await applyRestoreCommand(restored, command, { rules });
    assert(isAccepted, () => `the restored market refuses ${command.kind}`);
  }
}
