/**
 * A minimal version of the leader's side of leases, for the simulation. For each new log entry, it sends an
 * invalidation to every lease session. It never ends a session on its own: either the holder confirms that it has
 * stopped answering from its cache, or the lease must expire.
 */
import { logIndex } from "../../src/lib/units.ts";
import type { LeaseSession } from "./lease-session.ts";
import type { SimReplica } from "./replica.ts";

export class LeaseServer {
  readonly #replica: SimReplica;
  /** The lease sessions that the Raft core may still renew. */
  readonly #sessions = new Set<LeaseSession>();
  #granted: number | undefined;
  /** The index of the last proposed entry that was announced to lease holders. Membership entries are not announced. */
  #lastAppended = 0;

  constructor(replica: SimReplica) {
    this.#replica = replica;
  }

  /** Forgets all lease sessions, because those of an earlier Raft term are no longer valid. */
  newTerm(): void {
    this.#sessions.clear();
    this.#lastAppended = 0;
  }

  renew(session: LeaseSession, request: number): void {
    const isFresh = !session.wasGranted;
    const remainingMs = isFresh || this.#sessions.has(session) ? this.#ask(session.id, isFresh) : undefined;
    if (remainingMs === undefined) {
      this.#sessions.delete(session);
      if (!isFresh) session.tellHolder((holder) => holder.ended(session));
      return;
    }
    session.wasGranted = true;
    this.#sessions.add(session);
    const start = isFresh ? this.#replica.running.log.lastIndex : undefined;
    session.tellHolder((holder) => holder.granted(session, request, remainingMs, start));
  }

  #ask(holder: number, fresh: boolean): number | undefined {
    this.#granted = undefined;
    this.#replica.step({ kind: "lease", holder, fresh });
    return this.#granted;
  }

  /** Called when the Raft core grants the requested lease. */
  granted(remainingMs: number): void {
    this.#granted = remainingMs;
  }

  acknowledged(session: LeaseSession, index: number): void {
    if (!this.#sessions.has(session)) return;
    this.#replica.step({ kind: "lease-acknowledged", holder: session.id, through: logIndex(index) });
  }

  end(session: LeaseSession): void {
    if (this.#sessions.delete(session)) this.#replica.step({ kind: "lease-ended", holder: session.id });
  }

  appended(index: number): void {
    const before = this.#lastAppended;
    this.#lastAppended = index;
    for (const session of this.#sessions)
      session.tellHolder((holder) => holder.invalidated(session, index, before));
  }

  recall(): void {
    for (const session of this.#sessions) session.tellHolder((holder) => holder.recalled(session));
  }
}
