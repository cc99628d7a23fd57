/** The events that processes report to their supervisor. Features declare their own events elsewhere. */
import { bad, type EventKind, good, notable, quiet } from "../lib/event.ts";
import type { TierContents } from "./tier-contents.ts";

/** A member of the Raft group. A learner receives the log, but does not vote or count in a majority yet. */
export interface GroupMember {
  readonly id: number;
  readonly role: "voter" | "learner";
}

export interface StateChange {
  readonly state: "leader" | "follower" | "pre-candidate" | "candidate" | "recovering";
  readonly term: number;
  readonly leader: number | null;
}

/** A range of log indexes, including both `from` and `to`. */
type EntryRange = { from: number; to: number };
/**
 * A range of committed entries. `orders` is the market's total number of orders after entry `to`, so it stays the same
 * if these entries had no orders.
 */
type CommitEventFields = EntryRange & { position: number; orders: number };
type LeaseEventFields = { holder: string; session: number };
type SnapshotEventFields = { from: string; position: number };
type RecoveryEventFields = { what: "log" | "store" };

const replicaName = (id: number | null): string => (id === null || id === 0 ? "no replica" : `order-${id}`);
const storageNames = { log: "log", store: "database" } as const;
export const countWithNoun = (n: number, one: string, many = `${one}s`): string =>
  `${n} ${n === 1 ? one : many}`;

export const formatEntryRange = ({ from, to }: EntryRange): string =>
  from === to ? `entry ${from}` : `entries ${from} to ${to}`;

/** Names a leader's term. Raft's first term is 1, and the published protocols (published/) have none. */
export const inTerm = (term: number): string => (term === 0 ? "" : ` in term ${term}`);

const stateChangedEvent: EventKind<StateChange> = {
  topic: "election",
  tone: ({ state }) => (state === "leader" ? "good" : state === "recovering" ? "bad" : "notable"),
  text({ state, leader, term }) {
    switch (state) {
      case "leader":
        return `was elected LEADER${inTerm(term)}`;
      case "follower":
        return leader === null
          ? `knows no leader in term ${term}`
          : `follows ${replicaName(leader)}${inTerm(term)}`;
      case "pre-candidate":
        return `asks the others whether it could win an election after term ${term} (pre-vote)`;
      case "candidate":
        return `starts an election in term ${term} and votes for itself`;
      case "recovering":
        return "is recovering: it does not vote or count in a majority until it has recovered";
    }
  },
};

/** Describes how many orders a front-end has answered with 503 and with 504 since its last `orders-failed` event. */
function failedOrdersText({ unavailable, unknown }: { unavailable: number; unknown: number }): string {
  const parts = [
    ...(unavailable === 0 ? [] : [`${countWithNoun(unavailable, "order")} with 503 (not carried out)`]),
    ...(unknown === 0 ? [] : [`${countWithNoun(unknown, "order")} with 504 (outcome unknown)`]),
  ];
  return `answered ${parts.join(" and ")}`;
}

function recoveryText({ what, reason }: RecoveryEventFields & { reason: string }): string {
  return `recovers its ${storageNames[what]}${what === "log" ? " from the other replicas" : ""}: ${reason}`;
}

