/**
 * The directory for Node's compile cache, which the processes of a market share.
 * Anyone who can write to the cache can run code as this user. So the directory is in the user's home and not in the
 * shared temporary directory, which is Node's default, and it is used only if nobody else can write to it, or
 * replace it through the two directories above it. Without such a directory there is no cache.
 */
import { existsSync, lstatSync, mkdirSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, isAbsolute, join } from "node:path";

const writableByOthers = 0o022;
const sticky = 0o1000;

/** Level by level: Node's recursive `mkdir` never returns if a file system refuses with ENOENT, as /proc does. */
function makeDirectory(directory) {
  if (existsSync(directory)) return;
  makeDirectory(dirname(directory));
  try {
    mkdirSync(directory, 0o700);
  } catch (error) {
    // Another command may have made it meanwhile.
    if (error.code !== "EEXIST") throw error;
  }
}

/**
 * Whether only this user and root can replace this user's entries in a directory, which may be a link.
 * @param {string} directory
 */
function protectsEntries(directory) {
  const stats = statSync(directory);
  const isTrusted = ({ uid }) => uid === 0 || uid === process.getuid?.();
  const isClosed = (stats.mode & writableByOthers) === 0 || (stats.mode & sticky) !== 0;
  return isClosed && isTrusted(stats) && isTrusted(lstatSync(directory));
}

/** An absolute path, or `undefined` if there is no safe directory. Never throws. */
export function compileCacheDirectory() {
  try {
    const base = process.env.XDG_CACHE_HOME ?? "";
    const directory = join(isAbsolute(base) ? base : join(homedir(), ".cache"), "bazaar", "compiled");
    makeDirectory(directory);
    if (![dirname(directory), dirname(dirname(directory))].every(protectsEntries)) return undefined;
    const stats = lstatSync(directory);
    const isOwn = process.getuid === undefined || stats.uid === process.getuid();
    return isOwn && stats.isDirectory() && (stats.mode & writableByOthers) === 0 ? directory : undefined;
  } catch {
    // The home directory is read-only or missing.
    return undefined;
  }
}
