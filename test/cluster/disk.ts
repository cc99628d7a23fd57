/**
 * The disk of a simulated replica, as the Raft core uses it: with entries instead of bytes. Writes become durable in order, with a delay. A crash keeps
 * the first few pending writes, the last of them perhaps only in part. It may also cut a torn tail that
 * contains the last *acknowledged* entries, or lose the whole log.
 *
 * A cut tail loses only what the contract of the write-ahead log allows: entries of the last write, but never
 * a term, a vote or a membership entry. The core's rule for doubtful votes relies on this. `forgetsVotes` and
 * `forgetsMembers` break the contract on purpose.
 */

import { DiskTimes } from "../../lab/sim/machines/disk-times.ts";
import type { Machine } from "../../lab/sim/machines/machine.ts";
import type { Coverage } from "../../lab/sim/world/coverage.ts";
import { assert, present } from "../../src/lib/assert.ts";
import { logIndex, type Term, term } from "../../src/lib/units.ts";
import type { Effect, HardState } from "../../src/replication/raft/effect.ts";
import { type LogBase, zeroBase } from "../../src/replication/raft/log-view.ts";
import { decodeMembership, type Membership } from "../../src/replication/raft/membership.ts";
import type { Entry } from "../../src/replication/raft/message.ts";

export type DiskWrite = Effect & { readonly kind: "persist" | "reset" };
type Persist = Effect & { readonly kind: "persist" };

/** What the last durable write with entries replaced. Cutting that write restores it. */
interface Undo {
  readonly from: number;
  readonly replaced: readonly Entry[];
  readonly hardState: HardState;
}

export interface CrashRules {
  /** Whether an acknowledged write may be lost with the tail. */
  readonly cutAcknowledged: boolean;
  readonly forgetsVotes: boolean;
  /** What is lost completely: the store, the log, or both. */
  readonly loses: "nothing" | "store" | "log" | "everything";
}

/**
 * The content of a log before it was wiped. The other replicas may rely on what it acknowledged, although its own
 * replica no longer knows.
 */
interface WipedLog {
  readonly base: LogBase;
  readonly entries: readonly Entry[];
}

export class LogDisk {
  readonly times: DiskTimes;
  readonly #machine: Machine;
  readonly #coverage: Coverage;
  readonly #onDurable: (ticket: number) => void;
  #isWriting = false;
  /** The durable content. `entries[i]` has index `base.index + i + 1`. */
  hardState: HardState = { term: term(0), votedFor: undefined };
  /** The newest term that was ever durable, even if it was lost since. */
  newestTerm = 0;
  base: LogBase = zeroBase;
  /** The members as of the base; `undefined` if unknown. */
  members: Membership | undefined;
  entries: Entry[] = [];
  /**
   * Three durable markers: a torn tail was truncated; the log was lost; a snapshot is being copied, or the log has not
   * yet been reset to follow it.
   */
  doubtful = false;
  recovering = false;
  behind = false;
  /** Acknowledged entries that were lost with a cut tail and have not been replicated again. */
  lost: readonly Entry[] = [];
  forgotten: WipedLog | undefined;
  pending: DiskWrite[] = [];
  #undo: Undo | undefined;
  /** Whether a cut tail may contain membership entries. */
  forgetsMembers = false;

  /**
   * `members`: the bootstrap members of the group; `undefined` for a replica that joins later. `onDurable` is called with the
   * ticket of the last write that was completed.
   */
  constructor(
    machine: Machine,
    coverage: Coverage,
    members: Membership | undefined,
    onDurable: (ticket: number) => void,
  ) {
    this.times = new DiskTimes(machine);
    this.#machine = machine;
    this.#coverage = coverage;
    this.members = members;
    this.#onDurable = onDurable;
  }

  write(write: DiskWrite): void {
    this.pending.push(write);
    this.#startWriting();
  }

  /** Writes complete in order, several at once. */
  #startWriting(): void {
    if (this.#isWriting || this.pending.length === 0) return;
    this.#isWriting = true;
    this.times.sync(() => {
      this.#isWriting = false;
      const count = this.#machine.schedule.between(1, this.pending.length);
      if (this.#willReplace(count))
        this.#coverage.reached("a write completed after its entries were replaced");
      const ticket = this.#complete(count);
      this.#startWriting();
      this.#onDurable(ticket);
    });
  }

  recover(): void {
    this.times.recover();
  }

  get lastIndex(): number {
    return this.base.index + this.entries.length;
  }

  /** The members as of `index`, as far as the disk contains them. */
  membersAt(index: number): Membership | undefined {
    const entry = this.entries.findLast((each) => each.kind === "membership" && each.index <= index);
    return entry === undefined ? this.members : decodeMembership(entry.payload);
  }

  /**
   * The highest index that may be compacted. The newest write stays, because cutting it may restore what it
   * replaced.
   */
  get compactable(): number {
    return this.#undo === undefined ? this.lastIndex : Math.min(this.lastIndex, this.#undo.from - 1);
  }

  termAt(index: number): Term | undefined {
    if (index === this.base.index) return this.base.term;
    return this.entries[index - this.base.index - 1]?.term;
  }

  entry(index: number): Entry {
    return present(this.entries[index - this.base.index - 1], `entry ${index} on disk`);
  }

  /** Whether the replica once acknowledged the entry and has lost it. */
  hasLost(index: number, ofTerm: number): boolean {
    const { lost, forgotten } = this;
    if (lost.some((entry) => entry.index === index && entry.term === ofTerm)) return true;
    if (forgotten === undefined) return false;
    if (index <= forgotten.base.index) return true;
    return forgotten.entries[index - forgotten.base.index - 1]?.term === ofTerm;
  }

  /** Make the first `count` pending writes durable. Returns the ticket of the last one. */
  #complete(count: number): number {
    let ticket = 0;
    for (const write of this.pending.splice(0, count)) {
      if (write.kind === "reset") this.#reset(write.base, write.hardState);
      else this.#apply(write);
      ticket = write.ticket;
    }
    return ticket;
  }

