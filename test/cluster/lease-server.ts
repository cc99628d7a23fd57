/**
 * A minimal version of the leader's side of leases, for the simulation. For each new log entry, it sends an
 * invalidation to every lease session. It never ends a session on its own: either the holder confirms that it has
 * stopped answering from its cache, or the lease must expire.
 */
import { frontendId, logIndex } from "../../src/lib/units.ts";
import type { LeaseSession } from "./lease-session.ts";
import type { SimReplica } from "./replica.ts";

export class LeaseServer {
  readonly #replica: SimReplica;
  /** The lease sessions that the Raft core may still renew. */
  readonly #sessions = new Set<LeaseSession>();
  #grantedLeaseMs: number | undefined;
  /**
   * The index of the last log entry for which lease holders were sent an invalidation. Membership entries cause none.
   */
  #lastAppendedIndex = 0;

  constructor(replica: SimReplica) {
    this.#replica = replica;
  }

  /** Forgets all lease sessions, because those of an earlier Raft term are no longer valid. */
  resetForNewTerm(): void {
    this.#sessions.clear();
    this.#lastAppendedIndex = 0;
  }

  renew(session: LeaseSession, request: number): void {
    const isFresh = !session.wasGranted;
    const remainingMs =
      isFresh || this.#sessions.has(session) ? this.#requestLeaseFromCore(session.id, isFresh) : undefined;
    if (remainingMs === undefined) {
      this.#sessions.delete(session);
      if (!isFresh) session.sendToHolder((holder) => holder.onSessionEnded(session));
      return;
    }
    session.wasGranted = true;
    this.#sessions.add(session);
    const start = isFresh ? this.#replica.running.log.lastIndex : undefined;
    session.sendToHolder((holder) => holder.onLeaseGranted(session, request, remainingMs, start));
  }

  #requestLeaseFromCore(holder: number, fresh: boolean): number | undefined {
    this.#grantedLeaseMs = undefined;
    this.#replica.step({ kind: "lease", holder, fresh, frontend: frontendId(holder) });
    return this.#grantedLeaseMs;
  }

  /** Called when the Raft core grants the requested lease. */
  onLeaseGranted(remainingMs: number): void {
    this.#grantedLeaseMs = remainingMs;
  }

  onAcknowledged(session: LeaseSession, index: number): void {
    if (!this.#sessions.has(session)) return;
    this.#replica.step({ kind: "lease-acknowledged", holder: session.id, through: logIndex(index) });
  }

  endSession(session: LeaseSession): void {
    if (this.#sessions.delete(session)) this.#replica.step({ kind: "lease-ended", holder: session.id });
  }

  onEntryAppended(index: number): void {
    const before = this.#lastAppendedIndex;
    this.#lastAppendedIndex = index;
    for (const session of this.#sessions)
      session.sendToHolder((holder) => holder.onInvalidation(session, index, before));
  }

  recallAllLeases(): void {
    for (const session of this.#sessions) session.sendToHolder((holder) => holder.onLeaseRecalled(session));
  }
}
