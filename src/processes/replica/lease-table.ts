/**
 * The leader's side of cache leases (protocol/lease.ts). A lease lets a front-end answer reads from its cache. In
 * return, the log commits an entry only when every lease holder has acknowledged the entry's invalidation, or that
 * holder's lease has expired.
 *
 * Each lease belongs to a session on one connection. When the connection ends, the session ends but the lease does not:
 * the front-end may not have noticed yet, and still answers from its cache. The log waits until that lease expires.
 *
 * A front-end may *announce* items that it is about to write, which acknowledges their invalidation in advance. An entry
 * that changes only announced items is *covered*: the leader acknowledges it on the front-end's behalf. Messages about
 * announcements are not sent on their own. They go out with the next message to that front-end, at the latest with the changed
 * items or a lease renewal.
 */
import { ByteWriter } from "../../lib/bytes.ts";
import { ignoreOperatingFailure } from "../../lib/failure.ts";
import { type OutgoingFrame, preEncodedFrame } from "../../lib/net/frame.ts";
import { type LogIndex, logIndex, type Position, type Term } from "../../lib/units.ts";
import {
  type AnnounceableItem,
  type AnnouncementKey,
  isAnnounced,
} from "../../market/items/announced-items.ts";
import {
  type Acknowledgement,
  type Announcement,
  announcementLimits,
  everySession,
  type InvalidationScope,
  type LeaseEnd,
  type LeaseRequest,
} from "../../protocol/lease.ts";
import type { ProcessEvent } from "../../protocol/process.ts";
import { serviceFrames } from "../../protocol/service.ts";
import type { Leases } from "../../replication/log/port.ts";
import { leaseTimes } from "../../replication/raft/lease-times.ts";
import type { FrontendLink } from "./frontend-link.ts";
import type { LeaderTerm } from "./leader-term.ts";
import { LeasePenalties, penaltyLimits } from "./lease-penalties.ts";

export interface LeaseTableOwner {
  readonly leases: Leases;
  /**
   * Resolves when a majority has confirmed that this replica still leads. Rejects with `OperatingFailure` otherwise.
   */
  barrier(): Promise<unknown>;
  /** Returns the current leadership term, or `undefined` if this replica may not grant leases now. */
  leaderTerm(): LeaderTerm | undefined;
  /** Returns the monotonic time in milliseconds. */
  now(): number;
  /** Called when a lease session begins or ends, but not when it is renewed. */
  onEvent(event: Extract<ProcessEvent, { kind: "lease-granted" | "lease-ended" }>): void;
}

const encodedInvalidation = preEncodedFrame(serviceFrames.invalidation);
const encodedCoveredInvalidation = preEncodedFrame(serviceFrames.coveredInvalidation);

/** The connection to a front-end. Sending on it closes it if the front-end has stopped reading. */
type LeaseLink = Pick<FrontendLink, "name" | "id" | "send" | "sendWithNext">;

/** A cache invalidation that the front-end must acknowledge: its log index, and when it was sent. */
interface SentInvalidation {
  readonly index: LogIndex;
  readonly at: number;
}

interface LeaseSession {
  /** Identifies this lease session, both to the replicated log and in messages to the front-end. */
  readonly number: number;
  readonly start: Position;
  /**
   * The time by which the lease will certainly have expired unless it is renewed, even if the front-end's clock runs
   * slower than ours.
   */
  expiresAtMs: number;
  /** Whether the front-end has shown that it received the lease. */
  confirmed: boolean;
  /**
   * An invalidation that the lease holder has not acknowledged yet, if any. Used to detect slow holders; only one
   * invalidation at a time is timed.
   */
  unacknowledged: SentInvalidation | undefined;
  lastUncovered: SentInvalidation;
  /** The log index of the latest invalidation sent to this holder, whether or not the holder must acknowledge it. */
  lastSent: LogIndex;
  /**
   * The items that the front-end has announced: it is about to write them, and has acknowledged their invalidation in
   * advance. `through` is the number of its newest announcement. Undefined if it has no announcements.
   */
  announcements: { readonly keys: Set<AnnouncementKey>; through: number } | undefined;
}

export class LeaseTable {
  /** How many log entries so far have invalidated at least one cached item or list. */
  invalidations = 0;
  readonly #owner: LeaseTableOwner;
  readonly #sessions = new Map<LeaseLink, LeaseSession>();
  /** Lease requests that will be retried once a majority has confirmed this leader; at most one per front-end. */
  readonly #deferredRequests = new Map<LeaseLink, LeaseRequest>();
  /**
   * The number of the latest lease session. It is never reset in this process, so that no number is reused in a later
   * term.
   */
  #lastSessionNumber = 0;
  readonly #penalties = new LeasePenalties();
  /** The buffer in which every invalidation is encoded. */
  readonly #encodeBuffer = new ByteWriter(1_024);

