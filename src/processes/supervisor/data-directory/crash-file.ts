/**
 * `crash.json`: the log entry at which a standalone market last crashed. Its supervisor ends with the crash, so only
 * this file can tell the next start that the entry has failed repeatedly.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { systemCode } from "../../../lib/failure.ts";
import { writeDurably } from "../../../lib/files/durable-file.ts";
import { readTextFile } from "../../../lib/files/text-file.ts";
import type { Crash } from "../../../protocol/crash.ts";

const pathIn = (directory: string): string => join(directory, "crash.json");

function lastCrash(directory: string): (Crash & { readonly isRepeated: boolean }) | undefined {
  try {
    return JSON.parse(readTextFile(pathIn(directory)) ?? "");
  } catch {
    return undefined; // The file is missing or damaged.
  }
}

/** The last crash, if the one before it happened at the same entry. */
export function repeatedCrash(directory: string): Crash | undefined {
  const crash = lastCrash(directory);
  return crash?.isRepeated ? crash : undefined;
}

/** Ignores a crash that no entry caused. */
export function recordCrash(directory: string, crash: Crash): void {
  if (crash.entry === undefined) return;
  const isRepeated = crash.entry === lastCrash(directory)?.entry;
  try {
    writeDurably(pathIn(directory), JSON.stringify({ ...crash, isRepeated }));
  } catch (error) {
    // The disk may be full.
    if (systemCode(error) === undefined) throw error;
  }
}

export function forgetCrash(directory: string): void {
  rmSync(pathIn(directory), { force: true });
}
