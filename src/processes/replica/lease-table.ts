/**
 * The leader's side of leases: which front-end holds which session, and the messages between them (protocol/lease.ts).
 * The log decides whether a lease is valid, and delays commits until lease holders have acknowledged or their leases
 * have expired.
 *
 * Each session is one lease holder in the log, and belongs to one connection. When the connection ends, the session
 * ends but the lease does not: the front-end may not have noticed yet, and answers from its cache until the lease
 * expires. The log waits for that.
 *
 * If a session's claims cover an entry, the leader acknowledges the entry to the log on the holder's behalf. The frames
 * about claims leave with the next other frame: the pushed change or a grant, at the latest.
 */
import { ByteWriter } from "../../lib/bytes.ts";
import { ignoreOperatingFailure } from "../../lib/failure.ts";
import type { Outgoing } from "../../lib/net/frame.ts";
import { preEncodedFrame } from "../../lib/net/frame.ts";
import { type LogIndex, logIndex, type Position } from "../../lib/units.ts";
import { type ClaimableItem, type ClaimKey, isClaimed } from "../../market/items/claimed-items.ts";
import type {
  Acknowledgement,
  Claim,
  InvalidationScope,
  LeaseEnd,
  LeaseRequest,
} from "../../protocol/lease.ts";
import { claimLimits } from "../../protocol/lease.ts";
import type { ProcessEvent } from "../../protocol/process.ts";
import { serviceFrames } from "../../protocol/service.ts";
import type { Leases } from "../../replication/log/port.ts";
import { leaseTimes } from "../../replication/raft/lease-times.ts";
import type { FrontendLink } from "./frontend-link.ts";
import type { LeaderTerm } from "./leader-term.ts";
import { LeasePenalties, penaltyLimits } from "./lease-penalties.ts";

export interface LeaseTableHost {
  readonly leases: Leases;
  /** Resolves when a majority has confirmed this leader. Rejects with `OperatingFailure` otherwise. */
  barrier(): Promise<unknown>;
  /** The term in which leases may be granted; `undefined` if none may be granted now. */
  leaderTerm(): LeaderTerm | undefined;
  /** Monotonic clock, in milliseconds. */
  now(): number;
  /** Called when a session begins or ends, not when it is renewed. */
  onEvent(event: Extract<ProcessEvent, { kind: "lease-granted" | "lease-ended" }>): void;
}

const encodedInvalidation = preEncodedFrame(serviceFrames.invalidation);
const encodedCoveredInvalidation = preEncodedFrame(serviceFrames.coveredInvalidation);

/** The connection to a front-end. A front-end that does not read is disconnected. */
type LeaseLink = Pick<FrontendLink, "name" | "send" | "sendWithNext">;

/** An invalidation that must be acknowledged, and when it was sent. */
interface SentInvalidation {
  readonly index: LogIndex;
  readonly at: number;
}

interface Session {
  /** Identifies the lease holder, both in the log and to the front-end. */
  readonly number: number;
  readonly start: Position;
  /** When the lease has certainly expired unless renewed, even if the front-end's clock runs slower than ours. */
  expiresAtMs: number;
  /** Whether the front-end has shown that it received the grant. */
  confirmed: boolean;
  /** An invalidation that the holder has yet to acknowledge, if there is any. Only one at a time is timed. */
  unacknowledged: SentInvalidation | undefined;
  lastUncovered: SentInvalidation;
  /** The latest invalidation, covered or not. */
  lastSent: LogIndex;
  /** The items of all open claims, and the number of the newest claim. Undefined if no claim is open. */
  claims: { readonly keys: Set<ClaimKey>; through: number } | undefined;
}

export class LeaseTable {
  /** Number of entries for which holders were told to drop something. */
  invalidations = 0;
  readonly #host: LeaseTableHost;
  readonly #sessions = new Map<LeaseLink, Session>();
  /** Each front-end's newest request, if it waits for a barrier. */
  readonly #deferred = new Map<LeaseLink, LeaseRequest>();
  /** The last session number. It is never reset in this process, so that no number is reused in a later term. */
  #lastNumber = 0;
  readonly #penalties = new LeasePenalties();
  /** The buffer in which every invalidation is encoded. */
  readonly #body = new ByteWriter(1_024);

