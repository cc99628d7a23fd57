/**
 * Writes the committed entries of one replica's log into the archive.
 *
 * Every replica has a shipper, and none is elected. Each looks at the archive when an entry has waited for a while, and
 * writes what is missing there. The leader waits least, so the others usually find nothing to do. Committed entries are
 * the same on all replicas, so it does no harm if two write them. Hosts that do not share the archive's directory thus
 * each get a complete archive.
 *
 * Listing the archive is expensive, so a follower first asks the leader what it has written. It relies on the answer
 * only after a listing has shown that both use the same storage. A segment counts as written once somebody has read it
 * back.
 *
 * Nothing waits for a shipper. It reads entries back from the log, and keeps none in memory between two writes.
 */

import { batchTime } from "../../../app/schema.ts";
import { OperatingFailure } from "../../../lib/failure.ts";
import { type LogIndex, logIndex } from "../../../lib/units.ts";
import type { OperatedLog } from "../../../replication/log/operated-log.ts";
import type { LogEntry } from "../../../replication/log/port.ts";
import { type MarketObjects, putVerified } from "../objects/objects.ts";
import {
  contiguousSegmentsAfter,
  encodeSegment,
  fingerprintOf,
  isIntact,
  listSegments,
  parseSegmentKey,
  type Segment,
  segmentOf,
} from "../objects/segment.ts";
import { Backlog } from "./backlog.ts";

/** How long an entry waits before this replica writes it. An idle market has only ticks, which wait `tickMs` longer. */
const shippingDelays = { leaderMs: 1_000, followerMs: 2_500, tickMs: 60_000 } as const;
/** While the leader's writes succeed, a replica lists the archive only this often. */
const listingIntervals = { leaderMs: 10_000, followerMs: 60_000 } as const;
/**
 * How many of its newest segments the leader reports to followers, and how many segments are checked at most after a
 * listing.
 */
const recentSegments = 16;
const retryMs = 1_000;
/** A segment ends with the entry that makes it exceed this size. */
const segmentBytes = 2 * 1024 * 1024;
/** At its start, a shipper looks for the archive's end among this many of the newest entries first. */
const recentEntries = 10_000;
/** The most entries that the log retains for the archive. An external engine's quota counts keys, however small they are. */
const heldEntriesMax = 500_000;

const divergedHistoryProblem =
  "it has another history of this market, whose data directory was copied or put back. If it has sales that this data lacks, the next start names them. To go on with this data, give it a new place with --archive";

export interface ShipperHost {
  readonly objects: Pick<MarketObjects, "put" | "get" | "list">;
  readonly log: Pick<OperatedLog, "read" | "leadership" | "lastIndex" | "stats">;
  /** The log keeps entries for the archive while the log is smaller than this. */
  readonly keptBytes: number;
  /** The newest applied entry, and the state hash after it. */
  applied(): { readonly index: LogIndex; readonly stateHash: string };
  /** Asks the leader for the keys of its newest segments. The result is empty if the leader does not answer at once. */
  writtenByLeader(): Promise<readonly string[]>;
  /** Whether the check at startup found that the log has diverged from the archive (fork-note.ts). */
  isForked?(): Promise<boolean>;
  /** The monotonic clock, in milliseconds. */
  now(): number;
  /** Called when the archive has a gap and needs a full copy. `warning` is set only if entries are known to be lost. */
  onGap(warning: string | undefined): void;
}

export class Shipper {
  readonly #host: ShipperHost;
  readonly #commands = new Backlog();
  readonly #ticks = new Backlog();
  /**
   * Entries up to here are in the archive, or were skipped. Until the first listing, this is the index that was applied
   * at startup.
   */
  #cursor: number;
  /** The segment that ends at the cursor. */
  #last: Segment | undefined;
  /**
   * The value of `#last` at the previous listing, or else the first segment since then. If the next listing lacks this
   * segment, the archive was emptied.
   */
  #lastListed: Segment | undefined;
  /** The segments that were listed beyond a gap. */
  #later: readonly Segment[] = [];
  #written: readonly string[] = [];
  /** The term whose leader was seen to write into this replica's archive. */
  #sharedTerm: number | undefined;
  /** Entries up to this index are written without the usual wait. */
  #urgentThrough = 0;
  #isLocated = false;
  #isVerified = false;
  #hasOtherHistory = false;
  #listedMs = Number.NEGATIVE_INFINITY;
  #failure: { readonly message: string; readonly atMs: number } | undefined;
  #round: Promise<void> | undefined;

  constructor(host: ShipperHost) {
    this.#host = host;
    this.#cursor = host.applied().index;
    this.#commands.add(this.#cursor, host.now());
  }

  /** Entries up to this index are not written any more. If the archive lacks one, it needs a full copy. */
  get cursor(): number {
    return this.#cursor;
  }

  /** The keys of the newest segments that this replica has written and read back. */
  get written(): readonly string[] {
    return this.#written;
  }