export const processEvents = {
  "state-changed": stateChangedEvent,
  "vote-granted": notable<{ term: number; to: number }>(
    "election",
    ({ to, term }) => `votes for ${replicaName(to)} in term ${term}`,
  ),
  "leadership-transferred": notable<{ to: number }>(
    "election",
    ({ to }) => `transfers leadership to ${replicaName(to)}`,
  ),
  "leader-seen": notable<{ leader: number | null; term: number }>("election", ({ leader, term }) => {
    if (leader === null) return "knows no leader: orders wait";
    return `sends orders to ${replicaName(leader)}, the leader of term ${term}`;
  }),
  "entries-committed": quiet<CommitEventFields>("replication", ({ position, ...range }) => {
    return `committed ${formatEntryRange(range)}, position ${position}`;
  }),
  "suffix-truncated": notable<EntryRange>("replication", (range) => {
    return `discards ${formatEntryRange(range)}: never committed, and different from the leader's log`;
  }),
  /** The members of the Raft group have changed, according to this replica's log. */
  "members-changed": notable<{ members: readonly GroupMember[] }>("replication", ({ members }) => {
    const names = members.map(({ id, role }) => `order-${id}${role === "voter" ? "" : " (learner)"}`);
    return `the members are ${names.join(", ")}`;
  }),
  "log-compacted": quiet<{ through: number }>("replication", ({ through }) => {
    return `compacted its log up to entry ${through}: the database includes those entries`;
  }),
  "feed-following": notable<{ replica: string; position: number }>("replication", ({ replica, position }) => {
    return `follows the change feed of ${replica} from position ${position}`;
  }),
  "session-opened": quiet<{ session: number }>(
    "replication",
    ({ session }) => `opened session ${session} to number its orders`,
  ),
  "orders-resent": notable<{ count: number }>("replication", ({ count: resent }) => {
    return `resent ${countWithNoun(resent, "request")} with the same ids`;
  }),
  "orders-failed": bad("replication", failedOrdersText, "warn"),
  "lease-granted": quiet<LeaseEventFields>("leases", ({ holder, session }) => {
    return `grants ${holder} a lease to answer from its cache (session ${session})`;
  }),
  "lease-ended": notable<LeaseEventFields>("leases", ({ holder, session }) => {
    return `the lease of ${holder} has ended (session ${session})`;
  }),
  "lease-lapsed": notable<{ session: number }>("leases", ({ session }) => {
    return `its lease has ended: it clears its cache (session ${session})`;
  }),
  "items-invalidated": quiet<{ entries: number; holders: number }>("leases", ({ entries, holders }) => {
    return `invalidated the caches of ${countWithNoun(holders, "front-end")} for ${countWithNoun(entries, "entry", "entries")}`;
  }),
  "tail-cut": notable<{ bytes: number }>("recovery", ({ bytes }) => {
    return `removed an incomplete or damaged write of ${bytes} bytes from the end of its log`;
  }),
  /** The replica's log or database was lost or is damaged, and any remaining files were quarantined. */
  "recovery-started": bad("recovery", recoveryText, "warn"),
  "recovery-finished": good<RecoveryEventFields>(
    "recovery",
    ({ what }) => `has recovered its ${storageNames[what]}`,
  ),
  /**
   * The replica has lost its incarnation number (the counter of its restarts), and its peers remember a higher one. It
   * exits, and restarts with a number above theirs. The event's name is kept for compatibility.
   */
  "life-outlived": notable("recovery", "restarting: peers have seen a newer incarnation"),
  "snapshot-started": notable<SnapshotEventFields>("recovery", ({ from, position }) => {
    return `copies a snapshot at position ${position} from ${from}`;
  }),
  "snapshot-installed": good<SnapshotEventFields>("recovery", ({ from, position }) => {
    return `installed the snapshot at position ${position} from ${from}`;
  }),
  "disk-full": bad(
    "recovery",
    "its disk is full: it accepts no new entries until there is free space",
    "warn",
  ),
  "disk-freed": good("recovery", "its disk has free space again"),
  /** `isShared` marks a market-wide warning, which other processes may report too. */
  warning: bad<{ message: string; isShared?: true }>("processes", ({ message }) => message, "warn"),
  "peer-connected": quiet<{ peer: string }>("links", ({ peer }) => `connected to ${peer}`),
  "peer-lost": notable<{ peer: string }>("links", ({ peer }) => `lost the connection to ${peer}`),
  /** The processes of the published protocols (published/) word their events themselves. `leader` is an election's result. */
  "course-election": notable<{ text: string; leader?: number | null }>("election", ({ text }) => text),
  "course-heartbeat": notable<{ text: string }>("links", ({ text }) => text),
  "course-resync": good<{ text: string }>("recovery", ({ text }) => text),
  /** Only Replay reads this event. It is in no log, and no watcher gets it. */
  "course-contents": quiet<{ contents: TierContents }>("processes", "reports what it holds"),
};
