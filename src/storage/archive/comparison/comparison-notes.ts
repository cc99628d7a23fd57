/**
 * Reads and writes the results of earlier comparisons between a host's data and the archive. The host keeps them in
 * small files on its own disk (shipping/local-notes.ts).
 */
import { listKeys, type MarketObjects } from "../objects/objects.ts";
import { readNote, writeNote } from "../shipping/local-notes.ts";

/**
 * Records the archive's location and the `--ignore-archived` values with which the market was last started. A start
 * without an archive does not change this record.
 */
export interface StartNote {
  readonly location: string;
  readonly ignored: readonly string[];
  /** The absolute path that the data directory had at that start. Absent up to 0.9. */
  readonly data?: string;
  /** What `identifyFiles` returned at that start. Absent up to 1.0. */
  readonly filesId?: string | undefined;
}

export const readStartNote = (notes: MarketObjects): Promise<StartNote | undefined> =>
  readNote(notes, "start.json");

export const writeStartNote = (notes: MarketObjects, note: StartNote): Promise<void> =>
  writeNote(notes, "start.json", note);

/** A part of the archive that was compared with the local data directory: one market's folder, or the whole archive. */
export interface ComparedLocation {
  readonly id: string;
  readonly location: string;
}

export interface FolderNote {
  /** The local data is known to contain all of this archive folder's changes up to this log index. */
  readonly clearThrough: number;
  /** True if this archive folder could not be compared, and the operator has been warned. */
  readonly isUnchecked: boolean;
}

export async function readFolderNote(
  notes: MarketObjects,
  { id, location }: ComparedLocation,
): Promise<FolderNote> {
  const note = await readNote<FolderNote & ComparedLocation>(notes, `compared/${id}.json`);
  return note?.location === location ? note : { clearThrough: 0, isUnchecked: false };
}

export const writeFolderNote = (
  notes: MarketObjects,
  { id, location }: ComparedLocation,
  note: FolderNote,
): Promise<void> => writeNote(notes, `compared/${id}.json`, { ...note, location });

/**
 * Version 2.0 only warned of missing changes other than sales, and noted their history as compared or given up. While such
 * a warning is open, returns its key and the keys of those notes, on which no comparison may rely.
 */
export async function listUndecidedNotes(notes: MarketObjects): Promise<readonly string[]> {
  const keys = await listKeys(notes, "");
  if (!keys.some((key) => key.startsWith("warnings/changes-"))) return [];
  return keys.filter((key) => /^(accepted\/|compared\/|fork\.json|warnings\/changes-)/.test(key));
}

/**
 * Version 0.4 could create a new local market although the archive already held another market. If it did so for the
 * archived market `id`, returns when that happened, in Unix milliseconds. Otherwise returns 0.
 */
export async function legacyMarketRecreationTimeMs(notes: MarketObjects, id: string): Promise<number> {
  const note = await readNote<{ atMs: number; checked: readonly string[] }>(notes, "creation.json");
  return note?.checked.includes(id) ? note.atMs : 0;
}
