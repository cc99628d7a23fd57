/**
 * The disk of a simulated Raft replica, which stores entries instead of bytes. Writes become durable in order, after a
 * delay. A crash keeps the first few pending writes, the last of them perhaps only in part. A crash may also truncate
 * the last *acknowledged* entries (a torn tail), or destroy the whole log.
 *
 * A torn tail loses only what the contract of the write-ahead log allows: entries of the last write, but never a term,
 * a vote or a membership entry. The Raft core relies on this when it counts the vote of a replica whose tail was torn.
 * `forgetsVotes` and `forgetsMembers` break the contract on purpose.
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
type PersistEffect = Effect & { readonly kind: "persist" };

/**
 * The entries and hard state that the last durable write replaced. If a crash truncates that write, they are restored.
 */
interface LastWriteUndo {
  readonly from: number;
  readonly replaced: readonly Entry[];
  readonly hardState: HardState;
}

export interface CrashRules {
  /** Whether the crash may truncate the log's last write even though it was acknowledged. */
  readonly cutAcknowledged: boolean;
  readonly forgetsVotes: boolean;
  /** What the crash destroys completely: nothing, the state store, the log, or both. */
  readonly loses: "nothing" | "store" | "log" | "everything";
}

/**
 * The entries that a log had before a crash wiped it. The invariant checks need them: the replica may have acknowledged
 * these entries, and other replicas may still rely on that.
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
  /**
   * The durable term and vote. `base`, `members` and `entries` are durable too; `entries[i]` has index `base.index + i
   * + 1`.
   */
  hardState: HardState = { term: term(0), votedFor: undefined };
  /** The highest Raft term that this disk has ever stored, even if a crash has wiped it since. */
  newestTerm = 0;
  base: LogBase = zeroBase;
  /** The group's membership at the log's base (the last compacted entry), or `undefined` if unknown. */
  members: Membership | undefined;
  entries: Entry[] = [];
  /**
   * Three flags that survive a restart. `doubtful`: a torn tail was truncated. `recovering`: the log was lost.
   * `behind`: a snapshot is being copied, or the log has not yet been reset to follow it.
   */
  doubtful = false;
  recovering = false;
  behind = false;
  /** Acknowledged entries that a crash truncated from the log, and that have not been replicated here again. */
  truncatedEntries: readonly Entry[] = [];
  wipedLog: WipedLog | undefined;
  pendingWrites: DiskWrite[] = [];
  #lastWriteUndo: LastWriteUndo | undefined;
  /**
   * A deliberate bug for testing the checks: if set, a crash may also truncate membership entries, which a correct log
   * never loses.
   */
  forgetsMembers = false;

  /**
   * `members` is the group's initial membership, or `undefined` for a replica that joins later. `onDurable` is called
   * whenever writes become durable, with the ticket (sequence number) of the last of them.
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
    this.pendingWrites.push(write);
    this.#startWriting();
  }

  /** Starts a simulated sync, unless one is running. It makes a random number of the oldest pending writes durable. */
  #startWriting(): void {
    if (this.#isWriting || this.pendingWrites.length === 0) return;
    this.#isWriting = true;
    this.times.sync(() => {
      this.#isWriting = false;
      const count = this.#machine.schedule.between(1, this.pendingWrites.length);
      if (this.#willBeOverwritten(count))
        this.#coverage.reached("a write completed after its entries were replaced");
      const ticket = this.#completeWrites(count);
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

  /** Returns the membership at log index `index` according to this disk, or `undefined` if unknown. */
  membersAt(index: number): Membership | undefined {
    const entry = this.entries.findLast((each) => each.kind === "membership" && each.index <= index);
    return entry === undefined ? this.members : decodeMembership(entry.payload);
  }

  /** The highest log index that may be compacted. The latest write is excluded, because a crash may still undo it. */
  get compactableIndex(): number {
    return this.#lastWriteUndo === undefined
      ? this.lastIndex
      : Math.min(this.lastIndex, this.#lastWriteUndo.from - 1);
  }

  termAt(index: number): Term | undefined {
    if (index === this.base.index) return this.base.term;
    return this.entries[index - this.base.index - 1]?.term;
  }

  entry(index: number): Entry {
    return present(this.entries[index - this.base.index - 1], `entry ${index} on disk`);
  }

  /** Whether this replica once acknowledged the given entry, and then lost it in a crash. */
  hasLost(index: number, ofTerm: number): boolean {
    const { truncatedEntries: lost, wipedLog: forgotten } = this;
    if (lost.some((entry) => entry.index === index && entry.term === ofTerm)) return true;
    if (forgotten === undefined) return false;
    if (index <= forgotten.base.index) return true;
    return forgotten.entries[index - forgotten.base.index - 1]?.term === ofTerm;
  }

  /** Makes the first `count` pending writes durable, and returns the sequence number (`ticket`) of the last of them. */
  #completeWrites(count: number): number {
    let ticket = 0;
    for (const write of this.pendingWrites.splice(0, count)) {
      if (write.kind === "reset") this.#reset(write.base, write.hardState);
      else this.#applyWrite(write);
      ticket = write.ticket;
    }
    return ticket;
  }

  /** Whether a later pending write will overwrite entries of the first `count` pending writes. */
  #willBeOverwritten(count: number): boolean {
    let last = 0;
    return this.pendingWrites.some((write, i) => {
      if (write.kind === "reset") return false;
      const { entries } = write;
      if (i < count) last = Math.max(last, entries.at(-1)?.index ?? 0);
      return i >= count && (entries[0]?.index ?? Number.POSITIVE_INFINITY) <= last;
    });
  }

  crash(rules: CrashRules): void {
    const { schedule } = this.#machine;
    this.times.dropPendingCalls();
    this.#isWriting = false;
    this.#completeWrites(schedule.between(0, this.pendingWrites.length));
    const torn = this.pendingWrites[0];
    this.pendingWrites = [];
    if (torn?.kind === "persist" && schedule.chance(0.5)) {
      const kept = schedule.between(0, torn.entries.length);
      const entries = torn.entries.slice(0, kept);
      this.#applyWrite({ ...torn, entries });
      // Mark the log as possibly incomplete if the write was torn. After a restart, the replica cannot tell whether it
      // had acknowledged the lost entries.
      if (entries.length < torn.entries.length) this.doubtful = true;
    } else if (rules.cutAcknowledged) {
      this.#truncateLastWrite(rules);
    }
    this.#lastWriteUndo = undefined;
  }

  /**
   * Erases the log, as after a disk loss. The empty log starts after `base`, the last entry applied to the state store.
   */
  wipe(base: LogBase): void {
    // If the log is wiped again during recovery, keep the record of the first wipe. Other replicas do not rely on
    // acknowledgements sent during recovery.
    this.wipedLog ??= { base: this.base, entries: this.entries };
    this.recovering = true;
    this.doubtful = false;
    this.behind = false;
    this.#reset(base, { term: base.term, votedFor: undefined });
  }

  /** At startup, resets the log to continue after an installed snapshot, if a crash prevented that earlier. */
  resetAfterSnapshot(base: LogBase): void {
    const { hardState } = this;
    this.behind = false;
    // Adopt the snapshot's term if it is newer. The replica cannot have voted in it, because that term never became
    // durable here.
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

  clearDoubtfulMark(): void {
    this.doubtful = false;
    this.truncatedEntries = [];
  }

  clearRecoveringMark(): void {
    this.recovering = false;
    this.wipedLog = undefined;
  }

  #reset(base: LogBase, hardState: HardState): void {
    this.base = base;
    this.members = undefined;
    this.entries = [];
    this.hardState = hardState;
    this.#lastWriteUndo = undefined;
  }

  #applyWrite(write: PersistEffect): void {
    const first = write.entries[0];
    const hardState = this.hardState;
    if (write.hardState !== undefined) {
      this.hardState = write.hardState;
      this.newestTerm = Math.max(this.newestTerm, write.hardState.term);
      if (first === undefined) this.#lastWriteUndo = { from: this.lastIndex + 1, replaced: [], hardState };
    }
    if (first === undefined) return;
    assert(first.index <= this.lastIndex + 1, "a write continues the log on disk");
    assert(first.index > this.base.index, "a write replaces nothing that was compacted");
    const replaced = this.entries.splice(first.index - this.base.index - 1);
    this.entries.push(...write.entries);
    const members = this.forgetsMembers
      ? undefined
      : write.entries.findLast(({ kind }) => kind === "membership");
    this.#lastWriteUndo =
      members === undefined
        ? { from: first.index, replaced, hardState }
        : { from: members.index + 1, replaced: [], hardState };
  }

  #truncateLastWrite(rules: CrashRules): void {
    if (this.#lastWriteUndo === undefined) return;
    const { from, replaced, hardState } = this.#lastWriteUndo;
    this.doubtful = true;
    this.truncatedEntries = this.entries.splice(from - this.base.index - 1);
    this.entries.push(...replaced);
    if (rules.forgetsVotes) this.hardState = hardState;
  }
}

/** Returns the base of a log that continues after the entry with this index and term. */
export function baseAt(index: number, ofTerm: number): LogBase {
  return { index: logIndex(index), term: term(ofTerm) };
}
