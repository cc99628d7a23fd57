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
  /** The Raft term and vote, as of the most recently queued write. */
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
    // Recovery after a crash may discard the last group (batched disk write) as torn. A membership entry must not be
    // lost that way. So its write is reported as done only after a further group has been written behind it.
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
   * Queues the two groups (batched disk writes) that begin a reset of the log. Both hold the term and vote. The second
   * also holds `base`, the entry after which the log restarts. `done` is called when that group is durable.
   */
  addReset(base: ResetBase, hardState: HardState, done: () => void): void {
    const group = this.#queueHardStateTwice(hardState, false);
    group.base = base;
    group.doneCallbacks.push(done);
    this.#pendingResetCount++;
  }

  /**
   * Removes the oldest group (one batched disk write) from the queue. After writing it, the caller must pass it to
   * `recycle`.
   */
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
   * Queues a changed term or vote twice, in two separate groups (batched disk writes). Returns the group to which the
   * write's entries should be added.
   *
   * The second copy is needed because recovery after a crash may discard the last group as torn. A replica can get a
   * lost entry back from its peers. But if it lost its vote, it could vote twice in a term, which nothing could repair.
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
   * Returns the group (one batched disk write) that should receive the entries starting at the index `first`. That is
   * the newest group, unless it is closed or full, or its entries do not end just before `first`.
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
