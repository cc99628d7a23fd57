/**
 * Tracks the group's membership from the committed entries, independently of the replicas, and checks the invariants of
 * membership changes.
 */
import { assert as check } from "../../src/lib/assert.ts";
import type { ReplicaId } from "../../src/lib/units.ts";
import type { Membership } from "../../src/replication/raft/membership.ts";
import type { Raft } from "../../src/replication/raft/raft.ts";

export function voterIds(members: Membership | undefined): readonly ReplicaId[] {
  return members?.filter(({ role }) => role === "voter").map(({ id }) => id) ?? [];
}

function majoritySize(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

export class CommittedMembers {
  members: Membership;
  /** Members whose removal is committed. */
  readonly removedIds = new Set<ReplicaId>();
  /** The highest Raft term in which a leader was elected. */
  #newestLeaderTerm = 0;

  constructor(initialMembers: Membership) {
    this.members = initialMembers;
  }

  /** Checks that only one voter changes at a time, and that removed members never return. */
  onMembershipCommitted(members: Membership): void {
    const before = voterIds(this.members);
    const after = voterIds(members);
    const gone = before.filter((id) => !after.includes(id)).length;
    const come = after.filter((id) => !before.includes(id)).length;
    check(gone + come <= 1, () => `voters ${before} became ${after} at once`);
    for (const { id } of this.members)
      if (!members.some((member) => member.id === id)) this.removedIds.add(id);
    for (const { id } of members) check(!this.removedIds.has(id), () => `the removed member ${id} came back`);
    this.members = members;
  }

  /**
   * Checks quorum intersection: any majority in the new leader's membership must overlap any majority in the committed
   * membership.
   */
  onLeaderElected(raft: Raft): void {
    if (raft.term <= this.#newestLeaderTerm) return;
    this.#newestLeaderTerm = raft.term;
    const ours = voterIds(raft.log.members);
    const committed = voterIds(this.members);
    const either = new Set([...ours, ...committed]).size;
    check(
      majoritySize(ours.length) + majoritySize(committed.length) > either,
      () => `${raft.config.id} leads voters ${ours}, disjoint from a majority of ${committed}`,
    );
  }
}
