/**
 * `GET /changes`: everything that changed the market, in log order. A client passes the `next` of its last page as
 * `after`, and so gets each change once, however long it was away. With `wait`, the request is a long poll: if the
 * client has seen everything, the reply is delayed until there is a new change.
 *
 * Pages are read from followers, like lists of orders. A page has every change up to its `next`, whichever replica
 * answers.
 */

import { present } from "../../../lib/assert.ts";
import { type Position, position } from "../../../lib/units.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import type { Freshness } from "../../../protocol/reads/read-request.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { isLostPosition, type Restoration } from "../../../protocol/restoration.ts";
import { cursorOfEmptyPage, respondPage } from "../../http/pages/next-link.ts";
import { readItemRows, tryDecode } from "../../http/reads/decoding.ts";
import {
  failRead,
  freshnessAt,
  uncachedHeaders,
  withLinearizableFreshness,
} from "../../http/reads/read-services.ts";
import { allowOperators, recheckPermission } from "../../http/request/caller.ts";
import {
  addPositionHeader,
  type NodeHttpContext,
  rejectRequest,
  respond,
  respondProblem,
} from "../../http/request/http-context.ts";
import { changeFeedLimits } from "../../http/request/limits.ts";
import { feedPositionLost, itemNotFound, problem, tooManyListRequests } from "../../http/request/problem.ts";
import { isDisconnected } from "../../http/request/unread-replies.ts";
import type { Call } from "../../http/route.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { oneOfWords, text } from "../../http/schemas/fields.ts";
import type { ValuesOf } from "../../http/schemas/reader.ts";
import { parameter, queryInteger } from "../../http/schemas/url.ts";
import type { ListQuery, ReadResult } from "../../http/services/replica-client.ts";

export const changeFilters = {
  after: parameter(
    "Only changes after this log position. To read on, send the previous reply's `next`.",
    queryInteger(0, Number.MAX_SAFE_INTEGER - 1),
  ),
  before: parameter(
    "Read backward: only changes before this log position, newest first. To read on, send the previous reply's `next`, until it is 0. You cannot combine this with `after` or `wait`.",
    queryInteger(0, Number.MAX_SAFE_INTEGER),
  ),
  limit: parameter(
    `The page ends once it has this many changes, by default ${requestLimits.pageDefault}; it can have more, because the changes of one command stay on one page.`,
    queryInteger(1, requestLimits.pageMax),
  ),
  name: parameter(
    "Only changes of this item's own stock. A bundle's stock also changes with its components, so follow the names in the reply's `stockDependsOn` too. A change can affect other items as well, as an order of mugs and cups does. Its field `stock` then lists those items too. The reply is 404 if no item has this name now.",
    text,
  ),
  prices: parameter(
    "Use this with the parameter `name`. `include` lists that item's price changes as well as its stock changes, and `only` lists just its price changes.",
    oneOfWords("include", "only"),
  ),
  wait: parameter(
    "Seconds to wait for the next change if there is none.",
    queryInteger(0, changeFeedLimits.waitSeconds),
  ),
};

type ChangesQuery = Extract<ListQuery, { kind: "changes" }>;

interface PendingChangesRead {
  readonly http: NodeHttpContext;
  readonly query: ChangesQuery;
  /**
   * When the long poll times out. Until then, the front-end waits for a change instead of replying with an empty page.
   */
  readonly waitUntilMs: number;
  /** If the query names a bundle, its components when the latest page was read. */
  readonly stockDependsOn?: readonly string[] | undefined;
}

export class ChangeReads {
  readonly #services: RouteContext;
  #activeReadCount = 0;
  #requestedPageCount = 0;
  /** The reads that wait for their turn to request a page, oldest first. */
  readonly #queue: { read: PendingChangesRead; freshness: Freshness; queuedMs: number }[] = [];
  #isStopping = false;
  #isDraining = false;

  constructor(services: RouteContext) {
    this.#services = services;
  }

