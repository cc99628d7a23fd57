/** Lets another process read the last log index that a replica's database includes. */
import { statSync } from "node:fs";
import { readState, readUnfinishedCopyHash } from "../tables/tables.ts";
import { storeFile } from "./damage.ts";
import { openFromOtherProcess } from "./database.ts";
import { toReadFailure } from "./file-failure.ts";

/**
 * Reads the index of the last log entry that the database includes. Returns 0 if the database is missing or empty, or a
 * state copy into it is unfinished. Throws `OperatingFailure` if it cannot be read.
 */
export function readStoredIndex(dir: string): number {
  const file = storeFile(dir);
  if (!statSync(file, { throwIfNoEntry: false })?.size) return 0;
  try {
    using database = openFromOtherProcess(file);
    return readUnfinishedCopyHash(database) === undefined ? (readState(database)?.log_index ?? 0) : 0;
  } catch (error) {
    // A missing table does not count as damage here, because a newer version of Bazaar may have written the file with
    // other tables.
    throw toReadFailure(file, error, false);
  }
}
