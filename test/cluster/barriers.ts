/**
 * Checks that a replica rejoins safely after losing its log. The leader first confirms its leadership with a heartbeat
 * round (a barrier), and then permits the replica to rejoin (a grant).
 *
 * The grant's term must be at least as high as every other voter's term was when the recovery began. A voter with a
 * higher term might have been elected with a vote that the recovering replica has forgotten.
 */
import { assert as check } from "../../src/lib/assert.ts";
import type { ReplicaId } from "../../src/lib/units.ts";
import { isVoter } from "../../src/replication/raft/membership.ts";
import type { RecoverGrant } from "../../src/replication/raft/message.ts";
import type { Raft } from "../../src/replication/raft/raft.ts";
import type { SimReplica } from "./replica.ts";

interface PeerTerm {
  readonly incarnation: number;
  readonly term: number;
}

export class RecoveryBarrierChecker {
  readonly #replicas: readonly SimReplica[];
  /** For each recovering replica: its incarnation, and the Raft terms of all other replicas when its recovery began. */
  readonly #termsAtRecoveryStart = new Map<
    ReplicaId,
    { readonly incarnation: number; readonly others: Map<ReplicaId, PeerTerm> }
  >();

  constructor(replicas: readonly SimReplica[]) {
    this.#replicas = replicas;
  }

  onReplicaStarted({ config: { id, incarnation }, recovery }: Raft): void {
    if (recovery === undefined) return;
    const others = new Map<ReplicaId, PeerTerm>();
    for (const { id: other, incarnation, disk } of this.#replicas) {
      if (other !== id) others.set(other, { incarnation, term: disk.hardState.term });
    }
    this.#termsAtRecoveryStart.set(id, { incarnation, others });
  }

  onRecoveryGranted({ log }: Raft, { from, to, requestIncarnation, term }: RecoverGrant): void {
    const begun = this.#termsAtRecoveryStart.get(to);
    if (begun?.incarnation !== requestIncarnation) return;
    for (const { id, incarnation } of this.#replicas) {
      const known = begun.others.get(id);
      // Skip a replica that has lost its own disk since this recovery began, because it now answers as a recovering
      // replica itself.
      if (known?.incarnation !== incarnation || id === from || !isVoter(log.members, id)) continue;
      check(
        known.term <= term,
        () => `${from} grants ${to} a barrier of term ${term}, and ${id} was in term ${known.term} before`,
      );
    }
  }
}
