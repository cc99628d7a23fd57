/**
 * Replaces `node:fs/promises` for simulated production code, with text files only. A write takes effect at one
 * moment during its duration, and survives if its process is killed later. If the process is killed earlier, the
 * write never happens. Machines with such files never lose power, so written data is never lost.
 */

import { systemError } from "../machines/crash-files.ts";
import { currentSchedule, simulateDelay } from "./clock.ts";

/** All files of the simulated world, of which there is only one at a time. */
const files = new Map<string, { readonly text: string; readonly mtimeMs: number }>();

/** Called when a simulated world ends. */
export function removeTextFiles(): void {
  files.clear();
}

export function removeTextFile(path: string): void {
  files.delete(path);
}

/**
 * Returns a simulated file's content at once, for the simulator's checks, or `undefined` if the file does not exist.
 */
export function textAt(path: string): string | undefined {
  return files.get(path)?.text;
}

const ioDelayMsMax = 0.15;

async function write(path: string, textOf: () => string): Promise<void> {
  await simulateDelay(ioDelayMsMax);
  files.set(path, { text: textOf(), mtimeMs: currentSchedule().now });
  await simulateDelay(ioDelayMsMax);
}

export function appendFile(path: string, text: string): Promise<void> {
  return write(path, () => (textAt(path) ?? "") + text);
}

export function writeFile(path: string, text: string): Promise<void> {
  return write(path, () => text);
}

export async function stat(path: string): Promise<{ readonly text: string; readonly mtimeMs: number }> {
  await simulateDelay(ioDelayMsMax);
  const found = files.get(path);
  if (found === undefined) throw systemError("ENOENT", `there is no file ${path}`);
  return found;
}

export async function readFile(path: string): Promise<string> {
  return (await stat(path)).text;
}

/** Replaces `to` in one step. The file keeps the time of its last write. */
export async function rename(from: string, to: string): Promise<void> {
  files.set(to, await stat(from));
  removeTextFile(from);
  await simulateDelay(ioDelayMsMax);
}

/** As with Node's `force`, a missing file is no error. */
export async function rm(path: string): Promise<void> {
  await simulateDelay(ioDelayMsMax);
  removeTextFile(path);
}

/** Does nothing, because simulated text files need no directories. */
export async function mkdir(): Promise<void> {}
