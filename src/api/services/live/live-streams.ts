/**
 * Manages a front-end's live stock streams. There is one stream for each watched item or product, shared by all the
 * browser pages that watch it.
 *
 * Streams are updated in *rounds*. A round finds a position that includes every acknowledged change, and rereads the
 * streams whose data may be older than that. While the front-end has a lease, the cache's invalidations show which
 * streams those are, so an unchanged stream costs no message. Without a lease, one read barrier from the leader serves
 * all streams. A stream never goes back to an older state than it has shown.
 *
 * Each event carries the full state. So a browser page needs no event queue and no `Last-Event-ID`, a slow page can
 * skip events, and any front-end can take over the stream.
 */

import { type Position, position } from "../../../lib/units.ts";
import { foldName } from "../../../market/values/names.ts";
import type { BackgroundHooks, FeatureSample } from "../../http/feature-api.ts";
import { uncachedHeaders } from "../../http/reads/read-services.ts";
import { addPositionHeader, type NodeHttpContext, respondProblem } from "../../http/request/http-context.ts";
import { itemNotFound, type Problem, problem } from "../../http/request/problem.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { liveLimits } from "./limits.ts";
import { readStock, type StockSnapshot, type WatchTarget } from "./read-stock.ts";
import {
  encodeEvent,
  endOfStreamEvent,
  type StreamConnection,
  StreamConnections,
} from "./stream-connections.ts";

interface StockStream {
  readonly key: string;
  readonly subject: WatchTarget;
  readonly pages: Set<StreamConnection>;
  /**
   * The browser pages that have connected but have not had their first event. Each maps to the number of the last
   * update round that began before it connected.
   */
  readonly joining: Map<StreamConnection, number>;
  stock: StockSnapshot | undefined;
  /** The position of the newest state that was read for this stream. */
  atLeast: Position;
  isStale: boolean;
  event: Uint8Array;
}

const retryLaterHeaders = ["retry-after", "5"];
const limitReachedProblem = (what: string): Problem => ({
  ...problem("unavailable", `${what}, which is its limit. Try again later, or read the item instead.`),
  headers: retryLaterHeaders,
});
const stoppingProblem = problem("unavailable", "The front-end is stopping. Try again shortly.");
const stockUnavailableProblem = problem(
  "unavailable",
  "No replica could report the stock in time. Try again shortly.",
);

function targetNotFoundProblem({ kind, name }: WatchTarget): Problem {
  if (kind === "item") return itemNotFound(name);
  const message = `No item has the product ${JSON.stringify(name)}, or all of its variants are retired.`;
  return problem({ reason: "product-not-found", status: 404 }, message, { product: name });
}

/** The position of the command that bootstraps a market. */
const bootstrapPosition = position(1);

export class LiveStreams implements BackgroundHooks {
  readonly #context: RouteContext;
  readonly #connections: StreamConnections;
  readonly #connectionsMax: number;
  readonly #streams = new Map<string, StockStream>();
  readonly #refusalCounts = { pages: 0, streams: 0 };
  #readCount = 0;
  #roundNumber = 0;
  #isInRound = false;
  #hasNewConnections = false;
  #updateAtMs = 0;
  #isStopped = false;

  constructor(context: RouteContext) {
    this.#context = context;
    this.#connections = new StreamConnections(context.now);
    this.#connectionsMax = Math.floor(context.connectionsMax * liveLimits.connectionShare);
  }

