/**
 * Runs before every start of `up`. If the archive contains sales that the local data lacks, the market could sell the
 * same units again, so it starts only if the operator passes `--ignore-archived`.
 */

import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { CommandFailure, exitCodes } from "../../lib/command-line/command-failure.ts";
import { systemErrorCode } from "../../lib/failure.ts";
import { within } from "../../lib/waiting.ts";
import type { OpenedCluster } from "../../processes/supervisor/data-directory/data-directory.ts";
import { type ComparisonFinding, compareArchive } from "../../storage/archive/comparison/compare-archive.ts";
import type { LocalData } from "../../storage/archive/comparison/compare-folder.ts";
import { readStartNote, writeStartNote } from "../../storage/archive/comparison/comparison-notes.ts";
import {
  recordFinding,
  shareAcceptedLosses,
  warningForFinding,
} from "../../storage/archive/comparison/record-findings.ts";
import { openArchiveWithTimeout } from "../../storage/archive/objects/impatient-archive.ts";
import { isUrl } from "../../storage/archive/objects/location.ts";
import { ArchiveFailure } from "../../storage/archive/objects/objects.ts";
import { deleteArchiveNotes, openArchiveNotes } from "../../storage/archive/shipping/local-notes.ts";
import { lastArchiveDirectory } from "../../storage/archive/shipping/start-archiver.ts";
import { withLocalData } from "./local-data.ts";
import {
  marketAlreadyArchivedFailure,
  outdatedDataFailure,
  type RefusedStart,
  refuseReplacedMarket,
} from "./start-refusals.ts";

const statTimeoutMs = 1_000;

export interface StartContext extends RefusedStart {
  /** The values of `--ignore-archived`. */
  readonly ignored: readonly string[];
  /** Whether `--auto-restore` is set. A market is then created only if the archive is known not to have it. */
  readonly autoRestores?: boolean;
}

type Warn = (message: string) => void;

/**
 * Throws `CommandFailure` if the archive has sales that the local data lacks, so that the market must not start.
 * `cluster` is `undefined` if the market is about to be created.
 */
export async function guardStart(
  start: StartContext,
  cluster: OpenedCluster | undefined,
  warn: Warn,
): Promise<void> {
  if (cluster !== undefined)
    return await withLocalData(start, cluster, warn, (data) => checkForMissingSales(start, data, warn));
  await deleteArchiveNotes(start.data);
  await checkForMissingSales(start, undefined, warn);
}

async function checkForMissingSales(
  start: StartContext,
  data: LocalData | undefined,
  warn: Warn,
): Promise<void> {
  const { location, name, ignored } = start;
  const notes = openArchiveNotes(start.data);
  const compare = async (place: string): Promise<readonly ComparisonFinding[]> =>
    await compareArchive({
      storage: openArchiveWithTimeout(place),
      location: place,
      notes,
      name,
      ignored,
      data,
    });
  const [note, used] = [await readStartNote(notes), await lastArchiveDirectory(start.data)];
  const previous = note?.location ?? used ?? location;
  const findings =
    used !== location && (await isNewArchiveDirectory(location)) ? [] : await compare(location);
  // A newly configured archive contains no sales yet, so the previous archive is checked one last time.
  const earlier = previous === location ? [] : await compare(previous).catch(ignoreMissingCredentials);
  const missing = [...findings, ...earlier].filter(({ verdict }) =>
    ["missing", "unrelated"].includes(verdict.kind),
  );
  if (missing.length > 0 && (data === undefined || (await data.ifStopped()) !== undefined))
    throw data === undefined
      ? marketAlreadyArchivedFailure(start, missing)
      : await outdatedDataFailure(start, data, missing, findings);
  if (data !== undefined && start.autoRestores) await refuseReplacedMarket(start, data, findings);
  for (const { location: place, verdict } of findings)
    if (verdict.kind === "unchecked" && data === undefined && start.autoRestores)
      throw new CommandFailure(exitCodes.failure, `--auto-restore cannot read ${place}: ${verdict.reason}.`, [
        "No market was created, because the archive may have it. Start again when it can be read.",
      ]);
  for (const { location: place, verdict } of earlier)
    if (verdict.kind === "unchecked")
      warn(
        `The previous archive ${place} could not be compared with this market, so it may have orders that the market's data lacks: ${verdict.reason}.`,
      );
  try {
    for (const finding of findings) await recordFinding({ notes, location }, finding, true);
    if (!isDeepStrictEqual(note, { location, ignored })) await writeStartNote(notes, { location, ignored });
  } catch (error) {
    if (!(error instanceof ArchiveFailure)) throw error;
    // Print the warnings here, because the findings could not be stored. Normally the replicas print them from the
    // stored findings.
    warn(
      `The data was compared with the archive, but the result cannot be saved in the data directory: ${error.message}.`,
    );
    for (const { title, meaning } of findings.flatMap((finding) => warningForFinding(finding) ?? []))
      warn(`The archive ${title}. ${meaning}`);
  }
  // Hosts that wait to join compare the archive at once, so they must find this host's decision there.
  if (data && start.engineUrl && findings.some(({ of, isForked }) => of === "own" && isForked === false))
    await shareAcceptedLosses(
      { storage: openArchiveWithTimeout(location), location, notes },
      data.origin.cluster,
    ).catch((error: unknown) => {
      // The archive's maintenance tries again.
      if (!(error instanceof ArchiveFailure)) throw error;
    });
}

/**
 * An error handler for the check of a market's previous archive. If that archive was in S3 and the new one is not, the
 * S3 credentials may be gone from the environment, and the check is skipped.
 */
function ignoreMissingCredentials(error: unknown): readonly ComparisonFinding[] {
  if (error instanceof CommandFailure) return [];
  throw error;
}

/**
 * Whether the archive is a local directory that does not exist yet, but will be created on first use. That requires its
 * parent directory to exist.
 */
async function isNewArchiveDirectory(location: string): Promise<boolean> {
  const stateOf = (path: string) =>
    within(
      statTimeoutMs,
      stat(path).then(() => "exists", systemErrorCode),
    );
  return (
    !isUrl(location) &&
    (await stateOf(location)) === "ENOENT" &&
    (await stateOf(dirname(location))) === "exists"
  );
}
