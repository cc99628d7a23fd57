/** Examines the database of a stopped replica before a start or a recovery. It neither quarantines nor rebuilds the file. */
import type { Digest } from "../store/port.ts";
import { damageFoundEarlier, storeFile } from "./file/damage.ts";
import { isOlderFile, openFromOtherProcess } from "./file/database.ts";
import { lockDirectory } from "./file/directory-lock.ts";
import { withReadFailures } from "./file/file-failure.ts";
import { loadState } from "./load-state.ts";
import { openSqliteStore, type SqliteStoreOptions } from "./open-sqlite-store.ts";
import { scrub } from "./scrub.ts";
import { transactional } from "./tables/statements.ts";

type CheckOptions = Pick<SqliteStoreOptions, "dir" | "identity" | "onFatal" | "onFull">;

/** Makes the checks of a start, and rejects as `openSqliteStore` does. If `scrubs` is set, it then returns a scrub's result. */
export async function checkStore(options: CheckOptions, scrubs: boolean): Promise<Digest | undefined> {
  if (damageFoundEarlier(options.dir) === undefined && isOlderFile(storeFile(options.dir)))
    return checkOlderFile(options, scrubs);
  const { store } = await openSqliteStore({ ...options, create: false, canRefill: async () => false });
  try {
    return scrubs ? await store.digest() : undefined;
  } finally {
    await store.close();
  }
}

function checkOlderFile({ dir, identity }: CheckOptions, scrubs: boolean): Digest | undefined {
  using _lock = lockDirectory(dir);
  return withReadFailures(storeFile(dir), () => {
    using database = openFromOtherProcess(storeFile(dir), identity);
    transactional(database, loadState)(database);
    return scrubs ? scrub(database) : undefined;
  });
}
