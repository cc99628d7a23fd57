/** Plain HTTP: a request is sent exactly as given, and only once. */
import { type IncomingMessage, request as send } from "node:http";
import { connect } from "node:net";
import { text as readText } from "node:stream/consumers";
import { eventually } from "./wait.ts";

export interface Answer {
  readonly status: number;
  readonly headers: ReadonlyMap<string, string>;
  readonly body: string;
  readonly tookMs: number;
}

const answerWithinMs = 30_000;

export interface Request {
  /** Default: `POST` if there is a body, otherwise `GET`. */
  readonly method?: string;
  /** The request body, which is sent as JSON. */
  readonly body?: unknown;
  /** A raw body, which is sent unchanged instead of `body`. */
  readonly text?: string;
  /** The Content-Type of the body; default JSON. */
  readonly type?: string;
  readonly key?: string;
  readonly token?: string;
  readonly answerWithinMs?: number;
}

/** Send a request over a connection of its own. `fetch` would take several times the processor time. */
export async function call(url: string, request: Request = {}): Promise<Answer> {
  const { body, text = body === undefined ? undefined : JSON.stringify(body) } = request;
  const { method = text === undefined ? "GET" : "POST", type = "application/json", key, token } = request;
  const headers: Record<string, string> = { connection: "close" };
  if (text !== undefined)
    Object.assign(headers, { "content-type": type, "content-length": Buffer.byteLength(text) });
  if (key !== undefined) headers["idempotency-key"] = key;
  if (token !== undefined) headers.authorization = `Bearer ${token}`;
  const started = performance.now();
  const signal = AbortSignal.timeout(request.answerWithinMs ?? answerWithinMs);
  const reply = await new Promise<IncomingMessage>((resolve, reject) => {
    send(url, { method, headers, signal, agent: false }, resolve).on("error", reject).end(text);
  });
  const answer = await readText(reply);
  const tookMs = performance.now() - started;
  const received = new Map(Object.entries(reply.headers).map(([name, value]) => [name, String(value)]));
  return { status: reply.statusCode ?? 0, headers: received, body: answer, tookMs };
}

/** The reply's `data`. Throws if it is an error. */
export function dataOf(answer: Answer): Readonly<Record<string, unknown>> {
  const { data } = JSON.parse(answer.body) as { data?: Readonly<Record<string, unknown>> };
  if (answer.status === 200 && data !== undefined) return data;
  throw new Error(`status ${answer.status}: ${answer.body}`);
}

/** A metric by process, summed over its other labels. A process that is too busy to respond is missing. */
async function scrape(url: string, name: string): Promise<ReadonlyMap<string, number>> {
  const { body } = await call(`${url}/metrics`);
  const series = new Map<string, number>();
  for (const [, process = "", value] of body.matchAll(
    new RegExp(`^${name}{process="([^"]+)".*} (\\S+)$`, "gm"),
  )) {
    series.set(process, (series.get(process) ?? 0) + Number(value));
  }
  return series;
}

/** A metric by process, once at least `processes` of them report it. */
export function seriesOf(url: string, name: string, processes = 0): Promise<ReadonlyMap<string, number>> {
  return eventually(`${name} of ${processes} processes`, async () => {
    const series = await scrape(url, name);
    return series.size >= processes && series;
  });
}

/** The sum of a metric over all processes, once at least `processes` of them report it. */
export async function metric(url: string, name: string, processes = 0): Promise<number> {
  return [...(await seriesOf(url, name, processes)).values()].reduce((sum, value) => sum + value, 0);
}

/** Wait until a line of the metrics matches. */
export async function untilMetric(url: string, line: RegExp): Promise<void> {
  await eventually(`${line}`, async () => line.test((await call(`${url}/metrics`)).body));
}

/** Send these bytes, and read until the server closes the connection. */
export async function sendRaw(port: number, bytes: string | Uint8Array): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  try {
    let received = "";
    socket.setEncoding("latin1").on("data", (text: string) => {
      received += text;
    });
    // A server may close the connection while we still write. The bytes received until then are the result.
    socket.on("error", () => undefined);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    socket.once("close", () => resolve());
    socket.setTimeout(answerWithinMs, () =>
      reject(new Error("the server neither responded nor closed the connection")),
    );
    socket.write(bytes);
    await promise;
    return received;
  } finally {
    socket.destroy();
  }
}
