/**
 * Detects that the market's folder in the archive has vanished, as it does when a volume is unmounted. The next write
 * creates the folder again, so its existence proves nothing. Each host therefore writes a marker object with a random
 * name into the folder, and checks that the marker is still there.
 */
import { randomUUID } from "node:crypto";
import { isoTime } from "../../../lib/iso-time.ts";
import { ArchiveFailure, listKeys, type MarketObjects } from "../objects/objects.ts";
import { raiseWarning, readNote, readUnacknowledgedWarnings, writeNote } from "../shipping/local-notes.ts";

const markersFolder = "markers/";
const markerNoteKey = "marker.json";

interface MarkerNote {
  readonly folder: string;
  readonly marker: string;
  /**
   * The name of the marker that vanished with the previous archive folder. If the marker reappears, no second warning
   * is raised.
   */
  readonly vanished?: string;
}

/**
 * Raises a warning, which stays until the operator acknowledges it, if this host's marker object has vanished from the
 * archive. `folder` is the path or URL of `objects`.
 */
export async function checkFolderMarker(
  objects: MarketObjects,
  notes: MarketObjects,
  folder: string,
): Promise<void> {
  const note = await readNote<MarkerNote>(notes, markerNoteKey);
  const known = note?.folder === folder ? note : undefined;
  if (known !== undefined) {
    const isAcknowledged =
      known.vanished !== undefined && (await readUnacknowledgedWarnings(notes)).size === 0;
    const markers = await listKeys(objects, markersFolder);
    if (markers.includes(known.marker)) {
      // Once the operator has acknowledged the warning, forget the marker of the folder that vanished. That folder may
      // only be hidden under a mounted volume. If an unmount reveals it again, a new warning must be raised.
      if (isAcknowledged) await writeNote(notes, markerNoteKey, { folder, marker: known.marker });
      return;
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
  await writeNote(notes, markerNoteKey, { folder, marker, vanished: known?.marker });
}
