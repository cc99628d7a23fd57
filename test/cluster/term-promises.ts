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
  readonly #votes = new Map<string, ReplicaId>();
  /** For each replica, the highest term in which it has voted, abstained, acknowledged entries or been elected. */
  readonly #promised = new Map<ReplicaId, number>();
  /** For each replica, the highest term in which it was a candidate. It is forgotten when the replica loses its log. */
  readonly #stood = new Map<ReplicaId, number>();

  /**
   * Checks an outgoing vote or vote request: it must be durable before it is sent, and be the only vote in its term.
   */
  sent(replica: SimReplica, message: Message): void {
    if (message.kind !== "vote-reply" && message.kind !== "vote-request") return;
    if (message.pre || (message.kind === "vote-reply" && message.ballot === "refused")) return;
    const { term, votedFor } = replica.disk.hardState;
    if (message.kind === "vote-reply" && message.ballot === "abstained") {
      check(term >= message.term, () => `an abstention in term ${message.term} left before it was durable`);
      // Record the term without checking that it is the highest. After another disk loss, the replica may abstain in
      // older terms, but must not finish recovering in one.
      this.#promised.set(replica.id, Math.max(message.term, this.#promised.get(replica.id) ?? 0));
      return;
    }
    const stands = message.kind === "vote-request";
    const candidate = stands ? message.from : message.to;
    check(
      term === message.term && votedFor === candidate,
      () => `${message.kind} in term ${message.term} left before it was durable`,
    );
    check(replica.running.recovery === undefined, () => `${replica.id} votes while it recovers`);
    this.promise(replica.id, message.term, stands ? this.#stood : this.#promised);
    this.#vote(replica.id, message.term, candidate);
  }

  /**
   * Called when a replica has lost its log. Forgets its candidacies, because one that did not win no longer binds it:
   * the process that could have won has ended, and everyone who voted for it knows the term.
   */
  forgot(id: ReplicaId): void {
    this.#stood.delete(id);
    for (const [vote, candidate] of this.#votes)
      if (candidate === id && vote.startsWith(`${id}:`)) this.#votes.delete(vote);
  }

  promise(id: ReplicaId, term: number, terms = this.#promised): void {
    const before = Math.max(this.#promised.get(id) ?? 0, this.#stood.get(id) ?? 0);
    check(term >= before, () => `${id} promised in term ${term} after ${before}`);
    terms.set(id, term);
  }

  /**
   * Called when a replica has recovered from the loss of its log. Checks that it cannot vote again in a term in which
   * it may already have voted.
   */
  recovered({ id, disk }: SimReplica): void {
    const promised = this.#promised.get(id) ?? 0;
    const { term, votedFor } = disk.hardState;
    check(term >= promised, () => `${id} recovered in term ${term}, but had promised in term ${promised}`);
    const free = votedFor === undefined && this.#votes.has(`${id}:${term}`);
    check(!free, () => `${id} recovered in term ${term}, and could vote there again`);
  }

  /** Checks that a newly elected leader really has the votes of a majority in its term. */
  elected(leader: ReplicaId, term: number, voters: readonly ReplicaId[]): void {
    const votes = voters.filter(
      (voter) => voter === leader || this.#votes.get(`${voter}:${term}`) === leader,
    );
    check(
      votes.length > voters.length / 2,
      () => `${leader} leads term ${term} with the votes of ${votes.join(", ")} out of ${voters.join(", ")}`,
    );
    this.promise(leader, term);
  }

  #vote(voter: ReplicaId, term: number, candidate: ReplicaId): void {
    const key = `${voter}:${term}`;
    const other = this.#votes.get(key);
    check(
      other === undefined || other === candidate,
      () => `${voter} voted for ${other} and ${candidate} in term ${term}`,
    );
    this.#votes.set(key, candidate);
  }
}
