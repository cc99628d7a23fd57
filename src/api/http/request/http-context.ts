/**
 * One HTTP request and its reply on Node's own objects: what every handler receives, and how it answers.
 * Headers are passed as one flat list in one call, which Node writes fastest.
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import type { Position } from "../../../lib/units.ts";
import { decimal } from "../../../market/values/money.ts";
import { orderTimes } from "../../../protocol/request-deadlines.ts";
import type { AccessLog, LoggedRequest } from "./access-log.ts";
import type { AccessRule, Caller, Gate, Peer } from "./caller.ts";
import { uncheckedCaller } from "./caller.ts";
import { countDuration, countError, type MeteredRoute, type Metrics } from "./metrics.ts";
import { changeFailed, internalError, type Problem, renderProblem } from "./problem.ts";
import { admitReply, isDisconnected, tooManyUnreadReplies } from "./unread-replies.ts";

/** A request and the means to answer it: what the handlers of short requests need. */
export interface HttpContext {
  readonly request: { readonly rawHeaders: readonly string[] };
  readonly peer?: Peer;
  readonly metrics: Metrics;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** When the request's head had been read. */
  readonly startedMs: number;
  /** The API's route that answers the request. Replies are timed by route. */
  readonly route: MeteredRoute | undefined;
  /** Set by the gate, before the route is called. */
  readonly caller: Caller;
  /** Who may get the answer to a read. The market may begin to require keys while the read waits for a leader. */
  readonly readers?: AccessRule | undefined;
  /** Called once, when the reply is sent. */
  onAnswered: (() => void) | undefined;
  /** Set if the client speaks a dialect instead of the API. */
  readonly translator: DialectTranslator | undefined;
  /** The `Idempotency-Key` of a change, from the moment at which it may have been submitted. */
  key: string | undefined;
  /** Set if there is an access log. */
  readonly logged?: LoggedRequest | undefined;
  /** Whether the reply has begun. */
  readonly isAnswered: boolean;
  /** Whether a reply of this size fits within the limit on unread replies (unread-replies.ts). */
  admits(bytes: number): boolean;
  /** Sends the reply. Only `respond` calls this, once. `headers` excludes those that every reply has. */
  send(status: number, body: string | Uint8Array, headers: string[], type: string): void;
}

/** The context of a request whose body arrived together with its head. */
export interface BufferedHttpContext extends HttpContext {
  readonly body: Buffer;
}

/** The services that all requests of a front-end share. */
export interface HttpServices extends Pick<HttpContext, "metrics" | "now"> {
  readonly accessLog?: AccessLog | undefined;
}

/** A request that is served with Node's own request and response objects. */
export class NodeHttpContext implements HttpContext {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly metrics: Metrics;
  readonly now: () => number;
  readonly startedMs: number;
  route: MeteredRoute | undefined;
  caller: Caller = uncheckedCaller;
  readers: AccessRule | undefined;
  onAnswered: (() => void) | undefined;
  translator: DialectTranslator | undefined;
  key: string | undefined;
  readonly logged: LoggedRequest | undefined;

  constructor(request: IncomingMessage, response: ServerResponse, { metrics, now, accessLog }: HttpServices) {
    this.request = request;
    this.response = response;
    this.metrics = metrics;
    this.now = now;
    this.startedMs = now();
    this.logged = accessLog?.of(request);
  }

  get peer(): Peer {
    return this.request.socket;
  }

  get isAnswered(): boolean {
    return this.response.headersSent;
  }

  admits(bytes: number): boolean {
    return admitReply(this, bytes);
  }

  send(status: number, body: string | Uint8Array, headers: string[], type: string): void {
    send(this.response, status, body, headers, type);
  }
}

/** Answers a request of the API. `method` and `url` are the API's, not a dialect's. */
export type Serve = (http: NodeHttpContext, method: string | undefined, url: string) => void;

/** Translates between the API and a client that speaks a dialect (dialects/dialect-handler.ts). */
export interface DialectTranslator {
  /** Used instead of the request's body, by calls that read one. */
  readonly body?: unknown;
  /**
   * Set if the dialect's reply never contains the order's customer and reference. It may then read the full
   * order, whoever asks.
   */
  readonly omitsCustomer?: true;
  /** Turns the API's reply into the dialect's. */
  readonly translate: (status: number, body: string) => DialectReply;
}

export interface DialectReply {
  readonly status: number;
  readonly body: string;
  /** The body's media type. */
  readonly type: string;
  /** Headers to send besides the API's own, as a flat list of names and values. */
  readonly headers?: readonly string[];
}

