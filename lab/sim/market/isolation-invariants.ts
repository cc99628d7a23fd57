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

/** Returns a check that no isolated replica still leads, or has increased its term. It must be called regularly. */
export function createIsolationCheck(network: Network, replicas: readonly OrderReplica[]): () => void {
  const { schedule } = network;
  const withoutMajority = new Map<OrderReplica, Isolation>();
  const receivingNothing = new Map<OrderReplica, Isolation>();

  function checkLeader(replica: OrderReplica): void {
    const answering = replicas.filter(
      (other) => other === replica || (canReceiveFrom(replica, other) && canReceiveFrom(other, replica)),
    );
    const isCut = answering.length * 2 <= replicas.length;
    const isolation = trackIsolation(withoutMajority, replica, isCut, stepDownWithinMs);
    if (isolation === undefined || !replica.leads) return;
    const ms = Math.round(schedule.now - isolation.since);
    schedule.fail(
      new Error(`${replica.process.name} still leads after ${ms} ms without a reachable majority`),
    );
  }

  function checkTerm(replica: OrderReplica): void {
    const isDeaf = replicas.every((other) => other === replica || !canReceiveFrom(replica, other));
    const isolation = trackIsolation(receivingNothing, replica, isDeaf, termSettlesAfterMs);
    const term = replica.process.running?.status().term;
    if (isolation === undefined || term === undefined) return;
    isolation.term ??= term;
    schedule.expect(
      term === isolation.term,
      () =>
        `${replica.process.name} should stay in the same term while it cannot receive messages, but went from term ${isolation.term} to ${term}`,
    );
  }

  function canReceiveFrom({ machine }: OrderReplica, from: OrderReplica): boolean {
    return !network.isCut(from.machine, machine);
  }

  /**
   * Tracks how long the replica has been cut off from its peers. Returns the tracked state once that has lasted for
   * `ms` plus the longest message delay, without interruption. Until then it returns `undefined`.
   */
  function trackIsolation(
    of: Map<OrderReplica, Isolation>,
    replica: OrderReplica,
    isIsolated: boolean,
    ms: number,
  ): Isolation | undefined {
    const { machine } = replica;
    const { slowestMs, healCount: heals } = network;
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

  return () => {
    for (const replica of replicas) {
      checkLeader(replica);
      checkTerm(replica);
    }
  };
}
