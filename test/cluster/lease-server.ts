/**
 * The leader's side of leases, reduced to what the holders need. It sends one invalidation for each entry to every
 * session. It never ends a session on its own: only the holder can say that it no longer answers from its cache.
 * Otherwise the lease must expire.
 */
import { logIndex } from "../../src/lib/units.ts";
import type { LeaseSession } from "./lease-session.ts";
import type { SimReplica } from "./replica.ts";

export class LeaseServer {
  readonly #replica: SimReplica;
  /** The sessions that the core may still renew. */
  readonly #sessions = new Set<LeaseSession>();
  #granted: number | undefined;
  /** The last proposed entry. Holders are not told of membership entries. */
  #lastAppended = 0;

  constructor(replica: SimReplica) {
    this.#replica = replica;
  }

  /** Sessions of an earlier term are no longer valid. */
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
