/**
 * The queue for group commit. A *group* is a batch of records that goes to disk in one write. New writes are added to
 * the newest group.
 */
import { assert } from "../../lib/assert.ts";
import type { LogIndex } from "../../lib/units.ts";
import type { HardState } from "../raft/effect.ts";
import type { ResetBase } from "./base-record.ts";
import { Group } from "./group.ts";
import { type WalWrite, walLimits } from "./wal-types.ts";

export class GroupQueue {
  /** The term and vote as of the newest write. */
  #hardState: HardState;
  readonly #waiting: Group[] = [];
  readonly #spares: Group[] = [];
  #bytes = 0;
  #resets = 0;

  constructor(hardState: HardState) {
    this.#hardState = hardState;
  }

  get waiting(): readonly Group[] {
    return this.#waiting;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The number of log resets that are still queued or being written. */
  get resets(): number {
    return this.#resets;
  }

  add(write: WalWrite, done: () => void): void {
    const first = write.entries[0]?.index;
    const group =
      write.hardState === undefined
        ? this.#groupFor(first)
        : this.#groupBehindHardState(write.hardState, first !== undefined);
    // After a crash, the last group on disk may be cut off as torn. A membership entry must not be lost that way, so
    // its write is reported as done only after a further group has followed it.
    const members = write.entries.findLastIndex(({ kind }) => kind === "membership") + 1;
    if (members === 0) this.#fill(group, write.entries, done);
    else {
      this.#fill(group, write.entries.slice(0, members), undefined);
      group.closed = true;
      this.#fill(this.#newGroup(), write.entries.slice(members), done);
    }
    assert(this.#bytes <= walLimits.waitingBytes, "the bytes that wait to be written are within their limit");
  }

  #fill(group: Group, entries: WalWrite["entries"], done: (() => void) | undefined): void {
    this.#bytes -= group.length;
    group.add(entries, done);
    this.#bytes += group.length;
    group.hardState = this.#hardState;
  }

  /**
   * Queues the two groups that begin a log reset. Both hold the term and vote. The second also carries the new base,
   * and calls `done` when it is durable.
   */
  addReset(base: ResetBase, hardState: HardState, done: () => void): void {
    const group = this.#groupBehindHardState(hardState, false);
    group.base = base;
    group.done.push(done);
    this.#resets++;
  }

  /** Removes the oldest group from the queue, to write it. Pass it to `recycle` afterwards. */
  shift(): Group | undefined {
    const group = this.#waiting.shift();
    if (group !== undefined) this.#bytes -= group.length;
    return group;
  }

  recycle(group: Group): void {
    if (group.base !== undefined) this.#resets--;
    group.reset();
    if (this.#spares.length < walLimits.spareGroups && group.capacity <= walLimits.spareGroupBytes) {
      this.#spares.push(group);
    }
  }

  /**
   * Queues a changed term or vote twice, in two separate groups, and returns the group to which the write's entries
   * should be added. After a crash, the last group may be cut off as torn. A replica can recover an entry that it lost
   * that way. But if it lost its vote, it could vote twice in a term, which nothing could repair.
   */
  #groupBehindHardState(hardState: HardState, entries: boolean): Group {
    this.#hardState = hardState;
    const first = this.#newGroup();
    first.hardState = hardState;
    first.closed = true;
    const second = this.#newGroup();
    second.hardState = hardState;
    second.closed = true;
    return entries ? this.#newGroup() : second;
  }

  /**
   * Returns the group to which entries starting at the index `first` should be added. That is the newest group, unless
   * it is closed or full, or the entries would not be consecutive in it.
   */
  #groupFor(first: LogIndex | undefined): Group {
    const last = this.#waiting.at(-1);
    const continues = last !== undefined && (first === undefined || last.entries === 0 || last.end === first);
    if (last !== undefined && !last.closed && continues && last.length < walLimits.groupBytes) return last;
    return this.#newGroup();
  }

  #newGroup(): Group {
    const group = this.#spares.pop() ?? new Group();
    this.#bytes += group.length;
    this.#waiting.push(group);
    return group;
  }
}
