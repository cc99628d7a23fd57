/**
 * The in-memory store, for tests, the simulator and short replays. It is the simplest implementation of `Store`. Its
 * memory grows with the market's history, so no replica uses it. Everything appended counts as durable at once.
 */

import { schema } from "../../app/schema.ts";
import { assert, present } from "../../lib/assert.ts";
import { firstIndexWhere } from "../../lib/binary-search.ts";
import { DecodeError } from "../../lib/bytes.ts";
import { OperatingFailure, unavailableFailure } from "../../lib/failure.ts";
import { equalHash, formatHash, type Hash128 } from "../../lib/hash128.ts";
import {
  type LogIndex,
  logIndex,
  type OrderNumber,
  type Position,
  position,
  type SessionId,
  type Term,
  term,
} from "../../lib/units.ts";
import type { JournalRow } from "../../market/changes/change.ts";
import { eraseFromJournalRow, erasuresIn, withoutCustomer } from "../../market/changes/erased-rows.ts";
import { orderEventsIn } from "../../market/changes/event-changes.ts";
import { changesAsOf, returnsIn } from "../../market/changes/order-changes.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import {
  type PeriodBounds,
  type RevenueReport,
  RevenueReportBuilder,
} from "../../market/revenue/revenue-report.ts";
import { RevenueSums } from "../../market/revenue/revenue-sums.ts";
import {
  buildChangesPage,
  type ChangesFilter,
  type ChangesPage,
  changeSourcesForOrder,
} from "../../market/state/changes-page.ts";
import { findOrder, orderIndex } from "../../market/state/order-numbers.ts";
import type { StoredReply } from "../../market/state/reply.ts";
import { buildTableFields, type MarketState, type RowChanges } from "../../market/state/state.ts";
import { encodeState } from "../../market/state/state-codec.ts";
import { KeyedRows } from "../../market/tables/keyed-rows.ts";
import type { CancellationRow, OrderRow, OrderState, ReturnRow } from "../../market/tables/rows.ts";
import { itemsTable } from "../../market/tables/rows.ts";
import { nextUnskippedNumber, skippedOrdersTable } from "../../market/tables/skipped-orders.ts";
import { rowsIn, type Table } from "../../market/tables/table.ts";
import type { Counters } from "../../market/values/counters.ts";
import { matchesFilter } from "./order-matches.ts";
import { OrdersPageBuilder } from "./orders-page.ts";
import type {
  CopyProgress,
  Digest,
  IncomingCopy,
  LoadedState,
  OrderFilter,
  OrdersPage,
  Snapshot,
  Store,
} from "./port.ts";
import { recomputeStoreDigest } from "./recompute.ts";
import {
  type AppendOnlyRows,
  type AppendOnlyTable,
  encodeRange,
  readRange,
  rowFormats,
} from "./row-ranges.ts";
import { statePartBytes } from "./snapshot-state.ts";

/**
 * The most orders that are examined for one page of results. It is small, so that lists in the simulator take several
 * pages.
 */
const ordersScannedMax = 500;

/** The rows that belong to a state: the orders numbered below `nextOrder`, and other rows up to `position`. */
type StateExtent = Readonly<Record<"nextOrder" | "position", number>>;

/** The rows of the append-only tables, ascending by number or position. */
type AppendOnlyTableRows = { readonly [Table in AppendOnlyTable]: AppendOnlyRows[Table][] };

export class MemoryStore implements Store {
  #index: LogIndex = logIndex(0);
  #term: Term = term(0);
  #copying = false;
  #definition: MarketDefinition | undefined;
  #counters: Counters | undefined;
  readonly #tables = new Map(schema.tables.map((table) => [table.name, new KeyedRows(table)]));
  readonly #rows: AppendOnlyTableRows = { orders: [], cancellations: [], journal: [], answers: [] };
  readonly #cancellationsByOrder = new Map<OrderNumber, CancellationRow>();
  readonly #returnsByOrder = new Map<OrderNumber, ReturnRow[]>();
  /**
   * The positions of each order's events. The events themselves are kept only in the journal, so that their texts have
   * to be erased in only one place.
   */
  readonly #eventPositions = new Map<OrderNumber, readonly Position[]>();
  /** The newest stored reply for each idempotency key. */
  readonly #repliesByKey = new Map<string, StoredReply>();
  readonly #sessionAnswers = new Map<SessionId, Map<number, StoredReply>>();

  get flushed(): LogIndex {
    return this.#index;
  }

  get copying(): boolean {
    return this.#copying;
  }

