/**
 * The front-end's side of a cache lease (protocol/lease.ts): when to request it, how long a grant is valid, and when it
 * is over. This class has no socket, timer or clock: times are arguments, in milliseconds of one monotonic clock.
 *
 * The front-end measures the lease from the moment when it *sent* its request. The leader measures it from its last
 * heartbeat round that a majority confirmed, and grants the time that remains when it answers, which is after the
 * request was sent. So a network delay shortens the lease and never extends it.
 *
 * Expiry is final. Once the clock reaches `#expiresAtMs`, the session is over for good, even if the leader has renewed it
 * and the grant is waiting in a socket. This avoids having to prove that the cache missed no change during the gap.
 */

import { cacheLimits } from "../../../api/http/request/limits.ts";
import { assert } from "../../../lib/assert.ts";
import type { Position } from "../../../lib/units.ts";
import type { LeaseGrant, LeaseRequest } from "../../../protocol/lease.ts";
import { leaseTimes } from "../../../replication/raft/lease-times.ts";

/** The leader from which the front-end requests its lease. */
export interface LeaseLeader {
  /** The number of the connection to the leader. Each new connection gets a new number. */
  readonly link: number;
  readonly term: number;
}

/** A start or end of a lease session, as returned by the methods of `Lease`. The owner of the cache must act on it. */
export type LeaseChange =
  /** Drop everything that is cached. If `notifyLeader` is set, also tell the leader that the session has ended. */
  | {
      readonly kind: "ended";
      readonly session: number;
      readonly link: number;
      readonly notifyLeader: boolean;
    }
  /** A session has begun. From now on, cached values must be at least as new as `start`. */
  | { readonly kind: "began"; readonly session: number; readonly start: Position };

interface HeldLease {
  readonly session: number;
  readonly term: number;
  readonly link: number;
}

interface SentRequest {
  readonly sentMs: number;
  readonly session: number;
}

const noChanges: readonly LeaseChange[] = [];
const distantPastMs = Number.NEGATIVE_INFINITY;

/**
 * How long a surrender binds this front-end. A deposed leader can grant nothing after the longest lease, which is far
 * shorter. A surrender must end, because terms go back if etcd or PostgreSQL loses its newest writes.
 */
const surrenderMs = 5_000;

export class Lease {
  #leader: LeaseLeader | undefined;
  #heldLease: HeldLease | undefined;
  /** The time at which the lease expires. */
  #expiresAtMs = distantPastMs;
  #nextRequestMs = distantPastMs;
  #lastRequest = 0;
  /** The number of the newest lease request that was granted. Grants for older requests are ignored. */
  #lastGrantedRequest = 0;
  /** The recent lease requests sent to the current leader, keyed by request number. */
  readonly #sentRequests = new Map<number, SentRequest>();
  #stopped = false;
  /** The newest term to whose leader this front-end has surrendered. Grants of earlier terms are refused. */
  #minTerm = 0;
  #surrenderedAtMs = distantPastMs;

  /** Whether the lease is valid at this time, so that cached replies may be used. */
  holds(nowMs: number): boolean {
    return nowMs < this.#expiresAtMs;
  }

  /** The time at which the next lease request or renewal is due. */
  get nextRequestMs(): number {
    return this.#nextRequestMs;
  }

  /** The connection on which leases are requested. Undefined if no leader is known. */
  get leaderLink(): number | undefined {
    return this.#leader?.link;
  }

  /** The current session, which may have expired since the last check. Undefined without a session. */
  get session(): number | undefined {
    return this.#heldLease?.session;
  }

  /**
   * Returns the number of the current lease session if the lease was granted over this connection, and otherwise
   * undefined. Call `expire` first, so that an expired lease is not returned.
   */
  sessionOnLink(link: number): number | undefined {
    return this.#heldLease?.link === link ? this.#heldLease.session : undefined;
  }

