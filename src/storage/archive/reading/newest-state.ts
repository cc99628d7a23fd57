/**
 * Replays an archive to its end, in memory or in a temporary directory, so that the caller can find out what happened
 * after an earlier state of the market.
 */

import { rmSync } from "node:fs";
import { type JournalChange, readChangeRow } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import { CommandFailure, exitCodes } from "../../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../../lib/command-to-type.ts";
import { type Position, position } from "../../../lib/units.ts";
import type { ChangeRow } from "../../../market/changes/change.ts";
import type { ChangesFilter } from "../../../market/state/changes-page.ts";
import { replaceMarketState } from "../../../market/state/market.ts";
import { withNewStore } from "../../backup/new-store.ts";
import { checkBackup } from "../../backup/restore.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import type { Store } from "../../store/port.ts";
import { decodeRange } from "../../store/row-ranges.ts";
import { type FullCopy, openCopyAsFile } from "../objects/full-copy.ts";
import { ArchiveFailure } from "../objects/objects.ts";
import { type ArchivedMarket, findIntactCopy, type ReplayedMarket, replayArchive } from "./replay.ts";

const changesPerPage = 1_000;
/** How much a replay in memory may read. For scale, an idle market writes 1,440 segments (objects) a day. */
const replayLimits = { bytesMax: 2 * 1024 * 1024, objectsMax: 2_000 } as const;

export interface ScratchOptions {
  /** A directory for a temporary database. It is deleted before and after use. */
  readonly scratch: string;
  onFull(full: boolean): void;
  /** Called with a warning for each damaged full copy. */
  warn?(message: string): void;
}

/** The newest state that could be replayed. `problem` says why the replay stopped before the archive's end. */
export type NewestState = ReplayedMarket & { readonly problem?: string };

export const noUsableCopyFailure = (): CommandFailure =>
  new CommandFailure(
    exitCodes.verification,
    "The archive has no full copy that can be used, and a market cannot be restored from its log alone.",
    [
      `If the market is running, ${quoteCommand("status")} shows why no full copy has been written yet. Otherwise restore a backup file.`,
    ],
  );

/** Runs `use` with an empty store in the scratch directory, and calls `after` once the store is closed. */
export async function withScratchStore<Result>(
  { scratch, onFull }: ScratchOptions,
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

/**
 * Replays the archive as far as possible in the scratch directory, and runs `use` with that state. Throws
 * `CommandFailure` if no full copy can be used.
 */
export async function withNewestState<Result>(
  archive: ArchivedMarket,
  scratch: ScratchOptions,
  use: (end: NewestState) => Promise<Result>,
  after?: () => void,
): Promise<Result> {
  const copy = await findIntactCopy(archive, Number.POSITIVE_INFINITY, (message) => scratch.warn?.(message));
  if (copy === undefined) throw noUsableCopyFailure();
  const replayAndUse = async (store: Store): Promise<Result> => {
    const end = await replayArchive(archive, copy, Number.POSITIVE_INFINITY, store);
    if (end.problem !== undefined) {
      // Reload the market from the store, because an entry that threw may have been partly applied in memory.
      replaceMarketState(end.market, present((await store.load()).state, "the replayed state"));
    }
    return await use(end);
  };
  return await withScratchStore(scratch, replayAndUse, after);
}

/**
 * Replays a small archive into the in-memory `store`. Returns `undefined` if the archive is too large or a read fails;
 * `store` then contains what was replayed up to that point.
 */
export async function replayInMemory(
  { objects, inventory }: ArchivedMarket,
  copy: FullCopy | undefined = inventory.copies.at(-1),
  store = new MemoryStore(),
): Promise<NewestState | undefined> {
  if (copy === undefined || copy.bytes > replayLimits.bytesMax) return undefined;
  let [bytes, reads] = [0, 0];
  const get = async (key: string): Promise<Uint8Array> => {
    const content = await objects.get(key);
    bytes += content.length;
    if (bytes > replayLimits.bytesMax || ++reads > replayLimits.objectsMax)
      throw new ArchiveFailure("the archive is too large to replay in memory");
    return content;
  };
  const limited = { objects: { ...objects, get }, inventory };
  return await checkBackup(openCopyAsFile(objects, copy))
    .then((backup) => replayArchive(limited, { copy, backup }, Number.POSITIVE_INFINITY, store))
    .catch(() => undefined);
}

/** Like `withNewestState`, but replays a small archive in memory. Use it to read the feed and the orders. */
export async function inspectNewestState<Result>(
  archive: ArchivedMarket,
  scratch: ScratchOptions,
  use: (end: NewestState) => Promise<Result>,
): Promise<Result> {
  const small = await replayInMemory(archive);
  return await (small ? use(small) : withNewestState(archive, scratch, use));
}

/** Reads the store's change feed page by page, and yields the encoded rows of each page. */
export async function* readChangePages(
  store: Pick<Store, "changes">,
  filter: Omit<ChangesFilter, "limit">,
): AsyncGenerator<Uint8Array> {
  for (let { after } = filter; after < filter.through;) {
    const { rows, next } = await store.changes({ ...filter, after, limit: changesPerPage });
    yield rows;
    after = next;
  }
}

/** Yields the change feed's row for each command after the position `after`, oldest first. */
export async function* readChangesAfter(
  {
    store,
    market,
  }: { readonly store: Pick<Store, "changes">; readonly market: { readonly position: Position } },
  after: Position,
  filter: Pick<ChangesFilter, "key" | "order" | "customer"> = {},
): AsyncGenerator<ChangeRow<JournalChange>> {
  for await (const rows of readChangePages(store, { ...filter, after, through: market.position }))
    yield* decodeRange(rows, readChangeRow);
}

/** The time of the change at this position, if there is one. */
export async function timeOfChange(
  state: ReplayedMarket,
  changePosition: number,
): Promise<number | undefined> {
  const { value: row } = await readChangesAfter(state, position(Math.max(0, changePosition - 1))).next();
  return row?.position === changePosition ? row.at : undefined;
}

/**
 * The position of the last change of `end` that another history `has` too. Histories that have diverged never
 * agree again, so a binary search finds it.
 */
export async function lastSharedPosition(
  end: NewestState,
  has: (position: Position, atMs: number) => boolean | Promise<boolean>,
): Promise<number> {
  let [low, high]: [number, number] = [0, end.market.position];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const { value: next, done } = await readChangesAfter(end, position(middle)).next();
    if (!done && (await has(next.position, next.at))) low = next.position;
    else high = middle;
  }
  return low;
}
