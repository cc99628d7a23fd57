/**
 * The log shipper, which writes the committed entries of one replica's log into the archive.
 *
 * Every replica has a shipper, and none is elected. When an entry has waited for a while, each shipper checks the
 * archive and writes what is missing there. The leader's wait is the shortest, so the followers usually find nothing to
 * do. Committed entries are the same on all replicas, so it does no harm if two shippers write them. As a result, hosts
 * that do not share the archive's directory each get a complete archive.
 *
 * Listing the archive is expensive, so a follower first asks the leader what it has written. The follower relies on
 * that answer only after a listing has shown that both use the same storage. A segment counts as written once some
 * replica has read it back.
 *
 * A copy of the market may write to the same folder. So a shipper continues only from a segment whose last entry its own
 * log has. Once it has seen another history, it takes no segment on trust (timelines/timelines.ts).
 *
 * Orders never wait for a shipper. It reads entries back from the log, and keeps none in memory between two writes.
 *
 * Because no shipper is elected, the storage needs no locks or conditional writes.
 */

import { quoteCommand } from "../../../lib/command-to-type.ts";
import { unavailableFailure } from "../../../lib/failure.ts";
import { type LogIndex, logIndex } from "../../../lib/units.ts";
import { unarchivedEntriesMax } from "../../../protocol/archive.ts";
import type { OperatedLog } from "../../../replication/log/operated-log.ts";
import type { LogEntry } from "../../../replication/log/port.ts";
import { listCopies } from "../objects/full-copy.ts";
import type { MarketObjects } from "../objects/objects.ts";
import {
  contiguousSegmentsAfter,
  isSegmentIntact,
  parseSegmentKey,
  type Segment,
  segmentsFrom,
} from "../objects/segment.ts";
import { possibleEnds } from "../timelines/ancestry.ts";
import { hasSegment, isForkRecorded, recordFork } from "../timelines/marks.ts";
import { ArchiveBacklog } from "./backlog.ts";
import { targetSegmentBytes, writeSegment } from "./write-segment.ts";

/**
 * How long a log entry waits before the leader or a follower archives it. If the only waiting entries are ticks, as in
 * an idle market, they wait `tickMs` longer.
 */
const shippingDelays = { leaderMs: 1_000, followerMs: 2_500, tickMs: 60_000 } as const;
/**
 * How often the leader and the followers list the archive's objects, as long as the leader's writes to the archive
 * succeed.
 */
const listingIntervals = { leaderMs: 10_000, followerMs: 60_000 } as const;
/**
 * How many of its newest segments the leader reports to followers. It also limits how many segments a shipper verifies
 * after one listing.
 */
const recentSegmentsMax = 16;
const retryMs = 1_000;
/**
 * At startup, a shipper first searches for the archive's last segment within this many entries of the end of the log.
 */
const startupSearchEntries = 10_000;

const forkWarning = `The archive has another history of this market, because its data was copied or replaced by older data. Both histories are kept, and ${quoteCommand("recover")} lists them. Do not use this archive with Bazaar 0.6 or older, which would mix them.`;

/**
 * How an archived segment relates to this replica's log. The replica cannot compare an entry that it has `compacted`,
 * or one that is `pending`: not applied yet, but perhaps committed.
 */
type Relation = "own" | "foreign" | "compacted" | "pending";

export interface ShipperOwner {
  readonly objects: Pick<MarketObjects, "put" | "get" | "list">;
  readonly log: Pick<OperatedLog, "read" | "barrier" | "leadership" | "stats" | "unarchivedRatio">;
  /** The log retains unarchived entries only while its size is below this many bytes. */
  readonly keptBytes: number;
  /** The newest applied entry, and the state hash after it. */
  applied(): { readonly index: LogIndex; readonly stateHash: string };
  /**
   * Asks the leader for the object keys of the newest segments that it has written. The result is empty if the leader
   * does not answer at once.
   */
  writtenByLeader(): Promise<readonly string[]>;
  /** Whether the check at startup found that the log has diverged from the archive (fork-note.ts). */
  isForked?(): Promise<boolean>;
  /** Says whose folder this is. Other markets must assume that the sales in a nameless folder are theirs. */
  writeMetadata?(): Promise<void>;
  /** The monotonic clock, in milliseconds. */
  now(): number;
  /** Called when the archive may need a full copy. `warning` is set if entries are lost, or the folder has forked. */
  onGap(warning: string | undefined): void;
}

