/** What the files of a market that does not run say about its databases. */
import { resolve } from "node:path";
import { allReplicaFiles } from "../../processes/inspection/replica-files.ts";
import { readStartNote } from "../../storage/archive/comparison/comparison-notes.ts";
import { notesIn } from "../../storage/archive/shipping/local-notes.ts";
import { damageFoundEarlier } from "../../storage/sqlite/file/damage.ts";
import { lostDatabaseAdvice } from "../startup/database-guard.ts";

/** The damage and what to do about it; `undefined` if none is known. */
export async function damageOfStopped(directory: string): Promise<string | undefined> {
  const data = resolve(directory);
  const lastStart = await readStartNote(notesIn(data)).catch(() => undefined);
  const lost = await lostDatabaseAdvice({ data, archive: lastStart?.location });
  const marks = allReplicaFiles(data).flatMap((files) => damageFoundEarlier(files.directory) ?? []);
  if (lost !== undefined || marks.length === 0) return lost;
  return [...marks, "Start the market again, so that it rebuilds the database."].join(".\n");
}