  /** Subscribes the request to the stock events of an item or product, or answers it with an error. */
  watch(http: NodeHttpContext, subject: WatchTarget): void {
    // Close the connection after a refusal too. Otherwise a refused browser would still occupy one of the limited
    // connections.
    http.response.setHeader("Connection", "close");
    const key = `${subject.isPublic} ${subject.kind} ${foldName(subject.name)}`;
    const refusal = this.#checkCapacity(key);
    if (refusal !== undefined) return respondProblem(http, refusal);
    const stream = this.#streams.get(key) ?? this.#openStream(key, subject);
    const page = this.#connections.add(http, stream, (closed) => this.#unsubscribe(stream, closed));
    stream.pages.add(page);
    stream.joining.set(page, this.#roundNumber);
    this.#hasNewConnections = true;
    // Wake the front-end's timer, which may be idle, so that the first event is sent promptly.
    return this.#context.replicas.requestFlush();
  }

  tick(nowMs: number): void {
    this.#connections.tick(nowMs);
    const isUpdate = nowMs >= this.#updateAtMs;
    if (this.#streams.size === 0 || this.#isInRound || !(isUpdate || this.#hasNewConnections)) return;
    void this.#runRound(isUpdate);
  }

  setDraining(isDraining: boolean): void {
    this.#connections.endsStreams = isDraining;
  }

  stop(): void {
    this.#isStopped = true;
    this.#connections.close(stoppingProblem);
  }

  samples(): readonly FeatureSample[] {
    const { events, dropped } = this.#connections.counts;
    return [
      { name: "bazaar_live_pages", value: this.#connections.size },
      { name: "bazaar_live_pages_max", value: this.#connectionsMax },
      { name: "bazaar_live_streams", value: this.#streams.size },
      { name: "bazaar_live_reads_total", value: this.#readCount },
      { name: "bazaar_live_events_total", value: events },
      { name: "bazaar_live_slow_pages_total", value: dropped },
      ...Object.entries(this.#refusalCounts).map(([limit, value]) => {
        return { name: "bazaar_live_refusals_total", labels: { limit }, value };
      }),
    ];
  }

  #checkCapacity(key: string): Problem | undefined {
    if (this.#isStopped) return stoppingProblem;
    if (this.#connections.size >= this.#connectionsMax) {
      this.#refusalCounts.pages++;
      return limitReachedProblem(
        `This front-end already streams live stock to ${this.#connectionsMax} clients`,
      );
    }
    if (this.#streams.size < liveLimits.streams || this.#streams.has(key)) return undefined;
    this.#refusalCounts.streams++;
    return limitReachedProblem(
      `This front-end already streams live stock for ${liveLimits.streams} different items and products`,
    );
  }

  #openStream(key: string, subject: WatchTarget): StockStream {
    const stream: StockStream = {
      ...{ key, subject, pages: new Set(), joining: new Map() },
      ...{ stock: undefined, atLeast: bootstrapPosition, isStale: false, event: endOfStreamEvent },
    };
    this.#streams.set(key, stream);
    return stream;
  }

  #unsubscribe(stream: StockStream, page: StreamConnection): void {
    stream.pages.delete(page);
    stream.joining.delete(page);
    if (stream.pages.size === 0) this.#streams.delete(stream.key);
  }

  /**
   * Runs one round of sending current stock to live streams. If `isUpdate` is false, the round only serves new
   * subscribers, and does not reread the stock of existing streams.
   */
  async #runRound(isUpdate: boolean): Promise<void> {
    const { lease, barriers, now } = this.#context;
    this.#isInRound = true;
    this.#hasNewConnections = false;
    this.#roundNumber++;
    const startedMs = now();
    const [at, outdated] = await new Promise<[Position | undefined, StockStream[]]>((resolve) => {
      const begin = (isLeased: boolean) => (current: Position | undefined) =>
        resolve([
          current,
          current === undefined ? [] : this.#publishUnchangedStreams(current, isLeased, isUpdate),
        ]);
      lease.whenCurrent(startedMs, begin(true), () =>
        barriers.getPosition(startedMs + liveLimits.staleAfterMs, begin(false)),
      );
    });
    if (at === undefined) for (const stream of this.#streams.values()) this.#reportFailedRead(stream);
    else await this.#readStreams(outdated, at);
    this.#isInRound = false;
    if (!isUpdate) return;
    const items = outdated.reduce((sum, { stock }) => sum + (stock?.dependencies.length ?? 0), 0);
    this.#updateAtMs = startedMs + Math.max(liveLimits.updateMs, (items * 1_000) / liveLimits.itemsPerSecond);
  }

  async #readStreams(outdated: StockStream[], at: Position): Promise<void> {
    // Read the most outdated streams first. If this round runs out of time, the streams that it missed come first in
    // the next round.
    const queue = outdated.sort((a, b) => (a.stock?.oldest ?? 0) - (b.stock?.oldest ?? 0)).values();
    const deadlineMs = this.#context.now() + liveLimits.staleAfterMs;
    const readQueued = async (): Promise<void> => {
      for (const stream of queue) await this.#readStreamStock(stream, at, deadlineMs);
    };
    await Promise.all(outdated.slice(0, liveLimits.concurrentReads).map(readQueued));
  }

  /**
   * Sends the known stock to each stream's subscribers if it is still current at log position `at`. Returns the other
   * streams, whose stock must be read again.
   */
  #publishUnchangedStreams(at: Position, isLeased: boolean, isUpdate: boolean): StockStream[] {
    const { lease } = this.#context;
    const outdated: StockStream[] = [];
    for (const stream of this.#streams.values()) {
      const { stock, subject } = stream;
      if (stock === undefined) outdated.push(stream);
      else if (
        stock.oldest >= at ||
        (isLeased && lease.cache.isUnchanged(stock.oldest, stock.dependencies, subject.kind === "product"))
      )
        this.#publishStock(stream, stock);
      else if (isUpdate) outdated.push(stream);
    }
    return outdated;
  }

  async #readStreamStock(stream: StockStream, at: Position, deadlineMs: number): Promise<void> {
    const { replicas, now } = this.#context;
    if (stream.pages.size === 0) return;
    const atLeast = position(Math.max(at, stream.atLeast));
    const isInTime = now() < deadlineMs;
    if (isInTime) this.#readCount++;
    const stock = isInTime ? await readStock(replicas, stream.subject, atLeast, deadlineMs) : undefined;
    stream.atLeast = stock?.newest ?? stream.atLeast;
    if (stock === undefined) this.#reportFailedRead(stream);
    else if (stock.items === undefined) this.#endStream(stream);
    else this.#publishStock(stream, stock);
  }

  #publishStock(stream: StockStream, stock: StockSnapshot): void {
    if (stock.items !== stream.stock?.items || stream.isStale)
      this.#broadcastEvent(stream, encodeEvent(`{"items":${stock.items}}`));
    stream.stock = stock;
    stream.isStale = false;
    for (const page of this.#takeWaitingConnections(stream))
      this.#connections.begin(page, this.#replyHeaders(page, stock.oldest));
  }

  /** Refuses the new subscribers, and tells the others that the stream's last figures may be out of date. */
  #reportFailedRead(stream: StockStream): void {
    for (const page of this.#takeWaitingConnections(stream))
      this.#connections.refuse(page, stockUnavailableProblem);
    if (stream.stock === undefined || stream.isStale) return;
    stream.isStale = true;
    this.#broadcastEvent(stream, encodeEvent(`{"items":${stream.stock.items},"stale":true}`));
  }

  #replyHeaders({ http }: StreamConnection, at: Position): string[] {
    return addPositionHeader(uncachedHeaders(this.#context, http, false), at);
  }

  /** Ends a stream whose item or product does not exist, or no longer exists. */
  #endStream(stream: StockStream): void {
    for (const page of this.#takeWaitingConnections(stream))
      this.#connections.refuse(
        page,
        targetNotFoundProblem(stream.subject),
        this.#replyHeaders(page, stream.atLeast),
      );
    // Keep the subscribers who connected after this update round began. The item may have been created just before they
    // connected, so they wait for the next round.
    stream.stock = undefined;
    this.#broadcastEvent(stream, endOfStreamEvent);
  }

  #broadcastEvent(stream: StockStream, event: Uint8Array): void {
    stream.event = event;
    for (const page of stream.pages) this.#connections.scheduleWrite(page);
  }

  /**
   * Removes and returns the waiting subscribers who connected before the current update round began. Later subscribers
   * must wait for the next round, because they may already know of a change that this round has missed.
   */
  #takeWaitingConnections({ joining }: StockStream): readonly StreamConnection[] {
    const pages: StreamConnection[] = [];
    for (const [page, round] of joining) {
      if (round === this.#roundNumber) break;
      joining.delete(page);
      pages.push(page);
    }
    return pages;
  }
}