export class Shipper {
  readonly #owner: ShipperOwner;
  readonly #commandBacklog = new ArchiveBacklog();
  readonly #tickBacklog = new ArchiveBacklog();
  /**
   * The log index up to which entries have been archived or skipped. Until the archive has been listed once, it is the
   * index of the last entry that was applied at startup.
   */
  #cursor: number;
  /** The newest archived segment of this log. It ends at `#cursor`, unless entries were skipped since. */
  #lastSegment: Segment | undefined;
  /**
   * Used to detect that the archive was emptied: the next listing must still contain this segment. It is the newest
   * segment known at the previous listing or, if there was none, the first one written since.
   */
  #lastListedSegment: Segment | undefined;
  /**
   * Archived segments that lie beyond a gap: some log entries between `#cursor` and these segments are not archived.
   */
  #segmentsAfterGap: readonly Segment[] = [];
  #writtenKeys: readonly string[] = [];
  /** A Raft term whose leader is known to write its archive to the same directory or bucket as this replica. */
  #sharedStorageTerm: number | undefined;
  /** Entries up to this log index are archived at once, without the usual delay. */
  #urgentThrough = 0;
  #hasFoundArchiveEnd = false;
  /** Whether the replica must apply more entries before it can find its place in the archive. */
  #isBehind = false;
  #isForked = false;
  /** The value of `#cursor` when the fork was noticed. Other histories may have the segments up to there too. */
  #sharedThrough = -1;
  #lastListedMs = Number.NEGATIVE_INFINITY;
  #failure: { readonly message: string; readonly atMs: number } | undefined;
  #runningRound: Promise<void> | undefined;

  constructor(host: ShipperOwner) {
    this.#owner = host;
    this.#cursor = host.applied().index;
    this.#commandBacklog.add(this.#cursor, host.now());
  }

  /**
   * The log index up to which entries have been archived or skipped. The shipper never goes back, so a gap before this
   * index can be covered only by a new full copy of the market.
   */
  get cursor(): number {
    return this.#cursor;
  }

  /** The object keys of the newest segments that this replica has written and read back. */
  get written(): readonly string[] {
    return this.#writtenKeys;
  }

  get lastSegment(): Segment | undefined {
    return this.#lastSegment;
  }

  /** Whether the shipper has reached the archive, and knows which of its histories is this replica's. */
  get isVerified(): boolean {
    return this.#hasFoundArchiveEnd && !this.#isBehind && this.#cursor > this.#sharedThrough;
  }

