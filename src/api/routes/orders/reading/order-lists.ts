/**
 * `GET /orders`: lists orders. Lists are linearizable unless the request says `consistency=stale`. Like a single order
 * (row-lookups.ts), they are read under a lease or after a read barrier. But they are read from followers, and only a
 * few at a time, so a slow list never delays an order.
 *
 * A replica stops searching after a while, and reports how far it got. After an empty page the front-end continues the
 * search. These partial searches may see different states; the reply then has the position of the oldest.
 */

import { type OrderNumber, orderNumber, type Position, position } from "../../../../lib/units.ts";
import { requestLimits } from "../../../../market/values/request-limits.ts";
import type { Freshness } from "../../../../protocol/reads/read-request.ts";
import { requestTimeouts } from "../../../../protocol/request-deadlines.ts";
import { orderNumberMayBeReused } from "../../../../protocol/restoration.ts";
import { cursorOfEmptyPage, respondPage } from "../../../http/pages/next-link.ts";
import { resolvePeriod } from "../../../http/period.ts";
import { ConcurrencyLimiter } from "../../../http/reads/concurrency-limiter.ts";
import type { Consistency } from "../../../http/reads/consistency.ts";
import { tryReadOrder } from "../../../http/reads/decoding.ts";
import {
  failRead,
  freshnessAt,
  freshnessAtHigherPosition,
  uncachedHeaders,
  whenPositionReached,
} from "../../../http/reads/read-services.ts";
import { allowOperators } from "../../../http/request/caller.ts";
import {
  addPositionHeader,
  type NodeHttpContext,
  readDeadlineMs,
  rejectRequest,
} from "../../../http/request/http-context.ts";
import { listLimits } from "../../../http/request/limits.ts";
import { otherCustomerProblem } from "../../../http/request/own-customer.ts";
import { orderLost } from "../../../http/request/problem.ts";
import { isDisconnected } from "../../../http/request/unread-replies.ts";
import type { Call } from "../../../http/route.ts";
import type { RouteContext } from "../../../http/route-context.ts";
import type { ValuesOf } from "../../../http/schemas/reader.ts";
import { freshnessParameters, limit } from "../../../http/schemas/url.ts";
import type { ListQuery, ReadResult } from "../../../http/services/replica-client.ts";
import { orderConditions, orderConditionsProblem, toOrderSelection } from "./order-conditions.ts";

export const orderFilters = { ...orderConditions, limit, ...freshnessParameters };

interface PendingOrdersRead {
  readonly filter: Extract<ListQuery, { kind: "orders" }>;
  readonly consistency: Consistency;
  readonly http: NodeHttpContext;
  /** Each continuation of the search has a deadline of its own. */
  readonly deadlineMs: number;
  /**
   * Set if earlier queries for this page ran out of time without finding an order. The value is the lowest log position
   * that any of them saw.
   */
  readonly emptyAt?: Position;
}

type RowsResult = Extract<ReadResult, { kind: "rows" }>;

export class OrderLists {
  readonly #services: RouteContext;
  readonly #limiter: ConcurrencyLimiter;

  constructor(services: RouteContext) {
    this.#services = services;
    this.#limiter = new ConcurrencyLimiter(listLimits, services.changeMonitor);
  }

  /** Call this every few milliseconds. */
  tick(nowMs: number): void {
    this.#limiter.tick(nowMs);
  }

