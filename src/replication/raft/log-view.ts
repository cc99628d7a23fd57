/**
 * The Raft core's in-memory view of the log: the term of every entry, the membership, and the newest entries themselves
 * (the *tail*).
 *
 * Terms are run-length encoded, because a term covers many entries. So the term of any index is known without reading
 * the disk, and memory does not grow with the log. Payloads older than the tail are only on disk; the core requests
 * them with a `fetch` effect.
 */
import { assert, present } from "../../lib/assert.ts";
import { type LogIndex, logIndex, type Term, term } from "../../lib/units.ts";
import { logLimits } from "./log-limits.ts";
import { decodeMembership, type Membership } from "./membership.ts";
import { MembershipHistory, type MembershipRun } from "./membership-history.ts";
import type { Entry } from "./message.ts";

/**
 * The last entry that was removed from the front of the log, because a snapshot includes it: the paper's
 * lastIncludedIndex and lastIncludedTerm (§7).
 */
export interface LogBase {
  readonly index: LogIndex;
  /** The term of the entry at `index`. */
  readonly term: Term;
}

export interface TermRun {
  /** The index of the first of the consecutive entries that have this term. */
  readonly from: LogIndex;
  readonly term: Term;
}

const noTerm = term(0);
/** The base of a log that has never been compacted: index 0, term 0. */
export const zeroBase: LogBase = { index: logIndex(0), term: noTerm };
/** Overwrites the array slot of an entry that was evicted from memory, so that its payload can be garbage-collected. */
const droppedEntryPlaceholder: Entry = {
  index: logIndex(0),
  term: noTerm,
  kind: "command",
  payload: new Uint8Array(0),
};

function memoryBytes(entry: Entry): number {
  return entry.payload.length + logLimits.entryOverheadBytes;
}

export class LogView {
  #base: LogBase;
  #termRuns: TermRun[];
  readonly #memberships: MembershipHistory;
  readonly #tailBytesMax: number;
  /** The newest entries, which are cached in memory. The slots before the offset `#tailStartOffset` have been evicted. */
  #tail: Entry[];
  #tailStartOffset = 0;
  #tailMemoryBytes = 0;
  #lastIndex: LogIndex;

  constructor(
    base: LogBase,
    runs: readonly TermRun[],
    memberships: readonly MembershipRun[],
    lastIndex: LogIndex,
    tail: readonly Entry[],
    tailBytes: number,
  ) {
    assert(lastIndex >= base.index, "the last entry is not before the base");
    this.#base = base;
    this.#termRuns = [...runs];
    this.#memberships = new MembershipHistory(memberships);
    this.#lastIndex = lastIndex;
    this.#tail = [...tail];
    this.#tailBytesMax = tailBytes;
    for (const entry of tail) this.#tailMemoryBytes += memoryBytes(entry);
    assert(tail.length === 0 || tail.at(-1)?.index === lastIndex, "the tail ends the log");
  }

  get base(): LogBase {
    return this.#base;
  }

  get lastIndex(): LogIndex {
    return this.#lastIndex;
  }

  get lastTerm(): Term {
    return this.#termRuns.at(-1)?.term ?? this.#base.term;
  }

  /** The members according to the newest membership entry, committed or not; `undefined` if the log contains none. */
  get members(): Membership | undefined {
    return this.#memberships.members;
  }

  /**
   * The index of the newest membership entry, or 0 if the membership is unknown. If that entry was compacted, the
   * result is at most `base.index`.
   */
  get membersFrom(): LogIndex {
    return this.#memberships.membersFrom;
  }

  /** The membership in force at the entry `index`, which must not be before `base.index`. */
  membersAt(index: LogIndex): Membership | undefined {
    return this.#memberships.membersAt(index);
  }

  /** Whether the log entries up to `index` are enough to tell who the group's members are. */
  knowsMembersAt(index: LogIndex): boolean {
    const [first] = this.#memberships.runs;
    return first !== undefined && first.from <= index;
  }

  /**
   * Skips over any membership entries that directly follow `index`. Returns the index of the last one skipped, or
   * `index` itself if there are none.
   */
  skipMemberships(index: LogIndex): LogIndex {
    const { runs } = this.#memberships;
    let through = index;
    for (let i = runs.findLastIndex(({ from }) => from <= index) + 1; runs[i]?.from === through + 1; i++)
      through = logIndex(through + 1);
    return through;
  }

