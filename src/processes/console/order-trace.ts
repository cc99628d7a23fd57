/** Traces an order's path through the system, using the market's API, a replica's log, and the console's own observations. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { faultsBetween, type LogEntry, leaseHolders, type OrderTrace } from "../../ui/model/trace.ts";
import { replayLog } from "../inspection/replayed-log.ts";
import { replicaFilesOf } from "../inspection/replica-files.ts";
import { readLoggedEvents } from "../supervisor/children/logged-events.ts";
import { askStatus } from "../supervisor/control/control-client.ts";
import type { OperatorClient } from "../supervisor/control/running-market.ts";
import type { LiveMarket } from "./live-market.ts";

/**
 * The largest replica log that the console searches for an order. A larger one would keep the console busy for seconds.
 */
const searchedBytesMax = 48 * 1024 * 1024;

/** The timeout for API calls. A paused front-end accepts requests but never answers them. */
const apiTimeoutMs = 5_000;

/** An order's trace includes events from this many milliseconds before and after the order. */
const eventWindowMs = 1_500;

interface LogSearchResult {
  position?: number;
  entry?: LogEntry;
  cancelled?: LogEntry;
  repeats: number;
}

function logSize(directory: string): number {
  const log = join(directory, "log");
  return readdirSync(log).reduce((sum, name) => sum + statSync(join(log, name)).size, 0);
}

/** Searches the most complete replica log for an order. Returns an explanation as a string if the search is not possible. */
async function searchLog(directory: string, number: number): Promise<LogSearchResult | string> {
  const { engine, processes } = await askStatus(directory);
  if (engine === "course") return "The published protocol keeps no log that could be searched.";
  if (engine !== "embedded")
    return `The log of this market is kept by ${engine === "postgres" ? "PostgreSQL" : engine}, not in the data directory.`;
  const [best] = processes
    .flatMap(({ role, name, commitIndex }) => {
      return role === "order" && commitIndex !== undefined ? [{ name, commitIndex }] : [];
    })
    .sort((a, b) => b.commitIndex - a.commitIndex);
  if (best === undefined) return "No order replica is running, so there is no log to read.";
  const files = replicaFilesOf(directory, best.name);
  if (logSize(files.directory) > searchedBytesMax)
    return `The log is too large to search here. Find the order with the command \`log show ${best.name}\`.`;
  const found: LogSearchResult = { repeats: 0 };
  let isComplete = false;
  await replayLog(files, best.commitIndex, ({ index, term, batch, replies, committed }) => {
    if (index === 1) isComplete = true;
    const entry = { index, term, at: batch?.at ?? 0 };
    for (const reply of replies ?? []) {
      if (reply.kind === "placed" && reply.order.number === number) {
        found.entry = entry;
        found.position = reply.position;
      }
      if (reply.kind === "replayed" && reply.answer.position === found.position) found.repeats++;
      const cancels =
        reply.kind === "cancelled" || ("cancelledAt" in reply && reply.cancelledAt !== undefined);
      if (cancels && reply.order.number === number) found.cancelled = entry;
    }
    return isComplete && committed;
  });
  return isComplete ? found : "The log was compacted, so the entry of an order cannot be found.";
}

/**
 * Collects an order's log entry, commit times and surrounding events for the trace page. On failure it throws an
 * `Error` with a message for the user.
 */
export async function traceOrder(
  directory: string,
  market: OperatorClient,
  live: LiveMarket,
  number: number,
): Promise<OrderTrace> {
  const reply = await market(`orders/${number}`, { signal: AbortSignal.timeout(apiTimeoutMs) });
  const body = (await reply.json()) as { data?: { at: string; status: string }; error?: { message: string } };
  if (body.data === undefined) throw new Error(body.error?.message ?? "The market did not answer.");
  const log = await searchLog(directory, number);
  const found: LogSearchResult & { unknown?: string } =
    typeof log === "string" ? { repeats: 0, unknown: log } : log;
  // For a cancelled order, the `bazaar-position` header gives the position of the cancellation, and not of the order
  // itself.
  const shown = body.data.status === "cancelled" ? undefined : Number(reply.headers.get("bazaar-position"));
  const position = found.position ?? shown;
  const timing = live.orderTiming(number);
  const appendedAt = found.entry?.at ?? Date.parse(body.data.at);
  const from = timing?.sentAt ?? appendedAt;
  const to = from + (timing?.tookMs ?? 0);
  const past = readLoggedEvents(join(directory, "logs"));
  const isLeader = ({ event }: (typeof past)[number], term: number): boolean =>
    event.kind === "state-changed" && event.state === "leader" && event.term === term;
  const term = found.entry?.term;
  const leader = term === undefined ? undefined : past.findLast((event) => isLeader(event, term))?.process;
  return {
    order: body.data,
    ...found,
    appendedAt,
    ...(position !== undefined && { position }),
    ...(leader !== undefined && { leader }),
    holders: leader === undefined ? [] : leaseHolders(past, leader, appendedAt),
    ...(timing !== undefined && { timing }),
    replicas: position === undefined ? [] : live.commits.timesOf(position),
    events: live.describeEvents(
      past.filter(({ at }) => at >= from - eventWindowMs && at <= to + eventWindowMs),
    ),
    faults: faultsBetween(past, from, to),
  };
}
