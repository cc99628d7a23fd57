/**
 * The fast path for cache hits: the URL matches a cached one exactly, the lease is valid, and the reply was already
 * rendered for an earlier request. No parsing, routing or rendering is repeated, so a hit costs little more than
 * `node:http` itself.
 */

import type { AnswerFromCache } from "../../../api/dialects/dialect-handler.ts";
import { nextLink } from "../../../api/http/pages/next-link.ts";
import { renderItemPage } from "../../../api/http/pages/render-item-page.ts";
import type { ItemReadResult } from "../../../api/http/reads/item-read.ts";
import type { Gate, Peer, RequestHead } from "../../../api/http/request/caller.ts";
import { allowStaff, allowVisitors, callerAudience } from "../../../api/http/request/caller.ts";
import { cacheControl, jsonType } from "../../../api/http/request/http-context.ts";
import type { Metrics } from "../../../api/http/request/metrics.ts";
import { present } from "../../../lib/assert.ts";
import type { Renderer } from "../../../market/changes/renderer.ts";
import { isHidden } from "../../../market/items/item-table.ts";
import { itemNameInUrl } from "../../../market/values/names.ts";
import type { LeasedReads } from "../cache/leased-reads.ts";
import {
  type CachedUrlsFunction,
  type CacheKey,
  type CacheSlot,
  productPagePrefix,
  publicPagePrefix,
} from "../cache/reply-cache.ts";

/** A complete reply, except for its `Server-Timing` value and the headers that Node adds. */
export interface PreparedReply {
  /**
   * The renderer that produced this reply. Staff and the public have different renderers, so a reply is reused only for
   * the same audience.
   */
  readonly renderer: Renderer;
  /**
   * The reply's header names and values, alternating in one flat list. The `Server-Timing` value is filled in at index
   * `timingValueIndex`.
   */
  readonly headers: string[];
  /** The headers as text, split into the parts before and after the `Server-Timing` value. */
  readonly beforeTiming: string;
  readonly afterTiming: string;
  /**
   * The UTF-8 body as a latin1 string, one character per byte. Node sends such a string in the same write as the
   * headers.
   */
  readonly body: string;
}

const timingValueIndex = 5;

/**
 * Formats headers as text, with `before` as a prefix. Uses `join` to get one flat string. With `+`, V8 would keep a
 * tree of the parts and walk it for every reply.
 */
function headerLines(before: string, headers: readonly string[]): string {
  return [before, ...headers.map((text, i) => text + (i % 2 === 0 ? ": " : "\r\n"))].join("");
}

/**
 * Precomputed `Server-Timing` values, indexed by microseconds. Formatting one would take longer than the duration that
 * it reports.
 */
const precomputedTimings: readonly string[] = Array.from(
  { length: 1_000 },
  (_, us) => `frontend;dur=${us === 0 ? "0" : (us / 1_000).toFixed(3)}`,
);

function formatServerTiming(ms: number): string {
  return precomputedTimings[Math.round(ms * 1_000)] ?? `frontend;dur=${ms.toFixed(3)}`;
}

function queryStringForPage(pageKey: string): string {
  const key = pageKey.startsWith(publicPagePrefix) ? pageKey.slice(publicPagePrefix.length) : pageKey;
  if (key.startsWith(productPagePrefix))
    return `?product=${encodeURIComponent(key.slice(productPagePrefix.length))}`;
  return key === "" ? "" : `?topic=${encodeURIComponent(key)}`;
}

/**
 * Creates a function that returns the fast-path URLs of a cached item or list. It covers only the most common spellings
 * of each URL.
 */
export function createCachedUrlsFunction(resource: string): CachedUrlsFunction {
  return (key: CacheKey, { rows }: ItemReadResult) => {
    const prefix = typeof key === "string" && key.startsWith(publicPagePrefix) ? publicPagePrefix : "";
    const endings =
      typeof key === "number"
        ? [...rows.map(({ name }) => `/${itemNameInUrl(name)}`), `/${key}`]
        : [queryStringForPage(key)];
    return [`/${resource}`, `/api/${resource}`, "/api/-/items"].flatMap((path) =>
      endings.map((ending) => [prefix, path, ending].join("")),
    );
  };
}