  /**
   * The stored rows themselves. The simulator inspects them, and modifies single rows to test how damage is
   * detected. It must not add or remove any.
   */
  get mutableRows(): {
    readonly orders: OrderRow[];
    readonly cancellations: ReadonlyMap<number, CancellationRow>;
    readonly journal: readonly JournalRow[];
    readonly counters: Counters | undefined;
  } {
    const { orders, journal } = this.#rows;
    return { orders, cancellations: this.#cancellationsByOrder, journal, counters: this.#counters };
  }

  /** The stored rows of a table that a feature declares, for the simulator to inspect and modify. */
  rowsOf<Row>({ name }: Table<Row>): KeyedRows<Row> {
    return present(this.#tables.get(name), name) as KeyedRows<Row>;
  }

  async load(): Promise<LoadedState> {
    return { index: this.#index, term: this.#term, state: this.#currentState(), copying: this.#copying };
  }

  #currentState(): MarketState | undefined {
    if (this.#definition === undefined || this.#counters === undefined) return undefined;
    return {
      definition: this.#definition,
      ...buildTableFields(schema, (table) => this.rowsOf(table).values()),
      sessionAnswers: this.#allSessionReplies(),
      counters: this.#counters,
    };
  }

  #allSessionReplies(): StoredReply[] {
    return [...this.#sessionAnswers.values()].flatMap((answers) => [...answers.values()]);
  }

  append(index: LogIndex, of: Term, rows: RowChanges): void {
    assert(index > this.#index, () => `cannot append entry ${index}: the store is at index ${this.#index}`);
    assert(!this.#copying, "nothing is appended while a copy is under way");
    this.#index = index;
    this.#term = of;
    this.#counters = rows.counters;
    if (rows.definition !== undefined) this.#definition = rows.definition;
    for (const changes of rows.tables) {
      const table = this.rowsOf(schema.tableNamed(changes.table));
      for (const key of changes.removed) table.delete(key);
      for (const row of changes.rows) table.set(row);
    }
    const { orders, cancellations } = this.#rows;
    for (const order of rows.orders) {
      const next = nextUnskippedNumber(this.rowsOf(skippedOrdersTable).all(), nextOrderNumberOf(orders));
      assert(order.number === next, () => `order ${order.number} is not the next one`);
      orders.push(order);
    }
    for (const row of rows.cancellations) {
      assert(!this.#cancellationsByOrder.has(row.order), () => `order ${row.order} is cancelled twice`);
      cancellations.push(row);
      this.#cancellationsByOrder.set(row.order, row);
    }
    this.#rows.journal.push(...rows.journal);
    this.#indexJournal(rows.journal);
    applyErasures(this.#rows, rows.journal);
    for (const answer of rows.answers) this.#storeReply(answer);
    for (const { session, sequence } of rows.forgotten) this.#sessionAnswers.get(session)?.delete(sequence);
  }

  #storeReply(answer: StoredReply): void {
    if (answer.id.kind === "key") {
      this.#rows.answers.push(answer);
      this.#repliesByKey.set(formatHash(answer.id.key), answer);
      return;
    }
    this.#sessionAnswers
      .getOrInsertComputed(answer.id.session, () => new Map())
      .set(answer.id.sequence, answer);
  }

  async waitForCapacity(): Promise<void> {}

  async flush(): Promise<void> {}

  async order(number: OrderNumber): Promise<OrderState | undefined> {
    const order = findOrder(this.#rows.orders, number);
    return order && this.#orderState(order);
  }

  #indexJournal(journal: readonly JournalRow[]): void {
    for (const row of returnsIn(journal))
      this.#returnsByOrder.set(row.order, [...(this.#returnsByOrder.get(row.order) ?? []), row]);
    for (const { order, position } of orderEventsIn(journal))
      this.#eventPositions.set(order, [...(this.#eventPositions.get(order) ?? []), position]);
  }

  #orderState(order: OrderRow): OrderState {
    const returns = this.#returnsByOrder.get(order.number);
    const { journal } = this.#rows;
    const events = this.#eventPositions.get(order.number)?.flatMap((at) => {
      const i = firstIndexWhere(0, journal.length, (each) => (journal[each] as JournalRow).position >= at);
      return orderEventsIn(journal.slice(i, i + 1)).filter((event) => event.order === order.number);
    });
    return {
      order,
      cancellation: this.#cancellationsByOrder.get(order.number),
      ...(returns && { returns }),
      ...(events && { events }),
    };
  }

  async orders(filter: OrderFilter): Promise<OrdersPage> {
    const { orders } = this.#rows;
    const page = new OrdersPageBuilder(filter);
    const { after = -1, before = nextOrderNumberOf(orders) } = filter;
    const [first, end] = [orderIndex(orders, after + 1), orderIndex(orders, before)];
    for (let i = end - 1; i >= first; i--) {
      const order = present(orders[i], "an order");
      if (page.isFull || end - i > ordersScannedMax) return page.partial(order.number + 1);
      if (matchesFilter(order, filter)) page.add(order, this.#orderState(order));
    }
    return page.complete();
  }

  async changes(filter: ChangesFilter): Promise<ChangesPage> {
    const { orders, cancellations, journal } = this.#rows;
    const isNew = (row: { readonly position: Position }): boolean => row.position > filter.after;
    let steps = 0;
    const stateOf = (order: OrderNumber): OrderState =>
      this.#orderState(present(findOrder(orders, order), `order ${order}`));
    return buildChangesPage(
      schema,
      filter,
      [
        filter.order !== undefined
          ? changeSourcesForOrder(stateOf(filter.order), filter.after, (at) =>
              journal.find((row) => row.position === at),
            )
          : {
              orders: orders.filter(isNew),
              cancellations: cancellations.filter(isNew),
              journal: journal.filter(isNew),
              orderOf: ({ order }) => stateOf(order),
            },
      ],
      () => ++steps >= ordersScannedMax,
    );
  }

  async revenue(bounds: PeriodBounds): Promise<RevenueReport> {
    const { nextOrder = 0, position: at = position(0) } = this.#counters ?? {};
    const sums = new RevenueSums();
    for (const order of this.#rows.orders.filter(({ number }) => number < nextOrder))
      sums.addOrderWithHistory({ order, ...changesAsOf(this.#orderState(order), at) });
    const report = new RevenueReportBuilder(bounds);
    report.add(sums);
    return report.finish(at, (id) => present(this.rowsOf(itemsTable).get(id), `item ${id}`).name);
  }

  ordersNumbered(numbers: readonly OrderNumber[]): Promise<readonly (OrderState | undefined)[]> {
    return Promise.all(numbers.map((number) => this.order(number)));
  }

  async journalRows(positions: readonly Position[]): Promise<readonly (JournalRow | undefined)[]> {
    return positions.map((position) => this.#rows.journal.find((row) => row.position === position));
  }

  async answers(keys: readonly Hash128[]): Promise<readonly (StoredReply | undefined)[]> {
    return keys.map((key) => this.#repliesByKey.get(formatHash(key)));
  }

  /** The replies stored under idempotency keys after a position, in ascending order of position. */
  answersAfter(position: number): readonly StoredReply[] {
    return this.#rows.answers.filter((answer) => answer.position > position);
  }

  async openSnapshot(partBytes = statePartBytes): Promise<Snapshot> {
    this.#assertHasState();
    const { orders, cancellations, journal, answers } = this.#rows;
    const tables: AppendOnlyTableRows = {
      orders: [...orders],
      cancellations: [...cancellations],
      journal: [...journal],
      answers: [...answers],
    };
    const range = <Table extends AppendOnlyTable>(table: Table, cursor: number, maxBytes: number) => {
      const rows: readonly AppendOnlyRows[Table][] = tables[table];
      const isMissing = (row: AppendOnlyRows[Table]): boolean =>
        "number" in row ? row.number >= cursor : row.position > cursor;
      return encodeRange(rows.filter(isMissing), rowFormats[table].write, maxBytes);
    };
    return {
      index: this.#index,
      term: this.#term,
      stateParts: [...encodeState(schema, present(this.#currentState(), "the state"), partBytes)],
      rows: async (table, cursor, maxBytes) => range(table, cursor, maxBytes),
      close: async () => {},
    };
  }

  #assertHasState(): void {
    if (this.#copying) throw unavailableFailure("another replica's state is being copied into the store");
    if (this.#counters === undefined) throw unavailableFailure("the store is empty");
  }

  async beginCopy(): Promise<IncomingCopy> {
    this.#copying = true;
    const own: StateExtent = this.#counters ?? { nextOrder: 0, position: 0 };
    const { orders, cancellations, journal, answers } = this.#rows;
    const after = (rows: readonly { readonly position: Position }[]): number =>
      Math.max(own.position, rows.at(-1)?.position ?? 0);
    const progress = (): CopyProgress => ({
      orders: nextOrderNumberOf(orders),
      cancellations: after(cancellations),
      journal: after(journal),
      answers: after(answers),
    });
    return {
      get progress() {
        return progress();
      },
      add: async (table, range) => this.#addCopiedRows(table, range, progress()[table]),
      install: async (index, of, state) => this.#install(index, of, state, own),
    };
  }

  #addCopiedRows<Table extends AppendOnlyTable>(table: Table, range: Uint8Array, cursor: number): void {
    const rows: AppendOnlyRows[Table][] = [];
    const cancelled = new Map<OrderNumber, CancellationRow>();
    try {
      readRange(table, range, cursor, (row) => {
        rows.push(row);
        if (!("order" in row)) return;
        if (this.#cancellationsByOrder.has(row.order) || cancelled.has(row.order))
          throw new DecodeError(`order ${row.order} is cancelled twice`);
        cancelled.set(row.order, row);
      });
    } catch (error) {
      throw error instanceof DecodeError ? copyRefusedError(error.message) : error;
    }
    const own: AppendOnlyRows[Table][] = this.#rows[table];
    own.push(...rows);
    if (table === "journal") this.#indexJournal(rows as JournalRow[]);
    for (const [order, row] of cancelled) this.#cancellationsByOrder.set(order, row);
  }

  #install(index: LogIndex, of: Term, state: MarketState, own: StateExtent): void {
    const { counters } = state;
    if (counters.position < own.position)
      throw copyRefusedError("the copied state is older than the state that this store already has");
    this.#removeRowsBeyond(counters);
    if (nextOrderNumberOf(this.#rows.orders) < counters.nextOrder)
      throw copyRefusedError("fewer orders were received than the snapshot's order counter requires");
    const copied = { orders: [...this.#rows.orders], journal: [...this.#rows.journal] };
    applyErasures(
      copied,
      copied.journal.filter(({ position }) => position > own.position),
    );
    const { journal } = copied;
    const orders = copied.orders.map((order) => this.#orderState(order));
    const answers = [...this.#rows.answers];
    const { computed, stored } = recomputeStoreDigest({ state, orders, journal, answers });
    if (!equalHash(computed, stored)) {
      this.#removeRowsBeyond(own);
      throw copyRefusedError("the rows do not match the state hash");
    }
    assert(index >= this.#index, "a store never goes back");
    for (const [i, order] of copied.orders.entries()) this.#rows.orders[i] = order;
    for (const [i, row] of journal.entries()) this.#rows.journal[i] = row;
    this.#copying = false;
    this.#index = index;
    this.#term = of;
    this.#definition = state.definition;
    this.#counters = counters;
    for (const table of schema.tables)
      this.#tables.set(table.name, new KeyedRows(table, rowsIn(state, table)));
    this.#sessionAnswers.clear();
    this.#repliesByKey.clear();
    this.#rows.answers.length = 0;
    for (const answer of [...answers, ...state.sessionAnswers]) this.#storeReply(answer);
  }

  #removeRowsBeyond({ nextOrder, position }: StateExtent): void {
    const { orders, cancellations, journal, answers } = this.#rows;
    orders.length = orderIndex(orders, nextOrder);
    while ((cancellations.at(-1)?.position ?? 0) > position)
      this.#cancellationsByOrder.delete(present(cancellations.pop(), "a cancellation").order);
    for (const rows of [journal, answers]) while ((rows.at(-1)?.position ?? 0) > position) rows.pop();
    this.#returnsByOrder.clear();
    this.#eventPositions.clear();
    this.#indexJournal(journal);
  }

  async digest(): Promise<Digest> {
    this.#assertHasState();
    return recomputeStoreDigest({
      state: present(this.#currentState(), "the state"),
      orders: this.#rows.orders.map((order) => this.#orderState(order)),
      journal: this.#rows.journal,
      answers: this.#rows.answers,
    });
  }

  async close(): Promise<void> {}
}

/** One more than the number of the last order. */
const nextOrderNumberOf = (orders: readonly OrderRow[]): number => (orders.at(-1)?.number ?? -1) + 1;

/** Applies the customer erasures recorded in `newest` to `orders` and `journal`. */
function applyErasures(
  { orders, journal }: Pick<AppendOnlyTableRows, "orders" | "journal">,
  newest: readonly JournalRow[],
): void {
  for (const erasure of erasuresIn(newest)) {
    for (const number of erasure.orders)
      orders[orderIndex(orders, number)] = withoutCustomer(
        present(findOrder(orders, number), `order ${number}`),
      );
    for (const position of erasure.changes) {
      const index = journal.findIndex((row) => row.position === position);
      journal[index] = eraseFromJournalRow(
        schema,
        present(journal[index], `the journal at ${position}`),
        erasure.rows,
      );
    }
  }
}

const copyRefusedError = (why: string): OperatingFailure =>
  new OperatingFailure("wrong-data", `the copied market state was rejected: ${why}`);
