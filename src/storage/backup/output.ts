/** Where a backup is written: standard output, or a file that gets its name only once the backup is complete. */
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { link, open, rename, rm, unlink } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { type CommandFailure, commandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { systemErrorCode } from "../../lib/failure.ts";
import { syncDirectory } from "../../lib/files/sync-directory.ts";
import type { BackupOutput } from "./backup-writer.ts";

export interface BackupDestination extends BackupOutput {
  /** Makes the completed backup durable under its final name. Returns its size in bytes. */
  finish(): Promise<number>;
  /** Delete what was written. */
  discard(): Promise<void>;
}

const fileExistsFailure = (path: string): CommandFailure =>
  usageFailure(`${path} exists already.`, "Choose another name, or overwrite the file with --force.");

/**
 * The number of bytes written between syncs of the backup file. A single sync of a large backup would block the syncs
 * of the replicas' logs on the same disk, and so delay orders.
 */
const syncEveryBytes = 8 * 1024 * 1024;

/** Only the owner may read a backup file, because it contains customer data and the market's secret. */
const backupFileMode = 0o600;

export async function openFileOutput(file: string, force: boolean): Promise<BackupDestination> {
  const path = resolve(file);
  if (!force && existsSync(path)) throw fileExistsFailure(path);
  const directory = dirname(path);
  const temporary = join(directory, `.${basename(path)}.${randomBytes(4).toString("hex")}.part`);
  const handle = await open(temporary, "ax", backupFileMode).catch((error: unknown) => {
    throw unwritableFailure(path, error);
  });
  let writtenBytes = 0;
  let unsyncedBytes = 0;
  return {
    async write(bytes) {
      try {
        await handle.appendFile(bytes);
        writtenBytes += bytes.length;
        unsyncedBytes += bytes.length;
        if (unsyncedBytes < syncEveryBytes) return;
        unsyncedBytes = 0;
        await handle.datasync();
      } catch (error) {
        throw unwritableFailure(path, error);
      }
    },
    async restart() {
      await handle.truncate(0);
      writtenBytes = 0;
    },
    async finish() {
      try {
        await handle.sync();
        await handle.close();
        await (force ? rename : moveUnlessExists)(temporary, path);
        syncDirectory(directory);
      } catch (error) {
        throw unwritableFailure(path, error);
      }
      return writtenBytes;
    },
    async discard() {
      await handle.close().catch(() => undefined);
      await rm(temporary, { force: true });
    },
  };
}

function unwritableFailure(path: string, error: unknown): unknown {
  if (systemErrorCode(error) === undefined) return error;
  return commandFailure(`${path} cannot be written: ${(error as Error).message}.`);
}

async function moveUnlessExists(from: string, to: string): Promise<void> {
  try {
    // Unlike a rename, a link never replaces a file that was created in the meantime.
    await link(from, to);
  } catch (error) {
    if (systemErrorCode(error) === "EEXIST") throw fileExistsFailure(to);
    // Fall back to a rename, because not every file system supports hard links.
    return await rename(from, to);
  }
  return await unlink(from);
}

/**
 * Opens standard output as the destination of a backup. If the reader closes the pipe early, the backup is incomplete
 * and fails. (Other subcommands treat a closed pipe as success.)
 */
export function openStandardOutput(): BackupDestination {
  const { stdout } = process;
  if (stdout.isTTY)
    throw usageFailure(
      "A backup is binary and cannot be printed to a terminal: redirect the output, or name a file.",
    );
  stdout.removeAllListeners("error");
  // Ignore the stream's error event: the callback of `stdout.write` below reports the same error.
  stdout.on("error", () => {});
  let written = 0;
  return {
    write: (bytes) =>
      new Promise((resolveWritten, reject) => {
        written += bytes.length;
        stdout.write(bytes, (error) => {
          if (error) reject(unwritableFailure("Standard output", error));
          else resolveWritten();
        });
      }),
    restart: (why) =>
      Promise.reject(
        commandFailure(
          `${why}, so the backup on standard output is incomplete. Discard it, and try again.`,
          "If that does not help, `check --deep` shows whether a replica is damaged.",
        ),
      ),
    finish: () => Promise.resolve(written),
    discard: () => Promise.resolve(),
  };
}
