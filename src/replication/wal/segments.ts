/**
 * Creates segment files before they are needed.
 *
 * If the blocks of a file are allocated and its length does not change, fdatasync only has to write data. So
 * each segment is first filled with zeros and synced. This happens in the background while the current
 * segment is in use, in small parts that are synced separately, so that no commit waits for a long flush. The
 * next segment stays all zeros until its first group is written together with the header, so a change of
 * segment costs nothing extra.
 *
 * So writes to the log never need new disk space. A full disk is noticed only here, where no data is at risk.
 */
import { assert } from "../../lib/assert.ts";
import { type DiskSpaceWaiter, diskFullError } from "./disk-full.ts";
import type { WalFile } from "./files.ts";
import type { LogDirectory } from "./log-directory.ts";
import {
  checksumSeedOf,
  dataViewOf,
  parseSegmentNumber,
  segmentHeaderBytes,
  segmentName,
  type WalIdentity,
  writeSegmentHeader,
} from "./segment-format.ts";
import { walLimits } from "./wal-types.ts";

/**
 * The size of the first segment. Later ones grow fourfold each time, up to `segmentBytes`, so that a new
 * cluster starts quickly.
 */
export const firstSegmentBytes = 4 * 1024 * 1024;
export const defaultSegmentBytes = 64 * 1024 * 1024;

const zeroFillChunkBytes = 1024 * 1024;
const zeros = new Uint8Array(zeroFillChunkBytes);

function sizeOfSegment(number: number, segmentBytes: number): number {
  return Math.min(segmentBytes, firstSegmentBytes * 4 ** Math.min(number - 1, 8));
}

/** The numbers of the segments in a directory, in ascending order. */
export async function listSegments(directory: LogDirectory): Promise<readonly number[]> {
  const numbers = (await directory.list()).map(parseSegmentNumber).filter((number) => number !== undefined);
  return numbers.sort((a, b) => a - b);
}

/** Overwrites the bytes [from, to) with zeros. */
export async function writeZeros(file: WalFile, from: number, to: number): Promise<void> {
  for (let at = from; at < to; at += zeroFillChunkBytes) {
    await file.pwrite(zeros.subarray(0, Math.min(zeroFillChunkBytes, to - at)), at);
  }
}

/** Creates the first segment of a log, including its header. Durable when it resolves. */
export async function createFirstSegment(
  directory: LogDirectory,
  bytes: number,
  identity: WalIdentity,
): Promise<void> {
  const file = await directory.open(segmentName(1), "new");
  const header = new Uint8Array(segmentHeaderBytes);
  const from = { sequence: 1, chain: checksumSeedOf(identity) };
  writeSegmentHeader(header, dataViewOf(header), identity, 1, from);
  await writeZeros(file, 0, bytes);
  await file.pwrite(header, 0);
  await file.fsync();
  await directory.sync();
  await file.close();
}

/** A segment that is ready to be written to. */
export interface Segment {
  readonly number: number;
  readonly file: WalFile;
  /** The preallocated size of the file. Writes must stay within it. */
  readonly bytes: number;
}

/**
 * Preallocates the next segment file in the background. If the disk is full, it deletes the unfinished file and tries
 * again later. That is safe, because the file contains no data until the writer takes it.
 */
export class SegmentPreallocator {
  readonly #directory: LogDirectory;
  readonly #segmentBytes: number;
  readonly #diskSpaceWaiter: DiskSpaceWaiter;
  readonly #onFailure: (error: Error) => void;
  readonly #onFullChanged: () => void;
  #nextSegment: { readonly number: number; readonly segment: Promise<Segment | undefined> } | undefined;
  #isDiskFull = false;
  #closed = false;

  /**
   * `failed` is called for every error other than a full disk. `fullChanged` is called whenever the disk becomes full
   * or has space again.
   */
  constructor(
    directory: LogDirectory,
    segmentBytes: number,
    space: DiskSpaceWaiter,
    failed: (error: Error) => void,
    fullChanged: () => void,
  ) {
    this.#directory = directory;
    this.#segmentBytes = segmentBytes;
    this.#diskSpaceWaiter = space;
    this.#onFailure = failed;
    this.#onFullChanged = fullChanged;
  }

  /** Whether the disk was full at the last attempt to preallocate a segment. */
  get full(): boolean {
    return this.#isDiskFull;
  }

  /**
   * Starts preallocating the segment `number`, with a size of at least `atLeast` bytes. Does nothing if a next segment
   * is already being prepared.
   */
  prepare(number: number, atLeast = 0): void {
    if (this.#nextSegment !== undefined || this.#closed) return;
    const segment = this.#createWithRetry(
      number,
      Math.max(atLeast, sizeOfSegment(number, this.#segmentBytes)),
    );
    segment.catch(this.#onFailure);
    this.#nextSegment = { number, segment };
  }

  /**
   * Waits until the segment `number` is preallocated with at least `atLeast` bytes, and returns it. On a full disk it
   * keeps waiting. Returns `undefined` if the log is closed first.
   */
  async take(number: number, atLeast: number): Promise<Segment | undefined> {
    for (;;) {
      this.prepare(number, atLeast);
      const next = this.#nextSegment;
      assert(next?.number === number, () => `segment ${number} is not the prepared one`);
      const segment = await next.segment;
      this.#nextSegment = undefined;
      if (segment === undefined || segment.bytes >= atLeast) return segment;
      await segment.file.close();
    }
  }

  /** Stops preallocating. An unfinished segment file stays on disk, and is completed after the next start. */
  async close(): Promise<void> {
    this.#closed = true;
    try {
      await (await this.#nextSegment?.segment)?.file.close();
    } catch {
      // The error was already reported, and there is nothing to close.
    }
    this.#nextSegment = undefined;
  }

  async #createWithRetry(number: number, bytes: number): Promise<Segment | undefined> {
    let segment: Segment | undefined;
    const create = async (): Promise<void> => {
      segment = await this.#createAndFill(number, bytes);
      this.#setDiskFull(false);
    };
    await this.#diskSpaceWaiter.retry(create, async () => {
      // Delete the unfinished segment, so that other files can use the space. After a failed sync, its content is
      // unknown anyway.
      await this.#directory.remove(segmentName(number));
      await this.#directory.sync();
      this.#setDiskFull(true);
    });
    return segment;
  }

  async #createAndFill(number: number, bytesWanted: number): Promise<Segment> {
    const name = segmentName(number);
    const file = await this.#directory.open(name, (await this.#directory.has(name)) ? "existing" : "new");
    try {
      const size = await file.size();
      const bytes = Math.max(size, bytesWanted);
      if (size < bytes) await this.#checkFreeSpace(bytes - size);
      for (let at = size; at < bytes && !this.#closed; at += zeroFillChunkBytes) {
        await writeZeros(file, at, Math.min(bytes, at + zeroFillChunkBytes));
        await file.fdatasync();
      }
      await file.fsync();
      await this.#directory.sync();
      return { number, file, bytes };
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /**
   * Throws ENOSPC if the disk lacks space for `bytes` plus a reserve. Checking in advance avoids filling the disk
   * completely, which would make other processes fail.
   */
  async #checkFreeSpace(bytes: number): Promise<void> {
    const free = await this.#directory.files.freeBytes(this.#directory.path);
    if (free < bytes + walLimits.reservedFreeBytes) {
      throw diskFullError(`the log's segment file needs ${bytes} more bytes, but only ${free} are free`);
    }
  }

  #setDiskFull(full: boolean): void {
    if (this.#isDiskFull === full) return;
    this.#isDiskFull = full;
    this.#onFullChanged();
  }
}
