/** Restores an archive to its end, or to a moment. */

import { restoreMarket } from "../../../app/schema.ts";
import { CommandFailure, exitCodes } from "../../../lib/command-line/command-failure.ts";
import { isoTime } from "../../../lib/iso-time.ts";
import { position } from "../../../lib/units.ts";
import type { AnyCommand } from "../../../market/core/command.ts";
import { counters, marketState } from "../../../market/state/market.ts";
import { newOrderNumber } from "../../../market/state/order-numbers.ts";
import type { Filled } from "../../backup/restored-replicas.ts";
import { restorationOf, restoredState } from "../../backup/restored-state.ts";
import type { Store } from "../../store/port.ts";
import { endOf } from "../maintenance/inventory.ts";
import { type NewestState, noUsableCopy, type Scratch, withNewest } from "./newest-state.ts";
import type { Relative } from "./relatives.ts";
import { type ArchivedMarket, type Replayed, replay, type SoundCopy, soundCopy } from "./replay.ts";
import { type DroppedSink, finalCommands, protect, protectingCommands, revealedItems } from "./rewind.ts";
import { skippingCommands, type UsedNumbers, usedNumbers } from "./used-numbers.ts";

export const newest = Number.POSITIVE_INFINITY;

export interface ArchiveRestore extends Scratch {
  readonly archive: ArchivedMarket;
  /** Unix milliseconds, or `newest`. */
  readonly untilMs: number;
  warn(message: string): void;
  readonly relatives?: readonly Relative[];
  readonly dropped?: DroppedSink;
  /** With a moment: called while `scratch` has the closed database of the newest state. */
  onNewest?(moment: Replayed): void;
}

const cannot = (message: string, ...advice: string[]): CommandFailure =>
  new CommandFailure(exitCodes.verification, message, advice);

/** The full copy to begin with. Throws `CommandFailure` if there is none. */
export async function startingCopy({ archive, untilMs, warn }: ArchiveRestore): Promise<SoundCopy> {
  const found = await soundCopy(archive, untilMs, warn);
  if (found !== undefined) return found;
  const next = archive.inventory.copies.find(({ atMs }) => atMs > untilMs);
  if (next === undefined) throw noUsableCopy();
  throw cannot(
    `The archive does not reach back to ${isoTime(untilMs)}.`,
    `The earliest moment is --until ${isoTime(next.atMs)}.`,
  );
}

/** Throws `CommandFailure` if a gap or damage comes before the goal. */
export async function replayToGoal(
  { archive, untilMs }: ArchiveRestore,
  copy: SoundCopy,
  store: Store,
): Promise<Replayed> {
  const { problem, ...replayed } = await replay(archive, copy, untilMs, store);
  if (problem === undefined) return replayed;
  const next = archive.inventory.copies.find(
    ({ index, atMs }) => index > replayed.last.index && atMs > untilMs,
  );
  throw cannot(
    `The archive cannot be restored beyond ${isoTime(replayed.atMs)}: ${problem}.`,
    `To go without what came later, restore it with --until ${isoTime(replayed.atMs)}.`,
    ...(next === undefined ? [] : [`The next moment that can be restored is --until ${isoTime(next.atMs)}.`]),
  );
}

/** Fills an empty store with the initial state of the restored market. `kept`: the kinds of the commands that protect it. */
export async function fillFromArchive(
  restore: ArchiveRestore,
  copy: SoundCopy,
  store: Store,
): Promise<Filled & { readonly atMs: number; readonly kept: readonly string[] }> {
  const moment = await replayToGoal(restore, copy, store);
  const commands = await firstCommands(restore, moment);
  const restoration = restorationOf(counters(moment.market));
  const state = restoredState(marketState(moment.market), restoration);
  await store.flush();
  await (await store.beginCopy()).install(moment.last.index, moment.last.term, state);
  const restored = { ...moment, market: restoreMarket(state) };
  await protect(restored, commands);
  const kept = commands.map(({ kind }) => kind);
  const accepted = { [copy.backup.origin.cluster]: endOf(restore.archive.inventory) };
  const nextOrder = newOrderNumber(restored.market);
  return {
    state: marketState(restored.market),
    base: restored.last,
    restoration: { ...restoration, nextOrder, accepted },
    atMs: moment.atMs,
    kept,
  };
}

/** What the restored market keeps of a history that it does not continue. */
interface Kept {
  readonly used: UsedNumbers;
  readonly commands: readonly AnyCommand[];
}

async function firstCommands(restore: ArchiveRestore, moment: Replayed): Promise<readonly AnyCommand[]> {
  const kept = restore.untilMs === newest ? [] : [await keptOfLater(restore, moment)];
  for (const relative of restore.relatives ?? []) {
    try {
      kept.push(await keptOfRelative(restore, moment, relative));
    } catch (error) {
      // Another market's damage must not prevent this restore.
      restore.warn(
        `${relative.location} is related to this market, but cannot be read (${(error as Error).message}). Its order numbers may be used again, and its refunds are unknown.`,
      );
    }
  }
  const skipping = skippingCommands(
    moment.market,
    kept.map(({ used }) => used),
    restore.warn,
  );
  return [...skipping, ...kept.flatMap(({ commands }) => commands)];
}

function keptOfNewest(
  restore: ArchiveRestore,
  commandsOf: (end: NewestState) => Promise<readonly AnyCommand[]>,
  after?: () => void,
): Promise<Kept> {
  const keep = async (end: NewestState): Promise<Kept> => ({
    used: await usedNumbers(restore.archive, end),
    commands: await commandsOf(end),
  });
  return withNewest(restore.archive, restore, keep, after);
}

function keptOfRelative(restore: ArchiveRestore, moment: Replayed, relative: Relative): Promise<Kept> {
  const { location, sharedThrough } = relative;
  const shared = position(Math.min(sharedThrough, moment.market.position));
  return keptOfNewest({ ...restore, archive: relative }, (end) => {
    const readable = end.problem === undefined ? "" : ` up to ${isoTime(end.atMs)}, where it is damaged,`;
    restore.warn(
      `${location} descends from the same market. Its numbers are skipped and its refused payments${readable} are kept, but its orders and erasures are neither restored nor listed.`,
    );
    return finalCommands(moment, end, shared);
  });
}

function keptOfLater(restore: ArchiveRestore, moment: Replayed): Promise<Kept> {
  const { archive, warn, dropped, onNewest } = restore;
  return keptOfNewest(
    restore,
    async (end) => {
      if (end.problem !== undefined) {
        warn(
          `The archive cannot be read beyond ${isoTime(end.atMs)}: ${end.problem}. Later orders are not listed, and their units are on sale again. Later refunds and changes of access and keys are lost. Check all of these.`,
        );
      }
      const { commands, isComplete } = await protectingCommands(archive, moment, end, dropped);
      if (!isComplete)
        warn(
          "The archive has a gap after that moment. Erase again the customers who were erased during the gap.",
        );
      const revealed = revealedItems(moment.market, end.market);
      if (revealed.length > 0)
        warn(
          `Items that were hidden after that moment are visible again: ${revealed.length}, such as ${JSON.stringify(revealed[0])}. Hide them again before the public can reach the market.`,
        );
      return commands;
    },
    () => onNewest?.(moment),
  );
}
