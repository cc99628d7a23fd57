/**
 * The context that every handler receives for one HTTP request, and the functions that send its reply. Reply headers
 * are passed to Node as one flat list in one call, which is the fastest way.
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import type { Position } from "../../../lib/units.ts";
import { formatMinorUnits } from "../../../market/values/money.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import type { AccessLog, LoggedRequest } from "./access-log.ts";
import { type AccessRule, type Caller, type Gate, type Peer, uncheckedCaller } from "./caller.ts";
import { headerValue } from "./header-value.ts";
import { countError, type MeteredRoute, type Metrics, recordReplyDuration } from "./metrics.ts";
import { internalError, internalErrorAfterSubmit, type Problem, renderProblem } from "./problem.ts";
import type { Wait } from "./tracing.ts";
import { admitReply, isDisconnected, tooManyUnreadReplies } from "./unread-replies.ts";

/** One HTTP request, and the means to answer it. This is all that handlers need unless they stream. */
export interface HttpContext extends TierTimes {
  readonly request: { readonly rawHeaders: readonly string[] };
  readonly peer?: Peer;
  readonly metrics: Metrics;
  /** Returns the monotonic time in milliseconds. */
  readonly now: () => number;
  /** The monotonic time at which the request's headers had been read. */
  readonly startedMs: number;
  /** The API route that answers the request. The latency metrics are grouped by it. */
  readonly route: MeteredRoute | undefined;
  /** Who sent the request. It is set when the credentials have been checked, before the route's handler is called. */
  readonly caller: Caller;
  /**
   * For a read request: the rule that says who may read. It is checked again before the reply is sent, because the
   * market may begin to require API keys while the request waits for a leader.
   */
  readonly readers?: AccessRule | undefined;
  /** Called once, when the reply is sent. */
  onAnswered: (() => void) | undefined;
  /** Set if the client uses a published system's interface (a dialect) instead of Bazaar's API. */
  readonly translator: DialectTranslator | undefined;
  /**
   * The `Idempotency-Key` of a write request. It is set as soon as the request may have been submitted to a replica.
   */
  key: string | undefined;
  /** The request's access log record. Undefined if the request is neither logged nor traced. */
  readonly logged?: LoggedRequest | undefined;
  /** Whether the reply has begun. */
  readonly isAnswered: boolean;
  /**
   * Whether a reply of this size may be sent without exceeding the memory limit for replies that clients have not read
   * yet (unread-replies.ts).
   */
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
  orderMs: number | undefined;
  catalogMs: number | undefined;
  waitedUntilMs: number | undefined;
  readonly logged: LoggedRequest | undefined;

  constructor(request: IncomingMessage, response: ServerResponse, { metrics, now, accessLog }: HttpServices) {
    this.request = request;
    this.response = response;
    this.metrics = metrics;
    this.now = now;
    this.startedMs = now();
    this.logged = accessLog?.getLoggedRequest(request);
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
    writeResponse(this.response, status, body, headers, type);
  }
}

/**
 * Routes and answers an API request. If the request was translated from a dialect (a published system's API), `method`
 * and `url` are those of the resulting API call.
 */
export type ServeApiRequest = (http: NodeHttpContext, method: string | undefined, url: string) => void;

/**
 * Translates between Bazaar's API and a dialect: the API of a published course system (dialects/dialect-handler.ts).
 */
export interface DialectTranslator {
  /**
   * The request body, converted to the format of Bazaar's API. Routes read it instead of the body that the client sent.
   */
  readonly body?: unknown;
  /**
   * Set if the translated reply never contains the order's customer and reference. It is then safe to give the
   * translator the full order, even if the caller may not see those fields.
   */
  readonly omitsCustomer?: true;
  /** Converts a reply of Bazaar's API to the format of the client's dialect (a published system's interface). */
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
 * Sends the reply. `body` is a string or UTF-8 bytes. `headers` is a flat list of names and values, to which this
 * function appends. A handler that waited for replicas or catalogs must have called `recordWait`; otherwise the
 * whole duration is attributed to the front-end.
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
  recordReplyDuration(metrics, http.route, nowMs - startedMs);
  if (!headers.includes("server-timing")) headers.push("server-timing", serverTiming(http, nowMs));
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
  recordReplyDuration(metrics, http.route, http.now() - startedMs);
  let length = 1;
  for (const part of parts) length += part.length;
  headers.push("cache-control", cacheControl, "content-type", jsonType, "content-length", String(length));
  response.writeHead(status, headers);
  flushHeaders(response);
  // Add the reply to the memory used by replies that clients have not read yet. Send it even if that exceeds the limit,
  // because the reply to a write request is never refused.
  admitReply(http, length);
  for (const part of parts) {
    if (isDisconnected(http)) return;
    if (!response.write(part)) await whenDrained(response, request.socket);
    await pause();
  }
  if (!isDisconnected(http)) response.end("\n");
}