  constructor(host: LeaseTableHost) {
    this.#host = host;
    host.leases.onRecall(() => this.#recall());
  }

  /** Whether any front-end may hold a lease. */
  get held(): boolean {
    return this.holders > 0;
  }

  get holders(): number {
    return this.#sessions.size;
  }

  get hasClaims(): boolean {
    for (const { claims } of this.#sessions.values()) if (claims !== undefined) return true;
    return false;
  }

  /** Renews the requested session or begins a new one. If neither is possible there is no answer. */
  request(link: LeaseLink, leaseRequest: LeaseRequest): void {
    const { request, session } = leaseRequest;
    const isRetry = this.#deferred.get(link) === leaseRequest;
    this.#deferred.delete(link);
    const leaderTerm = this.#host.leaderTerm();
    if (leaderTerm === undefined) return;
    const now = this.#host.now();
    const previous = this.#sessions.get(link);
    if (previous !== undefined && previous.expiresAtMs <= now) this.#expire(link);
    else if (previous !== undefined) this.#penalizeIfSlow(link, previous);
    if (!this.#penalties.allows(link.name, now)) return;
    const held = this.#sessions.get(link);
    if (held?.number === session) {
      held.confirmed = true;
      const remainingMs = this.#host.leases.grant(session, false);
      if (remainingMs !== undefined) {
        this.#grant(link, request, held, remainingMs, leaderTerm);
        return;
      }
    } else if (held !== undefined && !held.confirmed) {
      // The front-end has not received the first grant yet. With a second session on this connection, nobody would
      // acknowledge for the first.
      return;
    }
    const number = ++this.#lastNumber;
    const remainingMs = this.#host.leases.grant(number, true);
    if (remainingMs === undefined) {
      // An old session stays until it expires, because the front-end relies on it until then.
      if (held === undefined && !isRetry) this.#retryAfterBarrier(link, leaseRequest);
      return;
    }
    if (held !== undefined) this.leave(link);
    const created: Session = {
      number,
      start: leaderTerm.position,
      expiresAtMs: 0,
      confirmed: false,
      unacknowledged: undefined,
      lastUncovered: { index: logIndex(0), at: now },
      lastSent: logIndex(0),
      claims: undefined,
    };
    this.#sessions.set(link, created);
    this.#grant(link, request, created, remainingMs, leaderTerm);
    this.#host.onEvent({ kind: "lease-granted", holder: link.name, session: number });
  }

  /** A quiesced leader has no recently confirmed round, from which a lease could count. */
  #retryAfterBarrier(link: LeaseLink, request: LeaseRequest): void {
    this.#deferred.set(link, request);
    const receivedMs = this.#host.now();
    this.#host.barrier().then(() => {
      // The holder measures its lease from when it sent the request. A late grant would be useless, and would only delay writes.
      const isRecent = this.#host.now() - receivedMs < leaseTimes.renewEveryMs;
      if (isRecent && this.#deferred.get(link) === request) this.request(link, request);
    }, ignoreOperatingFailure);
  }

  acknowledge(link: LeaseLink, { session, index }: Acknowledgement): void {
    const held = this.#sessions.get(link);
    if (held?.number !== session) return;
    held.confirmed = true;
    if (held.unacknowledged !== undefined && held.unacknowledged.index <= index) {
      this.#penalizeIfSlow(link, held);
      held.unacknowledged = index < held.lastUncovered.index ? held.lastUncovered : undefined;
    }
    // All entries after the last one that required an acknowledgement are covered by claims.
    const includesCovered = held.unacknowledged === undefined && held.lastSent > index;
    this.#host.leases.acknowledge(session, includesCovered ? held.lastSent : index);
  }

  claim(link: LeaseLink, { session, number, keys }: Claim): void {
    const held = this.#sessions.get(link);
    if (held === undefined || held.number !== session) return;
    held.claims ??= { keys: new Set(), through: number };
    held.claims.through = number;
    for (const key of keys) held.claims.keys.add(key);
    if (held.claims.keys.size > claimLimits.itemsPerSession) this.#endClaims(link, held);
  }

  /** Ends all open claims. Call it when no submitted command waits for an entry. Ending claims early is always safe. */
  endClaims(): void {
    for (const [link, session] of this.#sessions) this.#endClaims(link, session);
  }

  #endClaims(link: LeaseLink, session: Session): void {
    if (session.claims === undefined) return;
    link.sendWithNext(serviceFrames.claimsEnd, { session: session.number, through: session.claims.through });
    session.claims = undefined;
  }

  /** Penalizes the front-end if it delays writes: it gets no lease for a while. */
  #penalizeIfSlow(link: LeaseLink, { unacknowledged, confirmed, expiresAtMs }: Session): void {
    const now = this.#host.now();
    const slow = unacknowledged !== undefined && now - unacknowledged.at > penaltyLimits.slowMs;
    // A session that expired before its holder knew of it delayed writes without any benefit.
    if (slow || (!confirmed && now >= expiresAtMs)) this.#penalties.penalize(link.name, now);
  }

