/** Reads the small files of the data directory and of /proc, any of which may be missing. */
import { readFileSync } from "node:fs";
import { systemErrorCode } from "../failure.ts";

/** Returns the file's text, or `undefined` if the file does not exist or cannot be read. */
export function readTextFile(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error;
    return undefined;
  }
}
