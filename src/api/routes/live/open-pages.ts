/**
 * The connections of pages that watch live stock. A write costs a system call, so ten thousand of them are spread over
 * short slices of time. Each page gets the event that is the newest when its turn comes, and no page has a queue.
 */

import { randomInt } from "node:crypto";
import { clientEndedEvent } from "../../http/request/abandoned-request.ts";
import { type AccessRule, allowStaff, isPublicCaller, visitors } from "../../http/request/caller.ts";
import { cacheControl, type NodeHttpContext, respondProblem } from "../../http/request/http-context.ts";
import { httpLimits } from "../../http/request/limits.ts";
import { countDuration } from "../../http/request/metrics.ts";
import type { Problem } from "../../http/request/problem.ts";
import { liveLimits } from "./limits.ts";

export const eventStreamType = "text/event-stream";

/** The source of a stream's events. All pages of a stream are sent the same bytes. */
export interface PageEventSource {
  readonly event: Uint8Array;
}

export interface Page {
  readonly http: NodeHttpContext;
  readonly source: PageEventSource;
  /** Who may see the events. A stream that may include hidden items ends for anonymous callers once the market requires keys. */
  readonly allow: AccessRule;
  readonly onClosed: (page: Page) => void;
  /** The reply's own headers, from `begin` until they are sent. */
  headers: string[] | undefined;
  sent: Uint8Array | undefined;
  writtenMs: number;
}

export const eventOf = (json: string): Uint8Array => Buffer.from(`data: ${json}\n\n`);

/** A page is closed after this event. */
export const lastEvent = eventOf('{"items":[]}');

const heartbeat = Buffer.from(":\n\n");

export class OpenPages {
  readonly counts = { events: 0, dropped: 0 };
  /** While set, a stream ends once it was sent an event. A browser then reconnects, which it would not after a 503. */
  endsStreams = false;
  readonly #now: () => number;
  readonly #pages = new Set<Page>();
  /** Pages that wait for their turn. Those that have nothing to show yet go first. */
  readonly #beginning = new Set<Page>();
  readonly #due = new Set<Page>();
  #isWriting = false;
  #checkAtMs = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  get size(): number {
    return this.#pages.size;
  }

  /** Nothing is sent until `begin` or `refuse`. `onClosed` is called once, whoever closes the page. */
  add(http: NodeHttpContext, source: PageEventSource, onClosed: Page["onClosed"]): Page {
    const allow = isPublicCaller(http.caller) ? visitors : allowStaff;
    const page: Page = {
      http,
      source,
      allow,
      onClosed,
      headers: undefined,
      sent: undefined,
      writtenMs: 0,
    };
    this.#pages.add(page);
    const { socket } = http.request;
    const drop = (): void => this.#drop(page);
    // Further requests would pile up behind a reply that never ends.
    socket.on("close", drop).on(clientEndedEvent, drop).on("data", drop);
    return page;
  }

  begin(page: Page, headers: string[]): void {
    page.headers = headers;
    this.#enqueue(this.#beginning, page);
  }

  /** Answers a page with an error. Nothing may have been sent to it yet. */
  refuse(page: Page, why: Problem, headers?: string[]): void {
    if (this.#remove(page)) respondProblem(page.http, why, headers);
  }

  /** The page's source has a new event. */
  update(page: Page): void {
    if (page.sent !== undefined) this.#enqueue(this.#due, page);
  }

  tick(nowMs: number): void {
    if (nowMs < this.#checkAtMs) return;
    this.#checkAtMs = nowMs + liveLimits.checkMs;
    for (const page of this.#pages) {
      if (page.sent === undefined) continue;
      const silentMs = nowMs - page.writtenMs;
      if (isBlocked(page) && silentMs >= httpLimits.unreadReplyMs) {
        this.counts.dropped++;
        this.#drop(page);
      } else if (page.sent !== page.source.event || silentMs >= liveLimits.heartbeatMs || this.#mustEnd(page))
        this.update(page);
    }
  }

  /** Ends all streams. Pages that have not been sent anything yet receive the error `why`. */
  close(why: Problem): void {
    for (const page of this.#pages) {
      if (page.sent === undefined) this.refuse(page, why);
      else this.#end(page);
    }
  }

  #enqueue(queue: Set<Page>, page: Page): void {
    queue.add(page);
    if (this.#isWriting) return;
    this.#isWriting = true;
    setImmediate(this.#writeSlice);
  }

  readonly #writeSlice = (): void => {
    const untilMs = this.#now() + liveLimits.sliceMs;
    for (const queue of [this.#beginning, this.#due]) {
      for (const page of queue) {
        queue.delete(page);
        this.#write(page);
        if (this.#now() < untilMs) continue;
        setTimeout(this.#writeSlice, liveLimits.pauseMs);
        return;
      }
    }
    this.#isWriting = false;
  };

  #write(page: Page): void {
    const { http, source, headers } = page;
    const { request, response, caller } = http;
    if (headers === undefined) {
      if (this.#mustEnd(page)) return this.#end(page);
      if (isBlocked(page)) return undefined;
    } else {
      const lacking = caller.lacks(page.allow);
      if (lacking !== undefined) return this.refuse(page, lacking);
    }
    // Without this, Node would put off the system call until the slice has ended. `response.cork` would make
    // several for one chunk.
    request.socket.cork();
    if (headers !== undefined) writeHead(http, headers);
    const isNew = page.sent !== source.event;
    response.write(isNew ? source.event : heartbeat);
    request.socket.uncork();
    if (isNew) this.counts.events++;
    page.headers = undefined;
    page.sent = source.event;
    page.writtenMs = this.#now();
    if (source.event !== lastEvent && request.method !== "HEAD") return undefined;
    this.#remove(page);
    return void response.end();
  }

  #mustEnd(page: Page): boolean {
    return this.endsStreams || !mayWatch(page);
  }

  #end(page: Page): void {
    if (isBlocked(page)) this.#drop(page);
    else if (this.#remove(page)) page.http.response.end();
  }

  #drop(page: Page): void {
    if (this.#remove(page)) page.http.request.socket.destroy();
  }

  #remove(page: Page): boolean {
    if (!this.#pages.delete(page)) return false;
    this.#beginning.delete(page);
    this.#due.delete(page);
    page.onClosed(page);
    return true;
  }
}

/** Whether the operating system has not taken all of the last write. */
const isBlocked = ({ http }: Page): boolean => http.response.writableLength > 0;

function mayWatch({ http: { caller }, allow }: Page): boolean {
  const { expiresMs } = caller;
  return caller.lacks(allow) === undefined && (expiresMs === undefined || Date.now() < expiresMs);
}

/** The body is chunked although it ends with the connection: Python's `iter_lines` would wait for a full buffer otherwise. */
function writeHead({ response, metrics, route, startedMs, now }: NodeHttpContext, headers: string[]): void {
  countDuration(metrics, route, now() - startedMs);
  // nginx would collect events until its buffer is full.
  headers.push("cache-control", cacheControl, "content-type", eventStreamType, "x-accel-buffering", "no");
  response.writeHead(200, headers);
  const { least, most } = liveLimits.reconnectMs;
  response.write(`retry: ${least + randomInt(most - least)}\n\n`);
}