  /** Whether the archive was reached, and was found to have the history of this replica's log. */
  get isVerified(): boolean {
    return this.#isVerified && !this.#hasOtherHistory;
  }

  /** How long the oldest command that is not known to be in the archive has waited. Ticks do not count. */
  get lagMs(): number {
    return this.#commands.ageMs(this.#isLocated ? this.#cursor : -1, this.#host.now());
  }

  get problem(): string | undefined {
    const { leadership, lastIndex } = this.#host.log;
    const isAhead = !this.#isVerified && leadership.leading && this.#cursor > lastIndex;
    return this.#hasOtherHistory || isAhead ? divergedHistoryProblem : this.#failure?.message;
  }

  /** Call this for each entry that the replica has applied. */
  add(index: LogIndex, hasCommands: boolean): void {
    (hasCommands ? this.#commands : this.#ticks).add(index, this.#host.now());
  }

  /** Makes the next poll write everything that is applied now. */
  hurry(): void {
    this.#urgentThrough = this.#host.applied().index;
  }

  /** Records that entries up to `through` have waited for `lagMs` already, since before this replica started. */
  resumeLag(through: number, lagMs: number): void {
    this.#commands.prepend(through, this.#host.now() - lagMs);
  }

  /** How far the log may be compacted if the store has everything up to `flushed`. */
  compactable(flushed: LogIndex): LogIndex {
    const { log, keptBytes } = this.#host;
    if (this.#hasOtherHistory || log.stats.bytes >= keptBytes || flushed - this.#cursor > heldEntriesMax)
      return flushed;
    // Keep the entry at the cursor too, so that its fingerprint can be compared with the archive.
    return logIndex(this.#isLocated ? Math.max(0, Math.min(flushed, this.#cursor - 1)) : 0);
  }

  /** Call this several times a second. Resolves when the work that is due is done, or has failed. */
  poll(): Promise<void> {
    const isResting = this.#host.now() < (this.#failure?.atMs ?? Number.NEGATIVE_INFINITY) + retryMs;
    if (!isResting && (!this.#isLocated || this.#failure !== undefined || this.#isDue())) this.#begin(false);
    return this.#round ?? Promise.resolve();
  }

  /** Writes everything that is applied, without waiting for other replicas to do so. */
  async flush(): Promise<void> {
    await this.#round;
    this.#begin(true);
    await this.#round;
  }

  #isDue(): boolean {
    if (this.#cursor < this.#urgentThrough) return true;
    const waitMs = this.#host.log.leadership.leading ? shippingDelays.leaderMs : shippingDelays.followerMs;
    return (
      this.lagMs >= waitMs ||
      this.#ticks.ageMs(this.#cursor, this.#host.now()) >= waitMs + shippingDelays.tickMs
    );
  }

  #begin(isFlush: boolean): void {
    if (this.#round !== undefined || this.#hasOtherHistory) return;
    this.#round = this.#ship(isFlush)
      .then(() => {
        this.#failure = undefined;
      })
      .catch((error: unknown) => {
        // No failure of the archive may stop the replica.
        this.#failure = { message: (error as Error).message, atMs: this.#host.now() };
        this.#listedMs = Number.NEGATIVE_INFINITY;
      })
      .finally(() => {
        this.#round = undefined;
      });
  }

  async #ship(isFlush: boolean): Promise<void> {
    const { log, now, applied } = this.#host;
    if (!this.#isLocated && (await this.#host.isForked?.())) {
      this.#hasOtherHistory = true;
      return;
    }
    const knowsEnd = this.#isVerified && this.lagMs < shippingDelays.followerMs;
    if (!isFlush && !log.leadership.leading) await this.#followLeader();
    else if (isFlush || !knowsEnd || now() >= this.#listedMs + listingIntervals.leaderMs)
      await this.#follow();
    const goal = applied().index;
    const isWanted = isFlush || this.#isDue();
    while (this.isVerified && this.#cursor < goal && (isWanted || this.#later.length > 0)) {
      await this.#write();
      await this.#advance(this.#later);
    }
  }

  /** Moves the cursor past the segments that the leader has written. Lists the archive if that is not enough. */
  async #followLeader(): Promise<void> {
    const { log, now, writtenByLeader } = this.#host;
    const { term } = log.leadership;
    const written = await writtenByLeader();
    const chain = contiguousSegmentsAfter(
      written.flatMap((key) => parseSegmentKey(key) ?? []),
      this.#cursor,
    );
    if (
      chain.length > 0 &&
      term === this.#sharedTerm &&
      now() < this.#listedMs + listingIntervals.followerMs
    ) {
      await this.#advance(chain);
      this.#lastListed = this.#last;
      if (!this.#isDue()) return;
    }
    const listed = await this.#follow(written);
    this.#sharedTerm = listed.some(({ key }) => key === chain.at(-1)?.key) ? term : undefined;
  }

  /**
   * Lists the archive, moves the cursor past its segments, and returns them. `readBack` has the keys of segments that
   * are already verified.
   */
  async #follow(readBack: readonly string[] = []): Promise<readonly Segment[]> {
    const { objects, log, now, applied, onGap } = this.#host;
    const isStart = !this.#isLocated;
    let segments: readonly Segment[];
    if (this.#isLocated) segments = await listSegments(objects, this.#lastListed?.last ?? this.#cursor);
    else {
      segments = await listSegments(objects, Math.max(0, log.lastIndex - recentEntries));
      if (segments.length === 0) segments = (await listSegments(objects)).slice(-1);
      if (segments[0] !== undefined) this.#cursor = segments[0].first - 1;
      this.#isLocated = true;
    }
    this.#listedMs = now();
    const lacks = (known: Segment | undefined): boolean =>
      known !== undefined && !segments.some(({ key }) => key === known.key);
    if (lacks(this.#last) || lacks(this.#lastListed)) {
      if (lacks(this.#last)) [this.#last, this.#cursor] = [undefined, applied().index];
      this.#lastListed = undefined;
      onGap("The archive has lost its newest files. A new full copy is taken.");
    }
    // Skip this check at startup, when maintenance verifies the newest segments anyway.
    if (!isStart)
      await this.#checkUnread(
        segments.filter(({ key, last }) => last > this.#cursor && !readBack.includes(key)),
      );
    await this.#advance(segments);
    this.#lastListed = this.#last;
    return segments;
  }

  /** Verifies segments that no replica is known to have read back: their writer may have crashed first. */
  async #checkUnread(segments: readonly Segment[]): Promise<void> {
    const { objects, onGap } = this.#host;
    for (const segment of segments.slice(-recentSegments)) {
      const bytes = await objects.get(segment.key).catch(() => undefined);
      if (bytes === undefined || !(await isIntact(segment, bytes))) return onGap(undefined);
    }
  }

  /** Moves the cursor past these segments, and compares the archive's last entry with this replica's, if the replica has it. */
  async #advance(segments: readonly Segment[]): Promise<void> {
    const reached = contiguousSegmentsAfter(segments, this.#cursor).at(-1);
    if (reached !== undefined) {
      this.#last = reached;
      this.#cursor = reached.last;
      this.#isVerified = false;
    }
    this.#later = segments.filter(({ last }) => last > this.#cursor);
    if (this.#isVerified || this.#cursor > this.#host.applied().index) return;
    const [own] = (this.#last && (await this.#read(this.#cursor, 1))) ?? [];
    this.#hasOtherHistory = own !== undefined && fingerprintOf(own) !== this.#last?.fingerprint;
    this.#isVerified = true;
  }

  /** Writes one segment after the cursor, or skips entries that the log no longer has. */
  async #write(): Promise<void> {
    const { objects, applied, onGap } = this.#host;
    const { index, stateHash } = applied();
    const through = this.#later.reduce<number>((least, { first }) => Math.min(least, first - 1), index);
    const first = this.#cursor + 1;
    const entries = await this.#collect(first, through);
    const last = entries.at(-1);
    if (last === undefined) {
      const isNew = this.#last !== undefined && this.#later.length === 0;
      const warning = `The archive has a gap: the log no longer has the entries from ${first} on. A new full copy is taken; moments between the gap and that copy cannot be restored.`;
      this.#last = undefined;
      this.#cursor = through;
      onGap(isNew ? warning : undefined);
      return;
    }
    const timed = entries.findLast(({ payload }) => payload.length > 0);
    const segment = segmentOf(first, last, timed ? batchTime(timed.payload) : (this.#last?.atMs ?? 0));
    const contents = { entries, stateHash: last.index === index ? stateHash : undefined };
    await putVerified(objects, segment.key, await encodeSegment(contents));
    this.#written = [...this.#written, segment.key].slice(-recentSegments);
    this.#last = segment;
    this.#lastListed ??= segment;
    this.#cursor = segment.last;
  }

  /** Reads as many of these entries as fit into a segment. Empty if the first was compacted. */
  async #collect(first: number, through: number): Promise<readonly LogEntry[]> {
    const entries: LogEntry[] = [];
    for (let room = segmentBytes; room > 0 && first + entries.length <= through; ) {
      const more = await this.#read(first + entries.length, room);
      if (more === undefined) break;
      for (const entry of more.filter(({ index }) => index <= through)) {
        entries.push(entry);
        room -= entry.payload.length;
      }
    }
    return entries;
  }

  async #read(from: number, maxBytes: number): Promise<readonly LogEntry[] | undefined> {
    const entries = await this.#host.log.read(logIndex(from), maxBytes);
    if (entries?.length === 0) throw new OperatingFailure("unavailable", "the log cannot be read");
    return entries;
  }
}
