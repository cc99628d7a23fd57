/**
 * Manages the connections of the browser pages that watch live stock. Each write costs a system call, so writes to
 * thousands of connections are spread over short time slices. A connection has no queue of events: when its turn comes,
 * it is sent only the newest one.
 */

import { randomInt } from "node:crypto";
import { clientEndedEvent } from "../../http/request/abandoned-request.ts";
import { type AccessRule, allowStaff, allowVisitors, isPublicCaller } from "../../http/request/caller.ts";
import { cacheControl, type NodeHttpContext, respondProblem } from "../../http/request/http-context.ts";
import { httpLimits } from "../../http/request/limits.ts";
import { recordReplyDuration } from "../../http/request/metrics.ts";
import type { Problem } from "../../http/request/problem.ts";
import { liveLimits } from "./limits.ts";

export const eventStreamType = "text/event-stream";

/** Provides a stream's newest event. All connections that watch the stream are sent the same bytes. */
export interface StreamEventSource {
  readonly event: Uint8Array;
}

export interface StreamConnection {
  readonly http: NodeHttpContext;
  readonly source: StreamEventSource;
  /**
   * Who may see the stream's events. If the market starts to require API keys, anonymous callers lose any stream that
   * may include hidden items.
   */
  readonly allow: AccessRule;
  readonly onClosed: (page: StreamConnection) => void;
  /** The response headers to send. Set by `begin`, and cleared once they are written. */
  headers: string[] | undefined;
  sent: Uint8Array | undefined;
  writtenMs: number;
}

export const encodeEvent = (json: string): Uint8Array => Buffer.from(`data: ${json}\n\n`);

/** The event that ends a stream: the connection is closed after it is sent. */
export const endOfStreamEvent = encodeEvent('{"items":[]}');

const heartbeatComment = Buffer.from(":\n\n");

