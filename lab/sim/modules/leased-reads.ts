/** Wraps src/processes/frontend/cache/leased-reads.ts, so that checks and the playground can see a front-end's cache and lease. */
import { LeasedReads as Unwatched } from "../../../src/processes/frontend/cache/leased-reads.ts";
import type { LeaseGrant } from "../../../src/protocol/lease.ts";
import type { Machine } from "../machines/machine.ts";
import { currentMachine } from "./clock.ts";

/** The cache and the lease of the front-end that started last on each machine. */
export const leasedReadsByMachine = new WeakMap<
  Machine,
  Pick<LeasedReads, "cache" | "holds" | "isChangingLeader" | "generation" | "leaseTerm" | "leaseUsedAtMs">
>();

export class LeasedReads extends Unwatched<unknown, unknown> {
  /** A lease that ends while this is true ends before its time. */
  isChangingLeader = false;
  /** The generation of this front-end's process. */
  readonly generation = currentMachine().generation;
  /** The term of the leader that granted the newest lease. */
  leaseTerm = 0;
  /** The virtual time at which a read last relied on a lease. */
  leaseUsedAtMs = 0;

  constructor(...parameters: ConstructorParameters<typeof Unwatched<unknown, unknown>>) {
    super(...parameters);
    leasedReadsByMachine.set(currentMachine(), this);
  }

  override granted(nowMs: number, link: number, grant: LeaseGrant): void {
    const { session } = this.cache;
    super.granted(nowMs, link, grant);
    if (this.cache.session !== session) this.leaseTerm = grant.term;
  }

  override use(nowMs: number): boolean {
    const isValid = super.use(nowMs);
    if (isValid) this.leaseUsedAtMs = currentMachine().schedule.now;
    return isValid;
  }

  override leaderChanged(...parameters: Parameters<Unwatched<unknown, unknown>["leaderChanged"]>): void {
    this.isChangingLeader = true;
    super.leaderChanged(...parameters);
    this.isChangingLeader = false;
  }
}
