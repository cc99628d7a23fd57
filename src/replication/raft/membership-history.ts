/**
 * Which members were in force from which entry on. Truncating the log undoes a change; compacting it keeps the
 * members that are in force at the base.
 */
import { type LogIndex, logIndex } from "../../lib/units.ts";
import { type Membership, sameMembers } from "./membership.ts";

/** A membership, and the index `from` of the entry that introduced it. That entry may already be compacted. */
export interface MembershipRun {
  readonly from: LogIndex;
  readonly members: Membership;
}

export class MembershipHistory {
  /** The runs, in ascending order. Empty if the log does not contain the members. */
  #runs: MembershipRun[];

  constructor(runs: readonly MembershipRun[]) {
    this.#runs = [...runs];
  }

  get runs(): readonly MembershipRun[] {
    return this.#runs;
  }

  /** The newest members; `undefined` if unknown. */
  get members(): Membership | undefined {
    return this.#runs.at(-1)?.members;
  }

  /** The index of the newest membership entry, or 0. */
  get membersFrom(): LogIndex {
    return this.#runs.at(-1)?.from ?? logIndex(0);
  }

  /** The members as of the entry at `index`, which must not be before the base. */
  membersAt(index: LogIndex): Membership | undefined {
    return this.#runs.findLast(({ from }) => from <= index)?.members;
  }

  /** An entry that repeats the same members keeps the same object, so that comparing references shows a change. */
  add({ from, members: said }: MembershipRun): void {
    const { members } = this;
    const again = members !== undefined && sameMembers(members, said);
    this.#runs.push({ from, members: again ? members : said });
  }

  /** Remove what the entries from `index` on added. */
  truncate(index: LogIndex): void {
    if (this.membersFrom >= index) this.#runs = this.#runs.filter(({ from }) => from < index);
  }

  /** The log was compacted up to `index`. */
  compact(index: LogIndex): void {
    const inForce = this.#runs.findLastIndex(({ from }) => from <= index);
    if (inForce > 0) this.#runs = this.#runs.slice(inForce);
  }

  clear(): void {
    this.#runs = [];
  }
}
