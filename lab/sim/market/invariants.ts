/**
 * Invariants of the order replicas, checked from outside while a history runs: each term has one leader, committed
 * entries stay committed, replicas at the same position have the same state, no two processes of a replica share an
 * incarnation, no stock is below zero, and the rows keep the invariants of all features.
 */

import { itemsTable } from "../../../src/market/tables/rows.ts";
import type { SimProcess } from "../world/process.ts";
import type { OrderReplica } from "./order-replica.ts";
import { type ReplicaRows, replicaRows } from "./replica-rows.ts";

interface ReplicaProgress {
  readonly generation: number;
  readonly commitIndex: number;
  readonly position: number;
}

export class Invariants {
  readonly #reportViolation: (error: Error) => void;
  readonly #findRowProblem: (rows: ReplicaRows) => string | undefined;
  /** The leader of each term, as reported by itself. */
  readonly #leadersByTerm = new Map<number, string>();
  /** The state's hash at each position, and the first replica that reported it. */
  readonly #hashesByPosition = new Map<number, { readonly hash: string; readonly by: string }>();
  readonly #progress = new Map<SimProcess, ReplicaProgress>();
  /**
   * Maps "<replica name> <incarnation number>" to the generation of the process that used this number (see
   * `Machine.generation`). This detects reused incarnation numbers.
   */
  readonly #generationsByIncarnation = new Map<string, number>();

  constructor(broken: (error: Error) => void, rowProblem: (rows: ReplicaRows) => string | undefined) {
    this.#reportViolation = broken;
    this.#findRowProblem = rowProblem;
  }

  #assertInvariant(holds: boolean, message: () => string): void {
    if (!holds) this.#reportViolation(new Error(message()));
  }

  /**
   * Records a new leader, and checks that no other replica has led the same term (election safety; Raft paper, figure
   * 3).
   */
  checkElection({ name }: SimProcess, term: number): void {
    const other = this.#leadersByTerm.get(term) ?? name;
    this.#assertInvariant(other === name, () => `two leaders in term ${term}: ${other} and ${name}`);
    this.#leadersByTerm.set(term, name);
  }

  check(replica: OrderReplica): void {
    const { process, mustRecover, disk } = replica;
    const { name, running } = process;
    // A replica whose disk is damaged must report the damage before it starts to serve (P7 in GUARANTEES.md).
    const isSilent = mustRecover && running !== undefined;
    this.#assertInvariant(
      !isSilent,
      () => `${name}'s log was damaged before its end, but it started without a report`,
    );
    // Check that no stock is negative (P3 in GUARANTEES.md). That the orders add up to the stock is checked at the end
    // of the run.
    for (const { name: item, quantity } of disk.store.rows.rowsOf(itemsTable).values())
      this.#assertInvariant(quantity >= 0, () => `${item} is oversold: ${name} has ${quantity} of it`);
    const problem = disk.store.rows.copying ? undefined : this.#findRowProblem(replicaRows(disk.store.rows));
    this.#assertInvariant(problem === undefined, () => `${name}: ${problem}`);
    this.#checkStatus(process);
    this.checkDisk(replica);
  }

  #checkStatus(process: SimProcess): void {
    const status = process.running?.status();
    if (status === undefined) return;
    const { commitIndex = 0, position = 0, hashes = [], stateHash, incarnation } = status;
    const { generation } = process.machine;
    if (incarnation !== undefined) this.#checkIncarnation(process.name, incarnation, generation);
    const before = this.#progress.get(process);
    this.#progress.set(process, { generation, commitIndex, position });
    if (before?.generation === generation) {
      const was = `commit ${before.commitIndex}, position ${before.position}`;
      this.#assertInvariant(
        commitIndex >= before.commitIndex && position >= before.position,
        () => `${process.name} went back from ${was} to ${commitIndex}, ${position}`,
      );
    }
    for (const { position: at, hash } of hashes) this.#checkSameHash(process, at, hash);
    if (stateHash !== undefined) this.#checkSameHash(process, position, stateHash);
  }

  /**
   * Checks that the replica could restart from its disk: the log must have every entry after the last one in its
   * database. A database that was lost or is being copied is exempt.
   */
  checkDisk({ process: { name }, disk }: OrderReplica): void {
    const { rows, damage, refilling } = disk.store;
    const { flushed, copying } = rows;
    if (damage !== undefined || refilling !== undefined || copying || flushed === 0) return;
    const base = disk.logBase;
    this.#assertInvariant(
      base <= flushed,
      () => `${name}'s log begins after index ${base}, but its store only reaches index ${flushed}`,
    );
  }

  /**
   * Checks that no two runs of a replica use the same incarnation number. Otherwise, the earlier run's acknowledgements
   * would count for the later one.
   */
  #checkIncarnation(name: string, incarnation: number, generation: number): void {
    const own = `${name} ${incarnation}`;
    const known = this.#generationsByIncarnation.get(own) ?? generation;
    this.#assertInvariant(
      known === generation,
      () => `two processes of ${name} have the incarnation ${incarnation}`,
    );
    this.#generationsByIncarnation.set(own, known);
  }

  #checkSameHash({ name }: SimProcess, position: number, hash: string): void {
    const known = this.#hashesByPosition.get(position) ?? { hash, by: name };
    this.#hashesByPosition.set(position, known);
    this.#assertInvariant(
      known.hash === hash,
      () => `at position ${position} ${known.by} has state ${known.hash}, ${name} has ${hash}`,
    );
  }
}
