/**
 * A front-end's part of `watch --requests`: chooses the requests to trace, and reports what they and the log do to the cache.
 * While nobody watches, the overhead per request is one flag check.
 */

import type { ItemReadResult } from "../../../api/http/reads/item-read.ts";
import type { LoggedRequest } from "../../../api/http/request/access-log.ts";
import type { Position } from "../../../lib/units.ts";
import type { ProcessHost, RequestRecord } from "../../../protocol/process.ts";
import { excerpt, type ReadSummary, type TracedRequest, traceId } from "../../../protocol/request-events.ts";
import {
  type CachedValue,
  type CacheKey,
  type CacheObserver,
  type CacheSlot,
  publicPagePrefix,
} from "../cache/reply-cache.ts";

/** After a quiet time, `burst` requests in a row are traced. Under load, `perSecond` of them are. */
export const traceLimits = { burst: 60, perSecond: 5 } as const;

const reportSkippedEveryMs = 1_000;

/** A token bucket with the size and rate of `traceLimits`. */
function createSampler(now: () => number): () => boolean {
  const { burst, perSecond } = traceLimits;
  let tokens = 0;
  let filledMs = Number.NEGATIVE_INFINITY;
  return () => {
    const nowMs = now();
    tokens = Math.min(burst, tokens + ((nowMs - filledMs) * perSecond) / 1_000);
    filledMs = nowMs;
    if (tokens < 1) return false;
    tokens--;
    return true;
  };
}

/** The topic is taken from a row, so that it is the market's text and not the client's. */
function summaryOf({ key, content: { rows } }: CachedValue): ReadSummary {
  const [row] = rows;
  if (typeof key === "number" && row !== undefined) return { name: row.name, quantity: row.quantity };
  return {
    listed: rows.length,
    topic: row?.topic && `${key}`.replace(publicPagePrefix, "") === row.topic ? row.topic : undefined,
  };
}

export interface RequestTracerHost {
  readonly name: string;
  readonly process: Pick<ProcessHost, "emit" | "tracesRequests">;
  /** Monotonic milliseconds. */
  now(): number;
  /** Whether a traced request waits for the leader. */
  hasTracedCommands(): boolean;
  cachedAt(url: string): Pick<CacheSlot<unknown>, "key" | "content"> | undefined;
}

export class RequestTracer implements CacheObserver {
  readonly #host: RequestTracerHost;
  readonly #samplesRequest: () => boolean;
  readonly #samplesCacheChange: () => boolean;
  /** The values that were evicted, keyed by the content that took their place. */
  readonly #evicted = new WeakMap<ItemReadResult, readonly CachedValue[]>();
  #traced = 0;
  #skipped = 0;
  #reportedMs = 0;
  /** The position of the last invalidation that was reported. */
  #invalidatedAt: Position | undefined;

  constructor(host: RequestTracerHost) {
    this.#host = host;
    this.#samplesRequest = createSampler(host.now);
    this.#samplesCacheChange = createSampler(host.now);
  }

  get isActive(): boolean {
    return this.#host.process.tracesRequests === true;
  }

  /** Call this once for each request. Returns `undefined` if it is not traced. */
  begin(): TracedRequest | undefined {
    if (!this.isActive) return undefined;
    if (!this.#samplesRequest()) {
      this.#skipped++;
      return undefined;
    }
    const number = ++this.#traced;
    const request = traceId(this.#host.name, number);
    const trace: TracedRequest = { number, step: (step) => this.#host.process.emit({ ...step, request }) };
    trace.step({ kind: "request-received" });
    return trace;
  }

  end(trace: TracedRequest, logged: LoggedRequest, record: RequestRecord, url: string): void {
    const { method, route = "(no route)", status, reason, cache } = record;
    // A prepared reply is sent without a route, and so without a call of `itemsRead`.
    const slot = cache === "hit" && logged.route === undefined ? this.#host.cachedAt(url) : undefined;
    if (slot?.content !== undefined) this.itemsRead(trace, "hit", slot.key, slot.content);
    trace.step({
      kind: "request-answered",
      route: logged.dialectRoute ?? `${method} ${route}`,
      status,
      reason,
    });
  }

  /** Reports the result of a read of items. `key` is undefined if the item does not exist. */
  itemsRead(
    trace: TracedRequest,
    cache: "hit" | "miss" | "bypass",
    key: CacheKey | undefined,
    content: ItemReadResult,
  ): void {
    const found = key === undefined ? undefined : summaryOf({ key, content });
    if (cache === "hit") return trace.step({ kind: "items-read", cache, found });
    trace.step({ kind: "items-read", cache, found, from: content.from });
    const evicted = this.#evicted.get(content);
    this.#evicted.delete(content);
    return evicted && trace.step({ kind: "cache-evicted", replies: excerpt(evicted, summaryOf) });
  }

  evicted(values: readonly CachedValue[], by: ItemReadResult): void {
    this.#evicted.set(by, values);
  }

  invalidated(position: Position, values: readonly CachedValue[]): void {
    // The entry may also hold a request that another front-end traces.
    if (!this.#host.hasTracedCommands() && !this.#samplesCacheChange()) return;
    this.#invalidatedAt = position;
    this.#host.process.emit({ kind: "cache-invalidated", position, replies: excerpt(values, summaryOf) });
  }

  refilled(position: Position, values: readonly CachedValue[]): void {
    if (position === this.#invalidatedAt)
      this.#host.process.emit({ kind: "cache-refilled", position, replies: excerpt(values, summaryOf) });
  }

  emptied(): void {
    if (this.#samplesCacheChange()) this.#host.process.emit({ kind: "cache-emptied" });
  }

  tick(nowMs: number): void {
    if (this.#skipped === 0 || nowMs - this.#reportedMs < reportSkippedEveryMs) return;
    this.#host.process.emit({
      kind: "requests-skipped",
      skipped: this.#skipped,
      perSecond: traceLimits.perSecond,
    });
    this.#skipped = 0;
    this.#reportedMs = nowMs;
  }
}
