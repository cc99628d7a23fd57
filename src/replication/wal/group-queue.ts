/** Groups that wait to be written. The newest one still collects writes. */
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

  /** The number of resets whose groups are still queued or being written. */
  get resets(): number {
    return this.#resets;
  }

  add(write: WalWrite, done: () => void): void {
    const first = write.entries[0]?.index;
    const group =
      write.hardState === undefined
        ? this.#groupFor(first)
        : this.#groupBehindHardState(write.hardState, first !== undefined);
    // Cutting a torn tail removes the last group. A membership entry must not be lost that way, so another
    // group follows it before the write is reported as done.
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

  /** Add the groups of a reset. The second one carries the new base, and calls `done` when it is durable. */
  addReset(base: ResetBase, hardState: HardState, done: () => void): void {
    const group = this.#groupBehindHardState(hardState, false);
    group.base = base;
    group.done.push(done);
    this.#resets++;
  }

  /** Take the oldest group, to write it. Return it with `recycle`. */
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
   * Write a changed term or vote in two separate groups, before any entries. Cutting a torn tail removes the
   * last group. A replica that lost an entry that way is merely doubtful, but one that lost its vote could
   * vote twice in a term, which nothing could repair.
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
   * The group that collects writes. A new one if the entries would not be consecutive in it, or if it is
   * full.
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
