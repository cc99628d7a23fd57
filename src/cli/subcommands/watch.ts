/** `watch`: prints the events of all processes as they happen, sorted by time. Ends with the market, or with Ctrl-C. */

import { resolve } from "node:path";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { askStatus, watchSupervisor } from "../../processes/supervisor/control/control-client.ts";
import type { ClusterStatus } from "../../protocol/process.ts";
import type { TimelineEvent } from "../../protocol/timeline.ts";
import { topics } from "../../protocol/timeline.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { EventSorter, EventSummary, progressOf } from "../output/event-summary.ts";
import { eventLine, topicOf, useColours } from "../output/event-text.ts";

const showEveryMs = 50;

/** `only`: a list such as `election,leases`. */
function chosenTopics(only: string | undefined): ReadonlySet<string | undefined> {
  const all: ReadonlySet<string | undefined> = new Set(topics);
  if (only === undefined) return all;
  const chosen = only.split(",").map((word) => word.trim());
  const unknown = chosen.find((word) => !all.has(word));
  if (unknown === undefined) return new Set(chosen);
  throw usageFailure(`There is no topic ${unknown}.`, `The topics are ${topics.join(", ")}.`);
}

/** The current state, printed before the first event. */
function begin({ market, leader, term, processes }: ClusterStatus): string {
  const led = leader === null ? "no leader" : `${leader} leads in term ${term}`;
  const away = processes.filter(({ up }) => !up).map(({ name, life }) => `, ${name} is ${life}`);
  return `market ${market}: ${led}${away.join("")}; waiting for events (Ctrl-C to quit)\n`;
}

type Lines = (events: readonly TimelineEvent[]) => readonly string[];

/** Returns the function that formats events. */
function linesFor({ all, json }: FlagsOf<"watch">, cluster: ClusterStatus): Lines {
  if (json) return (events) => events.map((event) => JSON.stringify(event));
  const coloured = useColours(process.stdout, process.env);
  if (all) return (events) => events.map((event) => eventLine(event, coloured));
  const summary = new EventSummary(progressOf(cluster));
  return (events) => summary.show(events, performance.now()).map((shown) => eventLine(shown, coloured));
}

export async function run(flags: FlagsOf<"watch">): Promise<ExitCode> {
  const selected = chosenTopics(flags.only);
  const cluster = await askStatus(flags.data);
  const lines = linesFor(flags, cluster);
  const order = new EventSorter();
  const print = (events: readonly TimelineEvent[]): void => {
    const matching = events.filter((event) => selected.has(topicOf(event.event)));
    for (const line of lines(matching)) process.stdout.write(`${line}\n`);
  };
  process.on("SIGINT", () => process.exit(exitCodes.ok));
  process.stderr.write(begin(cluster));
  const timer = setInterval(() => print(order.take(performance.now())), showEveryMs);
  await watchSupervisor(resolve(flags.data), (reply) => {
    if (reply.kind === "event") order.add(reply.event, performance.now());
    else process.stderr.write(`… ${reply.count} events were skipped, because this terminal was too slow\n`);
  });
  clearInterval(timer);
  print(order.takeAll());
  process.stderr.write("The market has stopped.\n");
  return exitCodes.ok;
}
