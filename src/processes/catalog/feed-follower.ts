/**
 * Decides which replica's change feed a catalog follows, and which state it serves. The inputs are frames, lost
 * connections and elapsed time; the outputs are decisions. This code has no socket and no clock.
 *
 * A feed can end, skip an entry, or fall silent, because its replica has failed, is paused, or is partitioned from
 * the others. Then the catalog follows the next replica, starting with all of its items. That replica may be behind,
 * so its state is kept apart until it reaches the position already served. So the served items are always those of
 * one replica at one position, and the position never decreases.
 */
import type { LogIndex, Position } from "../../lib/units.ts";
import { emptyItemTable } from "../../market/items/item-table.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import type { AppliedChange, FeedItems } from "../../protocol/feed.ts";
import { appendRows, type CatalogItem, type CatalogItems, upsertRows } from "./catalog-items.ts";

/**
 * A catalog's copy of the items, as of the log entry at `index`. `position` is the position of that entry's last
 * command.
 */
export interface FeedState {
  index: LogIndex;
  position: Position;
  readonly items: CatalogItems;
  /**
   * Whether the whole item list has arrived. A replica sends it in several frames when the catalog starts to follow it.
   */
  complete: boolean;
}

export interface FeedFollower {
  /** The number of replicas, and the index of the one that is followed. */
  replicas: number;
  replica: number;
  readonly silenceMs: number;
  /** The state received so far from the replica that the catalog follows. */
  received: FeedState | undefined;
  /**
   * The state from which the catalog answers requests. It is the same object as `received` once the followed replica
   * has caught up.
   */
  served: FeedState | undefined;
  /** The time since the last frame arrived. */
  silentMs: number;
  /**
   * How many replicas in a row this catalog has left because their feed was up to date but silent. Each one doubles the
   * silence timeout.
   */
  idleFeeds: number;
  /**
   * How many times the catalog has switched to another replica since the last change arrived. Determines the pause
   * before reconnecting.
   */
  failedFeeds: number;
}

/** A frame with its rows decoded. */
type Decoded<Frame> = Omit<Frame, "rows"> & { readonly rows: readonly ItemRow[] };

export type FeedInput =
  | { readonly kind: "items"; readonly part: Decoded<FeedItems> }
  | { readonly kind: "change"; readonly change: Decoded<AppliedChange> }
  /** The connection has ended, or could not be made. */
  | { readonly kind: "lost" }
  /** This much time has passed. */
  | { readonly kind: "elapsed"; readonly ms: number };

export type FeedDecision =
  | { readonly kind: "none" }
  /** `served` has a new position, or comes from another replica's feed (`switched`). */
  | { readonly kind: "advanced"; readonly served: FeedState; readonly switched: boolean }
  /** Disconnect from the current replica, if any, and follow `follower.replica` after `afterMs`. */
  | { readonly kind: "follow"; readonly afterMs: number };

const noAction: FeedDecision = { kind: "none" };

/**
 * The pause before reconnecting, once every replica has failed in turn. It doubles after each further pass over the
 * replicas, up to `reconnectPauseMsMax`.
 */
const reconnectPauseMs = 50;
const reconnectPauseMsMax = 1_000;
/**
 * The maximum number of times that the silence timeout doubles. It doubles when an up-to-date feed falls silent,
 * because the other replicas may have no new entries either.
 */
const silenceDoublingsMax = 4;

/**
 * Creates a follower that starts with the replica at index `first`. The follower abandons a replica that is silent for
 * longer than `silenceMs`: the leader appends a tick entry every second, so a working replica is never silent for long.
 */
export function createFeedFollower(replicas: number, first: number, silenceMs: number): FeedFollower {
  return {
    replicas,
    replica: first % replicas,
    silenceMs,
    received: undefined,
    served: undefined,
    silentMs: 0,
    idleFeeds: 0,
    failedFeeds: 0,
  };
}

/**
 * Processes one input from the followed replica. Throws `DecodeError` if its rows do not fit the received state. Then
 * `served` is unchanged, and the caller must close the connection and pass in `lost`.
 */
export function step(follower: FeedFollower, input: FeedInput): FeedDecision {
  switch (input.kind) {
    case "items":
      follower.silentMs = 0;
      return receiveItems(follower, input.part);
    case "change":
      follower.silentMs = 0;
      return receiveChange(follower, input.change);
    case "lost":
      return followNextReplica(follower);
    case "elapsed":
      return checkSilence(follower, input.ms);
  }
}

/**
 * Updates the follower after a membership change. `replicas` is the new number of replicas. `followed` is the followed
 * replica's new index, or `undefined` if that replica was removed.
 */
export function changeReplicas(
  follower: FeedFollower,
  replicas: number,
  followed: number | undefined,
): FeedDecision {
  follower.replicas = replicas;
  follower.replica = followed ?? 0;
  return followed === undefined ? followNextReplica(follower) : noAction;
}

/** Receives one part of the full item list. A replica that has copied a peer's state resends the list without being asked. */
function receiveItems(follower: FeedFollower, part: Decoded<FeedItems>): FeedDecision {
  let { received } = follower;
  if (received === undefined || received.complete) {
    received = {
      index: part.index,
      position: part.position,
      items: emptyItemTable<CatalogItem>(),
      complete: false,
    };
    follower.received = received;
  } else if (received.index !== part.index || received.position !== part.position) {
    return followNextReplica(follower);
  }
  appendRows(received.items, part.rows);
  if (!part.last) return noAction;
  received.complete = true;
  return serveIfCaughtUp(follower, received);
}

function receiveChange(follower: FeedFollower, change: Decoded<AppliedChange>): FeedDecision {
  const { received } = follower;
  const isNextEntry =
    received?.complete === true &&
    change.index === received.index + 1 &&
    change.position >= received.position;
  if (!isNextEntry) return followNextReplica(follower);
  upsertRows(received.items, change.rows);
  received.index = change.index;
  received.position = change.position;
  follower.failedFeeds = 0;
  if (received !== follower.served) return serveIfCaughtUp(follower, received);
  follower.idleFeeds = 0;
  return { kind: "advanced", served: received, switched: false };
}

/** Serves the received state unless it is older than the one already served. */
function serveIfCaughtUp(follower: FeedFollower, received: FeedState): FeedDecision {
  const { served } = follower;
  if (served !== undefined && received.position < served.position) return noAction;
  if (served === undefined || received.position > served.position) follower.idleFeeds = 0;
  follower.served = received;
  return { kind: "advanced", served: received, switched: true };
}

function checkSilence(follower: FeedFollower, ms: number): FeedDecision {
  follower.silentMs += ms;
  const isCurrent = follower.received !== undefined && follower.received === follower.served;
  const doublings = isCurrent ? Math.min(follower.idleFeeds, silenceDoublingsMax) : 0;
  if (follower.silentMs <= follower.silenceMs * 2 ** doublings) return noAction;
  // While there is no leader, every replica's feed is silent. So lengthen the silence timeout; otherwise the catalog
  // would keep switching replicas and fetching all items again.
  if (isCurrent) follower.idleFeeds++;
  return followNextReplica(follower);
}

function followNextReplica(follower: FeedFollower): FeedDecision {
  follower.failedFeeds++;
  const rounds = Math.floor(follower.failedFeeds / follower.replicas);
  const afterMs = rounds === 0 ? 0 : Math.min(reconnectPauseMs * 2 ** (rounds - 1), reconnectPauseMsMax);
  follower.replica = (follower.replica + 1) % follower.replicas;
  follower.received = undefined;
  follower.silentMs = -afterMs;
  return { kind: "follow", afterMs };
}
