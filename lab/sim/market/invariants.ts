/**
 * Invariants of the order replicas, checked from outside while a history runs: each term has one leader, committed
 * entries stay committed, replicas at the same position have the same state, no two processes of a replica share an
 * incarnation, no stock is below zero, and the rows keep the invariants of all features.
 */

import { itemsTable } from "../../../src/market/tables/rows.ts";
import type { Schedule } from "../machines/schedule.ts";
import type { SimProcess } from "../world/process.ts";
import type { OrderReplica } from "./order-replica.ts";
import { type ReplicaRows, replicaRows } from "./replica-rows.ts";

interface ReplicaProgress {
  readonly generation: number;
  readonly commitIndex: number;
  readonly position: number;
}

export function createInvariants(
  schedule: Schedule,
  findRowProblem: (rows: ReplicaRows) => string | undefined,
) {
  /** The leader of each term, as reported by itself. */
  const leadersByTerm = new Map<number, string>();
  /** The state's hash at each position, and the first replica that reported it. */
  const hashesByPosition = new Map<number, { readonly hash: string; readonly by: string }>();
  const progress = new Map<SimProcess, ReplicaProgress>();
  /**
   * Maps "<replica name> <incarnation number>" to the generation of the process that used this number (see
   * `Machine.generation`). This detects reused incarnation numbers.
   */
  const generationsByIncarnation = new Map<string, number>();

  function checkStatus(process: SimProcess): void {
    const status = process.running?.status();
    if (status === undefined) return;
    const { commitIndex = 0, position = 0, hashes = [], stateHash, incarnation } = status;
    const { generation } = process.machine;
    if (incarnation !== undefined) checkIncarnation(process.name, incarnation, generation);
    const before = progress.get(process);
    progress.set(process, { generation, commitIndex, position });
    if (before?.generation === generation) {
      const was = `commit ${before.commitIndex}, position ${before.position}`;
      schedule.expect(
        commitIndex >= before.commitIndex && position >= before.position,
        () => `${process.name} went back from ${was} to ${commitIndex}, ${position}`,
      );
    }
    for (const { position: at, hash } of hashes) checkSameHash(process, at, hash);
    if (stateHash !== undefined) checkSameHash(process, position, stateHash);
  }

  /**
   * Checks that the replica could restart from its disk: the log must have every entry after the last one in its
   * database. A database that was lost or is being copied is exempt.
   */
  function checkDisk({ process: { name }, disk }: OrderReplica): void {
    const { rows, damage, refilling } = disk.store;
    const { flushed, copying } = rows;
    if (damage !== undefined || refilling !== undefined || copying || flushed === 0) return;
    const base = disk.logBase;
    schedule.expect(
      base <= flushed,
      () => `${name}'s log begins after index ${base}, but its store only reaches index ${flushed}`,
    );
  }

  /**
   * Checks that no two runs of a replica use the same incarnation number. Otherwise, the earlier run's acknowledgements
   * would count for the later one.
   */
  function checkIncarnation(name: string, incarnation: number, generation: number): void {
    const own = `${name} ${incarnation}`;
    const known = generationsByIncarnation.get(own) ?? generation;
    schedule.expect(
      known === generation,
      () => `two processes of ${name} have the incarnation ${incarnation}`,
    );
    generationsByIncarnation.set(own, known);
  }

  function checkSameHash({ name }: SimProcess, position: number, hash: string): void {
    const known = hashesByPosition.get(position) ?? { hash, by: name };
    hashesByPosition.set(position, known);
    schedule.expect(
      known.hash === hash,
      () => `at position ${position} ${known.by} has state ${known.hash}, ${name} has ${hash}`,
    );
  }

  return {
    checkDisk,

    /**
     * Records a new leader, and checks that no other replica has led the same term (election safety; Raft paper, figure
     * 3).
     */
    checkElection({ name }: SimProcess, term: number): void {
      const other = leadersByTerm.get(term) ?? name;
      schedule.expect(other === name, () => `two leaders in term ${term}: ${other} and ${name}`);
      leadersByTerm.set(term, name);
    },

    check(replica: OrderReplica): void {
      const { process, mustRecover, disk } = replica;
      const { name, running } = process;
      // A replica whose disk is damaged must report the damage before it starts to serve (P7 in GUARANTEES.md).
      const isSilent = mustRecover && running !== undefined;
      schedule.expect(
        !isSilent,
        () => `${name}'s log was damaged before its end, but it started without a report`,
      );
      // Check that no stock is negative (P3 in GUARANTEES.md). That the orders add up to the stock is checked at the end
      // of the run.
      for (const { name: item, quantity } of disk.store.rows.rowsOf(itemsTable).values())
        schedule.expect(quantity >= 0, () => `${item} is oversold: ${name} has ${quantity} of it`);
      const problem = disk.store.rows.copying ? undefined : findRowProblem(replicaRows(disk.store.rows));
      schedule.expect(problem === undefined, () => `${name}: ${problem}`);
      checkStatus(process);
      checkDisk(replica);
    },
  };
}
