/**
 * Serves reads of items and lists of items. They are linearizable unless the request says `consistency=stale`. There
 * are two paths:
 *
 * - With a valid lease (leased-reads.ts), the reply comes from the cache. On a miss, a catalog is asked for a state at
 *   least as new as the last invalidation. No leader is involved.
 * - Without a lease, the front-end first asks the leader for its log position, once for all waiting reads. Then a
 *   catalog is asked for a state at least as new as that position.
 *
 * If no catalog works, any order replica answers.
 *
 * The lease must be valid at `http.startedMs`, when Node finished parsing the request's headers. That suffices for
 * linearizability, because the client's read had begun by then. The path is chosen in the same turn of the event loop,
 * so the cache reflects every invalidation received by that time.
 */

import { ConcurrencyLimiter } from "../../../api/http/reads/concurrency-limiter.ts";
import { readItemRows } from "../../../api/http/reads/decoding.ts";
import type { CacheableRead, ItemRead, ItemReadResult } from "../../../api/http/reads/item-read.ts";
import {
  ageHeader,
  failRead,
  freshnessAt,
  type ReadServices,
  whenPositionReached,
} from "../../../api/http/reads/read-services.ts";
import { isPublicCaller } from "../../../api/http/request/caller.ts";
import { readDeadlineMs, recordWait, serverTiming } from "../../../api/http/request/http-context.ts";
import { listLimits } from "../../../api/http/request/limits.ts";
import type { ItemReader } from "../../../api/http/route-context.ts";
import type { QueryCallback, ReadResult, Recipient } from "../../../api/http/services/replica-client.ts";
import { DecodeError } from "../../../lib/bytes.ts";
import { pacingLimits } from "../../../lib/pacing.ts";
import type { Position } from "../../../lib/units.ts";
import { isHidden } from "../../../market/items/item-table.ts";
import { cleanName, foldName } from "../../../market/values/names.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import type { Acknowledgement, Announcement, LeaseRequest } from "../../../protocol/lease.ts";
import type { Freshness, Query } from "../../../protocol/reads/read-request.ts";
import { serviceFrames } from "../../../protocol/service.ts";
import type { Replicas } from "../backends/replicas.ts";
import {
  type CacheFill,
  LeasedReads,
  type LeasedReadsOptions,
  type LeasedReadsOwner,
} from "../cache/leased-reads.ts";
import type { RequestWatcher } from "../trace/request-watcher.ts";
import { createCachedUrlsFunction, type PreparedReply } from "./cached-replies.ts";

/** The services that routes use for reads, plus the ability to send lease messages to replicas. */
type ItemServices = ReadServices & { readonly replicas: Pick<Replicas, "send"> };

interface CacheOptions extends Pick<LeasedReadsOptions, "entries"> {
  readonly resource: string;
  readonly requestWatcher: RequestWatcher;
  sessionEnded(session: number): void;
}

export class ItemReads implements ItemReader, LeasedReadsOwner<ItemRead> {
  readonly leased: LeasedReads<PreparedReply, ItemRead>;
  readonly sessionEnded: (session: number) => void;
  readonly #services: ItemServices;
  readonly #requestWatcher: RequestWatcher;
  /** Limits concurrent searches and other lists that are not cached. */
  readonly #listLimiter: ConcurrencyLimiter;

  constructor(services: ItemServices, { entries, resource, requestWatcher, sessionEnded }: CacheOptions) {
    this.#services = services;
    const limits = { ...listLimits, assumedStepMs: pacingLimits.searchStepMs };
    this.#listLimiter = new ConcurrencyLimiter(limits, services.changeMonitor);
    this.sessionEnded = sessionEnded;
    this.leased = new LeasedReads({ entries, urlsOf: createCachedUrlsFunction(resource) }, this);
    this.#requestWatcher = requestWatcher;
    this.leased.cache.observer = requestWatcher;
  }

  /** Starts queued list queries that the concurrency limiter now allows. Call this every few milliseconds. */
  tick(nowMs: number): void {
    this.#listLimiter.tick(nowMs);
  }