/** Every reply forbids caching, because an HTTP cache cannot know when stock changes. */
export const cacheControl = "no-store";

export const jsonType = "application/json; charset=utf-8";

/**
 * Sends the reply. `body` is text, or the same text in UTF-8. `headers` is a flat list of names and values,
 * to which this function adds. Callers that waited for other tiers have set `Server-Timing`; otherwise all
 * the time counts as the front-end's.
 */
export function respond(
  http: HttpContext,
  status: number,
  body: string | Uint8Array,
  headers: string[] = [],
  type: string = jsonType,
): void {
  const { startedMs, translator, metrics, readers } = http;
  const lacking = status === 200 && readers !== undefined ? http.caller.lacks(readers) : undefined;
  if (lacking !== undefined || !http.admits(body.length)) {
    respondProblem(http, lacking ?? tooManyUnreadReplies);
    return;
  }
  const nowMs = http.now();
  countDuration(metrics, http.route, nowMs - startedMs);
  if (!headers.includes("server-timing")) headers.push("server-timing", serverTiming(nowMs, startedMs, {}));
  if (translator === undefined) {
    http.send(status, body, headers, type);
  } else {
    const translated = translator.translate(
      status,
      typeof body === "string" ? body : Buffer.from(body).toString(),
    );
    headers.push(...(translated.headers ?? []));
    http.send(translated.status, translated.body, headers, translated.type);
  }
  const { onAnswered } = http;
  http.onAnswered = undefined;
  onAnswered?.();
}

/**
 * Sends a long reply in parts. The next part is written when the client has read the last one, and after `pause`.
 * Resolves when everything is written or the client has gone.
 */
export async function respondInParts(
  http: NodeHttpContext,
  status: number,
  parts: readonly Uint8Array[],
  headers: string[],
  pause: () => Promise<void> = setImmediate,
): Promise<void> {
  const { request, response, translator, startedMs, metrics } = http;
  const [only = ""] = parts;
  if (translator !== undefined || parts.length <= 1) {
    respond(http, status, translator === undefined ? only : Buffer.concat(parts), headers);
    return;
  }
  countDuration(metrics, http.route, http.now() - startedMs);
  let length = 1;
  for (const part of parts) length += part.length;
  headers.push("cache-control", cacheControl, "content-type", jsonType, "content-length", String(length));
  response.writeHead(status, headers);
  sendHead(response);
  // This answers a change, so it is never refused.
  admitReply(http, length);
  for (const part of parts) {
    if (isDisconnected(http)) return;
    if (!response.write(part)) await whenDrained(response, request.socket);
    await pause();
  }
  if (!isDisconnected(http)) response.end("\n");
}

/** Resolves when the response can take more, or its connection is closed. */
export function whenDrained(response: ServerResponse, socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      response.off("drain", end);
      response.off("close", end);
      socket.off("close", end);
      resolve();
    };
    response.on("drain", end);
    response.on("close", end);
    socket.on("close", end);
  });
}

/**
 * Sends the head as text, before a body in bytes. While the reply waits for its turn, Node would put the head of such a
 * body before the `100 Continue` of the same request, which would then be read as part of the body.
 */
function sendHead(response: ServerResponse): void {
  response.write("");
}

function send(
  response: ServerResponse,
  status: number,
  text: string | Uint8Array,
  headers: string[],
  type: string,
): void {
  // JSON ends with a newline, so that a shell's prompt after `curl` starts on its own line. Dialects' replies
  // are sent exactly as published.
  const end = type === jsonType ? "\n" : "";
  const body = typeof text === "string" ? text + end : text;
  const length = typeof body === "string" ? Buffer.byteLength(body) : body.length + end.length;
  headers.push("cache-control", cacheControl, "content-type", type, "content-length", String(length));
  response.writeHead(status, headers);
  if (typeof body !== "string") {
    sendHead(response);
    response.write(body);
    response.end(end);
    return;
  }
  // The body is all ASCII if it has as many bytes as characters. Node writes latin1 faster.
  response.end(body, length === body.length ? "latin1" : "utf8");
}

/**
 * Whether the server has already sent the connection's last reply. A request that is complete only after that must not be processed
 * (RFC 9112, section 9.6): after a 408 the client repeats it on another connection.
 */
export function isLastReplySent({ request }: Pick<NodeHttpContext, "request">): boolean {
  return request.socket.writableEnded;
}

/** The deadline of a read, including all its retries. */
export function readDeadlineMs({ startedMs }: HttpContext): number {
  return startedMs + orderTimes.readDeadlineMs;
}

export function withPosition(headers: string[], position: Position): string[] {
  headers.push("bazaar-position", String(position));
  return headers;
}

