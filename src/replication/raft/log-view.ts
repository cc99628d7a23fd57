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
  #runs: TermRun[];
  readonly #memberships: MembershipHistory;
  readonly #tailBytes: number;
  /** The newest entries, which are cached in memory. The slots before the offset `#head` have been evicted. */
  #tail: Entry[];
  #head = 0;
  #bytes = 0;
  #last: LogIndex;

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
    this.#runs = [...runs];
    this.#memberships = new MembershipHistory(memberships);
    this.#last = lastIndex;
    this.#tail = [...tail];
    this.#tailBytes = tailBytes;
    for (const entry of tail) this.#bytes += memoryBytes(entry);
    assert(tail.length === 0 || tail.at(-1)?.index === lastIndex, "the tail ends the log");
  }

  get base(): LogBase {
    return this.#base;
  }

  get lastIndex(): LogIndex {
    return this.#last;
  }

  get lastTerm(): Term {
    return this.#runs.at(-1)?.term ?? this.#base.term;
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

  /** Whether the membership is known from the entries up to `index`. */
  knowsMembersAt(index: LogIndex): boolean {
    const [first] = this.#memberships.runs;
    return first !== undefined && first.from <= index;
  }

  /**
   * Returns the index of the last of the consecutive membership entries that directly follow `index`, or `index` itself
   * if the next entry is not a membership entry.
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
    return logIndex(this.#last - (this.#tail.length - this.#head) + 1);
  }

  /**
   * The term of the entry at `index`, or `undefined` if that index is beyond the log or before its base. Index 0 has
   * term 0.
   */
  termAt(index: LogIndex): Term | undefined {
    if (index > this.#last || index < this.#base.index) return undefined;
    for (let i = this.#runs.length - 1; i >= 0; i--) {
      const run = this.#runs[i] as TermRun;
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
    let end = Math.min(index, this.#last);
    for (let i = this.#runs.length - 1; i >= 0; i--) {
      const run = this.#runs[i] as TermRun;
      if (run.from > end) continue;
      if (run.term <= limit) return logIndex(end);
      end = run.from - 1;
    }
    // Entries before the first run are of the base's term.
    return end >= this.#base.index && this.#base.term <= limit ? logIndex(end) : undefined;
  }

  /** Whether a log that ends with (`index`, `lastTerm`) is at least as up to date as this one (§5.4.1). */
  isUpToDate(index: LogIndex, lastTerm: Term): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && index >= this.#last);
  }

  append(entry: Entry): void {
    assert(entry.index === this.#last + 1, () => `append of entry ${entry.index} after entry ${this.#last}`);
    assert(entry.term >= this.lastTerm, () => `entry of term ${entry.term} after term ${this.lastTerm}`);
    if (entry.kind === "membership")
      this.#memberships.add({ from: entry.index, members: decodeMembership(entry.payload) });
    if (entry.term !== this.lastTerm) this.#runs.push({ from: entry.index, term: entry.term });
    this.#tail.push(entry);
    this.#bytes += memoryBytes(entry);
    this.#last = entry.index;
  }

  /** Remove the entry at `index` and all that follow it. */
  truncate(index: LogIndex): void {
    assert(
      index > this.#base.index && index <= this.#last,
      () => `cannot truncate at ${index}: the last entry is ${this.#last}`,
    );
    while (this.#last >= index && this.#tail.length > this.#head) {
      this.#bytes -= memoryBytes(present(this.#tail.pop(), "the tail's last entry"));
      this.#last = logIndex(this.#last - 1);
    }
    this.#last = logIndex(index - 1);
    while (this.#runs.length > 0 && present(this.#runs.at(-1), "last run").from >= index) this.#runs.pop();
    this.#memberships.truncate(index);
  }

  /**
   * Returns the cached entries starting at the index `from`: as many as fit into `maxBytes`, but at least one. Returns
   * an empty list if `from` is beyond the log, and `undefined` if that entry is no longer in memory.
   */
  slice(from: LogIndex, maxBytes: number): readonly Entry[] | undefined {
    if (from > this.#last) return [];
    const first = this.tailFrom;
    if (from < first) return undefined;
    const start = this.#head + (from - first);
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
    while (this.#head < this.#tail.length && this.tailFrom <= base.index) this.#dropFirst();
    const kept = this.#runs.findLastIndex((run) => run.from <= base.index + 1);
    this.#runs.splice(0, Math.max(0, kept));
    const [first] = this.#runs;
    const from = logIndex(base.index + 1);
    if (first !== undefined && first.from < from) this.#runs[0] = { from, term: first.term };
    if (this.#last === base.index) this.#runs = [];
    this.#memberships.compact(base.index);
    this.#base = base;
  }

  /** Make this an empty log that continues after `base`. The members are then unknown until a leader sends them. */
  reset(base: LogBase): void {
    this.#base = base;
    this.#runs = [];
    this.#memberships.clear();
    this.#tail = [];
    this.#head = 0;
    this.#bytes = 0;
    this.#last = base.index;
  }

  /**
   * Evicts the oldest cached entries from memory until the cache is within its size limit. Entries after the index
   * `durable` are never evicted, because they are not on disk yet.
   */
  trim(durable: LogIndex): void {
    while (this.#bytes > this.#tailBytes && this.tailFrom <= durable && this.#head < this.#tail.length) {
      this.#dropFirst();
    }
    if (this.#head > 1_024 && this.#head * 2 > this.#tail.length) {
      this.#tail = this.#tail.slice(this.#head);
      this.#head = 0;
    }
  }

  #dropFirst(): void {
    this.#bytes -= memoryBytes(this.#tail[this.#head] as Entry);
    this.#tail[this.#head] = droppedEntryPlaceholder;
    this.#head++;
  }
}
