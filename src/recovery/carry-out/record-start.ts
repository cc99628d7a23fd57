/**
 * At a start that restores nothing, stores the *findings*: how each archived *history* (one sequence of changes) compared
 * with this market. It also stores the values of `--ignore-archived`, by which the operator *accepts* that the market lacks
 * a history's changes: all of them (`ID`), or those up to a log index (`ID@INDEX`).
 */

import { listUndecidedNotes, writeStartNote } from "../../storage/archive/comparison/comparison-notes.ts";
import { recordFinding, warningForFinding } from "../../storage/archive/comparison/record-findings.ts";
import { ArchiveFailure } from "../../storage/archive/objects/objects.ts";
import {
  deleteArchiveNotes,
  openArchiveNotes,
  renewFilesId,
} from "../../storage/archive/shipping/local-notes.ts";
import { storeAccepted } from "../survey/accepted-losses.ts";
import type { Survey } from "../survey/survey.ts";

/** Writes the findings as *notes*, small files in the data directory. `location` is the archive's. A failed write only warns. */
export async function recordStart(
  survey: Survey,
  location: string,
  warn: (line: string) => void,
): Promise<void> {
  // `ignored` has the values of `--ignore-archived` from this start and from earlier ones.
  const { start, findings, earlier: previousArchiveFindings, ignored } = survey;
  const marketId = survey.cluster?.file.cluster;
  // A copied data directory looks moved if the original is on another machine, or is not mounted.
  if (survey.movedFrom !== undefined)
    warn(
      `This market was moved from ${survey.movedFrom}. If a copy remains there, it must not run, and its later orders are not here.`,
    );
  for (const { location: previousArchive, verdict } of previousArchiveFindings)
    if (verdict.kind === "unchecked")
      warn(
        `The previous archive ${previousArchive} could not be compared with this market, so it may have orders that the market's data lacks: ${verdict.reason}.`,
      );
  // A market that is about to be created must not inherit the notes that an interrupted start has left.
  if (marketId === undefined) await deleteArchiveNotes(start.data);
  else
    await storeAccepted(start, marketId, lossesAcceptedByFlags(survey)).catch(({ message }: Error) =>
      warn(`--ignore-archived could not be stored, so give it at the next start too: ${message}`),
    );
  const notes = openArchiveNotes(start.data);
  try {
    for (const key of await listUndecidedNotes(notes)) await notes.delete(key);
    const isStart = true;
    for (const finding of findings) await recordFinding({ notes, location }, finding, isStart);
    await writeStartNote(notes, {
      location,
      ignored,
      data: start.data,
      filesId: await renewFilesId(start.data),
    });
  } catch (error) {
    if (!(error instanceof ArchiveFailure)) throw error;
    // Normally the replicas print the warnings, from the notes. Without notes, they must be printed here.
    warn(
      `The data was compared with the archive, but the result cannot be saved in the data directory: ${error.message}.`,
    );
    const warnings = findings.flatMap((each) => warningForFinding(each) ?? []);
    for (const { title, meaning } of warnings) warn(`The archive ${title}. ${meaning}`);
  }
}

/**
 * Returns this start's `--ignore-archived` values as `ID@INDEX`. A bare `ID` gets the index that the history has reached.
 * Only these values are stored, so once the flag is removed, the history's changes after that index stop a start again.
 */
function lossesAcceptedByFlags({ start: { ignored: flagValues }, findings }: Survey): readonly string[] {
  const withIndex = flagValues.filter((value) => /^\w+@\d+$/.test(value));
  const bare = findings.filter(({ id, accepted: lastIndex = 0 }) => lastIndex > 0 && flagValues.includes(id));
  return [...withIndex, ...bare.map(({ id, accepted: lastIndex }) => `${id}@${lastIndex}`)];
}
