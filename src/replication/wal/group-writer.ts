/**
 * Appends groups (batches of records) to the log's current segment file, one at a time, each with a single durable
 * write. When the segment is full, it continues in the next one.
 */
import { DurationHistogram } from "../../lib/duration-histogram.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { DiskSpaceWaiter } from "./disk-full.ts";
import type { Group } from "./group.ts";
import type { GroupQueue } from "./group-queue.ts";
import type { LogDirectory } from "./log-directory.ts";
import type { GroupPosition } from "./scan.ts";
import { checksumSeedOf, segmentHeaderBytes, segmentName, type WalIdentity } from "./segment-format.ts";
import { type Segment, SegmentPreallocator } from "./segments.ts";
import { walLimits } from "./wal-types.ts";

export interface GroupEvents {
  /**
   * Called when a group (the entries of one disk write) is durable in the segment file `segment`, at `place`. If this
   * returns a promise, the next group is written only after that promise resolves to true.
   */
  durable(group: Group, segment: number, place: GroupPosition): Promise<boolean> | undefined;
  /** Called when the disk space that is available for entries may have changed. */
  spaceMayHaveChanged(): void;
  failed(error: OperatingFailure): void;
}

export class GroupWriter {
  /** The latency of each durable write of a group (batch of records). */
  readonly writeDurations = new DurationHistogram();
  readonly #directory: LogDirectory;
  readonly #identity: WalIdentity;
  readonly #checksumSeed: number;
  readonly #queue: GroupQueue;
  readonly #segmentSupply: SegmentPreallocator;
  readonly #diskSpaceWaiter: DiskSpaceWaiter;
  readonly #events: GroupEvents;

  #segment: Segment;
  /** The offset, sequence number and chained checksum with which the next group will be written. */
  #nextPosition: GroupPosition;
  #groupBeingWritten: Group | undefined;
  /** The running write loop. It is set from the moment that a write is scheduled until the queue is empty. */
  #writeLoop: Promise<void> | undefined;
  readonly #whenFailed: PromiseWithResolvers<void> = Promise.withResolvers();
  #failed = false;
  #syncCount = 0;