  /** The front-end has given up its session. */
  end(link: LeaseLink, { session }: LeaseEnd): void {
    if (this.#sessions.get(link)?.number !== session) return;
    this.#host.leases.end(session);
    this.leave(link);
  }

  /** Removes the session of this connection. Its lease is left to expire. */
  leave(link: LeaseLink): void {
    this.#deferred.delete(link);
    const held = this.#sessions.get(link);
    if (held === undefined) return;
    this.#sessions.delete(link);
    this.#host.onEvent({ kind: "lease-ended", holder: link.name, session: held.number });
  }

  /** Removes all sessions: they belong to a term that is over. */
  dropAll(): void {
    for (const link of [...this.#sessions.keys()]) this.leave(link);
  }

  /**
   * Call this when an entry is appended: tells every holder to drop the items that it may change. The entry is
   * covered for a session that has claimed all of `toClaim`; without `toClaim`, it is never covered.
   */
  invalidate(
    index: LogIndex,
    position: Position,
    scope: InvalidationScope,
    toClaim?: readonly ClaimableItem[],
  ): void {
    if (scope.kind !== "items" || scope.items.length > 0) this.invalidations++;
    this.#body.reset();
    serviceFrames.invalidation.write(this.#body, { index, position, scope });
    const body = this.#body.peek();
    const sent = { index, at: this.#host.now() };
    const acknowledging: number[] = [];
    for (const [link, session] of this.#sessions) {
      const { claims, expiresAtMs } = session;
      session.lastSent = index;
      if (expiresAtMs <= sent.at) this.#expire(link);
      else if (claims !== undefined && toClaim?.every((item) => isClaimed(claims.keys, item))) {
        link.sendWithNext(encodedCoveredInvalidation, body);
        // Acknowledgements are cumulative, so this one must wait for those of earlier entries.
        if (session.unacknowledged === undefined) acknowledging.push(session.number);
      } else {
        link.send(encodedInvalidation, body);
        session.lastUncovered = sent;
        session.unacknowledged ??= sent;
      }
    }
    // Acknowledge last, because the log may commit during the call.
    for (const holder of acknowledging) this.#host.leases.acknowledge(holder, index);
  }

  /** Sends a frame with this encoded body to every front-end whose lease may still be valid. */
  broadcast(frame: Outgoing<Uint8Array>, body: Uint8Array): void {
    const now = this.#host.now();
    for (const [link, { expiresAtMs }] of this.#sessions) {
      // The front-end may be paused. After its lease has expired it needs no further messages.
      if (expiresAtMs <= now) this.#expire(link);
      else link.send(frame, body);
    }
  }

  #expire(link: LeaseLink): void {
    const held = this.#sessions.get(link);
    if (held !== undefined) this.#penalizeIfSlow(link, held);
    this.leave(link);
  }

  #grant(
    link: LeaseLink,
    request: number,
    session: Session,
    remainingMs: number,
    { term }: LeaderTerm,
  ): void {
    session.expiresAtMs = this.#host.now() + remainingMs * leaseTimes.driftMargin;
    const { number, start } = session;
    const grant = { request, term, session: number, remainingMs, start };
    // End open claims before each grant. Otherwise a refused or delayed command would keep the holder's readers waiting.
    this.#endClaims(link, session);
    link.send(serviceFrames.leaseGrant, grant);
  }

  #recall(): void {
    for (const [link, { number }] of this.#sessions) {
      link.send(serviceFrames.leaseRecall, { session: number });
    }
  }
}
