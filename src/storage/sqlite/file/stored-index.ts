/** Lets another process read the last log index that a replica's database includes. */
import { statSync } from "node:fs";
import { readCopyMark, readState } from "../tables/tables.ts";
import { storeFile } from "./damage.ts";
import { openFromOtherProcess } from "./database.ts";
import { readFailure } from "./file-failure.ts";

/** The last log entry that the database includes; 0 if it is missing, empty or being copied into. Throws `OperatingFailure`. */
export function storedIndex(dir: string): number {
  const file = storeFile(dir);
  if (!statSync(file, { throwIfNoEntry: false })?.size) return 0;
  try {
    const database = openFromOtherProcess(file);
    try {
      return readCopyMark(database) === undefined ? (readState(database)?.log_index ?? 0) : 0;
    } finally {
      database.close();
    }
  } catch (error) {
    // A newer version may have other tables, so a missing one does not count as damage.
    throw readFailure(file, error, false);
  }
}