/** Resolves when the response's write buffer has drained, or its connection is closed. */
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
 * Flushes the status line and headers before a binary body is written. This works around Node's handling of pipelined
 * replies: it would otherwise send the headers ahead of a queued `100 Continue`, which the client would then read as
 * part of the body.
 */
function flushHeaders(response: ServerResponse): void {
  response.write("");
}

function writeResponse(
  response: ServerResponse,
  status: number,
  text: string | Uint8Array,
  headers: string[],
  type: string,
): void {
  // End JSON with a newline, so that the shell prompt after `curl` starts on its own line. Replies in a published
  // system's format (a dialect) are sent unchanged.
  const end = type === jsonType ? "\n" : "";
  const body = typeof text === "string" ? text + end : text;
  const length = typeof body === "string" ? Buffer.byteLength(body) : body.length + end.length;
  headers.push("cache-control", cacheControl, "content-type", type, "content-length", String(length));
  response.writeHead(status, headers);
  if (typeof body !== "string") {
    flushHeaders(response);
    response.write(body);
    response.end(end);
    return;
  }
  // If the body has as many bytes as characters, it is pure ASCII. Write it as latin1, which Node does faster than
  // UTF-8.
  response.end(body, length === body.length ? "latin1" : "utf8");
}

/**
 * Whether the server has already sent the connection's last reply. A request that finishes arriving after that must not
 * be processed (RFC 9112, section 9.6), because after a 408 the client repeats it on another connection.
 */
export function isLastReplySent({ request }: Pick<NodeHttpContext, "request">): boolean {
  return request.socket.writableEnded;
}

/** The deadline of a read, including all its retries. */
export function readDeadlineMs({ startedMs }: HttpContext): number {
  return startedMs + requestTimeouts.readDeadlineMs;
}

export function addPositionHeader(headers: string[], position: Position): string[] {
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
  http.logged?.recordProblem(problem);
  if (problem.headers !== undefined) headers.push(...problem.headers);
  else if (problem.status === 503 || problem.status === 429) headers.push("retry-after", "1");
  if (problem.status === 401) headers.push("www-authenticate", bearerChallenge(problem));
  respond(http, problem.status, renderProblem(problem), headers);
}

/**
 * Sends a 500 for a request whose handler has thrown, unless its reply has begun. Handlers answer expected errors
 * themselves, so an exception means a broken invariant, and the caller must end the process.
 */
export function respondInternalError(http: HttpContext): void {
  const { key, isAnswered } = http;
  if (isAnswered) return;
  if (key === undefined) respondProblem(http, internalError);
  else respondProblem(http, internalErrorAfterSubmit, ["idempotency-key", key]);
}

/**
 * Runs a callback that continues a request's handling. If it throws, the client gets a 500 before the exception ends
 * the process.
 */
export function runRequestStep(http: HttpContext, step: () => void): void {
  try {
    step();
  } catch (error) {
    respondInternalError(http);
    throw error;
  }
}

/**
 * Sends the error for a request that was refused before anything was submitted to a replica, and counts it as rejected.
 */
export function rejectRequest(http: HttpContext, problem: Problem): void {
  http.metrics.rejected++;
  respondProblem(http, problem);
}

/** Matches `Idempotency-Key` and its other spellings, such as `X-Idempotency-Key`. Ignoring one would let a retry order twice. */
export const idempotencyHeaderPattern = /^(?:x[-_]?)?idempoten(?:cy|ce|t)[-_]?key$/i;