  /**
   * The age of the oldest command that may still be unarchived. Ticks, which the leader adds every second, are ignored.
   */
  get lagMs(): number {
    if (this.#isBehind) return 0;
    return this.#commandBacklog.ageMs(this.#hasFoundArchiveEnd ? this.#cursor : -1, this.#owner.now());
  }

  get problem(): string | undefined {
    return this.#failure?.message;
  }

  /** Notes that a log entry now waits to be archived. Call this for each entry that the replica has applied. */
  add(index: LogIndex, hasCommands: boolean): void {
    (hasCommands ? this.#commandBacklog : this.#tickBacklog).add(index, this.#owner.now());
  }

  /** Makes the next `poll` archive every entry that has been applied so far, without the usual delay. */
  skipDelay(): void {
    this.#urgentThrough = this.#owner.applied().index;
  }

  /**
   * Restores the lag from before a restart, so that the reported lag is not reset. The entries up to index `through`
   * had already waited `lagMs` when this replica started.
   */
  resumeLag(through: number, lagMs: number): void {
    this.#commandBacklog.prepend(through, this.#owner.now() - lagMs);
  }

  /**
   * Returns the index up to which the log may be compacted without dropping entries that the archive still needs.
   * `flushed` is the last entry that the store has made durable.
   */
  compactable(flushed: LogIndex): LogIndex {
    const { log, keptBytes } = this.#owner;
    if (log.stats.bytes >= keptBytes || flushed - this.#cursor > unarchivedEntriesMax) return flushed;
    // Keep the last archived entry (at `#cursor`) too, so that it can be compared with the archive to detect a diverged
    // history.
    return logIndex(this.#hasFoundArchiveEnd ? Math.max(0, Math.min(flushed, this.#cursor - 1)) : 0);
  }

  /**
   * Archives the entries that are due. Call this several times a second. Resolves when that work has finished or
   * failed, and never rejects.
   */
  poll(): Promise<void> {
    const triedMs = this.#failure?.atMs ?? (this.#isBehind ? this.#lastListedMs : Number.NEGATIVE_INFINITY);
    const isUnsettled = !this.#hasFoundArchiveEnd || this.#isBehind || this.#failure !== undefined;
    if (this.#owner.now() >= triedMs + retryMs && (isUnsettled || this.#isDue())) this.#startRound(false);
    return this.#runningRound ?? Promise.resolve();
  }

  /** Archives every applied entry now, without waiting for other replicas to do so. */
  async flush(): Promise<void> {
    await this.#runningRound;
    this.#startRound(true);
    await this.#runningRound;
  }

  #isDue(): boolean {
    if (this.#cursor < this.#urgentThrough) return true;
    if (this.#cursor <= this.#sharedThrough && this.#cursor < this.#owner.applied().index) return true;
    const waitMs = this.#owner.log.leadership.leading ? shippingDelays.leaderMs : shippingDelays.followerMs;
    return (
      this.lagMs >= waitMs ||
      this.#tickBacklog.ageMs(this.#cursor, this.#owner.now()) >= waitMs + shippingDelays.tickMs
    );
  }

  #startRound(isFlush: boolean): void {
    if (this.#runningRound !== undefined) return;
    this.#runningRound = this.#ship(isFlush)
      .then(() => {
        this.#failure = undefined;
      })
      .catch((error: unknown) => {
        // Only record the error: a failure of the archive must never stop the replica.
        this.#failure = { message: (error as Error).message, atMs: this.#owner.now() };
        this.#lastListedMs = Number.NEGATIVE_INFINITY;
      })
      .finally(() => {
        this.#runningRound = undefined;
      });
  }

  async #ship(isFlush: boolean): Promise<void> {
    const { log, now, applied } = this.#owner;
    const knowsEnd = this.isVerified && this.lagMs < shippingDelays.followerMs;
    if (!isFlush && !log.leadership.leading) await this.#skipEntriesArchivedByLeader();
    else if (isFlush || !knowsEnd || now() >= this.#lastListedMs + listingIntervals.leaderMs)
      await this.#listAndAdvanceCursor();
    const goal = applied().index;
    const isWanted = isFlush || this.#isDue();
    while (!this.#isBehind && this.#cursor < goal && (isWanted || this.#segmentsAfterGap.length > 0)) {
      await this.#writeNextSegment();
      await this.#advanceCursor(this.#segmentsAfterGap);
    }
  }

  /**
   * Runs on a follower: asks the leader which segments it has archived, and advances `#cursor` past them. If the
   * leader's answer cannot be relied on, or entries are still overdue for archiving, it lists the archive itself.
   */
  async #skipEntriesArchivedByLeader(): Promise<void> {
    const { log, now, writtenByLeader } = this.#owner;
    const { term } = log.leadership;
    const written = await writtenByLeader();
    const chain = contiguousSegmentsAfter(
      written.flatMap((key) => parseSegmentKey(key) ?? []),
      this.#cursor,
    );
    if (
      this.isVerified &&
      chain.length > 0 &&
      term === this.#sharedStorageTerm &&
      now() < this.#lastListedMs + listingIntervals.followerMs
    ) {
      await this.#advanceCursor(chain);
      this.#lastListedSegment = this.#lastSegment;
      if (!this.#isDue()) return;
    }
    const listed = await this.#listAndAdvanceCursor(written);
    this.#sharedStorageTerm = listed.some(({ key }) => key === chain.at(-1)?.key) ? term : undefined;
  }

  /**
   * Lists the archive's newest segments, advances `#cursor` (the last archived log index) past them, and returns them.
   * `readBack` has the object keys of segments that need no further verification.
   */
  async #listAndAdvanceCursor(readBack: readonly string[] = []): Promise<readonly Segment[]> {
    const { now, applied, onGap } = this.#owner;
    const isStart = !this.#hasFoundArchiveEnd;
    const segments = isStart
      ? await this.#listAtStart()
      : await this.#listFrom((this.#lastListedSegment ?? this.#lastSegment)?.last ?? this.#cursor);
    this.#lastListedMs = now();
    const lacks = (known: Segment | undefined): boolean =>
      known !== undefined && !segments.some(({ key }) => key === known.key);
    if (lacks(this.#lastSegment) || lacks(this.#lastListedSegment)) {
      if (lacks(this.#lastSegment)) [this.#lastSegment, this.#cursor] = [undefined, applied().index];
      this.#lastListedSegment = undefined;
      onGap("The archive has lost its newest files. A new full copy will be taken.");
    }
    // Verify the segments that this listing of the archive has newly found. Skip this at startup, because the archive's
    // maintenance then verifies the newest segments anyway.
    if (!isStart)
      await this.#verifyUnreadSegments(
        segments.filter(({ key, last }) => last > this.#cursor && !readBack.includes(key)),
      );
    await this.#advanceCursor(segments);
    this.#hasFoundArchiveEnd ||= !this.#isBehind;
    this.#lastListedSegment = this.#lastSegment;
    return segments;
  }

  /** Lists segments up to the first that ends after the applied entries. Another history may be far ahead. */
  async #listFrom(from: number): Promise<readonly Segment[]> {
    const segments: Segment[] = [];
    for await (const segment of segmentsFrom(this.#owner.objects, from)) {
      segments.push(segment);
      if (segment.last > this.#owner.applied().index) break;
    }
    return segments;
  }

  /** Lists far enough back to include this log's newest segment, and puts `#cursor` before the listed segments. */
  async #listAtStart(): Promise<readonly Segment[]> {
    const { objects, applied, isForked } = this.#owner;
    if (await isForked?.()) await this.#noticeFork();
    const from = Math.max(0, applied().index - startupSearchEntries);
    let segments = await this.#listFrom(from);
    if (from > 0 && (await this.#findNewestUnrefuted(segments)) === undefined) {
      const all = await this.#listFrom(0);
      const newest = await this.#findNewestUnrefuted(all);
      segments = all.filter(({ last }) => last >= (newest?.segment.last ?? 0));
    }
    const copy = (await listCopies(objects)).copies.at(-1);
    if (copy !== undefined && (await this.#isBeyondLog(copy.index))) await this.#noticeFork();
    // Without a segment, continue after the newest full copy: an earlier run may have crashed right after taking it.
    this.#cursor = segments[0]
      ? Math.min(applied().index, segments[0].first - 1)
      : Math.min(this.#cursor, copy?.index ?? this.#cursor);
    return segments;
  }

  /** Whether an index that was listed before this call cannot be from this log. Only a leader can know that. */
  async #isBeyondLog(index: number): Promise<boolean> {
    const { log, applied } = this.#owner;
    return (
      index > applied().index && log.leadership.leading && index > (await log.barrier().catch(() => index))
    );
  }

  /** Compares a segment with the log, and records the fork if it is foreign. */
  async #compare(segment: Segment): Promise<Relation> {
    if (this.#writtenKeys.includes(segment.key) || segment.key === this.#lastSegment?.key) return "own";
    if (segment.last <= this.#owner.applied().index) {
      const isOwn = await hasSegment(segment, async (index) => (await this.#readLog(index, 1))?.[0]);
      if (isOwn !== false) return isOwn ? "own" : "compacted";
    } else if (!(await this.#isBeyondLog(segment.last))) return "pending";
    await this.#noticeFork();
    return "foreign";
  }

  async #findNewestUnrefuted(
    segments: readonly Segment[],
  ): Promise<{ segment: Segment; isOwn: boolean } | undefined> {
    for (const segment of segments.toReversed()) {
      const relation = await this.#compare(segment);
      if (relation === "own" || relation === "compacted") return { segment, isOwn: relation === "own" };
    }
    return undefined;
  }

  async #noticeFork(): Promise<void> {
    if (this.#isForked) return;
    const { objects, onGap } = this.#owner;
    const isNew = !(await isForkRecorded(objects));
    if (isNew) await recordFork(objects);
    this.#isForked = true;
    onGap(isNew ? forkWarning : undefined);
  }

  /**
   * Reads back and verifies archive segments that no replica is known to have verified. The replica that wrote them may
   * have crashed before doing so.
   */
  async #verifyUnreadSegments(segments: readonly Segment[]): Promise<void> {
    const { objects, onGap } = this.#owner;
    for (const segment of segments.slice(-recentSegmentsMax)) {
      const bytes = await objects.get(segment.key).catch(() => undefined);
      if (bytes === undefined || !(await isSegmentIntact(segment, bytes))) return onGap(undefined);
    }
  }

  /**
   * Advances `#cursor`, the last archived log index, past those of the `segments` that belong to this log. In a folder
   * with one history it stops at a gap, which this replica may be able to fill.
   */
  async #advanceCursor(segments: readonly Segment[]): Promise<void> {
    const later = segments.filter(({ last }) => last > this.#cursor);
    const newest = await this.#findNewestUnrefuted(later);
    let isPending = false;
    for (const end of possibleEnds(segments))
      if (end !== newest?.segment && (await this.#compare(end)) === "pending") isPending = true;
    this.#isBehind = isPending && !(newest?.isOwn ?? this.#lastSegment?.last === this.#cursor);
    if (this.#isBehind) return;
    const unrefuted = later.slice(0, newest ? later.indexOf(newest.segment) + 1 : 0);
    const contiguous = contiguousSegmentsAfter(unrefuted, this.#cursor).at(-1);
    const proven = newest?.isOwn ? newest.segment : undefined;
    const needsTrust = newest !== undefined && (proven === undefined || contiguous !== proven);
    if (needsTrust && (await isForkRecorded(this.#owner.objects))) await this.#noticeFork();
    const reached = this.#isForked ? proven : contiguous;
    if (reached !== undefined) [this.#lastSegment, this.#cursor] = [reached, reached.last];
    this.#segmentsAfterGap = this.#isForked ? [] : unrefuted.filter(({ last }) => last > this.#cursor);
    if (this.#isForked && this.#sharedThrough < 0) this.#sharedThrough = this.#cursor;
  }

  /**
   * Archives the next log entries after `#cursor` as one segment. If the log has already compacted them, skips them and
   * reports a gap.
   */
  async #writeNextSegment(): Promise<void> {
    const { objects, applied, onGap } = this.#owner;
    const { index, stateHash } = applied();
    const through = this.#segmentsAfterGap.reduce<number>(
      (least, { first }) => Math.min(least, first - 1),
      index,
    );
    const first = this.#cursor + 1;
    // A segment that fills a gap overlaps the next by one entry, which shows readers that both have one history.
    const entries = await this.#readSegmentEntries(first, Math.min(through + 1, index));
    const last = entries.at(-1);
    if (last === undefined) {
      const isNew = this.#lastSegment?.last === this.#cursor && this.#segmentsAfterGap.length === 0;
      const warning = `The archive has a gap: the log no longer has the entries from ${first} on. A new full copy will be taken; moments between the gap and that copy cannot be restored.`;
      // The last entry is tried too. Without a segment after the gap, the next full copy could pass for another history's.
      this.#cursor = Math.max(first, through - 1);
      onGap(isNew ? warning : undefined);
      return;
    }
    const contents = { entries, stateHash: last.index === index ? stateHash : undefined };
    if (this.#lastSegment === undefined && !this.#isForked) await this.#owner.writeMetadata?.();
    const segment = await writeSegment(objects, contents, this.#lastSegment, this.#isForked);
    this.#writtenKeys = [...this.#writtenKeys, segment.key].slice(-recentSegmentsMax);
    this.#lastSegment = segment;
    this.#lastListedSegment ??= segment;
    this.#cursor = segment.last;
  }

  /**
   * Reads the log entries from `first` to `through`, as many as fit into a segment. The result is empty if `first` was
   * compacted.
   */
  async #readSegmentEntries(first: number, through: number): Promise<readonly LogEntry[]> {
    const entries: LogEntry[] = [];
    for (let room = targetSegmentBytes; room > 0 && first + entries.length <= through;) {
      const more = await this.#readLog(first + entries.length, room);
      if (more === undefined) break;
      for (const entry of more.filter(({ index }) => index <= through)) {
        entries.push(entry);
        room -= entry.payload.length;
      }
    }
    return entries;
  }

  async #readLog(from: number, maxBytes: number): Promise<readonly LogEntry[] | undefined> {
    const fail = (why: string): never => {
      throw unavailableFailure(`the market's log cannot be read for archiving: ${why}`);
    };
    const entries = await this.#owner.log
      .read(logIndex(from), maxBytes)
      .catch(({ message }: Error) => fail(message));
    return entries?.length === 0 ? fail(`it returned no entries from index ${from}`) : entries;
  }
}