  /** The index of the oldest entry that is cached in memory, or `lastIndex + 1` if none is. */
  get tailFrom(): LogIndex {
    return logIndex(this.#lastIndex - (this.#tail.length - this.#tailStartOffset) + 1);
  }

  /**
   * The term of the entry at `index`, or `undefined` if that index is beyond the log or before its base. Index 0 has
   * term 0.
   */
  termAt(index: LogIndex): Term | undefined {
    if (index > this.#lastIndex || index < this.#base.index) return undefined;
    for (let i = this.#termRuns.length - 1; i >= 0; i--) {
      const run = this.#termRuns[i] as TermRun;
      if (run.from <= index) return run.term;
    }
    return this.#base.term;
  }

  /**
   * Whether this log agrees with a leader whose entry at `index` has the term `ofTerm`. Always true for compacted
   * entries: they were committed, so every leader has them.
   */
  matches(index: LogIndex, ofTerm: Term): boolean {
    return index < this.#base.index || this.termAt(index) === ofTerm;
  }

  /** The last index at or before `index` whose term is at most `limit`; `undefined` if that entry was compacted. */
  lastIndexWithTermAtMost(index: LogIndex, limit: Term): LogIndex | undefined {
    let end = Math.min(index, this.#lastIndex);
    for (let i = this.#termRuns.length - 1; i >= 0; i--) {
      const run = this.#termRuns[i] as TermRun;
      if (run.from > end) continue;
      if (run.term <= limit) return logIndex(end);
      end = run.from - 1;
    }
    // No stored run of terms matched. What remains is the log's base (the last compacted entry) and any following
    // entries of the same term.
    return end >= this.#base.index && this.#base.term <= limit ? logIndex(end) : undefined;
  }

  /** Whether a log that ends with (`index`, `lastTerm`) is at least as up to date as this one (§5.4.1). */
  isUpToDate(index: LogIndex, lastTerm: Term): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && index >= this.#lastIndex);
  }

  append(entry: Entry): void {
    assert(
      entry.index === this.#lastIndex + 1,
      () => `append of entry ${entry.index} after entry ${this.#lastIndex}`,
    );
    assert(entry.term >= this.lastTerm, () => `entry of term ${entry.term} after term ${this.lastTerm}`);
    if (entry.kind === "membership")
      this.#memberships.add({ from: entry.index, members: decodeMembership(entry.payload) });
    if (entry.term !== this.lastTerm) this.#termRuns.push({ from: entry.index, term: entry.term });
    this.#tail.push(entry);
    this.#tailMemoryBytes += memoryBytes(entry);
    this.#lastIndex = entry.index;
  }

  /** Remove the entry at `index` and all that follow it. */
  truncate(index: LogIndex): void {
    assert(
      index > this.#base.index && index <= this.#lastIndex,
      () => `cannot truncate at ${index}: the last entry is ${this.#lastIndex}`,
    );
    while (this.#lastIndex >= index && this.#tail.length > this.#tailStartOffset) {
      this.#tailMemoryBytes -= memoryBytes(present(this.#tail.pop(), "the tail's last entry"));
      this.#lastIndex = logIndex(this.#lastIndex - 1);
    }
    this.#lastIndex = logIndex(index - 1);
    while (this.#termRuns.length > 0 && present(this.#termRuns.at(-1), "last run").from >= index)
      this.#termRuns.pop();
    this.#memberships.truncate(index);
  }

  /**
   * Returns the cached entries starting at the index `from`: as many as fit into `maxBytes`, but at least one. Returns
   * an empty list if `from` is beyond the log, and `undefined` if that entry is no longer in memory.
   */
  slice(from: LogIndex, maxBytes: number): readonly Entry[] | undefined {
    if (from > this.#lastIndex) return [];
    const first = this.tailFrom;
    if (from < first) return undefined;
    const start = this.#tailStartOffset + (from - first);
    let end = start;
    let bytes = 0;
    while (end < this.#tail.length) {
      bytes += (this.#tail[end] as Entry).payload.length;
      if (bytes > maxBytes && end > start) break;
      end++;
    }
    return this.#tail.slice(start, end);
  }

  /** Remove the entries up to `base`, which a snapshot includes. */
  compact(base: LogBase): void {
    if (base.index <= this.#base.index) return;
    assert(this.termAt(base.index) === base.term, () => `entry ${base.index} is not of term ${base.term}`);
    while (this.#tailStartOffset < this.#tail.length && this.tailFrom <= base.index) this.#evictOldestEntry();
    const kept = this.#termRuns.findLastIndex((run) => run.from <= base.index + 1);
    this.#termRuns.splice(0, Math.max(0, kept));
    const [first] = this.#termRuns;
    const from = logIndex(base.index + 1);
    if (first !== undefined && first.from < from) this.#termRuns[0] = { from, term: first.term };
    if (this.#lastIndex === base.index) this.#termRuns = [];
    this.#memberships.compact(base.index);
    this.#base = base;
  }

  /** Make this an empty log that continues after `base`. The members are then unknown until a leader sends them. */
  reset(base: LogBase): void {
    this.#base = base;
    this.#termRuns = [];
    this.#memberships.clear();
    this.#tail = [];
    this.#tailStartOffset = 0;
    this.#tailMemoryBytes = 0;
    this.#lastIndex = base.index;
  }

  /**
   * Evicts the oldest cached entries from memory until the cache is within its size limit. Entries after the index
   * `durable` are never evicted, because they are not on disk yet.
   */
  trim(durable: LogIndex): void {
    while (
      this.#tailMemoryBytes > this.#tailBytesMax &&
      this.tailFrom <= durable &&
      this.#tailStartOffset < this.#tail.length
    ) {
      this.#evictOldestEntry();
    }
    if (this.#tailStartOffset > 1_024 && this.#tailStartOffset * 2 > this.#tail.length) {
      this.#tail = this.#tail.slice(this.#tailStartOffset);
      this.#tailStartOffset = 0;
    }
  }

  #evictOldestEntry(): void {
    this.#tailMemoryBytes -= memoryBytes(this.#tail[this.#tailStartOffset] as Entry);
    this.#tail[this.#tailStartOffset] = droppedEntryPlaceholder;
    this.#tailStartOffset++;
  }
}
