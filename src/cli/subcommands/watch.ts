/** `watch`: prints the events of all processes as they happen, sorted by time. Ends with the market, or with Ctrl-C. */

import { resolve } from "node:path";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { askStatus, watchSupervisor } from "../../processes/supervisor/control/control-client.ts";
import type { ClusterStatus } from "../../protocol/process.ts";
import { inTerm } from "../../protocol/process-events.ts";
import { requestTopic } from "../../protocol/request-events.ts";
import { type TimelineEvent, watchTopics } from "../../protocol/timeline.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { commitProgressFromStatus, EventSorter, EventSummarizer } from "../output/event-summary.ts";
import { eventLine, eventTopic, useColours } from "../output/event-text.ts";
import { isTraceStep, RequestTraceCollector } from "../output/request-traces.ts";
import { traceLines } from "../output/trace-text.ts";

const printIntervalMs = 50;

/** Parses `--only`, a list of topics such as `election,leases`. */
function parseTopicsFlag(only: string | undefined): ReadonlySet<string | undefined> {
  const all: ReadonlySet<string | undefined> = new Set(watchTopics);
  if (only === undefined) return all;
  const chosen = only.split(",").map((word) => word.trim());
  const unknown = chosen.find((word) => !all.has(word));
  if (unknown === undefined) return new Set(chosen);
  throw usageFailure(
    `--only names the unknown topic ${unknown}.`,
    `The topics are ${watchTopics.join(", ")}.`,
  );
}

/**
 * Formats the market's current leader and unavailable processes as the line that `watch` prints before the first event.
 */
function initialStatusLine({
  market,
  leader,
  term,
  processes,
  isLeaderless,
  externalTiers,
}: ClusterStatus): string {
  const without = isLeaderless ? "the servers take turns" : `no ${externalTiers ? "known " : ""}leader`;
  const leadership = leader === null ? without : `${leader} leads${inTerm(term)}`;
  const unavailable = processes.filter(({ up }) => !up).map(({ name, life }) => `, ${name} is ${life}`);
  for (const { name } of externalTiers ?? []) unavailable.push(`, ${name} is yours and is not watched`);
  return `market ${market}: ${leadership}${unavailable.join("")}; waiting for events (Ctrl-C to quit)\n`;
}

type EventFormatter = (events: readonly TimelineEvent[], nowMs: number) => readonly string[];

/**
 * Returns the event formatter that the flags select: JSON lines, one line per event, or (by default) frequent events
 * combined.
 */
function createFormatter({ all, json }: FlagsOf<"watch">, cluster: ClusterStatus): EventFormatter {
  if (json) return (events) => events.map((event) => JSON.stringify(event));
  const coloured = useColours(process.stdout, process.env);
  if (all) return (events) => events.map((event) => eventLine(event, coloured));
  const summary = new EventSummarizer(commitProgressFromStatus(cluster));
  return (events, nowMs) => summary.linesToShow(events, nowMs).map((shown) => eventLine(shown, coloured));
}

/** Wraps the formatter so that the steps of each request are buffered, and printed together when the request ends. */
function withTraces(lines: EventFormatter): EventFormatter {
  const traces = new RequestTraceCollector();
  const coloured = useColours(process.stdout, process.env);
  return (events, nowMs) => {
    for (const event of events) traces.add(event, nowMs);
    const others = events.filter((event) => !isTraceStep(event));
    return [
      ...lines(others, nowMs),
      ...traces.takeFinished(nowMs).flatMap((trace) => traceLines(trace, coloured)),
    ];
  };
}

export async function run(flags: FlagsOf<"watch">): Promise<ExitCode> {
  const selected = new Set([...parseTopicsFlag(flags.only), requestTopic]);
  const cluster = await askStatus(flags.data);
  const format = createFormatter(flags, cluster);
  const selectedLines: EventFormatter = (events, nowMs) =>
    format(
      events.filter(({ event }) => selected.has(eventTopic(event))),
      nowMs,
    );
  const lines = flags.requests && !flags.json ? withTraces(selectedLines) : selectedLines;
  const sorter = new EventSorter();
  const print = (events: readonly TimelineEvent[], nowMs = performance.now()): void => {
    for (const line of lines(events, nowMs)) process.stdout.write(`${line}\n`);
  };
  process.on("SIGINT", () => process.exit(exitCodes.ok));
  const timer = setInterval(() => print(sorter.takeReady(performance.now())), printIntervalMs);
  const receive: Parameters<typeof watchSupervisor>[1] = (reply) => {
    if (reply.kind === "event") sorter.add(reply.event, performance.now());
    else process.stderr.write(`… ${reply.count} events were skipped, because this terminal was too slow\n`);
  };
  const level = flags.requests ? "requests" : "events";
  const onStarted = () => process.stderr.write(initialStatusLine(cluster));
  await watchSupervisor(resolve(flags.data), receive, { level, onStarted });
  clearInterval(timer);
  print(sorter.takeAll(), Number.POSITIVE_INFINITY);
  process.stderr.write("The market has stopped.\n");
  return exitCodes.ok;
}
