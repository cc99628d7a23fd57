/** Restores an archive to its end, or to a moment. */

import { rmSync } from "node:fs";
import { CommandFailure, exitCodes } from "../../base/command-failure.ts";
import { isoTime } from "../../base/iso-time.ts";
import { restoreMarket } from "../../features/schema.ts";
import type { AnyCommand } from "../../market/command.ts";
import { counters, marketState } from "../../market/market.ts";
import type { Store } from "../../store/port.ts";
import { withNewStore } from "../new-store.ts";
import type { Filled } from "../restored-replicas.ts";
import { restorationOf, restoredState } from "../restored-state.ts";
import { type ArchivedMarket, type Replayed, replay, type SoundCopy, soundCopy } from "./replay.ts";
import { protect, protectingCommands } from "./rewind.ts";

export const newest = Number.POSITIVE_INFINITY;

export interface ArchiveRestore {
  readonly archive: ArchivedMarket;
  /** Unix milliseconds, or `newest`. */
  readonly untilMs: number;
  /** A directory for a second database. It is deleted before and after. */
  readonly scratch: string;
  warn(message: string): void;
  onFull(full: boolean): void;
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
  if (next === undefined) {
    throw cannot(
      "The archive has no full copy that can be used, and its log alone restores nothing.",
      "If the market runs, `status` says why there is none yet. Otherwise restore a backup file.",
    );
  }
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

/** Runs `use` with an empty store in the scratch directory, and `after` when that is closed. */
export async function inScratch<Result>(
  { scratch, onFull }: ArchiveRestore,
  use: (store: Store) => Promise<Result>,
  after?: () => void,
): Promise<Result> {
  rmSync(scratch, { recursive: true, force: true });
  try {
    const result = await withNewStore(scratch, { cluster: "0".repeat(32), replica: 1 }, onFull, use);
    after?.();
    return result;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Fills an empty store with the initial state of the restored market. `kept`: the kinds of the commands that protect it. */
export async function fillFromArchive(
  restore: ArchiveRestore,
  copy: SoundCopy,
  store: Store,
): Promise<Filled & { readonly atMs: number; readonly kept: readonly string[] }> {
  const moment = await replayToGoal(restore, copy, store);
  const commands = restore.untilMs === newest ? [] : await laterProtection(restore, moment);
  const restoration = restorationOf(counters(moment.market));
  const state = restoredState(marketState(moment.market), restoration);
  await store.flush();
  await (await store.beginCopy()).install(moment.last.index, moment.last.term, state);
  const restored = { ...moment, market: restoreMarket(state) };
  await protect(restored, commands);
  const kept = commands.map(({ kind }) => kind);
  return { state: marketState(restored.market), base: restored.last, restoration, atMs: moment.atMs, kept };
}

/** Restores the newest state too, as far as it can be read. */
async function laterProtection(restore: ArchiveRestore, moment: Replayed): Promise<readonly AnyCommand[]> {
  const { archive, warn, onNewest } = restore;
  const copy = await startingCopy({ ...restore, untilMs: newest });
  const end = await inScratch(
    restore,
    (store) => replay(archive, copy, newest, store),
    () => onNewest?.(moment),
  );
  if (end.problem !== undefined) {
    warn(
      `The archive cannot be read beyond ${isoTime(end.atMs)}: ${end.problem}. Later orders are not listed, and later changes of access and keys are lost: check both.`,
    );
  }
  const { commands, isComplete } = await protectingCommands(archive, moment, end);
  if (!isComplete)
    warn(
      "The archive has a gap after that moment. Erase again the customers who were erased during the gap.",
    );
  return commands;
}
