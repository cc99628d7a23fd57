/**
 * The protocol between the leader and a front-end for cache leases (docs/design/caches.md; leases were
 * introduced by Gray and Cheriton, SOSP 1989). A front-end may answer from its cache only while it holds a lease.
 *
 * A lease belongs to a *session*. During a session the leader sends the front-end an `invalidation` for every entry
 * that it appends, and does not commit the entry until the front-end has acknowledged it or the lease has ended. So a
 * front-end with a lease knows of every change that any client can have seen. All messages use one connection and
 * stay in order: a grant precedes the invalidations of its session, and the session ends with the connection.
 *
 * A front-end can give its acknowledgement in advance, with a `claim` of the items that it is about to order.
 */
import type { Codec, Described } from "../lib/codec.ts";
import { choice, listUntilEnd, record, string, varint } from "../lib/codec.ts";
import { frame } from "../lib/net/frame.ts";
import type { ItemId, LogIndex, Position, Term } from "../lib/units.ts";

/** A duration, sent in microseconds and rounded down, so that a lease can only get shorter. */
const milliseconds: Codec<number> = {
  write: (body, value) => body.varint(Math.max(0, Math.floor(value * 1_000))),
  read: (body) => body.varint() / 1_000,
};

/** Front-end → leader: request or renew a lease, every `leaseTimes.renewEveryMs`. */
export const leaseRequest = frame(
  21,
  record("a message", {
    /** The number of the request. The grant repeats it, so that the front-end knows when the granted request was sent. */
    request: varint(),
    /** The session to continue, or 0 to start a new one. */
    session: varint(),
  }),
);
export type LeaseRequest = Described<typeof leaseRequest>;

/** Leader → front-end: a lease was granted. A request that cannot be granted gets no reply. */
export const leaseGrant = frame(
  22,
  record("a message", {
    request: varint(),
    term: varint<Term>(),
    /** The requested session if it could continue, otherwise a new one. The leader numbers sessions from 1 on. */
    session: varint(),
    /** The duration of the lease, counted from when the front-end *sent* the request, by the front-end's clock. */
    remainingMs: milliseconds,
    /**
     * The position of the last command that the leader had appended when the session began, and at least that of the
     * first command in its term. The session has no invalidations for earlier commands, so the front-end may cache
     * only replies that are at least this new.
     */
    start: varint<Position>(),
  }),
);
export type LeaseGrant = Described<typeof leaseGrant>;

/** Leader → front-end: give up the lease, because leadership is about to be transferred. The reply is `leaseEnd`. */
export const leaseRecall = frame(23, record("a message", { session: varint() }));

/** Front-end → leader: the front-end has ended the session and no longer answers from its cache. */
export const leaseEnd = frame(24, record("a message", { session: varint() }));
export type LeaseEnd = Described<typeof leaseEnd>;

/** Which cached replies an entry may affect: only the named items, those items and all lists (an item was added), or everything. */
export type InvalidationScope =
  | { readonly kind: "items" | "lists"; readonly items: readonly ItemId[] }
  | { readonly kind: "all" };

const scopeKind = choice(["items", "lists", "all"] as const);
const items = listUntilEnd(varint<ItemId>());

const scope: Codec<InvalidationScope> = {
  write: (body, value) => {
    scopeKind.write(body, value.kind);
    if (value.kind !== "all") items.write(body, value.items);
  },
  read: (body) => {
    const kind = scopeKind.read(body);
    return kind === "all" ? { kind } : { kind, items: items.read(body) };
  },
};

const appendedEntry = record("a message", {
  index: varint<LogIndex>(),
  /** The position of the entry's last command. */
  position: varint<Position>(),
  scope,
});

/** Leader → front-end: the leader has appended an entry. */
export const invalidation = frame(25, appendedEntry);
export type Invalidation = Described<typeof invalidation>;

/** Front-end → leader: the front-end has applied all invalidations of this session up to `index`. */
export const acknowledgement = frame(
  26,
  record("a message", { session: varint(), index: varint<LogIndex>() }),
);
export type Acknowledgement = Described<typeof acknowledgement>;

export const claimLimits = {
  /** No claim is sent for a batch of submissions that names more items than this. */
  itemsPerClaim: 1_024,
  /** The leader ends the claims of a session at once if together they have more items than this. */
  itemsPerSession: 8_192,
} as const;

/** The key of a claimed item; see market/items/claimed-items.ts. */
const claimKey: Codec<ItemId | string> = {
  write: (body, key) => {
    body.u8(typeof key === "string" ? 1 : 0);
    if (typeof key === "string") string.write(body, key);
    else body.varint(key);
  },
  read: (body) => (body.u8() === 0 ? (body.varint() as ItemId) : string.read(body)),
};

/**
 * Front-end → leader, before submissions, from version 3 of the protocol on. The front-end promises that until the claim
 * ends, it answers new reads under the lease only with unclaimed items. So an entry that changes no other items
 * is *covered*: it needs no acknowledgement. The promise does not depend on who submitted the entry's commands.
 */
export const claim = frame(
  80,
  record("a message", {
    session: varint(),
    /** The claim's number. Later claims have higher numbers. */
    number: varint(),
    keys: listUntilEnd(claimKey),
  }),
);
export type Claim = Described<typeof claim>;

/** Leader → front-end: the invalidation of an entry that the session's claims cover. It is not acknowledged. */
export const coveredInvalidation = frame(81, appendedEntry);

/**
 * Leader → front-end: the claims up to the number `through` have ended. It follows the invalidations of all entries that
 * they covered, and precedes the next grant.
 */
export const claimsEnd = frame(82, record("a message", { session: varint(), through: varint() }));
export type ClaimsEnd = Described<typeof claimsEnd>;
