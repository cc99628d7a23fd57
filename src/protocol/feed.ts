/**
 * The protocol by which replicas keep catalogs and front-ends up to date. For every committed entry that it applies, a
 * replica sends the changed items, encoded once for all receivers. A catalog can follow any replica. A front-end with a
 * cache lease follows the leader.
 *
 * A catalog sends `followRequest`. The replica replies with a snapshot of all items, in one or more `feedItems` frames.
 * It then sends an `appliedChange` for every later entry, without gaps.
 *
 * A follower may delay applying entries unless a read is waiting for them (processes/replica/apply-pace.ts). So a
 * catalog reports the log position that its reads wait for.
 */
import { boolean, bytes, type CodecValue, optionalAtEnd, record, varint } from "../lib/codec.ts";
import { frame } from "../lib/net/frame.ts";
import type { LogIndex, Position } from "../lib/units.ts";

/**
 * Catalog → replica: asks for the change feed. Bytes after the known fields are ignored, so that later versions can add
 * fields.
 */
export const followRequest = {
  kind: 27,
  ...record("a message", {
    /** The newest rules version that the catalog supports. */
    knownRules: optionalAtEnd(varint()),
  }),
};

/**
 * Replica → catalog: asks the catalog to report, in `awaitedPosition` messages, which log position its pending reads
 * are waiting for.
 */
export const awaitedPositionRequest = frame(15, record("a message", {}));

/** Catalog → replica, or front-end → leader: reports the highest log position that a read has had to wait for. */
export const awaitedPosition = frame(31, record("a message", { position: varint<Position>() }));

/** Replica → catalog: one part of the initial snapshot of all items, ascending by id. */
export const feedItems = frame(
  28,
  record("a message", {
    index: varint<LogIndex>(),
    position: varint<Position>(),
    /** True in the last frame of the snapshot: the receiver now has all items as of `position`. */
    last: boolean,
    /** The number of item rows, followed by the rows in the market's encoding. */
    rows: bytes,
  }),
);
export type FeedItems = CodecValue<typeof feedItems>;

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
    /** The new values of the items that the entry changed, encoded as a count followed by the rows. */
    rows: bytes,
  }),
);
export type AppliedChange = CodecValue<typeof appliedChange>;
