/**
 * `crash.json` records the log entry that a standalone market was applying when it last crashed. A crash also ends that
 * market's supervisor, so only this file can tell the next start that the same entry has failed repeatedly.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { systemErrorCode } from "../../../lib/failure.ts";
import { writeDurably } from "../../../lib/files/durable-file.ts";
import { readTextFile } from "../../../lib/files/text-file.ts";
import type { Crash } from "../../../protocol/crash.ts";

const crashFilePath = (directory: string): string => join(directory, "crash.json");

function readLastCrash(directory: string): (Crash & { readonly isRepeated: boolean }) | undefined {
  try {
    return JSON.parse(readTextFile(crashFilePath(directory)) ?? "");
  } catch {
    return undefined; // The file is missing or damaged.
  }
}

/** Returns the last crash if the crash before it happened at the same log entry, and otherwise `undefined`. */
export function readRepeatedCrash(directory: string): Crash | undefined {
  const crash = readLastCrash(directory);
  return crash?.isRepeated ? crash : undefined;
}

/** Stores a crash in `crash.json`. Does nothing if the crash did not happen while applying a log entry. */
export function recordCrash(directory: string, crash: Crash): void {
  if (crash.entry === undefined) return;
  const isRepeated = crash.entry === readLastCrash(directory)?.entry;
  try {
    writeDurably(crashFilePath(directory), JSON.stringify({ ...crash, isRepeated }));
  } catch (error) {
    // Ignore file system errors: the disk may be full.
    if (systemErrorCode(error) === undefined) throw error;
  }
}

export function forgetCrash(directory: string): void {
  rmSync(crashFilePath(directory), { force: true });
}