  /** Ends the long polls for a shutdown: each soon gets an empty page. */
  stop(): void {
    this.#isStopping = true;
  }

  setDraining(isDraining: boolean): void {
    this.#isDraining = isDraining;
  }

  list({ http, query }: Call<undefined, ValuesOf<typeof changeFilters>>): void {
    const { after = 0, before, limit = requestLimits.pageDefault, name: item, prices, wait = 0 } = query;
    const { restorations } = this.#services;
    if (prices && item === undefined)
      return rejectRequest(
        http,
        problem("malformed", "prices applies to one item. Add its name, as in name=Lamp."),
      );
    if (before !== undefined && (query.after ?? query.wait) !== undefined)
      return rejectRequest(
        http,
        problem("malformed", "before reads backward. Send it without after and wait."),
      );
    if (isLostPosition(restorations, after))
      return rejectRequest(http, feedPositionLost(after, lastSurvivingPosition(restorations, after)));
    if (this.#activeReadCount >= changeFeedLimits.concurrent)
      return respondProblem(http, tooManyListRequests);
    this.#activeReadCount++;
    http.onAnswered = () => this.#activeReadCount--;
    return this.#startRead({
      http,
      query: {
        kind: "changes",
        after,
        limit,
        withinMs: 0,
        ...(item !== undefined && { item }),
        ...(prices && { prices }),
        ...(before !== undefined && { before }),
      },
      waitUntilMs: http.startedMs + wait * 1_000,
    });
  }

  /** Starts the read at a position that includes every change that was acknowledged before the request arrived. */
  #startRead(read: PendingChangesRead): void {
    withLinearizableFreshness(this.#services, (freshness) => {
      if (freshness === undefined) failRead(read.http);
      else this.#requestPage(read, freshness);
    });
  }

  #requestPage(read: PendingChangesRead, freshness: Freshness): void {
    this.#queue.push({ read, freshness, queuedMs: this.#services.now() });
    this.#startTurns();
  }

  #startTurns(): void {
    while (this.#requestedPageCount < changeFeedLimits.pagesAtOnce) {
      const turn = this.#queue.shift();
      if (turn === undefined) return;
      const { read, freshness, queuedMs } = turn;
      const nowMs = this.#services.now();
      if (nowMs - queuedMs <= changeFeedLimits.turnWaitMs)
        this.#askReplica(read, freshness, queuedMs + requestTimeouts.readDeadlineMs);
      else if (this.#mayWait(read)) this.#queue.push({ ...turn, queuedMs: nowMs });
      else failRead(read.http);
    }
  }

  #askReplica(read: PendingChangesRead, freshness: Freshness, deadlineMs: number): void {
    const query = { ...read.query, withinMs: Math.ceil(deadlineMs - this.#services.now()) };
    this.#requestedPageCount++;
    this.#services.replicas.askList(query, freshness, deadlineMs, (found) => {
      this.#requestedPageCount--;
      this.#startTurns();
      if (found.kind === "failed" || found.next === undefined)
        return this.#handlePage(read, freshness, found);
      // The names must agree with an edit of the bundle that the page lists.
      return this.#addComponents(read, freshnessAt(found.position), (completed) =>
        this.#handlePage(completed, freshness, found),
      );
    });
  }

  /**
   * Calls `then` with the read, which has `stockDependsOn` if it follows a bundle's stock. If the item cannot be read, it
   * answers the request with an error instead.
   */
  #addComponents(
    read: PendingChangesRead,
    freshness: Freshness,
    then: (read: PendingChangesRead) => void,
  ): void {
    const [{ http }, { item, prices }] = [read, read.query];
    if (item === undefined || prices === "only") return then(read);
    const { replicas, now } = this.#services;
    const deadlineMs = now() + requestTimeouts.readDeadlineMs;
    replicas.ask({ kind: "item", item }, freshness, "replica", deadlineMs, (found) => {
      const rows = found.kind === "rows" ? tryDecode(() => readItemRows(found.rows)) : undefined;
      if (found.kind === "failed" || rows === undefined) return failRead(http);
      const [row] = rows;
      // The item was renamed after the page had been read.
      if (row === undefined)
        return respondProblem(http, itemNotFound(item), addPositionHeader([], found.position));
      const stockDependsOn = row.links?.uses?.map(({ name }) => present(name, "a component's name"));
      return then({ ...read, stockDependsOn });
    });
  }

  #handlePage(read: PendingChangesRead, freshness: Freshness, found: ReadResult): void {
    const { http, query } = read;
    if (found.kind === "failed") return failRead(http);
    if (found.next === undefined) {
      if (query.item === undefined) return failRead(http);
      // No item has this name, perhaps because it was renamed. An empty page would wrongly say that nothing has
      // changed.
      return respondProblem(http, itemNotFound(query.item), addPositionHeader([], found.position));
    }
    const next = position(found.next);
    if (found.rows[0] === 0 && next >= found.position && this.#mayWait(read))
      return this.#waitForNextPosition({ ...read, query: { ...query, after: next } }, next);
    return this.#sendPage(read, freshness, found, next);
  }

  #mayWait(read: PendingChangesRead): boolean {
    return !this.#isStopping && !isDisconnected(read.http) && this.#services.now() < this.#waitUntilMs(read);
  }

  #waitUntilMs({ http, waitUntilMs }: PendingChangesRead): number {
    return this.#isDraining
      ? Math.min(waitUntilMs, http.startedMs + changeFeedLimits.drainingWaitMs)
      : waitUntilMs;
  }

  /**
   * Waits until a replica's position passes `seen`, and then reads again. The leader adds a tick command every second
   * even without changes, so the wait is short.
   */
  #waitForNextPosition(read: PendingChangesRead, seen: Position): void {
    const { replicas, now } = this.#services;
    const freshness = freshnessAt(position(seen + 1));
    const deadlineMs = Math.min(this.#waitUntilMs(read), now() + requestTimeouts.readDeadlineMs);
    replicas.ask({ kind: "position" }, freshness, "replica", deadlineMs, ({ kind }) => {
      if (kind === "rows") this.#requestPage(read, freshness);
      else if (this.#mayWait(read)) this.#waitForNextPosition(read, seen);
      else this.#sendPage(read, freshness, { rows: emptyRows, position: seen }, seen);
    });
  }

  /** Reads on if the page turns out to be empty before the end of the feed. */
  #sendPage(
    read: PendingChangesRead,
    freshness: Freshness,
    found: { readonly rows: Uint8Array; readonly position: Position },
    next: Position,
  ): void {
    const { http, query, stockDependsOn } = read;
    const cursor = query.before === undefined ? "after" : "before";
    const isAtEnd = cursor === "after" ? next >= found.position : next === 0;
    void this.#services.pages.render({ rows: found.rows, next, stockDependsOn }).then(async (page) => {
      if (page === undefined) return failRead(http);
      if (!isAtEnd && cursorOfEmptyPage(page) !== undefined && !isDisconnected(http))
        return this.#requestPage({ ...read, query: { ...query, [cursor]: next } }, freshness);
      const lacking = await recheckPermission(http.caller, allowOperators("read"));
      if (lacking !== undefined) return respondProblem(http, lacking);
      const headers = uncachedHeaders(this.#services, http, false);
      addPositionHeader(headers, cursor === "after" ? next : found.position);
      if (isAtEnd && cursor === "before") return respond(http, 200, page, headers);
      return respondPage(http, page, headers, { cursor, mayBeEmpty: isAtEnd });
    });
  }
}

/**
 * Returns `after`, unless that position was lost in a restore. In that case, returns the last earlier position that
 * survived. `restorations` is sorted oldest first.
 */
function lastSurvivingPosition(restorations: readonly Restoration[], after: number): number {
  return restorations.reduceRight((at, one) => (isLostPosition([one], at) ? one.backupPosition : at), after);
}

/** The encoding of an empty list of rows. */
const emptyRows = new Uint8Array([0]);
