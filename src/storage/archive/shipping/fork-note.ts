/**
 * Remembers that the market was started from data that has diverged from its folder in the archive. The shipper
 * then begins a timeline of its own, even if the log has compacted the entries that show the divergence.
 */
import type { MarketObjects } from "../objects/objects.ts";
import { readNote, writeNote } from "./local-notes.ts";

const forkNoteKey = "fork.json";

/** The log index at which the archive folder ended when the divergence was found; `undefined` if the data has not diverged. */
export async function readForkNote(notes: MarketObjects, location: string): Promise<number | undefined> {
  const note = await readNote<{ location: string; end: number }>(notes, forkNoteKey);
  return note?.location === location ? note.end : undefined;
}

export const updateForkNote = (
  notes: MarketObjects,
  location: string,
  end: number | undefined,
): Promise<void> =>
  end === undefined ? notes.delete(forkNoteKey) : writeNote(notes, forkNoteKey, { location, end });
