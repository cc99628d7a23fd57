/**
 * Wraps the demo's running market. It sends the market one request at a time, and prints each request with its trace
 * and with the cluster events that happened meanwhile.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { eventLine } from "../../src/cli/output/event-text.ts";
import { type RequestTrace, RequestTraceCollector } from "../../src/cli/output/request-traces.ts";
import { stepLines } from "../../src/cli/output/trace-text.ts";
import { poll } from "../../src/lib/waiting.ts";
import { watchSupervisor } from "../../src/processes/supervisor/control/control-client.ts";
import type { TimelineEvent } from "../../src/protocol/timeline.ts";
import { type Answer, call } from "../harness/http.ts";
import type { Market } from "../harness/market.ts";
import type { PublishedSystem } from "./systems.ts";
import type { Transcript } from "./transcript.ts";

export interface DemoRequest {
  readonly method?: string;
  readonly path: string;
  readonly body?: object;
}

export type TracedAnswer = Answer & Pick<RequestTrace, "steps">;

const pollOptions = { withinMs: 30_000, everyMs: 5 };
const maxPrintedBodyLength = 104;
/** A reply longer than `maxPrintedBodyLength` is printed with only these fields and the order number. */
const essentialReplyFields = [
  "data",
  "books",
  "error",
  "name",
  "type",
  "price",
  "quantity",
  "title",
  "stock",
  "message",
];
/** Blank padding for the time column of lines without a timestamp. */
const blankTimeColumn = " ".repeat(12);

const printedEventKinds: ReadonlySet<TimelineEvent["event"]["kind"]> = new Set([
  "process-killed",
  "process-paused",
  "process-ready",
  "process-failed",
  "vote-granted",
  "leadership-transferred",
  "lease-lapsed",
  "cache-emptied",
  "items-restocked",
  "course-election",
  "course-heartbeat",
  "course-resync",
] as const);

function isPrintedEvent({ event }: TimelineEvent): boolean {
  if (event.kind === "state-changed") return event.state === "candidate" || event.leader !== null;
  if (event.kind === "course-step") return event.request === undefined;
  return printedEventKinds.has(event.kind);
}

function shortenReply(body: string, numberField = "number"): string {
  if (body.length <= maxPrintedBodyLength) return body;
  const main = body.startsWith("{")
    ? JSON.stringify(JSON.parse(body), [numberField, ...essentialReplyFields]).replaceAll(
        /(?<![}\]])}/g,
        ",…}",
      )
    : body;
  return main.length > maxPrintedBodyLength ? `${main.slice(0, maxPrintedBodyLength)}…` : main;
}

/**
 * Subscribes to the market's events and request traces, for as long as the market runs. Once `signal` is aborted,
 * `waitFor` and `send` reject.
 */
export async function watchMarket(
  market: Market,
  system: PublishedSystem,
  transcript: Transcript,
  signal: AbortSignal,
) {
  /** All events so far, in the order of their arrival. */
  const events: TimelineEvent[] = [];
  const traces = new RequestTraceCollector();
  let printedEventCount = 0;
  const receive: Parameters<typeof watchSupervisor>[1] = (reply) => {
    if (reply.kind !== "event") return;
    events.push(reply.event);
    traces.add(reply.event, performance.now());
  };
  // Wait only until the subscription has started. If its connection is lost later, the next wait for a trace times
  // out, which reports the problem.
  await new Promise<void>((resolve, reject) => {
    watchSupervisor(market.data, receive, { level: "requests", onStarted: resolve }).then(resolve, reject);
  });
  // Each process handles its messages in sequence, so once all have answered this status request, all have switched
  // tracing on.
  const isCourse = (await market.status()).engine === "course";

  /**
   * Polls `find` until it returns a value, and resolves to that value. Rejects after a timeout, with `what` in the
   * message.
   */
  async function waitFor<T>(what: string, find: () => T | undefined): Promise<T> {
    const found = await poll(pollOptions, async () => {
      signal.throwIfAborted();
      return find();
    });
    if (found !== undefined) return found;
    // What happened meanwhile, such as an election, may explain the timeout.
    printEvents(takeUnprintedEvents());
    throw new Error(`Expected ${what} within ${pollOptions.withinMs / 1_000} s.`);
  }

  /**
   * Waits until all events that the running processes have emitted so far have arrived. Each process has a pipe of its
   * own, so a step of a request can arrive after the request's answer, but not after that process's next status.
   */
  async function receiveEarlierEvents(): Promise<void> {
    await market.status();
    // The supervisor wrote the events before the status, but to another socket. Two turns of the event loop include a
    // whole poll for input.
    await nextTurn();
    await nextTurn();
  }

  /** Returns the noteworthy cluster events that have not been printed yet, and marks them as printed. */
  function takeUnprintedEvents(): readonly TimelineEvent[] {
    const unprinted = events.slice(printedEventCount).filter(isPrintedEvent);
    printedEventCount = events.length;
    return unprinted.sort((a, b) => a.at - b.at);
  }

  function printEvents(printed: readonly TimelineEvent[]): void {
    transcript.add(...printed.map((event) => eventLine(event, transcript.coloured, blankTimeColumn)));
  }

  return {
    /** Whether the market runs one of the published protocols instead of Bazaar's. */
    isCourse,
    printEvents,
    waitFor,
    events,

    /**
     * Asserts an expectation of the demo: prints `statement` with a check mark if `holds` is true, and throws otherwise.
     */
    expect(holds: boolean, statement: string): void {
      printEvents(takeUnprintedEvents());
      if (!holds) throw new Error(`The demo failed, because this expectation was not met: ${statement}`);
      transcript.pass(statement);
    },

    async send({ method = "GET", path, body }: DemoRequest): Promise<TracedAnswer> {
      const answer = await call(market.url + path, { method, body });
      if (isCourse) await receiveEarlierEvents();
      const trace = await waitFor(`the trace of ${path}`, () => traces.takeFinished(performance.now())[0]);
      const startedAt = trace.steps[0]?.at ?? 0;
      const unprinted = takeUnprintedEvents();
      printEvents(unprinted.filter(({ at }) => at <= startedAt));
      const steps = [...trace.steps, ...unprinted.filter(({ at }) => at > startedAt)].sort(
        (a, b) => a.at - b.at,
      );
      const numberField = method === "POST" ? system.numberField : undefined;
      transcript.add(
        "",
        transcript.styled("bold", `  → ${method} ${path}${body ? ` ${JSON.stringify(body)}` : ""}`),
        ...stepLines({ ...trace, steps, events: [] }, transcript.coloured),
        `  ← ${answer.status} ${shortenReply(answer.body.trim(), numberField)}`,
        "",
      );
      return { ...answer, steps: trace.steps };
    },
  };
}
export type TracedMarket = Awaited<ReturnType<typeof watchMarket>>;