  /** Starts a read. Uncached lists are queued by the concurrency limiter. */
  read(read: ItemRead): void {
    const { http, query, cacheable, consistency } = read;
    if (!isList(query)) return this.#readNow(read);
    return whenPositionReached(this.#services, this.leased, http, consistency, () => {
      if (cacheable !== undefined) this.#readNow(read);
      else this.#listLimiter.run(http, () => this.#readNow(read));
    });
  }

  /**
   * Runs a read without queueing it. If it is a list with a minimum log position (`atLeast`), the caller must already
   * have waited for that position to be reached.
   */
  #readNow(read: ItemRead): void {
    const { http, cacheable } = read;
    const { stale, atLeast } = read.consistency;
    if (stale)
      return this.#queryAndAnswer(read, freshnessAt(atLeast), atLeast === undefined ? "catalog" : "replica");
    if (cacheable === undefined || atLeast !== undefined) return this.#readBypassingCache(read);
    if (!this.leased.use(http.startedMs)) return this.#readAfterBarrier(read, cacheable);
    return this.#readUnderLease(read, cacheable, http.startedMs);
  }

  #readUnderLease(read: ItemRead, cacheable: CacheableRead, nowMs: number): void {
    const { http } = read;
    const slot = this.leased.read(cacheable, read, readDeadlineMs(http), nowMs);
    if (slot?.content === undefined) return undefined;
    if (isRenamed(read, slot.content)) return this.leaseLost(read);
    http.metrics.cache.hits++;
    return this.#answerClient(read, slot.content, "hit");
  }

  #readBypassingCache(read: ItemRead): void {
    const leaseLost = (): void => this.leaseLost(read);
    let isWaiting = false;
    const ask = (at: Position): void => {
      if (isWaiting) recordWait(read.http, "await leader", read.http.startedMs);
      const onAnswer = this.leased.whileHeld(this.#createAnswerHandler(read), leaseLost);
      this.#sendQuery(read.query, freshnessAt(at), "catalog", readDeadlineMs(read.http), onAnswer);
    };
    this.leased.whenCurrent(read.http.startedMs, ask, leaseLost);
    isWaiting = true;
  }

  leaseLost(read: ItemRead): void {
    this.#readAfterBarrier(read, undefined);
  }

  /**
   * Serves a read without a lease. It first asks the leader for a barrier: a log position that includes every write
   * acknowledged so far. Then it reads at that position. If the front-end has obtained a lease meanwhile, a `cacheable`
   * read uses the cache instead.
   */
  #readAfterBarrier(read: ItemRead, cacheable: CacheableRead | undefined): void {
    const { now, barriers } = this.#services;
    barriers.getPosition(readDeadlineMs(read.http), (at) => {
      const nowMs = now();
      recordWait(read.http, "await leader", read.http.startedMs, nowMs);
      if (at === undefined) this.fail(read);
      else if (cacheable !== undefined && this.leased.holds(nowMs))
        this.#readUnderLease(read, cacheable, nowMs);
      else this.#queryAndAnswer(read, freshnessAt(at), "catalog");
    });
  }

  /** Sends a query to a catalog or replica. `recipient` is ignored for list queries, which have their own routing. */
  #sendQuery(
    query: Query,
    freshness: Freshness,
    recipient: Recipient,
    deadlineMs: number,
    onAnswer: QueryCallback,
  ): void {
    const { replicas } = this.#services;
    if (isList(query)) replicas.askList(query, freshness, deadlineMs, onAnswer);
    else replicas.ask(query, freshness, recipient, deadlineMs, onAnswer);
  }

  /** Sends the read's query, and answers the client with the result. */
  #queryAndAnswer(read: ItemRead, freshness: Freshness, recipient: Recipient): void {
    const onAnswer = this.#createAnswerHandler(read);
    this.#sendQuery(read.query, freshness, recipient, readDeadlineMs(read.http), onAnswer);
  }

  /**
   * Returns the callback that answers the client when the result of this read's query arrives. Call this just before
   * sending the query, because it starts measuring the query's duration.
   */
  #createAnswerHandler(read: ItemRead): QueryCallback {
    const { stale, atLeast } = read.consistency;
    const { now } = this.#services;
    const askedMs = now();
    return (found, catalogUntilMs) => {
      const content = decodeContent(found, read.limit);
      if (content === undefined) return this.fail(read, catalogUntilMs);
      recordQueryWaits(read, askedMs, catalogUntilMs);
      if (!stale && atLeast !== undefined && content.position < atLeast) {
        // The answer is older than the client's `atLeast` position, so ask the leader, which has the newest state. Do
        // not make a catalog wait for that position. If the client made it up, the catalog would never answer, and
        // would appear to have stopped.
        return this.#queryAndAnswer(read, freshnessAt(atLeast), "leader");
      }
      read.http.metrics.cache.bypasses++;
      return this.#answerClient(read, content, "bypass");
    };
  }

  #answerClient(
    { http, query, consistency, show }: ItemRead,
    content: ItemReadResult,
    cache: "hit" | "miss" | "bypass",
  ): void {
    http.metrics.reads.answered++;
    const watched = http.logged?.watched;
    if (watched !== undefined)
      this.#requestWatcher.itemsRead(
        watched,
        cache,
        isList(query) ? (query.topic ?? "") : content.rows[0]?.id,
        content,
      );
    const timing = serverTiming(http, this.#services.now());
    const hides = content.rows.some(isHidden) && isPublicCaller(http.caller);
    // Report a hidden item as a cache miss, so that the header does not reveal that the item exists.
    const headers = ["x-cache", hides && cache === "hit" ? "miss" : cache, "server-timing", timing];
    if (consistency.stale) headers.push(...ageHeader(this.#services));
    show(hides ? { ...content, rows: content.rows.filter((row) => !isHidden(row)) } : content, headers);
  }

  // The following methods are the callbacks that `LeasedReads` needs from its owner.

  request(fill: CacheFill): void {
    const { cacheable, key, minPosition, deadlineMs } = fill;
    const limit = cacheable.kind === "page" ? requestLimits.pageDefault : 1;
    // Query by id: some readers may have asked by name, but the item may have been renamed since.
    const query: Query = typeof key === "number" ? { kind: "item", item: key } : cacheFillQuery(cacheable);
    this.#sendQuery(query, freshnessAt(minPosition), "catalog", deadlineMs, (found, catalogUntilMs) => {
      this.leased.completeFill(this.#services.now(), fill, decodeContent(found, limit), catalogUntilMs);
    });
  }

  show(read: ItemRead, content: ItemReadResult, catalogUntilMs: number): void {
    if (isRenamed(read, content)) return this.leaseLost(read);
    recordQueryWaits(read, read.http.startedMs, catalogUntilMs);
    const { isDisabled: isOff } = this.leased.cache;
    read.http.metrics.cache[isOff ? "bypasses" : "misses"]++;
    this.#answerClient(read, content, isOff ? "bypass" : "miss");
  }

  fail({ http, consistency }: ItemRead, catalogUntilMs = 0): void {
    // `failRead` counts the remaining time for the replicas.
    recordCatalogWait(http, http.startedMs, catalogUntilMs);
    failRead(http, consistency);
  }

  sendRequest(link: number, request: LeaseRequest): void {
    this.#services.replicas.send(link, serviceFrames.leaseRequest, request);
  }

  sendAcknowledgement(link: number, acknowledgement: Acknowledgement): void {
    this.#services.replicas.send(link, serviceFrames.acknowledgement, acknowledgement);
  }

  sendAnnouncement(link: number, announcement: Announcement): boolean {
    return this.#services.replicas.send(link, serviceFrames.announcement, announcement);
  }

  sendEnd(link: number, session: number): void {
    this.#services.replicas.send(link, serviceFrames.leaseEnd, { session });
  }
}

