/** Implements `CourseFiles`, the storage of the published protocols, on the real file system. */
import { appendFile, mkdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { CourseFiles } from "../tiers/files.ts";

/** Gives access to the files in `directory`, and creates the directory if necessary. */
export function openDiskFiles(directory: string): CourseFiles {
  let last: Promise<unknown> = mkdir(directory, { recursive: true, mode: 0o700 });
  const next = <T>(write: () => Promise<T>): Promise<T> => {
    const written = last.then(write);
    // A failed write is reported to its caller; the next one is tried nevertheless.
    last = written.catch(() => undefined);
    return written;
  };
  const options = { mode: 0o600 };
  return {
    read: (name) => next(() => readFile(join(directory, name), "utf8")).catch(ifMissing("")),
    modifiedAtMs: (name) => next(async () => (await stat(join(directory, name))).mtimeMs).catch(ifMissing(0)),
    append: (name, line) => next(() => appendFile(join(directory, name), `${line}\n`, options)),
    replace: (name, text) =>
      next(async () => {
        const path = join(directory, name);
        await writeFile(`${path}.new`, text, options);
        await rename(`${path}.new`, path);
      }),
    remove: (name) => next(() => rm(join(directory, name), { force: true })),
  };
}

function ifMissing<T>(value: T): (error: NodeJS.ErrnoException) => T {
  return (error) => {
    if (error.code === "ENOENT") return value;
    throw error;
  };
}
