/**
 * Low-level HTTP helpers for tests and experiments. Unlike the client library, they send a request exactly as given,
 * and never retry.
 */
import { type Agent, type IncomingMessage, request as send } from "node:http";
import { connect } from "node:net";
import { text as readText } from "node:stream/consumers";
import { eventually } from "./wait.ts";

export interface Answer {
  readonly status: number;
  readonly headers: ReadonlyMap<string, string>;
  readonly body: string;
  readonly tookMs: number;
}

const defaultAnswerTimeoutMs = 30_000;

export interface HttpRequestOptions {
  /** Default: `POST` if there is a body, otherwise `GET`. */
  readonly method?: string;
  /** The request body, which is sent as JSON. */
  readonly body?: unknown;
  /** A raw body, which is sent unchanged instead of `body`. */
  readonly text?: string;
  /** The Content-Type of the body; default JSON. */
  readonly type?: string;
  readonly key?: string | undefined;
  readonly token?: string | undefined;
  readonly answerWithinMs?: number;
  /** Keeps connections. By default, each request has its own. */
  readonly agent?: Agent;
}

/**
 * Sends one HTTP request. It uses `node:http`, because `fetch` takes several times as much CPU
 * time.
 */
export async function call(url: string, request: HttpRequestOptions = {}): Promise<Answer> {
  const { body, text = body === undefined ? undefined : JSON.stringify(body) } = request;
  const {
    method = text === undefined ? "GET" : "POST",
    type = "application/json",
    key,
    token,
    agent,
  } = request;
  const headers: Record<string, string> = agent ? {} : { connection: "close" };
  if (text !== undefined)
    Object.assign(headers, { "content-type": type, "content-length": Buffer.byteLength(text) });
  if (key !== undefined) headers["idempotency-key"] = key;
  if (token !== undefined) headers.authorization = `Bearer ${token}`;
  const signal = AbortSignal.timeout(request.answerWithinMs ?? defaultAnswerTimeoutMs);
  const started = performance.now();
  const reply = await new Promise<IncomingMessage>((resolve, reject) => {
    send(url, { method, headers, signal, agent: agent ?? false }, resolve)
      .on("error", reject)
      .end(text);
  });
  const answer = await readText(reply);
  const tookMs = performance.now() - started;
  const received = new Map(Object.entries(reply.headers).map(([name, value]) => [name, String(value)]));
  return { status: reply.statusCode ?? 0, headers: received, body: answer, tookMs };
}

/** Parses a reply's JSON body and returns its `data` field. Throws unless the status is 200 and that field exists. */
export function dataOf(answer: Answer): Readonly<Record<string, unknown>> {
  const { data } = JSON.parse(answer.body) as { data?: Readonly<Record<string, unknown>> };
  if (answer.status === 200 && data !== undefined) return data;
  throw new Error(`status ${answer.status}: ${answer.body}`);
}

/**
 * Reads one metric from /metrics, keyed by process and summed over its other labels. A process that is too busy to
 * respond is missing from the result.
 */
async function scrapeMetric(url: string, name: string): Promise<ReadonlyMap<string, number>> {
  const { body } = await call(`${url}/metrics`);
  const series = new Map<string, number>();
  for (const [, process = "", value] of body.matchAll(
    new RegExp(`^${name}{process="([^"]+)".*} (\\S+)$`, "gm"),
  )) {
    series.set(process, (series.get(process) ?? 0) + Number(value));
  }
  return series;
}

/** Polls /metrics until at least `processes` processes report the metric `name`, and returns its value for each. */
export function metricByProcess(
  url: string,
  name: string,
  processes = 0,
): Promise<ReadonlyMap<string, number>> {
  return eventually(`${name} of ${processes} processes`, async () => {
    const series = await scrapeMetric(url, name);
    return series.size >= processes && series;
  });
}

/**
 * Polls /metrics until at least `processes` processes report the metric `name`, and returns the sum of their values.
 */
export async function metricTotal(url: string, name: string, processes = 0): Promise<number> {
  return [...(await metricByProcess(url, name, processes)).values()].reduce((sum, value) => sum + value, 0);
}

/** Polls /metrics until its text matches the pattern `line`. */
export async function waitForMetricLine(url: string, line: RegExp): Promise<void> {
  await eventually(`${line}`, async () => line.test((await call(`${url}/metrics`)).body));
}

/** Sends raw bytes to a local port, and returns everything received until the server closes the connection. */
export async function sendRaw(port: number, bytes: string | Uint8Array): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  try {
    let received = "";
    socket.setEncoding("latin1").on("data", (text: string) => {
      received += text;
    });
    // Ignore write errors: the server may close the connection early, and what it sent until then is still the result.
    socket.on("error", () => undefined);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    socket.once("close", () => resolve());
    socket.setTimeout(defaultAnswerTimeoutMs, () =>
      reject(new Error("the server neither responded nor closed the connection")),
    );
    socket.write(bytes);
    await promise;
    return received;
  } finally {
    socket.destroy();
  }
}