export interface CacheContext {
  readonly leased: Pick<LeasedReads<PreparedReply, unknown>, "use" | "isAnnounced" | "cache">;
  readonly renderer: Renderer;
  readonly metrics: Metrics;
  readonly gate: Gate;
  now(): number;
}

export function prepareReply(
  renderer: Renderer,
  slot: CacheSlot<PreparedReply>,
  content: ItemReadResult,
): PreparedReply {
  const single = typeof slot.key === "number";
  const row = single ? present(content.rows[0], "the row of a cached item") : undefined;
  const text = row === undefined ? renderItemPage(renderer, content) : `{"data":${renderer.item(row)}}`;
  const body = Buffer.from(`${text}\n`).toString("latin1");
  const headers = [
    "x-cache",
    "hit",
    "bazaar-position",
    String(row?.changed ?? content.position),
    "server-timing",
    "",
    "cache-control",
    cacheControl,
    "content-type",
    jsonType,
    "content-length",
    String(body.length),
    ...(typeof slot.key === "number" ? [] : nextLink(queryStringForPage(slot.key), text)),
  ];
  slot.reply = {
    renderer,
    headers,
    beforeTiming: headerLines("HTTP/1.1 200 OK\r\n", headers.slice(0, timingValueIndex)),
    afterTiming: headerLines("\r\n", headers.slice(timingValueIndex + 1)),
    body,
  };
  return slot.reply;
}

/**
 * Returns the cached reply to a `GET` of this URL and its `Server-Timing` value, or undefined on a miss. The caller
 * must send the reply at once.
 */
export type FindCachedReply = (
  url: string,
  request: RequestHead,
  peer: Peer,
) => { readonly reply: PreparedReply; readonly timing: string } | undefined;

/**
 * Creates the function that looks up cached replies. It reads the clock after the request was parsed, and then reads
 * the cache in the same turn of the event loop. If the lease is valid at that time, no client can have seen a newer
 * value than the cached one.
 */
export function createReplyFinder({ leased, renderer, metrics, gate, now }: CacheContext): FindCachedReply {
  const isUsable = (
    slot: CacheSlot<PreparedReply> | undefined,
  ): slot is CacheSlot<PreparedReply> & { content: ItemReadResult } =>
    slot?.content !== undefined && !leased.isAnnounced(slot);
  const publicSlot = (
    url: string,
    full: CacheSlot<PreparedReply> | undefined,
  ): CacheSlot<PreparedReply> | undefined => {
    if (typeof full?.key !== "number") return leased.cache.byUrl(publicPagePrefix + url);
    return full.content?.rows.some(isHidden) ? undefined : full;
  };
  return (url, request, peer) => {
    const full = leased.cache.byUrl(url);
    const visible = publicSlot(url, full);
    if (full === undefined && visible === undefined) return undefined;
    const startedMs = now();
    if (!leased.use(startedMs)) return undefined;
    // A successful access check counts against the caller's rate limit. On a cache miss the normal route checks again,
    // which would count the request twice. So on a miss, use a stricter rule that rate-limited callers do not pass.
    const caller = gate.pass(request, peer, isUsable(visible) || gate.isOpen ? allowVisitors : allowStaff);
    if (caller === undefined) return undefined;
    const audience = callerAudience(caller);
    const slot = audience === "staff" ? full : visible;
    if (!isUsable(slot)) return undefined;
    const audienceRenderer = renderer.for(audience);
    const reply =
      slot.reply?.renderer === audienceRenderer
        ? slot.reply
        : prepareReply(audienceRenderer, slot, slot.content);
    leased.cache.touch(slot);
    metrics.cache.hits++;
    metrics.reads.answered++;
    const tookMs = now() - startedMs;
    metrics.cachedReplies.add(tookMs);
    return { reply, timing: formatServerTiming(tookMs) };
  };
}

export function createCacheResponder(find: FindCachedReply): AnswerFromCache {
  return (url, request, response) => {
    const found = find(url, request, request.socket);
    if (found === undefined) return false;
    const { headers, body } = found.reply;
    headers[timingValueIndex] = found.timing;
    response.writeHead(200, headers);
    response.end(body, "latin1");
    return true;
  };
}
