/**
 * Reads whole tables for exports, page by page and oldest first, as they were when the export began. Catalogs and
 * follower replicas serve the pages, as they do for list requests.
 */

import { setImmediate } from "node:timers/promises";
import { type FeatureQuery, type JournalChange, readChangeRow } from "../../../app/schema.ts";
import type { Codec } from "../../../lib/codec.ts";
import type { OrderNumber, Position } from "../../../lib/units.ts";
import type { ChangeRow } from "../../../market/changes/change.ts";
import { type Location, locationRow } from "../../../market/stock/locations.ts";
import { countParts } from "../../../market/tables/order-line.ts";
import type { ItemRow, OrderRow, OrderState } from "../../../market/tables/rows.ts";
import { slicesOfWork, workPerTurn } from "../../../market/values/work.ts";
import type { Query } from "../../../protocol/reads/read-request.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { readItemRows, readOrders, readRows } from "../reads/decoding.ts";
import { askReplicas, freshnessAt, type ReadServices } from "../reads/read-services.ts";
import type { NodeHttpContext } from "../request/http-context.ts";
import { exportLimits, httpLimits } from "../request/limits.ts";
import type { Problem } from "../request/problem.ts";
import { isDisconnected } from "../request/unread-replies.ts";
import type { ListQuery, ReadResult } from "../services/replica-client.ts";

/** A time range in Unix milliseconds. `since` is inclusive, and `until` is exclusive. */
export interface Period {
  readonly since?: number;
  readonly until?: number;
}

export type OrderSelection = Omit<Extract<ListQuery, { kind: "orders" }>, "kind" | "limit" | "withinMs">;

export type ChangeSelection = Pick<
  Extract<ListQuery, { kind: "changes" }>,
  "customer" | "key" | "order" | "subjects"
>;

export const isInPeriod = ({ since = 0, until = Number.POSITIVE_INFINITY }: Period, at: number): boolean =>
  at >= since && at < until;

/** Estimates what it costs to work out an order's amounts or units, and to show them (market/values/work.ts). */
export const workToShow = ({ order, events = [], returns = [] }: OrderState): number =>
  20 +
  3 * (countParts(order.lines) * (1 + returns.length) + (order.details?.adjustments?.length ?? 0)) +
  order.lines.length * events.length;

/** Estimates what it costs to show an item with its stock at each location. */
const workToShowItem = ({ places = [] }: ItemRow): number => 20 + 10 * places.length;

/** Thrown when no replica or catalog answers in time. */
export class TableUnavailable extends Error {
  override readonly name = "TableUnavailable";
}

/** Thrown before the first row is sent, if the request turns out to be wrong. */
export class TableRefused extends Error {
  override readonly name = "TableRefused";
  readonly problem: Problem;

  constructor(problem: Problem) {
    super(problem.message);
    this.problem = problem;
  }
}

type RowsResult = Extract<ReadResult, { kind: "rows" }>;

export class TableReads {
  readonly #services: ReadServices;
  /** The log position of the state that the export shows. */
  readonly #snapshotPosition: Position;
  readonly #http: NodeHttpContext | undefined;

  private constructor(services: ReadServices, at: Position, http: NodeHttpContext | undefined) {
    this.#services = services;
    this.#snapshotPosition = at;
    this.#http = http;
  }

  /**
   * Creates a reader for the tables as of a log position that includes every change acknowledged before this call.
   * Pass `http` if the reading may take long, and is useless once that client has left.
   */
  static async open(services: ReadServices, http?: NodeHttpContext): Promise<TableReads> {
    const deadlineMs = services.now() + requestTimeouts.readDeadlineMs;
    const at = await new Promise<Position | undefined>((resolve) =>
      services.barriers.getPosition(deadlineMs, resolve),
    );
    if (at === undefined) throw new TableUnavailable();
    return new TableReads(services, at, http);
  }

  /** The position after which the market's last restore resumed. */
  get restoredAt(): number | undefined {
    return this.#services.restorations.at(-1)?.resumedAfter;
  }

  get rulesVersion(): number {
    return this.#services.replicas.rules?.version ?? 0;
  }

