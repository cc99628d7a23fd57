/**
 * Invariants of isolated order replicas, checked from outside. A leader without a majority must step down
 * (check-quorum). A replica that receives nothing must not increase its term (pre-vote), because it would depose a
 * healthy leader when it comes back.
 */

import type { Network } from "../machines/network.ts";
import type { OrderReplica } from "./order-replica.ts";

/** The time within which an isolated leader must step down, counted from the arrival of the last message in flight. */
const stepDownWithinMs = 1_000;
const termSettlesAfterMs = 500;

interface Isolation {
  readonly since: number;
  /**
   * A string that changes whenever the replica is paused or restarted, or the network is healed. A change means that
   * the isolation was interrupted.
   */
  readonly mark: string;
  /**
   * The replica's Raft term, noted once no more messages can reach it. The term must not change while the isolation
   * lasts.
   */
  term: number | undefined;
}

export class IsolationInvariants {
  readonly #network: Network;
  readonly #replicas: readonly OrderReplica[];
  readonly #reportViolation: (error: Error) => void;
  readonly #withoutMajority = new Map<OrderReplica, Isolation>();
  readonly #receivingNothing = new Map<OrderReplica, Isolation>();

  constructor(network: Network, replicas: readonly OrderReplica[], broken: (error: Error) => void) {
    this.#network = network;
    this.#replicas = replicas;
    this.#reportViolation = broken;
  }

  /** Checks that no isolated replica still leads, or has increased its term. It must be called regularly. */
  check(): void {
    for (const replica of this.#replicas) {
      this.#checkLeader(replica);
      this.#checkTerm(replica);
    }
  }

  #checkLeader(replica: OrderReplica): void {
    const answering = this.#replicas.filter(
      (other) =>
        other === replica || (this.#canReceiveFrom(replica, other) && this.#canReceiveFrom(other, replica)),
    );
    const isCut = answering.length * 2 <= this.#replicas.length;
    const isolation = this.#trackIsolation(this.#withoutMajority, replica, isCut, stepDownWithinMs);
    if (isolation === undefined || !replica.leads) return;
    const ms = Math.round(this.#network.schedule.now - isolation.since);
    this.#reportViolation(
      new Error(`${replica.process.name} still leads after ${ms} ms without a reachable majority`),
    );
  }

  #checkTerm(replica: OrderReplica): void {
    const isDeaf = this.#replicas.every(
      (other) => other === replica || !this.#canReceiveFrom(replica, other),
    );
    const isolation = this.#trackIsolation(this.#receivingNothing, replica, isDeaf, termSettlesAfterMs);
    const term = replica.process.running?.status().term;
    if (isolation === undefined || term === undefined) return;
    isolation.term ??= term;
    if (term === isolation.term) return;
    const { name } = replica.process;
    this.#reportViolation(
      new Error(
        `${name} should stay in the same term while it cannot receive messages, but went from term ${isolation.term} to ${term}`,
      ),
    );
  }

  #canReceiveFrom({ machine }: OrderReplica, from: OrderReplica): boolean {
    return !this.#network.isCut(from.machine, machine);
  }

  /**
   * Tracks how long the replica has been cut off from its peers. Returns the tracked state once that has lasted for
   * `ms` plus the longest message delay, without interruption. Until then it returns `undefined`.
   */
  #trackIsolation(
    of: Map<OrderReplica, Isolation>,
    replica: OrderReplica,
    isIsolated: boolean,
    ms: number,
  ): Isolation | undefined {
    const { machine } = replica;
    const { schedule, slowestMs, healCount: heals } = this.#network;
    if (!isIsolated || !machine.isRunning || machine.isPaused) {
      of.delete(replica);
      return undefined;
    }
    const mark = `${heals} ${machine.generation} ${machine.pauseCount}`;
    const before = of.get(replica);
    if (before?.mark === mark) return schedule.now - before.since > slowestMs + ms ? before : undefined;
    of.set(replica, { since: schedule.now, mark, term: undefined });
    return undefined;
  }
}
