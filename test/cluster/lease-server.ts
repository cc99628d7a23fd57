/**
 * A minimal version of the leader's side of leases, for the simulation. For each new log entry, it sends an
 * invalidation to every lease session. It never ends a session on its own: either the holder confirms that it has
 * stopped answering from its cache, or the lease must expire. A new leader asks the holders to surrender.
 */
import { logIndex, type Term } from "../../src/lib/units.ts";
import { awaitsSurrender } from "../../src/replication/raft/lease-roster.ts";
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
      isFresh || this.#sessions.has(session) ? this.#requestLeaseFromCore(session, isFresh) : undefined;
    if (remainingMs === undefined) {
      this.#sessions.delete(session);
      if (!isFresh) session.sendToHolder((holder) => holder.onSessionEnded(session));
      return;
    }
    session.wasGranted = true;
    session.term = this.#replica.running.term;
    this.#sessions.add(session);
    const start = isFresh ? this.#replica.running.log.lastIndex : undefined;
    session.sendToHolder((holder) => holder.onLeaseGranted(session, request, remainingMs, start));
  }

  #requestLeaseFromCore({ id: holder, frontend }: LeaseSession, fresh: boolean): number | undefined {
    this.#grantedLeaseMs = undefined;
    this.#replica.step({ kind: "lease", holder, fresh, frontend });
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

  /** Asks the session's holder to surrender, if this replica leads and waits for it. */
  requestSurrender(session: LeaseSession): void {
    const { running } = this.#replica;
    const { term } = running;
    if (awaitsSurrender(running, session.frontend))
      session.sendToHolder((holder) => holder.onSurrenderRequested(session, term));
  }

  onSurrendered({ frontend }: LeaseSession, term: Term): void {
    this.#replica.step({ kind: "lease-surrendered", frontend, term });
  }

  recallAllLeases(): void {
    for (const session of this.#sessions) session.sendToHolder((holder) => holder.onLeaseRecalled(session));
  }
}
