/**
 * Writes files atomically and durably: after a power cut a file has either its old or its new content. The content is
 * written to a temporary file and synced, the file is renamed, and the directory is synced.
 */
import { renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { syncDirectory } from "./sync-directory.ts";

/** Writes a file atomically and durably. It is private from its creation, so other users never get to read a secret in it. */
export function writeDurably(path: string, content: string | Uint8Array): void {
  const temporary = `${path}.tmp`;
  writeFileSync(temporary, content, { mode: 0o600, flush: true });
  renameSync(temporary, path);
  syncDirectory(dirname(path));
}