  constructor(host: LeaseTableOwner) {
    this.#owner = host;
    host.leases.onRecall(() => this.#recallLeases());
  }

  /** Whether some front-end might currently hold a lease. */
  get held(): boolean {
    return this.holders > 0;
  }

  get holders(): number {
    return this.#sessions.size;
  }

  get hasAnnouncements(): boolean {
    for (const { announcements } of this.#sessions.values()) if (announcements !== undefined) return true;
    return false;
  }

  /**
   * Handles a front-end's lease request: renews its session or begins a new one. If neither is possible, the request
   * gets no answer.
   */
  request(link: LeaseLink, leaseRequest: LeaseRequest): void {
    const { request, session } = leaseRequest;
    const isRetry = this.#deferredRequests.get(link) === leaseRequest;
    this.#deferredRequests.delete(link);
    const leaderTerm = this.#owner.leaderTerm();
    if (leaderTerm === undefined) return;
    const now = this.#owner.now();
    const previous = this.#sessions.get(link);
    if (previous !== undefined && previous.expiresAtMs <= now) this.#expireSession(link);
    else if (previous !== undefined) this.#penalizeIfSlow(link, previous);
    if (!this.#penalties.allows(link.name, now)) return;
    const held = this.#sessions.get(link);
    if (held?.number === session) {
      held.confirmed = true;
      const remainingMs = this.#owner.leases.grant(session, false, link.id);
      if (remainingMs !== undefined) {
        this.#sendGrant(link, request, held, remainingMs, leaderTerm);
        return;
      }
    } else if (held !== undefined && !held.confirmed) {
      // A lease was already granted to this front-end, but has not reached it yet. Ignore this request: if a second
      // lease replaced the first, nobody would acknowledge invalidations for the first.
      return;
    }
    const number = ++this.#lastSessionNumber;
    const remainingMs = this.#owner.leases.grant(number, true, link.id);
    if (remainingMs === undefined) {
      // No lease can be granted at the moment. If the front-end already has one, keep its session, because the
      // front-end relies on that lease until it expires.
      if (held === undefined && !isRetry) this.#retryAfterBarrier(link, leaseRequest);
      return;
    }
    if (held !== undefined) this.leave(link);
    const created: LeaseSession = {
      number,
      start: leaderTerm.position,
      expiresAtMs: 0,
      confirmed: false,
      unacknowledged: undefined,
      lastUncovered: { index: logIndex(0), at: now },
      lastSent: logIndex(0),
      announcements: undefined,
    };
    this.#sessions.set(link, created);
    this.#sendGrant(link, request, created, remainingMs, leaderTerm);
    this.#owner.onEvent({ kind: "lease-granted", holder: link.name, session: number });
  }

  /**
   * Confirms this leadership with a heartbeat round, and then retries a refused lease request. A lease's duration is
   * counted from the last confirmed round that named the front-end, so a first request cannot be granted at once.
   */
  #retryAfterBarrier(link: LeaseLink, request: LeaseRequest): void {
    this.#deferredRequests.set(link, request);
    const receivedMs = this.#owner.now();
    this.#owner.barrier().then(() => {
      // A front-end counts its lease's duration from when it sent the request. So a late grant would be useless to the
      // front-end, and would only delay writes.
      const isRecent = this.#owner.now() - receivedMs < leaseTimes.renewEveryMs;
      if (isRecent && this.#deferredRequests.get(link) === request) this.request(link, request);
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
    // Invalidations after `index` may have been sent too. If none of them awaits an acknowledgement, the front-end's
    // announcements cover them all, so acknowledge them as well.
    const includesCovered = held.unacknowledged === undefined && held.lastSent > index;
    this.#owner.leases.acknowledge(session, includesCovered ? held.lastSent : index);
  }

  addAnnouncement(link: LeaseLink, { session, number, keys }: Announcement): void {
    const held = this.#sessions.get(link);
    if (held === undefined || held.number !== session) return;
    held.announcements ??= { keys: new Set(), through: number };
    held.announcements.through = number;
    for (const key of keys) held.announcements.keys.add(key);
    if (held.announcements.keys.size > announcementLimits.itemsPerSession) this.#endAnnouncements(link, held);
  }

  /**
   * Ends the announcements of all front-ends. (With an announcement, a front-end acknowledges in advance the invalidation
   * of items that it is about to write.) Call this when all submitted commands have been appended to the log. Ending
   * announcements early is always safe.
   */
  endAnnouncements(): void {
    for (const [link, session] of this.#sessions) this.#endAnnouncements(link, session);
  }

  #endAnnouncements(link: LeaseLink, session: LeaseSession): void {
    if (session.announcements === undefined) return;
    link.sendWithNext(serviceFrames.announcementsEnd, {
      session: session.number,
      through: session.announcements.through,
    });
    session.announcements = undefined;
  }

  /** Penalizes the front-end if it delays writes: it gets no lease for a while. */
  #penalizeIfSlow(link: LeaseLink, { unacknowledged, confirmed, expiresAtMs }: LeaseSession): void {
    const now = this.#owner.now();
    const slow = unacknowledged !== undefined && now - unacknowledged.at > penaltyLimits.slowMs;
    // Also penalize the front-end if its lease expired before it ever used it. Such a lease delayed writes without any
    // benefit.
    if (slow || (!confirmed && now >= expiresAtMs)) this.#penalties.penalize(link.name, now);
  }

  /** Handles a front-end's notice that it has given up its lease, so that commits no longer wait for it. */
  end(link: LeaseLink, { session }: LeaseEnd): void {
    const held = this.#sessions.get(link);
    if (session !== everySession && session !== held?.number) return;
    if (held !== undefined) this.#owner.leases.end(held.number);
    this.leave(link);
  }

  /** Asks the front-end to give up a former leader's lease, if this replica leads in `term` and waits for that. */
  requestSurrender(link: LeaseLink, term: Term): void {
    if (this.#owner.leases.surrenders?.isAwaited(link.id))
      link.send(serviceFrames.surrenderRequest, { term });
  }

  surrendered(link: LeaseLink, term: Term): void {
    this.#owner.leases.surrenders?.record(link.id, term);
  }

  /**
   * Forgets the lease session of this connection. The log still waits for the lease to expire, because the front-end
   * may still use it.
   */
  leave(link: LeaseLink): void {
    this.#deferredRequests.delete(link);
    const held = this.#sessions.get(link);
    if (held === undefined) return;
    this.#sessions.delete(link);
    this.#owner.onEvent({ kind: "lease-ended", holder: link.name, session: held.number });
  }

  /** Removes all lease sessions. Call this when the leader's term ends. */
  dropAll(): void {
    for (const link of [...this.#sessions.keys()]) this.leave(link);
  }

  /**
   * Tells every front-end with a lease to drop the cached items that an entry may change. Call this when the entry is
   * appended.
   *
   * A front-end that has announced all items in `toAnnounce` need not acknowledge the invalidation. If `toAnnounce` is
   * undefined, every front-end must acknowledge it.
   */
  invalidate(
    index: LogIndex,
    position: Position,
    scope: InvalidationScope,
    toAnnounce?: readonly AnnounceableItem[],
  ): void {
    if (scope.kind !== "items" || scope.items.length > 0) this.invalidations++;
    this.#encodeBuffer.reset();
    serviceFrames.invalidation.write(this.#encodeBuffer, { index, position, scope });
    const body = this.#encodeBuffer.peek();
    const sent = { index, at: this.#owner.now() };
    const acknowledging: number[] = [];
    for (const [link, session] of this.#sessions) {
      const { announcements, expiresAtMs } = session;
      session.lastSent = index;
      if (expiresAtMs <= sent.at) this.#expireSession(link);
      else if (
        announcements !== undefined &&
        toAnnounce?.every((item) => isAnnounced(announcements.keys, item))
      ) {
        link.sendWithNext(encodedCoveredInvalidation, body);
        // The front-end has acknowledged this invalidation in advance, so the leader can pass that on to the log.
        // Acknowledgements are cumulative, so it does that only if no earlier one is outstanding.
        if (session.unacknowledged === undefined) acknowledging.push(session.number);
      } else {
        link.send(encodedInvalidation, body);
        session.lastUncovered = sent;
        session.unacknowledged ??= sent;
      }
    }
    // Acknowledge only after the invalidation has been sent to all front-ends, because `acknowledge` may commit the
    // entry synchronously.
    for (const holder of acknowledging) this.#owner.leases.acknowledge(holder, index);
  }

  /** Sends a frame with this encoded body to every front-end whose lease may still be valid. */
  broadcast(frame: OutgoingFrame<Uint8Array>, body: Uint8Array): void {
    const now = this.#owner.now();
    for (const [link, { expiresAtMs }] of this.#sessions) {
      // The front-end may be paused. After its lease has expired it needs no further messages.
      if (expiresAtMs <= now) this.#expireSession(link);
      else link.send(frame, body);
    }
  }

  #expireSession(link: LeaseLink): void {
    const held = this.#sessions.get(link);
    if (held !== undefined) this.#penalizeIfSlow(link, held);
    this.leave(link);
  }

  #sendGrant(
    link: LeaseLink,
    request: number,
    session: LeaseSession,
    remainingMs: number,
    { term }: LeaderTerm,
  ): void {
    session.expiresAtMs = this.#owner.now() + remainingMs * leaseTimes.driftMargin;
    const { number, start } = session;
    const grant = { request, term, session: number, remainingMs, start };
    // A front-end announces the items that it is about to write, and its reads of them wait until the announcement ends.
    // End all its announcements with each grant, so that a refused or delayed write cannot block those reads for long.
    this.#endAnnouncements(link, session);
    link.send(serviceFrames.leaseGrant, grant);
  }

  #recallLeases(): void {
    for (const [link, { number }] of this.#sessions) {
      link.send(serviceFrames.leaseRecall, { session: number });
    }
  }
}
