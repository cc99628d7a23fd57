/**
 * The protocol between the leader and a front-end for cache leases (docs/internals/caches.md; leases were introduced by
 * Gray and Cheriton, SOSP 1989). A front-end may answer from its cache only while it holds a lease.
 *
 * A lease belongs to a *session*, which lasts while the lease is renewed without a gap. During a session the leader
 * sends the front-end an `invalidation` for every entry that it appends, and does not commit the entry until the
 * front-end has acknowledged it or the lease has ended. So a front-end with a lease knows of every change that any
 * client can have seen. All messages use one connection and stay in order: a grant precedes the invalidations of its
 * session, and the session ends with the connection.
 *
 * A front-end can give its acknowledgement in advance, by sending an `announcement` that lists the items that it is about to
 * order.
 */
import { type Codec, type CodecValue, choice, listUntilEnd, record, string, varint } from "../lib/codec.ts";
import { frame } from "../lib/net/frame.ts";
import type { ItemId, LogIndex, Position, Term } from "../lib/units.ts";

/** Encodes a duration in milliseconds as whole microseconds. It rounds down, so that a lease can only get shorter. */
const durationCodec: Codec<number> = {
  write: (body, value) => body.varint(Math.max(0, Math.floor(value * 1_000))),
  read: (body) => body.varint() / 1_000,
};

/** Front-end → leader: request or renew a lease, every `leaseTimes.renewEveryMs`. */
export const leaseRequest = frame(
  21,
  record("a message", {
    /**
     * The request's sequence number. The grant echoes it, so that the front-end can look up when it sent the request.
     */
    request: varint(),
    /** The lease session to continue, or 0 to start a new one. */
    session: varint(),
  }),
);
export type LeaseRequest = CodecValue<typeof leaseRequest>;

/** Leader → front-end: a lease was granted. A request that cannot be granted gets no reply. */
export const leaseGrant = frame(
  22,
  record("a message", {
    request: varint(),
    term: varint<Term>(),
    /**
     * The lease session: the requested one if it could continue, otherwise a new one. The leader numbers sessions from
     * 1.
     */
    session: varint(),
    /** The duration of the lease, counted from when the front-end *sent* the request, by the front-end's clock. */
    remainingMs: durationCodec,
    /**
     * The log position at which the lease session starts. The leader sends no invalidations for earlier commands, so
     * the front-end may cache only replies that are at least this new.
     *
     * It is the position of the last command that the leader had appended when the session began, but no lower than the
     * first position of the leader's term.
     */
    start: varint<Position>(),
  }),
);
export type LeaseGrant = CodecValue<typeof leaseGrant>;

/** Leader → front-end: give up the lease, because leadership is about to be transferred. The reply is `leaseEnd`. */
export const leaseRecall = frame(23, record("a message", { session: varint() }));

/** Front-end → leader: the front-end has ended the session and no longer answers from its cache. */
export const leaseEnd = frame(24, record("a message", { session: varint() }));
export type LeaseEnd = CodecValue<typeof leaseEnd>;

/**
 * The `session` in the `leaseEnd` of a front-end that stops. It also ends a session whose grant has not arrived yet, and
 * withdraws a request that is not granted yet. No real session has this number.
 */
export const everySession = 0;

/** New leader → front-end: give up any lease of a term before `term`. Needs rules 15. The reply is `surrender`. */
export const surrenderRequest = frame(83, record("a message", { term: varint<Term>() }));

/** Front-end → new leader: the front-end has no lease of a term before `term`, and will not accept one. */
export const surrender = frame(84, record("a message", { term: varint<Term>() }));

/**
 * Which cached replies a log entry may affect:
 * - `items`: only the replies for the listed items;
 * - `lists`: those, and all lists of items, because an item was added;
 * - `all`: every reply.
 */
export type InvalidationScope =
  { readonly kind: "items" | "lists"; readonly items: readonly ItemId[] } | { readonly kind: "all" };

const scopeKindCodec = choice(["items", "lists", "all"] as const);
const itemIdsCodec = listUntilEnd(varint<ItemId>());

const scopeCodec: Codec<InvalidationScope> = {
  write: (body, value) => {
    scopeKindCodec.write(body, value.kind);
    if (value.kind !== "all") itemIdsCodec.write(body, value.items);
  },
  read: (body) => {
    const kind = scopeKindCodec.read(body);
    return kind === "all" ? { kind } : { kind, items: itemIdsCodec.read(body) };
  },
};

const invalidationCodec = record("a message", {
  index: varint<LogIndex>(),
  /** The position of the entry's last command. */
  position: varint<Position>(),
  scope: scopeCodec,
});

/**
 * Leader → front-end: the leader has appended a log entry, so the front-end must invalidate the cached replies in the
 * message's `scope`.
 */
export const invalidation = frame(25, invalidationCodec);
export type Invalidation = CodecValue<typeof invalidation>;

/** Front-end → leader: the front-end has applied all invalidations of this session up to `index`. */
export const acknowledgement = frame(
  26,
  record("a message", { session: varint(), index: varint<LogIndex>() }),
);
export type Acknowledgement = CodecValue<typeof acknowledgement>;

export const announcementLimits = {
  /**
   * The most items in one announcement. A front-end sends an announcement with its commands, to acknowledge in advance the
   * cache invalidations that they will cause. Commands that name more items are sent without an announcement.
   */
  itemsPerAnnouncement: 1_024,
  /**
   * The maximum total number of items in a lease session's open announcements. If it is exceeded, the leader ends all those
   * announcements at once.
   */
  itemsPerSession: 8_192,
} as const;

/**
 * Encodes an item that a front-end lists in an `announcement` message, by the item's id or by a string key; see
 * market/items/announced-items.ts.
 */
const announcementKeyCodec: Codec<ItemId | string> = {
  write: (body, key) => {
    body.u8(typeof key === "string" ? 1 : 0);
    if (typeof key === "string") string.write(body, key);
    else body.varint(key);
  },
  read: (body) => (body.u8() === 0 ? (body.varint() as ItemId) : string.read(body)),
};

/**
 * Front-end → leader: acknowledges the invalidations of the listed items in advance, to save a round trip. The
 * front-end sends it before the commands that change those items, and promises not to answer new reads of them from its
 * cache until the announcement ends.
 *
 * The leader then needs no acknowledgement for an entry that changes only announced items, whoever submitted its
 * commands. Such an entry is called *covered*.
 */
export const announcement = frame(
  80,
  record("a message", {
    session: varint(),
    /**
     * The sequence number of this announcement (an advance acknowledgement of invalidations). Later announcements have higher
     * numbers.
     */
    number: varint(),
    keys: listUntilEnd(announcementKeyCodec),
  }),
);
export type Announcement = CodecValue<typeof announcement>;

/**
 * Leader → front-end: an invalidation that needs no acknowledgement. The front-end has already acknowledged it in
 * advance, by sending an `announcement` for all items that the entry changes.
 */
export const preAcknowledgedInvalidation = frame(81, invalidationCodec);

/**
 * Leader → front-end: the front-end's announcements (invalidations acknowledged in advance) with numbers up to `through` have
 * ended. The leader sends this after all invalidations that relied on those announcements, and before the next lease grant.
 */
export const announcementsEnd = frame(82, record("a message", { session: varint(), through: varint() }));
export type AnnouncementsEnd = CodecValue<typeof announcementsEnd>;
