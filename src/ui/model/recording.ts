/**
 * A recording is a market's history, read from the processes' log files and one replica's database. The cluster's
 * status at any moment is computed from the earlier events. It lacks each replica's log position, because the log files
 * do not contain that.
 */

import type { ObservedCluster, ProcessIdentity } from "../../health/observed-cluster.ts";
import type { LinkRules } from "../../lib/net/link-faults.ts";
import { courseServers } from "../../protocol/course.ts";
import { electedLeader, leaderName, withMemberships } from "../../protocol/leader.ts";
import type { ClusterStatus, ProcessRow } from "../../protocol/process.ts";
import type { GroupMember } from "../../protocol/process-events.ts";
import type { TimelineEvent } from "../../protocol/timeline.ts";
import type { OrderCount } from "../../storage/sqlite/order-history.ts";
import type { FormattedEvent, Sample } from "./frames.ts";
import { differenceLastsMs } from "./tier-findings.ts";

export interface RecordedEvent extends FormattedEvent {
  readonly event: TimelineEvent["event"];
}

/** What a sequence of events shows of a market since its last start. */
export interface ReplayState {
  readonly run?: string | undefined;
  /** By process name. A row is `null` until an event shows whether the process runs. */
  readonly rows: Readonly<Record<string, ProcessRow | null>>;
  readonly links: LinkRules;
  readonly members?: readonly GroupMember[];
}

export const emptyReplayState: ReplayState = { rows: {}, links: { cuts: [], slows: [] } };

/** Recordings of 0.8 and earlier have none of the optional fields. */
export interface Recording extends Partial<Pick<ClusterStatus, "engine" | "protocol">> {
  /** The processes of a published system, including those that log nothing because the user runs them. */
  readonly names?: readonly string[];
  /** The state that the events before `events` left. */
  readonly start?: ReplayState;
  /** When the logs were read, in Unix milliseconds. */
  readonly readAt?: number;
  readonly market: string;
  readonly resource: string;
  /** The events, sorted by time. */
  readonly events: readonly RecordedEvent[];
  /** The total number of orders at the time of each event. Empty if the order counts are unknown. */
  readonly counts: readonly OrderCount[];
  /** The total number of orders, sampled at regular intervals. */
  readonly orders: readonly OrderCount[];
}

/** The kinds of events that are real or injected failures. */
export const failureEventKinds: ReadonlySet<string> = new Set([
  "process-killed",
  "process-paused",
  "process-failed",
  "link-cut",
  "link-slowed",
  "disk-full",
]);

/** The kinds of events that can end a failure. A `link-slowed` event does if it has neither delay nor loss. */
export const failureEndKinds: ReadonlySet<string> = new Set([
  "process-ready",
  "process-resumed",
  "leader-seen",
  "links-healed",
  "link-slowed",
  "disk-freed",
]);

/** The indexes of the events that are failures. A kill and the resulting exit count as one failure. */
export function failureEventIndexes(events: readonly RecordedEvent[]): readonly number[] {
  const killed = new Set<string>();
  return [...events.keys()].filter((place) => {
    const { process, event } = events[place] as RecordedEvent;
    if (event.kind === "process-killed") killed.add(process);
    // A "link-slowed" event with neither delay nor loss means that the links were healed, which is not a failure.
    if (event.kind === "link-slowed") return event.delayMs > 0 || event.loss > 0;
    if (event.kind !== "process-exited") return failureEventKinds.has(event.kind);
    const wasKilled = killed.delete(process);
    return !event.wanted && !wasKilled;
  });
}

/** Converts successive order counts to samples of orders per second, each timed at the end of its interval. */
export function orderRates({ orders }: Pick<Recording, "orders">): readonly Sample[] {
  return orders.slice(1).map(({ at, orders: count }, i) => {
    const before = orders[i] as OrderCount;
    const ordersPerSecond = ((count - before.orders) * 1_000) / (at - before.at);
    return { at, ordersPerSecond, p50Ms: null, p99Ms: null, gapMs: null };
  });
}

const processRoles = ["order", "catalog", "frontend"] as const;

export function processIdentity(name: string): ProcessIdentity {
  const [role, id] = name.split("-");
  return { name, role: processRoles.find((each) => each === role) ?? "order", id: Number(id) };
}

const initialProcessRow = (name: string): ProcessRow => ({
  ...processIdentity(name),
  ...{ pid: null, address: "", port: 0, up: false, life: "down", restarts: 0 },
});

/** The `leader` of a row whose process has reported that no replica leads. */
const noLeader = 0;