  /** Records that the leader has changed or is unknown. Losing the connection to the leader counts as a change. */
  leaderChanged(leader: LeaseLeader | undefined): readonly LeaseChange[] {
    if (leader?.link === this.#leader?.link && leader?.term === this.#leader?.term) return noChanges;
    if (leader?.link !== this.#leader?.link) this.#sentRequests.clear();
    this.#leader = leader;
    this.#nextRequestMs = distantPastMs;
    const held = this.#heldLease;
    // Keep the lease if it was granted by this leader in this term. That happens when the grant for a new term arrives
    // before the announcement of that term.
    if (held === undefined || (held.link === leader?.link && held.term >= leader.term)) return noChanges;
    return this.#endSession(true);
  }

  /** Ends the lease session if it has expired. Call this with the current time before using the other methods. */
  expire(nowMs: number): readonly LeaseChange[] {
    return this.#heldLease === undefined || nowMs < this.#expiresAtMs ? noChanges : this.#endSession(true);
  }

  /**
   * Returns a lease request if one is due; the caller must send it at once. Call `expire` with the same clock reading
   * first.
   */
  request(nowMs: number): { readonly link: number; readonly request: LeaseRequest } | undefined {
    const leader = this.#leader;
    if (leader === undefined || this.#stopped || nowMs < this.#nextRequestMs) return undefined;
    const held = this.#heldLease;
    assert(held === undefined || nowMs < this.#expiresAtMs, "an expired lease must not be renewed");
    this.#nextRequestMs =
      nowMs + (held === undefined ? cacheLimits.newSessionEveryMs : leaseTimes.renewEveryMs);
    const request = ++this.#lastRequest;
    const session = held?.session ?? 0;
    this.#sentRequests.set(request, { sentMs: nowMs, session });
    this.#sentRequests.delete(request - cacheLimits.requestsRemembered);
    return { link: leader.link, request: { request, session } };
  }

  granted(nowMs: number, link: number, grant: LeaseGrant): readonly LeaseChange[] {
    const lapsed = this.expire(nowMs);
    const sent = this.#sentRequests.get(grant.request);
    const leader = this.#leader;
    if (sent === undefined || leader?.link !== link || this.#stopped) return lapsed;
    if (grant.request <= this.#lastGrantedRequest || grant.term < leader.term) return lapsed;
    if (nowMs > this.#surrenderedAtMs + surrenderMs) this.#minTerm = 0;
    if (grant.term < this.#minTerm) return lapsed;
    const held = this.#heldLease;
    if (held !== undefined && grant.term < held.term) return lapsed;
    this.#lastGrantedRequest = grant.request;
    const untilMs = sent.sentMs + grant.remainingMs;
    if (held !== undefined && grant.session === held.session && grant.term === held.term) {
      // A renewal can only extend the lease: an earlier, longer grant stays valid.
      this.#expiresAtMs = Math.max(this.#expiresAtMs, untilMs);
      return lapsed;
    }
    const ended = held === undefined ? lapsed : this.#endSession(false);
    // Do not start a session if the grant has expired, or if it only renews an old session. The old session was either
    // given up by this front-end, or belongs to another Raft term.
    if (grant.session === sent.session || nowMs >= untilMs) return ended;
    this.#heldLease = { session: grant.session, term: grant.term, link };
    this.#expiresAtMs = untilMs;
    this.#nextRequestMs = Math.min(this.#nextRequestMs, sent.sentMs + leaseTimes.renewEveryMs);
    return [...ended, { kind: "began", session: grant.session, start: grant.start }];
  }

  /**
   * Handles the leader's request to give up a lease session. The caller must always send the leader a confirmation.
   * Afterwards, no new lease is requested for one lease duration.
   */
  recalled(nowMs: number, link: number, session: number): readonly LeaseChange[] {
    if (link !== this.#leader?.link) return noChanges;
    // Ignore grants that are still in flight: one of them could start the very session that is being recalled.
    this.#lastGrantedRequest = this.#lastRequest;
    const changes = this.#heldLease?.session === session ? this.#endSession(false) : noChanges;
    this.#nextRequestMs = nowMs + leaseTimes.leaseMs;
    return changes;
  }

  /** Ends a session of a term before `term`, and refuses the grants of such terms for `surrenderMs`. */
  surrender(nowMs: number, term: number): readonly LeaseChange[] {
    this.#surrenderedAtMs = nowMs;
    this.#minTerm = Math.max(this.#minTerm, term);
    return this.#heldLease !== undefined && this.#heldLease.term < term ? this.#endSession(true) : noChanges;
  }

  /** Ends the current session, and never requests a lease again. */
  stop(): readonly LeaseChange[] {
    this.#stopped = true;
    return this.release();
  }

  /** Ends the current session, and ignores any grants still in flight. A new lease can be requested later. */
  release(): readonly LeaseChange[] {
    this.#lastGrantedRequest = this.#lastRequest;
    return this.#heldLease === undefined ? noChanges : this.#endSession(true);
  }

  #endSession(notifyLeader: boolean): readonly LeaseChange[] {
    const held = this.#heldLease;
    assert(held !== undefined, "cannot end a lease session while none is held");
    this.#heldLease = undefined;
    this.#expiresAtMs = distantPastMs;
    // A new lease is requested at once.
    this.#nextRequestMs = distantPastMs;
    return [{ kind: "ended", session: held.session, link: held.link, notifyLeader }];
  }
}