export function respondData(http: HttpContext, data: string, headers: string[] = []): void {
  respond(http, 200, `{"data":${data}}`, headers);
}

/** Builds `WWW-Authenticate`. RFC 6750, section 3, requires a parameter, and allows `error` only if the request had a token. */
function bearerChallenge({ reason }: Problem): string {
  return `Bearer realm="bazaar"${reason === "invalid-token" ? ', error="invalid_token"' : ""}`;
}

export function respondProblem(http: HttpContext, problem: Problem, headers: string[] = []): void {
  countError(http.metrics, problem);
  if (http.logged !== undefined) http.logged.reason = problem.reason;
  if (problem.headers !== undefined) headers.push(...problem.headers);
  else if (problem.status === 503 || problem.status === 429) headers.push("retry-after", "1");
  if (problem.status === 401) headers.push("www-authenticate", bearerChallenge(problem));
  respond(http, problem.status, renderProblem(problem), headers);
}

/**
 * Answers a request whose handler has thrown, unless its reply has begun. Handlers answer expected errors themselves, so
 * this is a broken invariant, and the caller must end the process.
 */
export function respondInternalError(http: HttpContext): void {
  const { key, isAnswered } = http;
  if (isAnswered) return;
  if (key === undefined) respondProblem(http, internalError);
  else respondProblem(http, changeFailed, ["idempotency-key", key]);
}

/** Runs a later step of a request. If it throws, the client gets a 500 before the exception ends the process. */
export function runStep(http: HttpContext, step: () => void): void {
  try {
    step();
  } catch (error) {
    respondInternalError(http);
    throw error;
  }
}

/** Answers a request that was refused before anything was submitted. */
export function reject(http: HttpContext, problem: Problem): void {
  http.metrics.rejected++;
  respondProblem(http, problem);
}

/**
 * The value of a header, without creating an object of all headers. `name` is in lower case. The values of a
 * repeated header are joined with a comma and a space, as HTTP defines.
 */
export function header(request: HttpContext["request"], name: string): string | undefined {
  const raw = request.rawHeaders;
  let value: string | undefined;
  for (let i = 0; i < raw.length; i += 2) {
    const candidate = raw[i] as string;
    if (candidate.length !== name.length || candidate.toLowerCase() !== name) continue;
    value = value === undefined ? raw[i + 1] : `${value}, ${raw[i + 1]}`;
  }
  return value;
}

/** The precomputed decimal fraction for each number of microseconds, because formatting fractions is slow. */
const fractionTexts = Array.from({ length: 1_000 }, (_, microseconds) => decimal(microseconds, 3).slice(1));

/** Milliseconds with up to three decimals, for `Server-Timing`. */
function formatDuration(ms: number): string {
  const microseconds = Math.max(0, Math.round(ms * 1_000));
  return `${Math.floor(microseconds / 1_000)}${fractionTexts[microseconds % 1_000]}`;
}

/** Milliseconds spent in the tiers behind the front-end. Undefined: that tier was not involved. */
export interface TierTimes {
  readonly orderMs?: number;
  readonly catalogMs?: number;
}

/**
 * The value of `Server-Timing`. Time spent waiting counts for the tier that is waited for, even if none of
 * its processes can answer: without a leader it is the order tier that is slow.
 */
export function serverTiming(nowMs: number, startedMs: number, { orderMs, catalogMs }: TierTimes): string {
  let timing = `frontend;dur=${formatDuration(nowMs - startedMs - (orderMs ?? 0) - (catalogMs ?? 0))}`;
  if (orderMs !== undefined) timing += `, order;dur=${formatDuration(orderMs)}`;
  if (catalogMs !== undefined) timing += `, catalog;dur=${formatDuration(catalogMs)}`;
  return timing;
}

/** The `Server-Timing` header of a request that spent all its time waiting for order replicas. */
export function orderTierTiming({ startedMs, now }: HttpContext): string[] {
  const nowMs = now();
  return ["server-timing", serverTiming(nowMs, startedMs, { orderMs: nowMs - startedMs })];
}

/** Calls `then` if the gate lets the request pass, and otherwise answers it. */
export function admit(gate: Gate, http: NodeHttpContext, allow: AccessRule, then: () => void): void {
  const { request } = http;
  gate.decide(request, request.socket, allow, (verdict) => {
    if ("status" in verdict) return respondProblem(http, verdict);
    http.caller = verdict;
    http.logged?.admitted(verdict);
    // The client may have left while the gate waited. Its body would never end.
    return request.socket.destroyed ? undefined : then();
  });
}
