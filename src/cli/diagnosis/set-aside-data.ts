/**
 * Finds the databases and logs that healing and recoveries have left on this host. No erasure reaches them, and Bazaar
 * never deletes them, so `doctor` and `forget-customer` name them.
 */
import { readdir, realpath } from "node:fs/promises";
import { join, resolve } from "node:path";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { measureBytesOnDisk } from "../../processes/supervisor/data-directory/disk-usage.ts";
import {
  followSuccessors,
  isRestoredName,
  outerDataDirectory,
} from "../../processes/supervisor/data-directory/successor.ts";
import { readRefillNote } from "../../storage/sqlite/file/damage.ts";
import { formatByteSize } from "../output/status-text.ts";

/** The files of one damaged database or log, or the replicas' folders of one replaced market. */
export interface SetAsideData {
  readonly paths: readonly string[];
  readonly bytes: number;
  /** Whether the replica has not yet rebuilt its database. Until then, these files may have the only copy of an order. */
  readonly awaitsRebuild: boolean;
}

/** A directory that vanishes or cannot be read counts as empty, because it must not fail an erasure. */
const namesIn = async (directory: string): Promise<readonly string[]> =>
  (await readdir(directory).catch(() => [])).sort();

/** Links are resolved, because removing a link would leave the data on its disk. An emptied mount point is left out. */
async function listReplicaFolders(directory: string): Promise<readonly string[]> {
  const folders: string[] = [];
  for (const name of await namesIn(directory)) {
    const path = join(directory, name);
    if (/^order-\d+$/.test(name) && (await namesIn(path)).length > 0)
      folders.push(await realpath(path).catch(() => path));
  }
  return folders;
}

/** Only an intact pointer proves that a market was replaced. A `restored` folder without one may be a live market. */
async function* replacedDirectories(directory: string): AsyncGenerator<string> {
  const followed = followSuccessors(directory);
  if (followed.problem === undefined && followed.directory !== directory) yield directory;
  for (const name of (await namesIn(directory)).filter(isRestoredName))
    yield* replacedDirectories(join(directory, name));
}

/** `data` is the current market's directory. No path that is returned contains a pointer, or a file that is in use. */
export async function listSetAsideData(data: string): Promise<readonly SetAsideData[]> {
  const found: SetAsideData[] = [];
  const add = async (paths: readonly string[], awaitsRebuild = false): Promise<void> => {
    let bytes = 0;
    for (const path of paths) bytes += await measureBytesOnDisk(path);
    if (paths.length > 0) found.push({ paths, bytes, awaitsRebuild });
  };
  const inUse = await listReplicaFolders(resolve(data));
  for (const folder of inUse) {
    const paths = (await namesIn(folder))
      .filter((name) => /^(orders\.sqlite|log)\.set-aside-\d+(-[a-z]+)?$/.test(name))
      .map((name) => join(folder, name));
    // SQLite's `-wal` and `-shm` files belong to their database.
    for (const files of Map.groupBy(paths, (path) => path.replace(/-[a-z]+$/, "")).values())
      await add(files, readRefillNote(folder) !== undefined);
  }
  for await (const directory of replacedDirectories(outerDataDirectory(data)))
    await add((await listReplicaFolders(directory)).filter((folder) => !inUse.includes(folder)));
  return found;
}

/** Returns several lines, with the size of each copy and the command that removes it. */
export const removalAdvice = (found: readonly SetAsideData[]): string =>
  [
    "Remove each copy once you no longer need it. On any other host, `bazaar doctor` lists that host's copies.",
    ...found.map(({ paths, bytes, awaitsRebuild }) => {
      const size = bytes < 2 ** 20 ? `${Math.ceil(bytes / 1024)} KiB` : formatByteSize(bytes);
      const when = awaitsRebuild ? ", but only after its replica has been rebuilt" : "";
      return `  ${size}${when}: rm -r ${paths.map(quoteForShell).join(" ")}`;
    }),
  ].join("\n");
