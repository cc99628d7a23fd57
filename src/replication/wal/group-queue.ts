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
  readonly #waitingGroups: Group[] = [];
  readonly #spareGroups: Group[] = [];
  #queuedBytes = 0;
  #pendingResetCount = 0;

  constructor(hardState: HardState) {
    this.#hardState = hardState;
  }

  get waiting(): readonly Group[] {
    return this.#waitingGroups;
  }

  get bytes(): number {
    return this.#queuedBytes;
  }

  /** The number of log resets that are still queued or being written. */
  get pendingResetCount(): number {
    return this.#pendingResetCount;
  }

  add(write: WalWrite, done: () => void): void {
    const first = write.entries[0]?.index;
    const group =
      write.hardState === undefined
        ? this.#groupForEntries(first)
        : this.#queueHardStateTwice(write.hardState, first !== undefined);
    // After a crash, the last group on disk may be cut off as torn. A membership entry must not be lost that way, so
    // its write is reported as done only after a further group has followed it.
    const members = write.entries.findLastIndex(({ kind }) => kind === "membership") + 1;
    if (members === 0) this.#addToGroup(group, write.entries, done);
    else {
      this.#addToGroup(group, write.entries.slice(0, members), undefined);
      group.closed = true;
      this.#addToGroup(this.#queueNewGroup(), write.entries.slice(members), done);
    }
    assert(
      this.#queuedBytes <= walLimits.waitingBytes,
      "the bytes that wait to be written are within their limit",
    );
  }

  #addToGroup(group: Group, entries: WalWrite["entries"], done: (() => void) | undefined): void {
    this.#queuedBytes -= group.length;
    group.add(entries, done);
    this.#queuedBytes += group.length;
    group.hardState = this.#hardState;
  }

  /**
   * Queues the two groups that begin a log reset. Both hold the term and vote. The second also carries the new base,
   * and calls `done` when it is durable.
   */
  addReset(base: ResetBase, hardState: HardState, done: () => void): void {
    const group = this.#queueHardStateTwice(hardState, false);
    group.base = base;
    group.doneCallbacks.push(done);
    this.#pendingResetCount++;
  }

  /** Removes the oldest group from the queue, to write it. Pass it to `recycle` afterwards. */
  shift(): Group | undefined {
    const group = this.#waitingGroups.shift();
    if (group !== undefined) this.#queuedBytes -= group.length;
    return group;
  }

  recycle(group: Group): void {
    if (group.base !== undefined) this.#pendingResetCount--;
    group.reset();
    if (this.#spareGroups.length < walLimits.spareGroups && group.capacity <= walLimits.spareGroupBytes) {
      this.#spareGroups.push(group);
    }
  }

  /**
   * Queues a changed term or vote twice, in two separate groups, and returns the group to which the write's entries
   * should be added. After a crash, the last group may be cut off as torn. A replica can recover an entry that it lost
   * that way. But if it lost its vote, it could vote twice in a term, which nothing could repair.
   */
  #queueHardStateTwice(hardState: HardState, entries: boolean): Group {
    this.#hardState = hardState;
    const first = this.#queueNewGroup();
    first.hardState = hardState;
    first.closed = true;
    const second = this.#queueNewGroup();
    second.hardState = hardState;
    second.closed = true;
    return entries ? this.#queueNewGroup() : second;
  }

  /**
   * Returns the group to which entries starting at the index `first` should be added. That is the newest group, unless
   * it is closed or full, or the entries would not be consecutive in it.
   */
  #groupForEntries(first: LogIndex | undefined): Group {
    const last = this.#waitingGroups.at(-1);
    const continues =
      last !== undefined && (first === undefined || last.entries === 0 || last.endIndex === first);
    if (last !== undefined && !last.closed && continues && last.length < walLimits.groupBytes) return last;
    return this.#queueNewGroup();
  }

  #queueNewGroup(): Group {
    const group = this.#spareGroups.pop() ?? new Group();
    this.#queuedBytes += group.length;
    this.#waitingGroups.push(group);
    return group;
  }
}