/** Applies one of a process's events to its status row. */
function applyEventToRow(known: ProcessRow | null, { process, event }: TimelineEvent): ProcessRow | null {
  const row = known ?? initialProcessRow(process);
  switch (event.kind) {
    case "process-started":
      return { ...initialProcessRow(row.name), pid: event.pid, life: "starting", restarts: row.restarts };
    case "process-ready":
      return { ...row, up: true, life: "ready" };
    // Requests displace a process's start from its log file, but show that it serves.
    case "request-answered":
    case "course-step":
      return known ?? { ...row, up: true, life: "ready" };
    case "course-contents":
      return { ...(known ?? { ...row, up: true, life: "ready" }), contents: event.contents };
    case "course-election":
      return event.leader === undefined ? known : known && { ...row, leader: event.leader ?? noLeader };
    case "process-killed":
    case "process-exited": {
      const restarts = row.restarts + (event.kind === "process-exited" && !event.wanted ? 1 : 0);
      return { ...initialProcessRow(row.name), restarts };
    }
    case "process-failed":
      return { ...row, up: false, life: "failed" };
    case "process-paused":
      return { ...row, up: false, life: "paused" };
    case "process-resumed":
      return { ...row, up: true, life: "ready" };
    case "state-changed": {
      const state = event.state === "pre-candidate" ? "candidate" : event.state;
      return known && { ...row, state, term: event.term, leader: event.leader ?? noLeader };
    }
    case "disk-full":
      return known && { ...row, diskFull: true };
    case "disk-freed":
      return known && { ...row, diskFull: false };
    default:
      return known;
  }
}

function applyEventToLinks(links: LinkRules, { process, event }: TimelineEvent): LinkRules {
  switch (event.kind) {
    case "link-cut": {
      const cuts = [{ from: process, to: event.peer }];
      if (!event.oneWay) cuts.push({ from: event.peer, to: process });
      return { ...links, cuts: [...links.cuts, ...cuts] };
    }
    case "link-slowed": {
      const { delayMs, loss } = event;
      const others = links.slows.filter(({ name }) => name !== process);
      const isSlow = delayMs > 0 || loss > 0;
      return { ...links, slows: isSlow ? [...others, { name: process, delayMs, loss }] : others };
    }
    case "links-healed":
      return {
        cuts: links.cuts.filter(({ from, to }) => from !== process && to !== process),
        slows: links.slows.filter(({ name }) => name !== process),
      };
    default:
      return links;
  }
}

/** A follower that catches up reports former memberships, so only the leader's reports count while there is one. */
const isLedByOther = ({ rows }: ReplayState, process: string): boolean =>
  (electedLeader(Object.values(rows).filter((row) => row !== null))?.name ?? process) !== process;

export function applyEvent(before: ReplayState, logged: TimelineEvent): ReplayState {
  const { process, event } = logged;
  // A new start of the market heals all links, and may have other processes.
  const run = event.kind === "process-started" ? (event.run ?? "unnamed") : before.run;
  const state = before.run === undefined || run === before.run ? before : emptyReplayState;
  return {
    ...state,
    run,
    ...(event.kind === "members-changed" &&
      event.members.length > 0 &&
      !isLedByOther(state, process) && { members: event.members }),
    rows: { ...state.rows, [process]: applyEventToRow(state.rows[process] ?? null, logged) },
    links: applyEventToLinks(state.links, logged),
  };
}

/** Leaves out the replicas that were removed from the market. */
export const presentProcesses = (
  rows: readonly ProcessRow[],
  members: ReplayState["members"],
): readonly ProcessRow[] =>
  withMemberships(rows, members && { members }).filter(
    ({ membership, life }) => membership !== "none" || life !== "down",
  );

/** Reconstructs the cluster's status after the first `count` events of a recording. */
export function clusterAfterEvents(recording: Recording, count: number): ObservedCluster {
  const { market, resource, engine = "unknown", protocol, names = [], start = emptyReplayState } = recording;
  const past = recording.events.slice(0, count);
  // The state after an event lasts until the next one.
  const until = recording.events[count]?.at ?? recording.readAt ?? 0;
  const settled = past.findLastIndex(({ at }) => at <= until - differenceLastsMs) + 1;
  const earlier = past.slice(0, settled).reduce(applyEvent, start);
  const { rows, links, members } = past.slice(settled).reduce(applyEvent, earlier);
  const all = [...new Set([...names, ...Object.keys(rows)])]
    .map(processIdentity)
    .sort((a, b) => processRoles.indexOf(a.role) - processRoles.indexOf(b.role) || a.id - b.id);
  const unknown = all.filter(({ name }) => !rows[name]);
  const processes = presentProcesses(
    all.flatMap(({ name }) => rows[name] ?? []),
    members,
  );
  const { hasLeader } = courseServers(protocol);
  const lacksLeader = ({ role, up, pid, leader }: ProcessRow): boolean =>
    up &&
    leader === undefined &&
    (protocol ? hasLeader && role === "frontend" : role === "order" && pid === null);
  // With etcd or PostgreSQL, other hosts may have processes too, and keep their own logs.
  const isComplete = ["embedded", "course"].includes(engine) && !processes.some(lacksLeader);
  return {
    ...{ market, resource, engine, processes, unloggedProcesses: unknown },
    ...(protocol && {
      protocol,
      earlierProcesses: Object.values(earlier.rows).filter((row) => row !== null),
    }),
    ...(!hasLeader && { isLeaderless: true }),
    hasLogGaps: unknown.length > 0 || !isComplete,
    leader: leaderName(engine, processes, unknown),
    term: Math.max(0, ...processes.map(({ term = 0 }) => term)),
    ...((links.cuts.length > 0 || links.slows.length > 0) && { links }),
  };
}
