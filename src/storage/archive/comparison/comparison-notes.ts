/** The results of earlier comparisons with the archive, which a host stores in its local notes (shipping/local-notes.ts). */
import type { MarketObjects } from "../objects/objects.ts";
import { readNote, writeNote } from "../shipping/local-notes.ts";

/** The archive's location and the `--ignore-archived` values, as given at the last start that had an archive. */
export interface StartNote {
  readonly location: string;
  readonly ignored: readonly string[];
}

export const readStartNote = (notes: MarketObjects): Promise<StartNote | undefined> =>
  readNote(notes, "start.json");

export const writeStartNote = (notes: MarketObjects, note: StartNote): Promise<void> =>
  writeNote(notes, "start.json", note);

/** A place that was compared with the local data: one market's archive folder, or the whole archive. */
export interface ComparedLocation {
  readonly id: string;
  readonly location: string;
}

export interface FolderNote {
  /** The log index up to which the local data is known to have all of the folder's sales. */
  readonly clearThrough: number;
  /** Whether the operator was warned that the folder could not be compared. */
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
 * Returns the time (Unix milliseconds) at which version 0.4 created the local market, although the archive already held
 * the market with this `id`. Returns 0 if that did not happen.
 */
export async function legacyOverrideTimeMs(notes: MarketObjects, id: string): Promise<number> {
  const note = await readNote<{ atMs: number; checked: readonly string[] }>(notes, "creation.json");
  return note?.checked.includes(id) ? note.atMs : 0;
}
