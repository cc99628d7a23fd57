/**
 * Sends orders and cancellations at a steady, modest rate. Each request goes over a free connection exactly when it is
 * due, even if earlier ones are still unanswered. Latency counts from when a request was due, so that requests delayed
 * by a slow one count as slow too.
 */
import { Agent, request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

export interface RequestPace {
  /** Requests per second. */
  readonly rate: number;
  /** One request in this many cancels an old order; all others place an order. */
  readonly cancelEvery: number;
  /** Returns the number of the next existing order to cancel. */
  readonly nextOld: () => number;
  /** Returns the request body of the next order to place. */
  readonly nextOrder: () => unknown;
}

export interface LatencyStats {
  readonly count: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

export interface SteadyClientResult {
  readonly orders: LatencyStats;
  readonly cancellations: LatencyStats;
  /** The number of failed requests, keyed by kind of request, HTTP status and error reason. */
  readonly refusals: ReadonlyMap<string, number>;
  /** The delay between the time at which a request was scheduled and the time at which this client sent it. */
  readonly lateness: LatencyStats;
}

/**
 * The duration of the warm-up, whose latencies are discarded. Otherwise, code that is not JIT-compiled yet would
 * determine the p99 of a short measurement.
 */
const warmUpMs = 2_000;
/** The request timeout. It is longer than a front-end waits before it answers 504 (outcome unknown). */
const requestTimeoutMs = 15_000;

interface Reply {
  readonly status: number;
  readonly body: string;
}

/** Posts a JSON body. Resolves with status 0 if the connection broke or the request timed out. */
function postJson(port: number, agent: Agent, path: string, body: unknown): Promise<Reply> {
  const text = JSON.stringify(body);
  const headers = { "content-type": "application/json", "content-length": Buffer.byteLength(text) };
  return new Promise((resolve) => {
    const failed = (error: Error): void => resolve({ status: 0, body: error.message });
    const signal = AbortSignal.timeout(requestTimeoutMs);
    const options = { host: "127.0.0.1", port, agent, path, method: "POST", headers, signal };
    const sent = request(options, (reply) => {
      let said = "";
      reply.setEncoding("utf8").on("data", (chunk: string) => {
        said += chunk;
      });
      reply.once("end", () => resolve({ status: reply.statusCode ?? 0, body: said }));
      reply.once("error", failed);
    });
    sent.once("error", failed);
    sent.end(text);
  });
}

function describeFailure({ status, body }: Reply): string | undefined {
  if (status === 200) return undefined;
  const reason = /"reason":"([^"]*)"/.exec(body)?.[1];
  // An earlier run on the same market may have cancelled this order.
  return reason === "already-cancelled" ? undefined : `${status} ${reason ?? body}`;
}

export const formatLatencies = ({ p50Ms, p99Ms, maxMs }: LatencyStats): string =>
  `p50 ${p50Ms}, p99 ${p99Ms}, max ${maxMs} ms`;

export function summarizeLatencies(ms: readonly number[]): LatencyStats {
  const sorted = [...ms].sort((a, b) => a - b);
  const at = (share: number): number => {
    const value = sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
    return Math.round(value * 10) / 10;
  };
  return { count: sorted.length, p50Ms: at(0.5), p99Ms: at(0.99), maxMs: at(1) };
}

/**
 * Sends requests at the given pace for `seconds`, after a warm-up, and measures their latency. Resolves when every
 * request has been answered or has timed out.
 */
export async function runSteadyClient(
  port: number,
  pace: RequestPace,
  seconds: number,
): Promise<SteadyClientResult> {
  const agent = new Agent({ keepAlive: true });
  const started = performance.now();
  const countsFrom = started + warmUpMs;
  const orders: number[] = [];
  const cancellations: number[] = [];
  const lateness: number[] = [];
  const refusals = new Map<string, number>();
  const underWay: Promise<void>[] = [];
  const send = async (number: number, due: number): Promise<void> => {
    const cancels = number % pace.cancelEvery === pace.cancelEvery - 1;
    const reply = cancels
      ? await postJson(port, agent, `/orders/${pace.nextOld()}/cancel`, {})
      : await postJson(port, agent, "/orders", pace.nextOrder());
    if (due >= countsFrom) (cancels ? cancellations : orders).push(performance.now() - due);
    const refusal = describeFailure(reply);
    if (refusal === undefined) return;
    const named = `${cancels ? "cancellation" : "order"}: ${refusal}`;
    refusals.set(named, (refusals.get(named) ?? 0) + 1);
  };
  for (let number = 0; number < pace.rate * (seconds + warmUpMs / 1_000); number++) {
    const due = started + (number * 1_000) / pace.rate;
    const early = due - performance.now();
    if (early > 0) await sleep(early);
    if (due >= countsFrom) lateness.push(Math.max(0, performance.now() - due));
    underWay.push(send(number, due));
  }
  await Promise.all(underWay);
  agent.destroy();
  return {
    orders: summarizeLatencies(orders),
    cancellations: summarizeLatencies(cancellations),
    refusals,
    lateness: summarizeLatencies(lateness),
  };
}