export class StreamConnections {
  readonly counts = { events: 0, dropped: 0 };
  /**
   * While this is set, each connection is closed after it has been sent an event. Browsers reconnect when a stream
   * ends, but not after a 503.
   */
  endsStreams = false;
  readonly #now: () => number;
  readonly #connections = new Set<StreamConnection>();
  /** The connections that are waiting for their first event. They are served before those in `#awaitingUpdate`. */
  readonly #awaitingFirstEvent = new Set<StreamConnection>();
  readonly #awaitingUpdate = new Set<StreamConnection>();
  #isWriting = false;
  #nextCheckAtMs = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  get size(): number {
    return this.#connections.size;
  }

  /**
   * Registers a connection. Nothing is sent until `begin` or `refuse`. `onClosed` is called once, whichever side closes
   * it.
   */
  add(
    http: NodeHttpContext,
    source: StreamEventSource,
    onClosed: StreamConnection["onClosed"],
  ): StreamConnection {
    const allow = isPublicCaller(http.caller) ? allowVisitors : allowStaff;
    const page: StreamConnection = {
      http,
      source,
      allow,
      onClosed,
      headers: undefined,
      sent: undefined,
      writtenMs: 0,
    };
    this.#connections.add(page);
    const { socket } = http.request;
    const drop = (): void => this.#destroyConnection(page);
    // Also drop the connection if it sends more data: further requests would pile up behind a reply that never ends.
    socket.on("close", drop).on(clientEndedEvent, drop).on("data", drop);
    return page;
  }

  begin(page: StreamConnection, headers: string[]): void {
    page.headers = headers;
    this.#enqueue(this.#awaitingFirstEvent, page);
  }

  /** Answers a connection with an error instead of a stream. Only valid before anything has been sent on it. */
  refuse(page: StreamConnection, why: Problem, headers?: string[]): void {
    if (this.#unregisterConnection(page)) respondProblem(page.http, why, headers);
  }

  /** Schedules a write to this connection, because its stream has a new event or it needs a heartbeat. */
  scheduleWrite(page: StreamConnection): void {
    if (page.sent !== undefined) this.#enqueue(this.#awaitingUpdate, page);
  }

  tick(nowMs: number): void {
    if (nowMs < this.#nextCheckAtMs) return;
    this.#nextCheckAtMs = nowMs + liveLimits.checkMs;
    for (const page of this.#connections) {
      if (page.sent === undefined) continue;
      const silentMs = nowMs - page.writtenMs;
      if (isWriteBlocked(page) && silentMs >= httpLimits.unreadReplyMs) {
        this.counts.dropped++;
        this.#destroyConnection(page);
      } else if (
        page.sent !== page.source.event ||
        silentMs >= liveLimits.heartbeatMs ||
        this.#mustCloseConnection(page)
      )
        this.scheduleWrite(page);
    }
  }

  /** Ends all streams. Connections that have not been sent anything yet receive the error `why`. */
  close(why: Problem): void {
    for (const page of this.#connections) {
      if (page.sent === undefined) this.refuse(page, why);
      else this.#closeGracefully(page);
    }
  }

  #enqueue(queue: Set<StreamConnection>, page: StreamConnection): void {
    queue.add(page);
    if (this.#isWriting) return;
    this.#isWriting = true;
    setImmediate(this.#writeForOneTimeSlice);
  }

  readonly #writeForOneTimeSlice = (): void => {
    const untilMs = this.#now() + liveLimits.sliceMs;
    for (const queue of [this.#awaitingFirstEvent, this.#awaitingUpdate]) {
      for (const page of queue) {
        queue.delete(page);
        this.#write(page);
        if (this.#now() < untilMs) continue;
        setTimeout(this.#writeForOneTimeSlice, liveLimits.pauseMs);
        return;
      }
    }
    this.#isWriting = false;
  };

  #write(page: StreamConnection): void {
    const { http, source, headers } = page;
    const { request, response, caller } = http;
    if (headers === undefined) {
      if (this.#mustCloseConnection(page)) return this.#closeGracefully(page);
      if (isWriteBlocked(page)) return undefined;
    } else {
      const lacking = caller.lacks(page.allow);
      if (lacking !== undefined) return this.refuse(page, lacking);
    }
    // Cork and uncork the socket, so that the event is sent at once in a single system call. Without corking, Node
    // would delay the write until the current synchronous code ends. `response.cork` would make several system calls.
    request.socket.cork();
    if (headers !== undefined) writeHead(http, headers);
    const isNew = page.sent !== source.event;
    response.write(isNew ? source.event : heartbeatComment);
    request.socket.uncork();
    if (isNew) this.counts.events++;
    page.headers = undefined;
    page.sent = source.event;
    page.writtenMs = this.#now();
    if (source.event !== endOfStreamEvent && request.method !== "HEAD") return undefined;
    this.#unregisterConnection(page);
    return void response.end();
  }

  #mustCloseConnection(page: StreamConnection): boolean {
    return this.endsStreams || !mayWatch(page);
  }

  #closeGracefully(page: StreamConnection): void {
    if (isWriteBlocked(page)) this.#destroyConnection(page);
    else if (this.#unregisterConnection(page)) page.http.response.end();
  }

  #destroyConnection(page: StreamConnection): void {
    if (this.#unregisterConnection(page)) page.http.request.socket.destroy();
  }

  #unregisterConnection(page: StreamConnection): boolean {
    if (!this.#connections.delete(page)) return false;
    this.#awaitingFirstEvent.delete(page);
    this.#awaitingUpdate.delete(page);
    page.onClosed(page);
    return true;
  }
}

/** Whether part of the last write is still waiting for the operating system, because the client is not reading. */
const isWriteBlocked = ({ http }: StreamConnection): boolean => http.response.writableLength > 0;

function mayWatch({ http: { caller }, allow }: StreamConnection): boolean {
  const { expiresMs } = caller;
  return caller.lacks(allow) === undefined && (expiresMs === undefined || Date.now() < expiresMs);
}

/**
 * Writes the stream's response headers and reconnect delay. The body uses chunked encoding, because Python's
 * `iter_lines` would otherwise wait for a full buffer. HTTP does not require it here, since closing the connection ends
 * the body.
 */
function writeHead({ response, metrics, route, startedMs, now }: NodeHttpContext, headers: string[]): void {
  recordReplyDuration(metrics, route, now() - startedMs);
  // Without `x-accel-buffering: no`, nginx would hold events back until its buffer is full.
  headers.push("cache-control", cacheControl, "content-type", eventStreamType, "x-accel-buffering", "no");
  response.writeHead(200, headers);
  const { least, most } = liveLimits.reconnectMs;
  response.write(`retry: ${least + randomInt(most - least)}\n\n`);
}
