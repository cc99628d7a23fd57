/**
 * Replaces `node:fs/promises` for simulated production code. `mkdir` does nothing, because simulated text files need no
 * directories.
 */
export { appendFile, readFile, rename, rm, stat, writeFile } from "./text-files.ts";

export async function mkdir(): Promise<void> {}
