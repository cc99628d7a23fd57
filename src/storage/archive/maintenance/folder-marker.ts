/**
 * Detects that the market's folder in the archive has vanished, as it does when a volume is unmounted. The next write
 * creates the folder again, so its existence proves nothing. Each host therefore writes a marker object with a random
 * name into the folder, and checks that the marker is still there. A bucket's expiry rule may remove a marker, so
 * the host renews it daily, and also accepts the newest segment of its last check as evidence.
 */
import { randomUUID } from "node:crypto";
import { dayMs, isoTime } from "../../../lib/iso-time.ts";
import { ArchiveFailure, getIfPresent, listKeys, type MarketObjects } from "../objects/objects.ts";
import { raiseWarning, readNote, readUnacknowledgedWarnings, writeNote } from "../shipping/local-notes.ts";

const markersFolder = "markers/";
const markerNoteKey = "marker.json";

interface MarkerNote {
  readonly folder: string;
  readonly marker: string;
  /** When the marker was last written, in Unix milliseconds. */
  readonly writtenMs?: number;
  /** The key of the newest segment at the last check. */
  readonly segment?: string;
  /**
   * The name of the marker that vanished with the previous archive folder. If the marker reappears, no second warning
   * is raised.
   */
  readonly vanished?: string;
}

/**
 * Raises a warning, which stays until the operator acknowledges it, if this host's marker object has vanished from the
 * archive. `folder` is the path or URL of `objects`, and `segment` the key of this market's newest segment.
 */
export async function checkFolderMarker(
  objects: MarketObjects,
  notes: MarketObjects,
  folder: string,
  segment?: string,
): Promise<void> {
  const note = await readNote<MarkerNote>(notes, markerNoteKey);
  const known = note?.folder === folder ? note : undefined;
  if (known !== undefined) {
    const isAcknowledged =
      known.vanished !== undefined && (await readUnacknowledgedWarnings(notes)).size === 0;
    const markers = await listKeys(objects, markersFolder);
    const isListed = markers.includes(known.marker);
    if (isListed || (known.segment !== undefined && (await getIfPresent(objects, known.segment)))) {
      const isDue = !isListed || Math.abs(Date.now() - (known.writtenMs ?? 0)) >= dayMs;
      if (isDue) await objects.put(known.marker, new Uint8Array(0));
      // Once the operator has acknowledged the warning, forget the marker of the folder that vanished. That folder may
      // only be hidden under a mounted volume. If an unmount reveals it again, a new warning must be raised.
      const vanished = isAcknowledged ? undefined : known.vanished;
      const renewed = { ...known, segment, vanished, ...(isDue && { writtenMs: Date.now() }) };
      // A full data directory must not stop the archive's maintenance. The next check writes the note again.
      return await writeNote(notes, markerNoteKey, renewed).catch(() => {});
    }
    if (markers.includes(known.vanished ?? ""))
      return await writeNote(notes, markerNoteKey, { folder, marker: known.vanished });
    await raiseWarning(notes, "vanished", {
      title: "has lost this market's folder",
      meaning: `${folder} was found empty or replaced at ${isoTime(Date.now())}. The market is recreating it, perhaps on the wrong disk, and earlier times cannot be restored from it.`,
      advice: "Check that the archive's volume is mounted.",
    });
  }
  const marker = markersFolder + randomUUID();
  await objects.put(marker, new Uint8Array(0));
  if (!(await listKeys(objects, markersFolder)).includes(marker))
    throw new ArchiveFailure(
      `the archive's storage accepted the file ${marker}, but does not list it; use storage that lists new files immediately`,
    );
  await writeNote(notes, markerNoteKey, { folder, marker, writtenMs: Date.now(), vanished: known?.marker });
}
