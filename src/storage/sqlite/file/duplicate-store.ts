/** Copies a closed store for another replica of the same cluster. This is much faster than filling a second store. */
import { constants, copyFile, open } from "node:fs/promises";
import Database from "better-sqlite3";
import { makeDirectory, syncDirectory } from "../../../lib/files/sync-directory.ts";
import { storeFile } from "./damage.ts";

/** `to` is created if missing, and must not contain a store. Durable when the promise resolves. */
export async function duplicateStore(from: string, to: string, replica: number): Promise<void> {
  makeDirectory(to);
  const file = storeFile(to);
  await copyFile(storeFile(from), file, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
  const database = new Database(file);
  try {
    database.prepare("UPDATE market SET replica = ?").run(replica);
  } finally {
    database.close();
  }
  const handle = await open(file, "r+");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
  syncDirectory(to);
}
