/**
 * Checks what replicas promised over all their incarnations: terms never fall, and there is one vote for each
 * term. A replica that lost its disk no longer knows its promises, but this checker does.
 */
import { assert as check } from "../../src/lib/assert.ts";
import type { ReplicaId } from "../../src/lib/units.ts";
import type { Ballot, Message } from "../../src/replication/raft/message.ts";
import type { SimReplica } from "./replica.ts";

export function isVote(ballot: Ballot | undefined): boolean {
  return ballot === "granted" || ballot === "doubtful";
}

export class TermPromises {
  /** `${replica}:${term}` → the candidate that got its durable vote. */
  readonly #votes = new Map<string, ReplicaId>();
  /** The highest durable term in which each replica has promised anything. */
  readonly #promised = new Map<ReplicaId, number>();
  /** The newest term in which each replica was a candidate, as far as its disk may know. */
  readonly #stood = new Map<ReplicaId, number>();

  /** A vote must be durable before it is sent. */
  sent(replica: SimReplica, message: Message): void {
    if (message.kind !== "vote-reply" && message.kind !== "vote-request") return;
    if (message.pre || (message.kind === "vote-reply" && message.ballot === "refused")) return;
    const { term, votedFor } = replica.disk.hardState;
    if (message.kind === "vote-reply" && message.ballot === "abstained") {
      check(term >= message.term, () => `an abstention in term ${message.term} left before it was durable`);
      // If the replica loses its disk again, it may abstain in older terms, but must not recover in one.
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
   * The replica lost its log. A candidacy without a win no longer binds it: the incarnation that could have
   * won has ended, and everyone who voted for it knows the term.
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
   * A replica that had lost its log has recovered. It must not be able to vote again in a term in which it
   * may have voted.
   */
  recovered({ id, disk }: SimReplica): void {
    const promised = this.#promised.get(id) ?? 0;
    const { term, votedFor } = disk.hardState;
    check(term >= promised, () => `${id} recovered in term ${term}, but had promised in term ${promised}`);
    const free = votedFor === undefined && this.#votes.has(`${id}:${term}`);
    check(!free, () => `${id} recovered in term ${term}, and could vote there again`);
  }

  /** The leader of a term must have votes from a majority in that term. */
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
