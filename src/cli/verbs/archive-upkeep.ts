/** `archive-upkeep`: order replicas run this subcommand (archive/upkeep-process.ts). It prints each survey as a line of JSON. */
import { randomBytes } from "node:crypto";
import { constants, setPriority } from "node:os";
import { notesIn } from "../../archive/local-notes.ts";
import { openArchive } from "../../archive/location.ts";
import { within } from "../../archive/objects.ts";
import { reportEarlierMarkets } from "../../backup/archive/earlier-markets.ts";
import { keepUp } from "../../backup/archive/upkeep.ts";
import { sourcesOf } from "../../backup/sources.ts";
import { takeBackup } from "../../backup/take-backup.ts";
import { CommandFailure, type ExitCode, exitCodes, usageFailure } from "../../base/command-failure.ts";
import { seededRandom } from "../../base/random.ts";
import { askStatus } from "../../supervisor/control-client.ts";
import { readOrigin } from "../backup-origin.ts";
import type { FlagsOf } from "../verbs.ts";

/** After its replica has ended, the process has this long to delete an unfinished copy. */
const cleanUpMs = 1_000;

export async function run({
  archive,
  "archive-keep": keepDays,
  through,
  surveyor,
  data,
}: FlagsOf<"archive-upkeep">): Promise<ExitCode> {
  if (archive === undefined) throw usageFailure("`archive-upkeep` is internal: `up --archive` runs it.");
  try {
    // With the lowest priority, a busy market would never get its copy.
    setPriority(constants.priority.PRIORITY_BELOW_NORMAL);
  } catch {
    // It is lower already.
  }
  const stopped = new AbortController();
  process.stdin.resume().once("end", () => {
    stopped.abort(new CommandFailure(exitCodes.failure, "The replica has ended."));
    // `exit` would wait for a thread that hangs in the file system.
    setTimeout(() => process.kill(process.pid, "SIGKILL"), cleanUpMs).unref();
  });
  const origin = readOrigin(data);
  try {
    await reportEarlierMarkets(openArchive(archive, process.env), archive, notesIn(data), origin);
    await keepUp({
      objects: within(openArchive(archive, process.env), `${origin.cluster}/`),
      keepDays,
      through,
      surveyor,
      folder: `${archive.replace(/\/$/, "")}/${origin.cluster}`,
      notes: notesIn(data),
      origin,
      now: Date.now,
      takeBackup: (output) =>
        takeBackup({
          origin,
          output,
          sources: () => sourcesOf(() => askStatus(data)),
          onEvent: () => {},
          signal: stopped.signal,
          random: seededRandom(randomBytes(6).readUIntLE(0, 6)),
        }),
      report: (survey) => process.stdout.write(`${JSON.stringify(survey)}\n`),
    });
  } finally {
    process.stdin.destroy();
  }
  return exitCodes.ok;
}