function recordCatalogWait(http: ItemRead["http"], sinceMs: number, untilMs: number): void {
  if (untilMs > sinceMs) recordWait(http, "read catalog", sinceMs, Math.min(untilMs, http.now()));
}

/** Divides the time of an answered query between the catalogs and the replicas that it fell back to. */
function recordQueryWaits({ http }: ItemRead, sinceMs: number, catalogUntilMs: number): void {
  recordCatalogWait(http, sinceMs, catalogUntilMs);
  if (Number.isFinite(catalogUntilMs)) recordWait(http, "read replica", sinceMs);
}

function isList(query: Query): query is Extract<Query, { kind: "items" | "ranked-items" }> {
  return query.kind === "items" || query.kind === "ranked-items";
}

/** Whether a read by name found an item that has since been renamed. If so, the name must be looked up again. */
function isRenamed({ cacheable }: ItemRead, { rows: [row] }: ItemReadResult): boolean {
  if (cacheable?.kind !== "name" || row === undefined || row.name === cacheable.name) return false;
  return foldName(cleanName(row.name)) !== foldName(cleanName(cacheable.name));
}

function cacheFillQuery(cacheable: CacheableRead): Query {
  if (cacheable.kind !== "page")
    return { kind: "item", item: cacheable.kind === "id" ? cacheable.id : cacheable.name };
  const { topic, product } = cacheable;
  const limit = requestLimits.pageDefault + 1;
  return {
    kind: "items",
    ...(topic !== undefined && { topic }),
    ...(product !== undefined && { product }),
    ...(cacheable.isPublic && { isPublic: true }),
    after: 0,
    limit,
  };
}

/**
 * Decodes the item rows of an answer, up to `limit`. Returns undefined if the read failed or the rows cannot be
 * decoded.
 */
function decodeContent(found: ReadResult, limit: number): ItemReadResult | undefined {
  if (found.kind === "failed") return undefined;
  try {
    const rows = readItemRows(found.rows);
    return {
      position: found.position,
      rows: rows.length > limit ? rows.slice(0, limit) : rows,
      more: found.more || rows.length > limit,
      from: found.from,
    };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return undefined;
  }
}
