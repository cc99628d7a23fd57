/** Traces one order's path through the cluster. */

import { mergeOppositeLinkCuts } from "../../health/problems.ts";
import type { TimelineEvent } from "../../protocol/timeline.ts";
import type { FormattedEvent, TimedOrder } from "./frames.ts";
import { applyEvent, emptyReplayState, presentProcesses, type ReplayState } from "./recording.ts";

export interface LogEntry {
  readonly index: number;
  readonly term: number;
  /** When the entry was appended, in Unix milliseconds by the leader's clock. */
  readonly at: number;
}

export interface OrderTrace {
  /** The order as the market's API shows it. */
  readonly order: unknown;
  /** The order's position in the log, counted in commands. */
  readonly position?: number;
  /**
   * The log entry that contains the order. It is undefined if the log no longer has the entry, or cannot be searched
   * quickly. The field `unknown` then says why.
   */
  readonly entry?: LogEntry;
  readonly unknown?: string;
  /** When the leader appended the order, in Unix milliseconds. */
  readonly appendedAt: number;
  /** The replica that appended the entry. */
  readonly leader?: string;
  /**
   * The front-ends that held a cache lease from the leader at the time. The leader told them to invalidate the ordered
   * items, and answered the order only after they had done so or their leases had expired.
   */
  readonly holders: readonly string[];
  /** How often the log has the request again. It does not show which replies reached the client. */
  readonly repeats: number;
  readonly cancelled?: LogEntry;
  /** When each replica reported having applied the order. Known only for orders placed while the console was open. */
  readonly replicas: readonly { readonly process: string; readonly at: number }[];
  /**
   * When the client sent the order, and how long it waited for the answer. Known only if the order was placed from the
   * console.
   */
  readonly timing?: TimedOrder;
  /** The cluster events from shortly before the order until shortly after its answer. */
  readonly events: readonly FormattedEvent[];
  /** Every fault that held while the order waited, or without `timing` when it was appended, each as a clause. */
  readonly faults: readonly string[];
}

function faultsIn({ rows, links, members }: ReplayState): readonly string[] {
  const processes = presentProcesses(
    Object.values(rows).filter((row) => row !== null),
    members,
  );
  return [
    ...processes.flatMap(({ name, life }) =>
      life === "ready" ? [] : `${name} was ${life === "paused" ? life : "down"}`,
    ),
    ...processes.flatMap(({ name, diskFull }) => (diskFull ? `the disk of ${name} was full` : [])),
    ...mergeOppositeLinkCuts(links.cuts).map(({ from, to, isOneWay }) =>
      isOneWay ? `${from} could not send to ${to}` : `${from} was cut off from ${to}`,
    ),
    ...links.slows.map(
      ({ name, delayMs, loss }) =>
        `the links of ${name} were delayed by ${delayMs} ms${loss > 0 ? " and lossy" : ""}`,
    ),
  ];
}

/** The faults that held at any moment from `from` to `to`, however early they began. `events` must be sorted by time. */
export function faultsBetween(events: readonly TimelineEvent[], from: number, to: number): readonly string[] {
  let state = events.filter(({ at }) => at <= from).reduce(applyEvent, emptyReplayState);
  const faults = new Set(faultsIn(state));
  for (const event of events.filter(({ at }) => at > from && at <= to)) {
    state = applyEvent(state, event);
    for (const fault of faultsIn(state)) faults.add(fault);
  }
  return [...faults];
}

/**
 * The leader reports an expired cache lease only when it appends its next entry. The report's timestamp may trail the
 * entry's by up to this long.
 */
const leaseExpiryReportDelayMs = 5;

/** The front-ends that held a cache lease from `leader` at time `at`. `events` must be sorted by time. */
export function leaseHolders(
  events: readonly TimelineEvent[],
  leader: string,
  at: number,
): readonly string[] {
  const sessions = new Map<number, string>();
  for (const { process, event, at: happenedAt } of events) {
    if (process !== leader || happenedAt > at + leaseExpiryReportDelayMs) continue;
    if (event.kind === "lease-ended") sessions.delete(event.session);
    if (happenedAt > at) continue;
    if (event.kind === "lease-granted") sessions.set(event.session, event.holder);
    // A restart of the leader's process ends all the leases that it had granted.
    if (event.kind === "process-started") sessions.clear();
  }
  return [...new Set(sessions.values())].sort();
}

/** An order that takes longer than this counts as slow. */
export const slowOrderMs = 100;

/**
 * Names the election that a request waited for: the last one between its sending and its entry in the log. No other event
 * shows a cause. A fault may have delayed nothing, as at a follower that the majority did not need.
 */
export function awaitedElection(
  events: readonly FormattedEvent[],
  sentAt: number,
  appendedAt: number,
): string | undefined {
  // An entry's time has no fraction of a millisecond.
  const elected = events.findLast(
    ({ kind, tone, at }) =>
      kind === "state-changed" && tone === "good" && at >= sentAt && Math.floor(at) <= appendedAt,
  );
  return elected && `It waited for an election: ${elected.process} ${elected.text}.`;
}

export const faultsSentence = (faults: readonly string[]): string | undefined =>
  faults.length === 0 ? undefined : `At that time, ${new Intl.ListFormat("en").format(faults)}.`;

/** What an order waited for, and which faults held meanwhile. */
export function explainOrderDelay(
  trace: Pick<OrderTrace, "timing" | "appendedAt" | "events" | "faults">,
): string {
  const { timing, appendedAt, events, faults } = trace;
  const wait =
    timing === undefined
      ? "The console did not place it, and does not know how long it waited."
      : (awaitedElection(events, timing.sentAt, appendedAt) ??
        `It took ${Math.round(timing.tookMs)} ms${timing.tookMs < slowOrderMs ? "" : ", and what it waited for was not seen"}.`);
  return `${wait} ${faultsSentence(faults) ?? ""}`.trim();
}