  /** Whether a later pending write replaces entries of the first `count`. */
  #willReplace(count: number): boolean {
    let last = 0;
    return this.pending.some((write, i) => {
      if (write.kind === "reset") return false;
      const { entries } = write;
      if (i < count) last = Math.max(last, entries.at(-1)?.index ?? 0);
      return i >= count && (entries[0]?.index ?? Number.POSITIVE_INFINITY) <= last;
    });
  }

  crash(rules: CrashRules): void {
    const { schedule } = this.#machine;
    this.times.forget();
    this.#isWriting = false;
    this.#complete(schedule.between(0, this.pending.length));
    const torn = this.pending[0];
    this.pending = [];
    if (torn?.kind === "persist" && schedule.chance(0.5)) {
      const kept = schedule.between(0, torn.entries.length);
      const entries = torn.entries.slice(0, kept);
      this.#apply({ ...torn, entries });
      // The last write is torn. A restarting replica cannot know that it was never acknowledged.
      if (entries.length < torn.entries.length) this.doubtful = true;
    } else if (rules.cutAcknowledged) {
      this.#cutLast(rules);
    }
    this.#undo = undefined;
  }

  /** Erases the log. `base` is the last entry that the store includes. */
  wipe(base: LogBase): void {
    // Acknowledgements made while recovering from an earlier loss do not count.
    this.forgotten ??= { base: this.base, entries: this.entries };
    this.recovering = true;
    this.doubtful = false;
    this.behind = false;
    this.#reset(base, { term: base.term, votedFor: undefined });
  }

  /** Resets the log at startup if it does not yet continue after the installed snapshot. */
  beginBehind(base: LogBase): void {
    const { hardState } = this;
    this.behind = false;
    // A term that was not durable was promised to nobody.
    this.#reset(base, hardState.term < base.term ? { term: base.term, votedFor: undefined } : hardState);
  }

  compact(base: LogBase): void {
    assert(
      this.termAt(base.index) === base.term,
      () => `compacted up to ${base.index}, which is of another term`,
    );
    this.members = this.membersAt(base.index);
    this.entries = this.entries.slice(base.index - this.base.index);
    this.base = base;
  }

  settle(): void {
    this.doubtful = false;
    this.lost = [];
  }

  recovered(): void {
    this.recovering = false;
    this.forgotten = undefined;
  }

  #reset(base: LogBase, hardState: HardState): void {
    this.base = base;
    this.members = undefined;
    this.entries = [];
    this.hardState = hardState;
    this.#undo = undefined;
  }

  #apply(write: Persist): void {
    const first = write.entries[0];
    const hardState = this.hardState;
    if (write.hardState !== undefined) {
      this.hardState = write.hardState;
      this.newestTerm = Math.max(this.newestTerm, write.hardState.term);
      if (first === undefined) this.#undo = { from: this.lastIndex + 1, replaced: [], hardState };
    }
    if (first === undefined) return;
    assert(first.index <= this.lastIndex + 1, "a write continues the log on disk");
    assert(first.index > this.base.index, "a write replaces nothing that was compacted");
    const replaced = this.entries.splice(first.index - this.base.index - 1);
    this.entries.push(...write.entries);
    const members = this.forgetsMembers
      ? undefined
      : write.entries.findLast(({ kind }) => kind === "membership");
    this.#undo =
      members === undefined
        ? { from: first.index, replaced, hardState }
        : { from: members.index + 1, replaced: [], hardState };
  }

  #cutLast(rules: CrashRules): void {
    if (this.#undo === undefined) return;
    const { from, replaced, hardState } = this.#undo;
    this.doubtful = true;
    this.lost = this.entries.splice(from - this.base.index - 1);
    this.entries.push(...replaced);
    if (rules.forgetsVotes) this.hardState = hardState;
  }
}

/** The base of a log that continues after the entry at `index`. */
export function baseAt(index: number, ofTerm: number): LogBase {
  return { index: logIndex(index), term: term(ofTerm) };
}
