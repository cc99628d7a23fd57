/**
 * The change feed: for every entry that it applies, a replica sends the changed items to catalogs and front-ends. A
 * catalog can follow any replica. A front-end with a lease gets the feed of the leader. The rows of an entry are
 * encoded once for all receivers.
 *
 * A catalog sends `follow`. The replica replies with all its items at one position, in one or more `feedItems`
 * frames, and then sends a `change` for every later entry without gaps. The feed contains only committed entries.
 *
 * A follower delays entries that nobody waits for (order/apply-pace.ts), so a catalog reports which position its
 * readers wait for. Older programs know neither frame for that: the catalog offers it in `follow`, and the replica
 * asks for it.
 */
import { logIndex, position } from "../base/units.ts";
import { added, bytes, count, type Described, flag, frame, integer, record } from "./codec.ts";

/** Catalog → replica: send the feed. What follows the known fields is ignored, so that later versions can add some. */
export const follow = {
  kind: 27,
  ...record({
    /** The newest version of the market's rules that the catalog knows; absent: the first. */
    knownRules: added(count),
    canReportAwaited: added(flag),
  }),
};

/** Replica → catalog: send `awaited` from now on. */
export const reportAwaited = frame(15, record({}));

/** Catalog → replica: the highest position that a reader has waited for. */
export const awaited = frame(31, record({ position: integer(position) }));

/** Replica → catalog: a part of the items, ascending by id. */
export const feedItems = frame(
  28,
  record({
    index: integer(logIndex),
    position: integer(position),
    /** This is the last part: the receiver now has all items at `position`. */
    last: flag,
    /** Item rows in the market's encoding, after their count. */
    rows: bytes,
  }),
);
export type FeedItems = Described<typeof feedItems>;

/** Replica → catalogs, leader → front-ends with a lease: an entry was applied. */
export const change = frame(
  29,
  record({
    index: integer(logIndex),
    /** The position of the entry's last command. */
    position: integer(position),
    /** The items that the entry changed, with their new values: the number of rows, then each row. */
    rows: bytes,
  }),
);
export type Change = Described<typeof change>;
