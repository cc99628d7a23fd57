/**
 * Finds the databases and logs that healing and recoveries have left on this host. No erasure reaches them, and Bazaar
 * never deletes them, so `doctor` and `forget-customer` name them.
 */

import { lstat, readdir, stat } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { measureBytesOnDisk } from "../../processes/supervisor/data-directory/disk-usage.ts";
import {
  followSuccessors,
  isRestoredName,
  outerDataDirectory,
} from "../../processes/supervisor/data-directory/successor.ts";
import { newStoreFile, readRefillNote } from "../../storage/sqlite/file/damage.ts";
import { formatByteSize } from "../output/status-text.ts";

/** Why a copy may still be needed. No command is printed for such a copy. */
const doubts = {
  rebuilding: "keep it until its replica has been rebuilt",
  linked: "check what else uses the link's target before you delete the files there",
  "not-replaced": "no recovery has replaced this market, so delete it only if nobody uses it",
} as const;

/** The files of one damaged database or log, or the replicas' folders of one other market. */
export interface SetAsideData {
  readonly paths: readonly string[];
  readonly bytes: number;
  readonly doubt?: keyof typeof doubts | undefined;
}

/** A directory that vanishes or cannot be read counts as empty, because it must not fail an erasure. */
const namesIn = async (directory: string): Promise<readonly string[]> =>
  (await readdir(directory).catch(() => [])).sort();

/** Leaves out empty folders, because a mount point stays when its files are removed. */
async function listReplicaFolders(directory: string): Promise<readonly string[]> {
  const folders: string[] = [];
  for (const name of await namesIn(directory))
    if (/^order-\d+$/.test(name) && (await namesIn(join(directory, name))).length > 0)
      folders.push(join(directory, name));
  return folders;
}

async function* withRestoredDirectories(directory: string): AsyncGenerator<string> {
  yield directory;
  for (const name of (await namesIn(directory)).filter(isRestoredName))
    yield* withRestoredDirectories(join(directory, name));
}

/** Whether the way from `outer` down to `path` has a symbolic link. It may lead to files that are in use. */
const isLinked = async (outer: string, path: string): Promise<boolean> =>
  path !== outer &&
  ((await lstat(path).catch(() => undefined))?.isSymbolicLink() || (await isLinked(outer, dirname(path))));

/** `data` is the current market's directory. Whole data directories are never listed, because their pointers are needed. */
export async function listSetAsideData(data: string): Promise<readonly SetAsideData[]> {
  const [current, outer] = [resolve(data), outerDataDirectory(data)];
  const found: SetAsideData[] = [];
  const add = async (paths: readonly string[], doubt: SetAsideData["doubt"]): Promise<void> => {
    let bytes = 0;
    for (const path of paths) bytes += await measureBytesOnDisk(path, stat);
    if (paths.length > 0) found.push({ paths, bytes, doubt });
  };
  for (const folder of await listReplicaFolders(current)) {
    const paths = (await namesIn(folder))
      .filter((name) => /^(orders\.sqlite|log)\.set-aside-\d+(-wal|-shm)?$/.test(name))
      .map((name) => join(folder, name));
    for (const files of Map.groupBy(paths, (path) => path.replace(/-(wal|shm)$/, "")).values())
      await add(files, readRefillNote(folder) && "rebuilding");
    if ((await namesIn(folder)).includes(basename(newStoreFile(folder))))
      await add([newStoreFile(folder)], "rebuilding");
  }
  for await (const directory of withRestoredDirectories(outer)) {
    if (directory === current) continue;
    const [folders, followed] = [await listReplicaFolders(directory), followSuccessors(directory)];
    const isReplaced = followed.problem === undefined && followed.directory !== directory;
    const hasLink = (await Promise.all(folders.map((folder) => isLinked(outer, folder)))).includes(true);
    if (isReplaced) await add(folders, hasLink ? "linked" : undefined);
    else await add(folders, "not-replaced");
  }
  return found;
}

/** Returns several lines, with the size of each copy and how to remove it. */
export const removalAdvice = (found: readonly SetAsideData[]): string =>
  [
    `Remove each copy once you no longer need it, and any dropped-* reports of a recovery too. Run ${quoteCommand("doctor")} on other hosts to see theirs.`,
    ...found.map(({ paths, bytes, doubt }) => {
      const size = bytes < 2 ** 20 ? `${Math.ceil(bytes / 1024)} KiB` : formatByteSize(bytes);
      const words = paths.map(quoteForShell).join(" ");
      return doubt ? `  ${size} in ${words}: ${doubts[doubt]}` : `  ${size}: rm -r ${words}`;
    }),
  ].join("\n");
