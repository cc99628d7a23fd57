/** Carries out an ordinary start: stores what the survey found and what was given up, for warnings and later starts. */

import { isDeepStrictEqual } from "node:util";
import { readStartNote, writeStartNote } from "../../storage/archive/comparison/comparison-notes.ts";
import { changeWarning, withdrawChangeWarnings } from "../../storage/archive/comparison/other-changes.ts";
import { recordFinding, warningForFinding } from "../../storage/archive/comparison/record-findings.ts";
import { ArchiveFailure } from "../../storage/archive/objects/objects.ts";
import { deleteArchiveNotes, openArchiveNotes } from "../../storage/archive/shipping/local-notes.ts";
import { storeAccepted } from "../survey/accepted-losses.ts";
import type { Survey } from "../survey/survey.ts";

export async function recordStart(
  { start, cluster, findings, earlier, ignored }: Survey,
  location: string,
  warn: (line: string) => void,
): Promise<void> {
  for (const { location: place, verdict } of earlier)
    if (verdict.kind === "unchecked")
      warn(
        `The previous archive ${place} could not be compared with this market, so it may have orders that the market's data lacks: ${verdict.reason}.`,
      );
  if (cluster === undefined) await deleteArchiveNotes(start.data);
  else {
    // An `--ignore-archived` without an index gives up later sales only for as long as it is given.
    const accepts = [
      ...start.ignored.filter((each) => /^\w+@\d+$/.test(each)),
      ...findings.flatMap(({ id, accepted }) =>
        accepted && start.ignored.includes(id) ? `${id}@${accepted}` : [],
      ),
    ];
    await storeAccepted(start, cluster.file.cluster, accepts).catch(({ message }: Error) =>
      warn(`--ignore-archived could not be stored, so give it at the next start too: ${message}`),
    );
  }
  const notes = openArchiveNotes(start.data);
  try {
    for (const finding of findings) await recordFinding({ notes, location }, finding, true);
    await withdrawChangeWarnings(notes, findings, ignored);
    if (!isDeepStrictEqual(await readStartNote(notes), { location, ignored }))
      await writeStartNote(notes, { location, ignored });
  } catch (error) {
    if (!(error instanceof ArchiveFailure)) throw error;
    // Normally the replicas print the warnings, from the stored findings.
    warn(
      `The data was compared with the archive, but the result cannot be saved in the data directory: ${error.message}.`,
    );
    for (const { title, meaning } of findings.flatMap(
      (each) => changeWarning(each) ?? warningForFinding(each) ?? [],
    ))
      warn(`The archive ${title}. ${meaning}`);
  }
}