/** The request's idempotency key. Another spelling of the header counts only if the standard one is absent. */
export function sentIdempotencyKey(request: HttpContext["request"]): string | undefined {
  const standard = headerValue(request, "idempotency-key");
  if (standard !== undefined) return standard;
  const name = request.rawHeaders.find(
    (text, i, raw) => i % 2 === 0 && raw[i + 1] !== "" && idempotencyHeaderPattern.test(text),
  );
  return name && headerValue(request, name.toLowerCase());
}

/** Whether the request's headers say that a body follows. */
export const announcesBody = (request: HttpContext["request"]): boolean =>
  Number(headerValue(request, "content-length")) > 0 ||
  headerValue(request, "transfer-encoding") !== undefined;

/** The precomputed decimal places (such as `.25`) for 0 to 999 microseconds, because formatting fractions is slow. */
const fractionTexts = Array.from({ length: 1_000 }, (_, microseconds) =>
  formatMinorUnits(microseconds, 3).slice(1),
);

/** Formats milliseconds with up to three decimals, for `Server-Timing`. */
function formatDuration(ms: number): string {
  const microseconds = Math.max(0, Math.round(ms * 1_000));
  return `${Math.floor(microseconds / 1_000)}${fractionTexts[microseconds % 1_000]}`;
}

/**
 * Milliseconds that a request waited for order replicas and for catalogs. A field is undefined if that tier was not
 * involved.
 */
interface TierTimes {
  orderMs?: number | undefined;
  catalogMs?: number | undefined;
  /** The monotonic time at which the last wait ended. */
  waitedUntilMs?: number | undefined;
}

/**
 * Counts a wait for the tier that was waited for, in `Server-Timing` and in the request's trace. Time that an earlier wait
 * has covered is not counted again.
 */
export function recordWait(
  http: HttpContext,
  wait: Wait,
  sinceMs: number,
  untilMs: number = http.now(),
): void {
  const fromMs = Math.max(sinceMs, http.waitedUntilMs ?? sinceMs);
  const ms = Math.max(0, untilMs - fromMs);
  if (wait === "read catalog") http.catalogMs = (http.catalogMs ?? 0) + ms;
  else http.orderMs = (http.orderMs ?? 0) + ms;
  http.waitedUntilMs = fromMs + ms;
  http.logged?.span?.addWait(wait, fromMs, fromMs + ms);
}

/**
 * Formats the value of the `Server-Timing` header, which splits a request's time between the front-end, the order
 * replicas and the catalogs. Time spent waiting for processes that are unavailable counts too. For example, time
 * without a leader counts for the order replicas.
 */
export function serverTiming({ startedMs, orderMs, catalogMs }: HttpContext, nowMs: number): string {
  let timing = `frontend;dur=${formatDuration(nowMs - startedMs - (orderMs ?? 0) - (catalogMs ?? 0))}`;
  if (orderMs !== undefined) timing += `, order;dur=${formatDuration(orderMs)}`;
  if (catalogMs !== undefined) timing += `, catalog;dur=${formatDuration(catalogMs)}`;
  return timing;
}

/** The `Server-Timing` header of a request that has been reading from order replicas since its last wait. */
export function orderTierTiming(http: HttpContext): string[] {
  const nowMs = http.now();
  recordWait(http, "read replica", http.startedMs, nowMs);
  return ["server-timing", serverTiming(http, nowMs)];
}

/**
 * Checks the request's credentials against `allow`. Calls `then` if the request is allowed, and otherwise sends the
 * error.
 */
export function authorizeRequest(
  gate: Gate,
  http: NodeHttpContext,
  allow: AccessRule,
  then: () => void,
): void {
  const { request } = http;
  const conclude = (verdict: Caller | Problem): void => {
    if ("status" in verdict) return respondProblem(http, verdict);
    http.caller = verdict;
    http.logged?.recordCaller(verdict);
    // The client may have disconnected during the access check. A handler would then wait forever for the end of the
    // body.
    return request.socket.destroyed ? undefined : then();
  };
  gate.decide(request, request.socket, allow, conclude, {
    waited: (sinceMs) => recordWait(http, "check access", sinceMs),
    identified: (caller) => http.logged?.recordCaller(caller),
  });
}
