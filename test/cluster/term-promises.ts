/**
 * Checks each replica's Raft promises across all its restarts: its term never decreases, and it votes at most once per
 * term. A replica that lost its disk has forgotten its promises, but this checker remembers them.
 */
import { assert as check } from "../../src/lib/assert.ts";
import type { ReplicaId } from "../../src/lib/units.ts";
import type { Ballot, Message } from "../../src/replication/raft/message.ts";
import type { SimReplica } from "./replica.ts";

export function isVote(ballot: Ballot | undefined): boolean {
  return ballot === "granted" || ballot === "doubtful";
}

export class TermPromises {
  /** The candidate that each replica voted for in each term, keyed by `${replica}:${term}`. */
  readonly #candidateByVoterAndTerm = new Map<string, ReplicaId>();
  /** For each replica, the highest term in which it has voted, abstained, acknowledged entries or been elected. */
  readonly #highestPromisedTerm = new Map<ReplicaId, number>();
  /** For each replica, the highest term in which it was a candidate. It is forgotten when the replica loses its log. */
  readonly #highestCandidacyTerm = new Map<ReplicaId, number>();

  /**
   * Checks an outgoing vote or vote request: it must be durable before it is sent, and be the only vote in its term.
   */
  checkSentVote(replica: SimReplica, message: Message): void {
    if (message.kind !== "vote-reply" && message.kind !== "vote-request") return;
    if (message.pre || (message.kind === "vote-reply" && message.ballot === "refused")) return;
    const { term, votedFor } = replica.disk.hardState;
    if (message.kind === "vote-reply" && message.ballot === "abstained") {
      check(term >= message.term, () => `an abstention in term ${message.term} left before it was durable`);
      // If a replica has lost its disk again, it may abstain in a term older than one it has already promised. A vote
      // may never do that. So only record an abstention's term here. `checkRecovered` later checks that recovery does
      // not end in an older term.
      this.#highestPromisedTerm.set(
        replica.id,
        Math.max(message.term, this.#highestPromisedTerm.get(replica.id) ?? 0),
      );
      return;
    }
    const stands = message.kind === "vote-request";
    const candidate = stands ? message.from : message.to;
    check(
      term === message.term && votedFor === candidate,
      () => `${message.kind} in term ${message.term} left before it was durable`,
    );
    check(replica.running.recovery === undefined, () => `${replica.id} votes while it recovers`);
    this.recordPromise(
      replica.id,
      message.term,
      stands ? this.#highestCandidacyTerm : this.#highestPromisedTerm,
    );
    this.#recordVote(replica.id, message.term, candidate);
  }

  /**
   * Called when a replica has lost its log. Forgets the elections in which it was a candidate, including its votes for
   * itself. That is safe: the process that could have won them has ended, and every replica that voted for it has
   * stored the term.
   */
  onLogLost(id: ReplicaId): void {
    this.#highestCandidacyTerm.delete(id);
    for (const [vote, candidate] of this.#candidateByVoterAndTerm)
      if (candidate === id && vote.startsWith(`${id}:`)) this.#candidateByVoterAndTerm.delete(vote);
  }

  recordPromise(id: ReplicaId, term: number, terms = this.#highestPromisedTerm): void {
    const before = Math.max(this.#highestPromisedTerm.get(id) ?? 0, this.#highestCandidacyTerm.get(id) ?? 0);
    check(term >= before, () => `${id} promised in term ${term} after ${before}`);
    terms.set(id, term);
  }

  /**
   * Called when a replica has recovered from the loss of its log. Checks that it cannot vote again in a term in which
   * it may already have voted.
   */
  checkRecovered({ id, disk }: SimReplica): void {
    const promised = this.#highestPromisedTerm.get(id) ?? 0;
    const { term, votedFor } = disk.hardState;
    check(term >= promised, () => `${id} recovered in term ${term}, but had promised in term ${promised}`);
    const free = votedFor === undefined && this.#candidateByVoterAndTerm.has(`${id}:${term}`);
    check(!free, () => `${id} recovered in term ${term}, and could vote there again`);
  }

  /** Checks that a newly elected leader really has the votes of a majority in its term. */
  checkElected(leader: ReplicaId, term: number, voters: readonly ReplicaId[]): void {
    const votes = voters.filter(
      (voter) => voter === leader || this.#candidateByVoterAndTerm.get(`${voter}:${term}`) === leader,
    );
    check(
      votes.length > voters.length / 2,
      () => `${leader} leads term ${term} with the votes of ${votes.join(", ")} out of ${voters.join(", ")}`,
    );
    this.recordPromise(leader, term);
  }

  #recordVote(voter: ReplicaId, term: number, candidate: ReplicaId): void {
    const key = `${voter}:${term}`;
    const other = this.#candidateByVoterAndTerm.get(key);
    check(
      other === undefined || other === candidate,
      () => `${voter} voted for ${other} and ${candidate} in term ${term}`,
    );
    this.#candidateByVoterAndTerm.set(key, candidate);
  }
}
