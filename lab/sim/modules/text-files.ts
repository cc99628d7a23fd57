/**
 * Replaces the text file functions of `node:fs/promises` for simulated production code. A write takes effect at one
 * moment during its duration, and survives if its process is killed later. If the process is killed earlier, the
 * write never happens. Machines with such files never lose power, so written data is never lost.
 */
import { currentMachine, currentSchedule } from "./clock.ts";

/** All files of the simulated world, of which there is only one at a time. */
const fileContents = new Map<string, string>();
/** The virtual time of each file's last write. */
const modifiedAtMs = new Map<string, number>();

/** Called when a simulated world ends. */
export function removeTextFiles(): void {
  fileContents.clear();
  modifiedAtMs.clear();
}

export function removeTextFile(path: string): void {
  fileContents.delete(path);
  modifiedAtMs.delete(path);
}

/**
 * Returns a simulated file's content at once, for the simulator's checks, or `undefined` if the file does not exist.
 */
export function textAt(path: string): string | undefined {
  return fileContents.get(path);
}

const ioDelayMsMax = 0.15;

/** Waits for a short random time. The promise never resolves if the calling process ends meanwhile. */
function simulateDelay(): Promise<void> {
  const machine = currentMachine();
  const schedule = currentSchedule();
  return new Promise((resolve) => {
    schedule.runOn(machine, schedule.random() * ioDelayMsMax, "input", resolve);
  });
}

async function write(path: string, textOf: () => string): Promise<void> {
  await simulateDelay();
  fileContents.set(path, textOf());
  modifiedAtMs.set(path, currentSchedule().now);
  await simulateDelay();
}

export function appendFile(path: string, text: string): Promise<void> {
  return write(path, () => (fileContents.get(path) ?? "") + text);
}

export function writeFile(path: string, text: string): Promise<void> {
  return write(path, () => text);
}

async function read<T>(files: ReadonlyMap<string, T>, path: string): Promise<T> {
  await simulateDelay();
  const found = files.get(path);
  if (found === undefined) throw Object.assign(new Error(`there is no file ${path}`), { code: "ENOENT" });
  return found;
}

export function readFile(path: string): Promise<string> {
  return read(fileContents, path);
}

export async function stat(path: string): Promise<{ readonly mtimeMs: number }> {
  return { mtimeMs: await read(modifiedAtMs, path) };
}

/** Replaces `to` in one step. The file keeps the time of its last write. */
export async function rename(from: string, to: string): Promise<void> {
  fileContents.set(to, await readFile(from));
  modifiedAtMs.set(to, modifiedAtMs.get(from) ?? 0);
  removeTextFile(from);
  await simulateDelay();
}

/** As with Node's `force`, a missing file is no error. */
export async function rm(path: string): Promise<void> {
  await simulateDelay();
  removeTextFile(path);
}
