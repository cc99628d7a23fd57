/**
 * The internal change feed: for every entry that it applies, a replica sends the changed items to catalogs and
 * front-ends. A catalog can follow any replica. A front-end with a lease gets the feed of the leader. The rows of an
 * entry are encoded once for all receivers.
 *
 * A catalog sends `followRequest`. The replica replies with all its items at one position, in one or more `feedItems` frames,
 * and then sends a `appliedChange` for every later entry without gaps. The feed contains only committed entries.
 *
 * A follower delays applying entries that no reader waits for (processes/replica/apply-pace.ts), so a catalog reports
 * which position its readers wait for. Older versions do not support these reports, so they are negotiated: the catalog
 * offers them in `followRequest`, and the replica requests them.
 */
import type { Described } from "../lib/codec.ts";
import { boolean, bytes, optionalAtEnd, record, varint } from "../lib/codec.ts";
import { frame } from "../lib/net/frame.ts";
import type { LogIndex, Position } from "../lib/units.ts";

/**
 * Catalog → replica: asks for the change feed. Bytes after the known fields are ignored, so that later versions can add
 * fields.
 */
export const followRequest = {
  kind: 27,
  ...record("a message", {
    /** The newest rules version that the catalog supports. If absent, it is 1. */
    knownRules: optionalAtEnd(varint()),
    canReportAwaited: optionalAtEnd(boolean),
  }),
};

/** Replica → catalog: asks the catalog to report, with `awaitedPosition` messages, which log position its readers wait for. */
export const reportAwaited = frame(15, record("a message", {}));

/** Catalog → replica, or front-end → leader: the highest log position that a read has waited for. */
export const awaitedPosition = frame(31, record("a message", { position: varint<Position>() }));

/** Replica → catalog: one part of the initial snapshot of all items, ascending by id. */
export const feedItems = frame(
  28,
  record("a message", {
    index: varint<LogIndex>(),
    position: varint<Position>(),
    /** This is the last part: the receiver now has all items at `position`. */
    last: boolean,
    /** The number of item rows, followed by the rows in the market's encoding. */
    rows: bytes,
  }),
);
export type FeedItems = Described<typeof feedItems>;

/**
 * Replica → catalogs, and leader → front-ends with a lease: reports an applied log entry, with the items that it
 * changed.
 */
export const appliedChange = frame(
  29,
  record("a message", {
    index: varint<LogIndex>(),
    /** The position of the entry's last command. */
    position: varint<Position>(),
    /** The items that the entry changed, with their new values: the number of rows, then each row. */
    rows: bytes,
  }),
);
export type AppliedChange = Described<typeof appliedChange>;