  constructor(
    directory: LogDirectory,
    identity: WalIdentity,
    segmentBytes: number,
    segment: Segment,
    next: GroupPosition,
    queue: GroupQueue,
    space: DiskSpaceWaiter,
    events: GroupEvents,
  ) {
    this.#directory = directory;
    this.#identity = identity;
    this.#checksumSeed = checksumSeedOf(identity);
    this.#segment = segment;
    this.#nextPosition = next;
    this.#queue = queue;
    this.#diskSpaceWaiter = space;
    this.#events = events;
    this.#segmentSupply = new SegmentPreallocator(directory, segmentBytes, space, this.fail, () =>
      events.spaceMayHaveChanged(),
    );
    this.#prepareNextSegment();
  }

  /** The number of the segment file that is being written. */
  get segment(): number {
    return this.#segment.number;
  }

  /** The file name and offset at which the next group will be written. */
  get end(): { readonly segment: string; readonly offset: number } {
    return { segment: segmentName(this.#segment.number), offset: this.#nextPosition.offset };
  }

  /** The sequence number of the next group (the entries of one disk write). */
  get sequence(): number {
    return this.#nextPosition.sequence;
  }

  get syncs(): number {
    return this.#syncCount;
  }

  /**
   * Whether there is disk space to queue more entries. False only if the next segment could not be preallocated, and
   * the current one has little space left.
   */
  get hasRoom(): boolean {
    if (!this.#segmentSupply.full) return true;
    const reserve = Math.max(this.#segment.bytes * walLimits.reservePart, walLimits.reserveBytesMin);
    return this.#bytesLeft >= reserve + walLimits.largestWriteBytes;
  }

  /**
   * When `hasRoom` is false, some reserved disk space remains. Returns whether `bytes` of entries fit into it, while
   * leaving enough space to record Raft terms and votes.
   */
  fitsInReserve(bytes: number): boolean {
    return !this.#segmentSupply.full || this.#bytesLeft >= bytes + walLimits.votesBytes;
  }

  get #bytesLeft(): number {
    return (
      this.#segment.bytes -
      this.#nextPosition.offset -
      (this.#groupBeingWritten?.length ?? 0) -
      this.#queue.bytes
    );
  }

  /**
   * Starts writing the queued groups in a microtask, unless a write is already in progress. Call this after queueing.
   */
  schedule(): void {
    if (this.#segmentSupply.full) this.#events.spaceMayHaveChanged();
    this.#writeLoop ??= Promise.resolve().then(() => this.#writeQueuedGroups());
  }

  /** Waits until all queued groups that fit on the disk are written. The caller must queue nothing afterwards. */
  async finish(): Promise<void> {
    this.#diskSpaceWaiter.close();
    await Promise.race([this.#writeLoop, this.#whenFailed.promise]);
  }

  /** Closes the files. Call it after `finish`. */
  async close(): Promise<void> {
    await this.#segmentSupply.close();
    // Closing can fail, because after an earlier disk error the file may already be closed. `fail` ignores such a
    // second error: the process is about to exit anyway.
    await this.#segment.file.close().catch(this.fail);
  }

  /** Handles a disk error: stops writing, acknowledges no further write, and reports the failure. */
  readonly fail = (error: Error): void => {
    if (this.#failed) return;
    this.#failed = true;
    this.#whenFailed.resolve();
    this.#events.failed(
      new OperatingFailure(
        "storage",
        `The write-ahead log in ${this.#directory.path} could not be written: ${error.message}. ` +
          "Nothing more is acknowledged, and the process must exit. Check the disk, then start it again.",
        { cause: error },
      ),
    );
  };

  /** Write groups until none is waiting. */
  async #writeQueuedGroups(): Promise<void> {
    try {
      for (let writing = this.#writeNext(); writing !== undefined;) {
        const group = await writing;
        if (group === undefined) return;
        // Begin to write the next group before reporting this one, so that the disk is not idle.
        writing = this.#writeNext();
        if (writing === undefined) this.#writeLoop = undefined;
        for (const done of group.doneCallbacks) done();
        this.#queue.recycle(group);
      }
    } catch (error) {
      this.fail(error as Error);
    }
  }

  #writeNext(): Promise<Group | undefined> | undefined {
    this.#groupBeingWritten = this.#queue.shift();
    return this.#groupBeingWritten && this.#write(this.#groupBeingWritten);
  }

  /**
   * Writes a group (batch of records), and resolves to it once it is durable. Resolves to `undefined` if the log has
   * failed, or was closed on a full disk.
   */
  async #write(group: Group): Promise<Group | undefined> {
    const from = this.#nextPosition;
    const chain = group.seal(from, this.#checksumSeed);
    const isFirst = from.offset + group.length > this.#segment.bytes;
    if (isFirst) {
      // The group does not fit, so switch to the next segment. That one is usually preallocated long before, and large
      // enough.
      const next = await this.#segmentSupply.take(
        this.#segment.number + 1,
        segmentHeaderBytes + group.length,
      );
      if (next === undefined) return undefined;
      await this.#segment.file.close();
      this.#segment = next;
      this.#nextPosition = { ...from, offset: segmentHeaderBytes };
    }
    const place = this.#nextPosition;
    const { file, number } = this.#segment;
    const bytes = group.bytesToWrite(isFirst ? { identity: this.#identity, number, from } : undefined);
    const begunMs = performance.now();
    await file.writeThrough(bytes, isFirst ? 0 : place.offset);
    if (this.#failed) return undefined;
    this.writeDurations.add(performance.now() - begunMs);
    this.#syncCount++;
    this.#nextPosition = { offset: place.offset + group.length, sequence: place.sequence + 1, chain };
    this.#prepareNextSegment();
    const isComplete = this.#events.durable(group, number, place);
    return isComplete === undefined || ((await isComplete) && !this.#failed) ? group : undefined;
  }

  #prepareNextSegment(): void {
    if (this.#nextPosition.offset > this.#segment.bytes * walLimits.prepareNextAt)
      this.#segmentSupply.prepare(this.#segment.number + 1);
  }
}
