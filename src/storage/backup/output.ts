/** Where a backup is written: standard output, or a file that gets its name only once the backup is complete. */
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { type FileHandle, link, open, rename, rm, unlink } from "node:fs/promises";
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
  let handle: FileHandle;
  try {
    handle = await open(temporary, "ax", backupFileMode);
  } catch (error) {
    throw unwritableFailure(path, error);
  }
  return new FileOutput(path, temporary, handle, force);
}

function unwritableFailure(path: string, error: unknown): unknown {
  if (systemErrorCode(error) === undefined) return error;
  return commandFailure(`${path} cannot be written: ${(error as Error).message}.`);
}

class FileOutput implements BackupDestination {
  readonly #path: string;
  readonly #temporaryPath: string;
  readonly #handle: FileHandle;
  readonly #force: boolean;
  #bytesWritten = 0;
  #unsyncedBytes = 0;

  constructor(path: string, temporary: string, handle: FileHandle, force: boolean) {
    this.#path = path;
    this.#temporaryPath = temporary;
    this.#handle = handle;
    this.#force = force;
  }

  async write(bytes: Uint8Array): Promise<void> {
    try {
      await this.#handle.appendFile(bytes);
      this.#bytesWritten += bytes.length;
      this.#unsyncedBytes += bytes.length;
      if (this.#unsyncedBytes < syncEveryBytes) return;
      this.#unsyncedBytes = 0;
      await this.#handle.datasync();
    } catch (error) {
      throw unwritableFailure(this.#path, error);
    }
  }

  async restart(): Promise<void> {
    await this.#handle.truncate(0);
    this.#bytesWritten = 0;
  }

  async finish(): Promise<number> {
    try {
      await this.#handle.sync();
      await this.#handle.close();
      await this.#moveToFinalPath();
      syncDirectory(dirname(this.#path));
    } catch (error) {
      throw unwritableFailure(this.#path, error);
    }
    return this.#bytesWritten;
  }

  async #moveToFinalPath(): Promise<void> {
    if (this.#force) return await rename(this.#temporaryPath, this.#path);
    try {
      // Unlike a rename, a link never replaces a file that was created in the meantime.
      await link(this.#temporaryPath, this.#path);
    } catch (error) {
      if (systemErrorCode(error) === "EEXIST") throw fileExistsFailure(this.#path);
      // Fall back to a rename, because not every file system supports hard links.
      return await rename(this.#temporaryPath, this.#path);
    }
    return await unlink(this.#temporaryPath);
  }

  async discard(): Promise<void> {
    await this.#handle.close().catch(() => undefined);
    await rm(this.#temporaryPath, { force: true });
  }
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
