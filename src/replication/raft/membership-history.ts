/**
 * The history of the Raft group's membership, by log index. Truncating the log undoes the changes in the removed
 * entries. Compacting it keeps the membership that is in force at the log's new start.
 */
import { type LogIndex, logIndex } from "../../lib/units.ts";
import { type Membership, sameMembers } from "./membership.ts";

/** A membership, and the index `from` of the entry that introduced it. That entry may already be compacted. */
export interface MembershipRun {
  readonly from: LogIndex;
  readonly members: Membership;
}

export class MembershipHistory {
  /** The memberships with their start indexes, in log order. Empty if the log contains no membership. */
  #runs: MembershipRun[];

  constructor(runs: readonly MembershipRun[]) {
    this.#runs = [...runs];
  }

  get runs(): readonly MembershipRun[] {
    return this.#runs;
  }

  /** The newest membership, or `undefined` if it is unknown. */
  get members(): Membership | undefined {
    return this.#runs.at(-1)?.members;
  }

  /** The index of the newest membership entry, or 0. */
  get membersFrom(): LogIndex {
    return this.#runs.at(-1)?.from ?? logIndex(0);
  }

  /** The membership in force at the entry `index`, which must not be before the log's base. */
  membersAt(index: LogIndex): Membership | undefined {
    return this.#runs.findLast(({ from }) => from <= index)?.members;
  }

  /**
   * Records a membership entry. If it lists the same members as before, the previous object is reused, so that callers
   * can detect a change by comparing references.
   */
  add({ from, members: said }: MembershipRun): void {
    const { members } = this;
    const again = members !== undefined && sameMembers(members, said);
    this.#runs.push({ from, members: again ? members : said });
  }

  /** Forgets the membership entries at `index` and later. */
  truncate(index: LogIndex): void {
    if (this.membersFrom >= index) this.#runs = this.#runs.filter(({ from }) => from < index);
  }

  /** Forgets the memberships that were superseded at or before `index`, after the log was compacted up to there. */
  compact(index: LogIndex): void {
    const inForce = this.#runs.findLastIndex(({ from }) => from <= index);
    if (inForce > 0) this.#runs = this.#runs.slice(inForce);
  }

  clear(): void {
    this.#runs = [];
  }
}