  /** Returns a reader for the tables as of a later position, which a replica has already reached. */
  movedTo(position: Position): TableReads {
    return new TableReads(this.#services, position, this.#http);
  }

  /** Many queries may pass before there is a row to send, so each restarts the connection's timeout. */
  #beforeQuery(): void {
    if (this.#http && isDisconnected(this.#http)) throw new TableUnavailable();
    this.#http?.request.socket.setTimeout(httpLimits.connectionTimeoutMs);
  }

  async #queryList(query: ListQuery): Promise<RowsResult> {
    this.#beforeQuery();
    const { replicas, now } = this.#services;
    const deadlineMs = now() + requestTimeouts.readDeadlineMs;
    const found = await new Promise<ReadResult>((resolve) =>
      replicas.askList(query, freshnessAt(this.#snapshotPosition), deadlineMs, resolve),
    );
    if (found.kind === "failed") throw new TableUnavailable();
    return found;
  }

  /** Yields all items, including the retired ones that lists omit. Items with many locations come in shorter slices. */
  async *items(): AsyncGenerator<readonly ItemRow[], void> {
    const count = exportLimits.itemsPerPage;
    for (let last = 0; ;) {
      const first = last + 1;
      const page = await this.#fetchItemRows(Array.from({ length: count }, (_, i) => first + i));
      const items = readItemRows(page.rows);
      for (const slice of slicesOfWork(items, workToShowItem, 2 * workPerTurn)) yield setImmediate(slice);
      last = items.at(-1)?.id ?? last;
      // Item ids have no gaps, so a page that is not full is the last one.
      if (!page.more && items.length < count) return;
    }
  }

  #fetchItemRows(ids: readonly number[]): Promise<RowsResult> {
    return this.query({ kind: "matching", ids, names: [], skus: [] }, "catalog");
  }

  /** Runs a feature's query and decodes its rows. */
  async readFeatureRows<Row>(query: FeatureQuery, codec: Codec<Row>): Promise<readonly Row[]> {
    return readRows((await this.query(query)).rows, codec);
  }

  /** Throws `TableUnavailable` if no answer comes in time. */
  async query(query: Query, source: "replica" | "catalog" = "replica"): Promise<RowsResult> {
    this.#beforeQuery();
    const found = await askReplicas(this.#services, query, freshnessAt(this.#snapshotPosition), source);
    if (found.kind === "failed") throw new TableUnavailable();
    return found;
  }

  locations(): Promise<readonly Location[]> {
    return this.readFeatureRows({ kind: "locations" }, locationRow);
  }

  /** Whether the market has any location other than `default`. */
  async hasLocations(): Promise<boolean> {
    return (await this.locations()).length > 1;
  }

  /** Reads the items with these ids, and returns them keyed by id. */
  async itemsWithIds(ids: ReadonlySet<number>): Promise<ReadonlyMap<number, ItemRow>> {
    const items = new Map<number, ItemRow>();
    const all = [...ids];
    for (let i = 0; i < all.length; i += exportLimits.itemsPerPage) {
      const { rows } = await this.#fetchItemRows(all.slice(i, i + exportLimits.itemsPerPage));
      for (const item of readItemRows(rows)) items.set(item.id, item);
    }
    return items;
  }

  /** The number of the newest order, or -1 if there is none. */
  async lastOrderNumber(): Promise<number> {
    return (await this.#findNewestOrder({}))?.number ?? -1;
  }

  async order(number: OrderNumber): Promise<OrderState | undefined> {
    return readOrders((await this.query({ kind: "order", number })).rows)[0];
  }

  /**
   * Yields the selected orders, reading one range of order numbers at a time. It reads larger ranges where few orders
   * match, or where a restore has left a gap in the numbers. Each slice is small enough to handle without yielding.
   */
  async *orders(selection: OrderSelection): AsyncGenerator<readonly OrderState[], void> {
    const { after = -1, before, ...conditions } = selection;
    const { time: period = {} } = conditions;
    const { rowsPerPage } = exportLimits;
    const end = ((await this.#findNewestOrder(period, before))?.number ?? -1) + 1;
    // These filters make the replica scan the orders. The range is then capped, so that one query takes at most a few
    // seconds.
    const isScan = (conditions.search?.q ?? conditions.uses ?? conditions.time?.status) !== undefined;
    const spanMax = isScan ? 128 * rowsPerPage : Number.POSITIVE_INFINITY;
    let span: number = rowsPerPage;
    for (let from = Math.max(after + 1, await this.#findFirstOrderNumber(period, end)); from < end;) {
      const to = Math.min(end, from + span);
      const orders = await this.ordersBetween(conditions, from, to);
      if (orders.length >= rowsPerPage && span > rowsPerPage) {
        span /= 2;
        continue;
      }
      for (const slice of slicesOfWork(orders, workToShow, 2 * workPerTurn)) yield setImmediate(slice);
      from = to;
      if (orders.length < rowsPerPage / 4 && span < spanMax) span *= 2;
    }
  }

  /** Yields pages of up to `limit` selected orders, newest first. If there may be more, they lie below `next`. */
  async *newestOrders(
    selection: OrderSelection,
    limit: number,
  ): AsyncGenerator<{ readonly orders: readonly OrderState[]; readonly next: number | undefined }, void> {
    for (
      let before: number | undefined = selection.before ?? Number.MAX_SAFE_INTEGER;
      before !== undefined;
    ) {
      const page: RowsResult = await this.#queryList(ordersQuery({ ...selection, before, limit }));
      const orders = readOrders(page.rows);
      before = orders.length === limit ? orders.at(-1)?.order.number : page.next;
      yield { orders, next: before };
    }
  }

  /** Finds the newest order that was placed in the period and has a number less than `below`. */
  async #findNewestOrder(
    { since, until }: Period,
    below = Number.MAX_SAFE_INTEGER,
  ): Promise<OrderRow | undefined> {
    const time = {
      ...(since !== undefined && since > 0 && { since }),
      ...(until !== undefined && { until }),
    };
    for (let before: number | undefined = below; before !== undefined;) {
      const page: RowsResult = await this.#queryList(ordersQuery({ time, before, limit: 1 }));
      const [found] = readOrders(page.rows);
      if (found !== undefined) return found.order;
      before = page.next;
    }
    return undefined;
  }

  /**
   * Returns the matching orders with `from <= number < to`, oldest first. If there are many, it returns only the
   * newest: it reads downwards from `to`, and stops once it has `rowsPerPage` orders.
   */
  async ordersBetween(conditions: OrderSelection, from: number, to: number): Promise<readonly OrderState[]> {
    const found: OrderState[] = [];
    for (
      let before: number | undefined = to;
      before !== undefined && found.length < exportLimits.rowsPerPage;
    ) {
      const after = from === 0 ? {} : { after: from - 1 };
      const page: RowsResult = await this.#queryList(
        ordersQuery({ ...conditions, before, ...after, limit: exportLimits.rowsPerPage }),
      );
      found.push(...readOrders(page.rows));
      before = page.next;
    }
    return found.reverse();
  }

  /**
   * Finds the lowest number of any order in the period, by binary search. Returns `end` if no such number is below
   * `end`. Order times need not ascend with order numbers.
   */
  async #findFirstOrderNumber(period: Period, end: number): Promise<number> {
    if ((period.since ?? 0) <= 0) return 0;
    let [low, high] = [0, end];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const found = await this.#findNewestOrder(period, middle + 1);
      if (found === undefined) low = middle + 1;
      else high = found.number;
    }
    return low;
  }

  get position(): Position {
    return this.#snapshotPosition;
  }

  /**
   * Reads one page of the selected changes. `next` is the position at which the following page begins,
   * if there is one.
   */
  async readSelectedChanges(
    selection: ChangeSelection,
    after: number,
    limit: number,
  ): Promise<{ readonly rows: readonly ChangeRow<JournalChange>[]; readonly next: number | undefined }> {
    const query = {
      kind: "changes",
      ...selection,
      after,
      limit,
      withinMs: requestTimeouts.readDeadlineMs,
    } as const;
    const { rows, next } = await this.#queryList(query);
    if (next === undefined) throw new TableUnavailable();
    return { rows: readChanges(rows), next: next < this.#snapshotPosition ? next : undefined };
  }

  async *changes(period: Period): AsyncGenerator<readonly ChangeRow<JournalChange>[], void> {
    for await (const { rows } of this.changePages(period)) yield rows;
  }

  /** Yields the period's changes, or only those after the position `start`. Every page but the last has a `next`. */
  async *changePages(
    period: Period,
    start = 0,
  ): AsyncGenerator<
    { readonly rows: readonly ChangeRow<JournalChange>[]; readonly next: number | undefined },
    void
  > {
    const { since, until } = period;
    const time = {
      ...(since !== undefined && { since: Math.max(0, since) }),
      ...(until !== undefined && { until: Math.max(0, until) }),
    };
    for (let after = start; after < this.#snapshotPosition;) {
      const query = { kind: "changes", after, ...time, limit: exportLimits.rowsPerPage } as const;
      const { rows, next } = await this.#queryList({ ...query, withinMs: requestTimeouts.readDeadlineMs });
      if (next === undefined) throw new TableUnavailable();
      yield {
        rows: readChanges(rows).filter(({ position }) => position <= this.#snapshotPosition),
        next: next < this.#snapshotPosition ? next : undefined,
      };
      after = next;
    }
  }
}

function ordersQuery(filter: OrderSelection & { readonly limit: number }): ListQuery {
  return { kind: "orders", ...filter, withinMs: requestTimeouts.readDeadlineMs };
}

const readChanges = (rows: Uint8Array): readonly ChangeRow<JournalChange>[] =>
  readRows(rows, { read: readChangeRow });
