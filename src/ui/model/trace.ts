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

const normalOperationEventKinds = new Set([
  "entries-committed",
  "items-invalidated",
  "lease-granted",
  "peer-connected",
]);

/** An order that takes longer than this counts as slow. */
export const slowOrderMs = 100;

const isElection = ({ kind, tone }: FormattedEvent): boolean => kind === "state-changed" && tone === "good";

/** Why an order was slow, and which faults held meanwhile. */
export function explainOrderDelay({
  timing,
  events,
  faults,
}: Pick<OrderTrace, "timing" | "events" | "faults">): string {
  const list = new Intl.ListFormat("en").format(faults);
  const meanwhile = faults.length === 0 ? "" : ` At that time, ${list}.`;
  if (timing === undefined) return `Its client is unknown, so nobody knows how long it waited.${meanwhile}`;
  if (timing.tookMs < slowOrderMs) return `It took its usual way: nothing delayed it.${meanwhile}`;
  const { sentAt, tookMs } = timing;
  const untilAnswer = events.filter(({ at }) => at <= sentAt + tookMs);
  const during = untilAnswer.filter(({ at }) => at >= sentAt);
  // A failure before the order counts only if the election that followed it ended while the order waited.
  const sinceElection = untilAnswer.slice(
    untilAnswer.findLastIndex((event) => event.at < sentAt && isElection(event)) + 1,
  );
  const cause = describeDelayCause(during.some(isElection) ? sinceElection : during);
  if (cause !== undefined) return cause + meanwhile;
  return faults.length > 0
    ? `It probably waited because ${list}.`
    : "No failure or election was seen while it waited, so the cause is unknown.";
}

/** Finds the failure or election in `events` that probably delayed a request, and describes it in words. */
export function describeDelayCause(events: readonly FormattedEvent[]): string | undefined {
  const during = events.filter(({ kind }) => !normalOperationEventKinds.has(kind));
  const faults = during.filter(
    ({ tone, kind }) => tone === "bad" || /paused|cut|slowed|transferred/.test(kind),
  );
  const [cause] = faults;
  const waited = faults.every(({ process }) => process === cause?.process) ? "waited" : "probably waited";
  const elected = during.find((event) => isElection(event) && event.at >= (cause?.at ?? 0));
  if (cause !== undefined && elected !== undefined)
    return `It ${waited} because ${cause.process} ${cause.text}. Then ${elected.process} ${elected.text} and answered it.`;
  if (cause !== undefined) return `It probably waited because ${cause.process} ${cause.text}.`;
  return elected && `It waited for an election: ${elected.process} ${elected.text}.`;
}
