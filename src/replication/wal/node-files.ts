/** The write-ahead log's file operations on a real disk. */
import * as fs from "node:fs";
import { promises } from "node:fs";
import { promisify } from "node:util";
import { systemErrorCode } from "../../lib/failure.ts";
import type { WalFile, WalFiles } from "./files.ts";

const [write, read] = [promisify(fs.write), promisify(fs.read)];
const [fdatasync, fsync, fstat] = [promisify(fs.fdatasync), promisify(fs.fsync), promisify(fs.fstat)];
const [open, close] = [promisify(fs.open), promisify(fs.close)];

/**
 * With O_DSYNC, each write includes an fdatasync. One call instead of two saves a trip to Node's thread pool, which
 * takes longer than a small write to the page cache. It is used only on Linux: on other systems, the flag promises less
 * than Node's fdatasync, or does not exist.
 */
const writeThroughFlags =
  process.platform === "linux" ? fs.constants.O_RDWR | fs.constants.O_DSYNC : undefined;

/**
 * Large buffered writes are split into pieces of this size, which is a compromise:
 * - Larger pieces cost CPU time. Linux caches a file in units (folios) as large as the writes that created them, and a
 *   later small write visits every block of its folio. With 1 MiB, that took 7 % of a market's CPU time.
 * - Smaller pieces take more event loop turns, so a busy process would not preallocate the next segment in time.
 */
const bufferedWriteBytesMax = 128 * 1024;

class NodeFile implements WalFile {
  readonly #path: string;
  readonly #handle: number;
  /** A second file descriptor, opened with O_DSYNC when it is first needed. */
  #writeThroughHandle: Promise<number> | undefined;

  constructor(path: string, handle: number) {
    this.#path = path;
    this.#handle = handle;
  }

  async pwrite(bytes: Uint8Array, position: number): Promise<void> {
    for (let at = 0; at < bytes.length; at += bufferedWriteBytesMax)
      await this.#writeFully(this.#handle, bytes.subarray(at, at + bufferedWriteBytesMax), position + at);
  }

  async writeThrough(bytes: Uint8Array, position: number): Promise<void> {
    if (writeThroughFlags === undefined) {
      await this.#writeFully(this.#handle, bytes, position);
      await this.fdatasync();
      return;
    }
    this.#writeThroughHandle ??= open(this.#path, writeThroughFlags);
    await this.#writeFully(await this.#writeThroughHandle, bytes, position);
  }

  /** Writes all of `bytes`, looping after short writes. If an error caused a short write, the next call reports it. */
  async #writeFully(handle: number, bytes: Uint8Array, position: number): Promise<void> {
    for (let done = 0; done < bytes.length;) {
      const left = bytes.length - done;
      const { bytesWritten } = await write(handle, bytes, done, left, position + done);
      if (bytesWritten === 0)
        throw new Error(`a write of ${left} bytes at offset ${position + done} wrote nothing`);
      done += bytesWritten;
    }
  }

  async pread(into: Uint8Array, position: number): Promise<number> {
    let done = 0;
    while (done < into.length) {
      const { bytesRead } = await read(this.#handle, into, done, into.length - done, position + done);
      if (bytesRead === 0) break;
      done += bytesRead;
    }
    return done;
  }

  fdatasync(): Promise<void> {
    return fdatasync(this.#handle);
  }

  fsync(): Promise<void> {
    return fsync(this.#handle);
  }

  async size(): Promise<number> {
    return (await fstat(this.#handle)).size;
  }

  async close(): Promise<void> {
    // If the second handle could not be opened, the write has already reported the error.
    const writeThrough = await this.#writeThroughHandle?.catch(() => undefined);
    if (writeThrough !== undefined) await close(writeThrough);
    await close(this.#handle);
  }
}

export const nodeFiles: WalFiles = {
  async makeDirectory(path) {
    await promises.mkdir(path, { recursive: true });
  },

  async list(path) {
    try {
      return await promises.readdir(path);
    } catch (error) {
      if (systemErrorCode(error) === "ENOENT") return [];
      throw error;
    }
  },

  open: async (path, how) => new NodeFile(path, await open(path, how === "new" ? "wx+" : "r+")),

  rename: (from, to) => promises.rename(from, to),

  remove: (path) => promises.rm(path, { force: true }),

  async syncDirectory(path) {
    await using directory = await promises.open(path, "r");
    await directory.sync();
  },

  async freeBytes(path) {
    const { bavail, blocks, bsize } = await promises.statfs(path);
    // Some file systems do not report their size.
    return blocks === 0 ? Number.POSITIVE_INFINITY : bavail * bsize;
  },
};
