/**
 * Makes directory entries durable. After a file or directory is created, renamed or removed, its parent directory
 * must be synced.
 */
import { closeSync, existsSync, fsyncSync, mkdirSync, openSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { systemErrorCode } from "../failure.ts";

export function syncDirectory(dir: string): void {
  const handle = openSync(dir, "r");
  try {
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
}

/**
 * Creates a directory and its missing parents, durably. Returns the parent of each created directory, outermost first.
 */
export function makeDirectoryDurably(dir: string, mode?: number): readonly string[] {
  const missing: string[] = [];
  for (let level = resolve(dir); !existsSync(level); level = dirname(level)) missing.unshift(level);
  // Node's recursive `mkdir` never returns if a file system refuses a new directory with ENOENT, as /proc does.
  for (const level of missing) makeSingleDirectory(level, mode);
  // The path exists by now. This call only serves to throw if it is not a directory.
  mkdirSync(dir, { recursive: true });
  const parents = missing.map((level) => dirname(level));
  for (const parent of parents) syncIfReadable(parent);
  return parents;
}

/** Creates one directory, which another process may be creating at the same time. */
function makeSingleDirectory(level: string, mode: number | undefined): void {
  try {
    mkdirSync(level, mode);
  } catch (error) {
    if (systemErrorCode(error) !== "EEXIST") throw error;
  }
}

/** Syncs a directory if possible. A directory that is writable but not readable cannot be synced. */
function syncIfReadable(dir: string): void {
  try {
    syncDirectory(dir);
  } catch (error) {
    if (systemErrorCode(error) !== "EACCES") throw error;
  }
}