  list({ http, query, consistency }: Call<undefined, ValuesOf<typeof orderFilters>>): void {
    const period = resolvePeriod(query);
    if ("status" in period) return rejectRequest(http, period);
    const {
      limit = requestLimits.pageDefault,
      consistency: _,
      atLeast,
      timeZone,
      ...conditions
    } = period.value;
    const buyer = http.caller.actor?.buyer;
    // A caller with the `checkout` scope may look up orders by customer or reference. Listing all orders needs the
    // `read` scope. The `uses` filter also needs the `read` scope, because it can reveal hidden items.
    const isLookUp = (buyer ?? query.customer ?? query.reference) !== undefined && query.uses === undefined;
    const refused =
      otherCustomerProblem(http, query.customer) ??
      (isLookUp ? undefined : http.caller.lacks(allowOperators("read"))) ??
      orderConditionsProblem(conditions);
    if (refused !== undefined) return rejectRequest(http, refused);
    const filter = {
      kind: "orders",
      ...toOrderSelection(conditions),
      ...(buyer !== undefined && { customer: buyer }),
      limit,
    } as const;
    return whenPositionReached(this.#services, this.#services.lease, http, consistency, () =>
      this.#limiter.run(http, () =>
        this.#startRead({ http, filter, consistency, deadlineMs: readDeadlineMs(http) }),
      ),
    );
  }

  #startRead(list: PendingOrdersRead): void {
    const { stale, atLeast } = list.consistency;
    if (stale) return this.#requestPage(list, freshnessAt(atLeast));
    const leaseLost = (): void => this.#readAfterBarrier(list);
    const ask = (at: Position): void => {
      const freshness = freshnessAtHigherPosition(at, atLeast);
      const answer = (found: ReadResult): void => this.#handlePage(list, freshness, found);
      this.#requestPage(list, freshness, this.#services.lease.whileHeld(answer, leaseLost));
    };
    return this.#services.lease.whenCurrent(this.#services.now(), ask, leaseLost);
  }

  #readAfterBarrier(list: PendingOrdersRead): void {
    this.#services.barriers.getPosition(list.deadlineMs, (at) => {
      if (at === undefined) failRead(list.http, list.consistency);
      else this.#requestPage(list, freshnessAtHigherPosition(at, list.consistency.atLeast));
    });
  }

  #requestPage(
    list: PendingOrdersRead,
    freshness: Freshness,
    onAnswer = (found: ReadResult): void => this.#handlePage(list, freshness, found),
  ): void {
    const { replicas, now } = this.#services;
    const { filter, deadlineMs } = list;
    const withinMs = Math.max(0, Math.ceil(deadlineMs - now()));
    // Request one extra row, to detect whether there is a next page.
    replicas.askList({ ...filter, limit: filter.limit + 1, withinMs }, freshness, deadlineMs, onAnswer);
  }

  #handlePage(list: PendingOrdersRead, freshness: Freshness, found: ReadResult): void {
    const { http, consistency, emptyAt } = list;
    if (found.kind === "failed") return failRead(http, consistency);
    const seen = { ...found, position: position(Math.min(found.position, emptyAt ?? found.position)) };
    const after = found.rows[0] === 0 ? this.#possiblyLostOrder(list) : undefined;
    return after === undefined
      ? this.#sendPage(list, freshness, seen)
      : this.#sendPageUnlessCursorLost(list, after, freshness, seen);
  }

  #sendPage(list: PendingOrdersRead, freshness: Freshness, found: RowsResult): void {
    const { http, consistency, filter } = list;
    void this.#services.pages
      .render({ ...found, limit: filter.limit, owner: http.caller.actor?.buyer })
      .then((page) => {
        if (page === undefined) return failRead(http, consistency);
        const nowMs = this.#services.now();
        const isScan = (filter.search?.q ?? filter.uses) !== undefined;
        const mayBeEmpty = isScan && nowMs >= http.startedMs + listLimits.continueMs;
        const before = mayBeEmpty ? undefined : cursorOfEmptyPage(page);
        if (before !== undefined && !isDisconnected(http)) {
          const deadlineMs = nowMs + requestTimeouts.readDeadlineMs;
          const rest = { ...filter, before: Number(before) };
          return this.#requestPage({ ...list, filter: rest, deadlineMs, emptyAt: found.position }, freshness);
        }
        const headers = uncachedHeaders(this.#services, http, consistency.stale);
        addPositionHeader(headers, found.position);
        return respondPage(http, page, headers, { cursor: "before", mayBeEmpty });
      });
  }

  /**
   * Returns the request's `after` order number if that order is newer than a restored backup, and so may have been
   * lost. Returns undefined for stale reads, because the replica may simply not have the order yet.
   */
  #possiblyLostOrder({ filter: { after }, consistency }: PendingOrdersRead): OrderNumber | undefined {
    if (after === undefined || consistency.stale) return undefined;
    return orderNumberMayBeReused(this.#services.restorations, after) ? orderNumber(after) : undefined;
  }

  /**
   * Sends the page, unless the cursor `after` refers to an order that was lost in a restore. Such a cursor gets an
   * error until its number is reused. Without the error, a polling client would silently miss the new orders that reuse
   * the lost numbers.
   */
  #sendPageUnlessCursorLost(
    list: PendingOrdersRead,
    after: OrderNumber,
    freshness: Freshness,
    found: RowsResult,
  ): void {
    const { http, consistency } = list;
    const query = { kind: "order", number: after } as const;
    this.#services.replicas.ask(query, freshness, "replica", list.deadlineMs, (known) => {
      if (known.kind === "failed") failRead(http, consistency);
      else if (tryReadOrder(known.rows) === undefined) rejectRequest(http, orderLost(after));
      else this.#sendPage(list, freshness, found);
    });
  }
}
