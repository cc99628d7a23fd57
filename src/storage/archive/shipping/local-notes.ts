/**
 * A host's *notes* about its archive: small JSON files in the data directory, shared by the host's processes. The notes
 * survive both a restart and the loss of the archive.
 */
import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { ArchiveLosses, ArchiveWarning } from "../../../protocol/archive.ts";
import { DirectoryObjects } from "../objects/directory-objects.ts";
import { ArchiveFailure, listKeys, type MarketObjects, objectsInFolder } from "../objects/objects.ts";
import { writeAcceptedLoss } from "./accepted.ts";

const notesFolder = "archive-notes/";
const identityKey = "identity";
const warningsFolder = "warnings/";
const lossesNoteKey = "acknowledged-losses.json";

export const openArchiveNotes = (data: string): MarketObjects =>
  objectsInFolder(new DirectoryObjects(data), notesFolder);

/**
 * Returns an id that a data directory keeps when it is renamed, and that no copy of its files has: the inode of an empty
 * note, with its birth time, because inodes are reused. A snapshot of the whole disk keeps the id.
 */
export const identifyFiles = (data: string): Promise<string | undefined> =>
  stat(join(data, notesFolder, identityKey), { bigint: true }).then(
    ({ ino, birthtimeNs }) => `${ino}@${birthtimeNs}`,
    () => undefined,
  );

/** Gives the directory a new id. Otherwise older files that are copied over it would inherit the id that they expect. */
export async function renewFilesId(data: string): Promise<string | undefined> {
  await openArchiveNotes(data).put(identityKey, new Uint8Array(0));
  return await identifyFiles(data);
}

/**
 * Deletes all archive notes in a data directory. Use it on a directory without a market, where an interrupted start may
 * have left notes.
 */
export async function deleteArchiveNotes(data: string): Promise<void> {
  const notes = openArchiveNotes(data);
  for (const key of await listKeys(notes, "")) await notes.delete(key);
}

/**
 * Reads one of the small JSON files in which a host keeps notes about its archive. Returns `undefined` if it is missing
 * or damaged.
 */
export async function readNote<Note>(notes: MarketObjects, key: string): Promise<Note | undefined> {
  try {
    return JSON.parse(Buffer.from(await notes.get(key)).toString()) ?? undefined;
  } catch (error) {
    if (error instanceof ArchiveFailure && !error.isMissing) throw error;
    return undefined;
  }
}

export const writeNote = (notes: MarketObjects, key: string, note: unknown): Promise<void> =>
  notes.put(key, Buffer.from(JSON.stringify(note)));

/** Records which gaps and damage in the archive the operator has acknowledged, replacing the previous record. */
export const acknowledgeLosses = (notes: MarketObjects, losses: ArchiveLosses): Promise<void> =>
  writeNote(notes, lossesNoteKey, losses);

export const readAcknowledgedLosses = (notes: MarketObjects): Promise<ArchiveLosses | undefined> =>
  readNote(notes, lossesNoteKey);

/** Raises a warning that stays until the operator acknowledges it. It replaces any warning of the same name. */
export const raiseWarning = (notes: MarketObjects, name: string, warning: ArchiveWarning): Promise<void> =>
  writeNote(notes, `${warningsFolder}${name}.json`, warning);

export const withdrawWarning = (notes: MarketObjects, name: string): Promise<void> =>
  notes.delete(`${warningsFolder}${name}.json`);

/**
 * Acknowledges and deletes all open archive warnings, and returns them. If a warning is about missing changes, their loss
 * is recorded as accepted.
 */
export async function acknowledgeWarnings(notes: MarketObjects): Promise<readonly ArchiveWarning[]> {
  const warnings = await readUnacknowledgedWarnings(notes);
  for (const [key, { accepts }] of warnings) {
    if (accepts !== undefined) await writeAcceptedLoss(notes, accepts.id, accepts.index);
    await notes.delete(key);
  }
  return [...warnings.values()];
}

/** Reads the archive warnings that the operator has not acknowledged yet, keyed by file name. */
export async function readUnacknowledgedWarnings(
  notes: MarketObjects,
): Promise<ReadonlyMap<string, ArchiveWarning>> {
  const warnings = new Map<string, ArchiveWarning>();
  for (const key of await listKeys(notes, warningsFolder)) {
    const warning = key.endsWith(".json") && (await readNote<ArchiveWarning>(notes, key));
    if (warning) warnings.set(key, warning);
  }
  return warnings;
}
