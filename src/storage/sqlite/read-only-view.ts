/**
 * A read-only view of a replica's database for another process, such as a command-line tool. The view shows the
 * state at one position, whatever the replica writes meanwhile. If the replica is not running, it shows the last
 * state. It writes nothing and holds no transaction open: orders are read in ranges, so a slow reader does no harm.
 */

import { existsSync } from "node:fs";
import type { DatabaseSync } from "node:sqlite";
import { firstIndexWhere } from "../../lib/binary-search.ts";
import {
  type ItemId,
  type LogIndex,
  logIndex,
  type OrderNumber,
  type Position,
  type Term,
  term,
} from "../../lib/units.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import type { ChangesFilter, ChangesPage } from "../../market/state/changes-page.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { type SkippedRange, skippedOrdersTable } from "../../market/tables/skipped-orders.ts";
import { prepareChangeQuery } from "./change-queries.ts";
import { storeFile } from "./file/damage.ts";
import { openFromOtherProcess, setUpOrClose } from "./file/database.ts";
import { withReadFailures } from "./file/file-failure.ts";
import { prepareOrderQueries } from "./order-queries.ts";
import { readTable } from "./tables/described-tables.ts";
import { readJournalRow } from "./tables/journal-rows.ts";
import { prepareArrays, selectValue, transactional } from "./tables/statements.ts";
import { allOrderStates, countersFromColumns, readState, readUnfinishedCopyHash } from "./tables/tables.ts";

export interface ReadOnlyView extends Disposable {
  /** The last log entry that the state includes. It and all entries before it are committed. */
  readonly index: LogIndex;
  readonly term: Term;
  readonly position: Position;
  readonly nextOrder: OrderNumber;
  readonly skippedOrders: readonly SkippedRange[];
  readonly definition: MarketDefinition;
  /**
   * Whether another replica's state is being copied into this database. If so, the database may have more orders than
   * `nextOrder` says.
   */
  readonly copying: boolean;
  /** The current skus, keyed by item id. */
  readonly skus: ReadonlyMap<ItemId, string>;
  /** Whether units of any order were returned. */
  readonly hasReturns: boolean;
  /** Whether the market has locations other than `default`. */
  readonly hasLocations: boolean;
  /**
   * Yields the orders as they were at the position `through`, by ascending number. `through` must not exceed
   * `position`.
   */
  orders(through: Position): Iterable<OrderState>;
  /**
   * The number, position and time of the first order with this number or a higher one, or `undefined` if there is none.
   */
  orderFrom(number: OrderNumber): PlacedOrder | undefined;
  /**
   * The time of the change at this position, in Unix milliseconds, or `undefined` if the change feed has nothing at
   * that position.
   */
  timeAt(position: number): number | undefined;
  /** Reads a page of the change feed. A file of an older format has no index of keys or customers. */
  changes(filter: Omit<ChangesFilter, "key" | "customer">): Promise<ChangesPage>;
  close(): void;
}

export type PlacedOrder = Pick<OrderState["order"], "number" | "position" | "at">;

/**
 * Opens a read-only view of the replica's database in `dir`. Returns `undefined` if it has no state yet. Throws
 * `OperatingFailure` if the file cannot be read.
 */
export function openReadOnlyView(dir: string): ReadOnlyView | undefined {
  const file = storeFile(dir);
  if (!existsSync(file)) return undefined;
  return withReadFailures(file, () =>
    setUpOrClose(openFromOtherProcess(file), (database) => {
      const view = transactional(database, readView)(database);
      if (view === undefined) database.close();
      return view;
    }),
  );
}

function readView(database: DatabaseSync): ReadOnlyView | undefined {
  const state = readState(database);
  const definition = selectValue(database, "SELECT definition FROM market");
  if (state === undefined || typeof definition !== "string") return undefined;
  const { position, nextOrder } = countersFromColumns(state);
  const selectOrder = database.prepare(
    "SELECT number, position, at FROM orders WHERE number BETWEEN +? AND +? ORDER BY number LIMIT 1",
  );
  const orderFrom = (number: number) => selectOrder.get(number, nextOrder - 1) as PlacedOrder | undefined;
  const timeAt = (wanted: number): number | undefined => {
    const order = orderFrom(
      firstIndexWhere(0, nextOrder, (number) => (orderFrom(number)?.position ?? 0) >= wanted),
    );
    if (order?.position === wanted) return order.at;
    const cancelledAt = selectValue(database, "SELECT at FROM cancellations WHERE position = +?", wanted);
    return (cancelledAt as number | undefined) ?? readJournalRow(database, wanted)?.at;
  };
  // Prepared only once, because no statement is freed until the caller yields to the event loop.
  let readChanges: ReturnType<typeof prepareChangeQuery> | undefined;
  const close = (): void => database[Symbol.dispose]();
  return {
    index: logIndex(state.log_index),
    term: term(state.log_term),
    position,
    nextOrder,
    skippedOrders: [...readTable(database, skippedOrdersTable)],
    definition: JSON.parse(definition) as MarketDefinition,
    copying: readUnfinishedCopyHash(database) !== undefined,
    skus: new Map(
      prepareArrays<[], [ItemId, string]>(database, "SELECT id, sku FROM items WHERE sku IS NOT NULL").all(),
    ),
    hasReturns: database.prepare("SELECT 1 FROM returns LIMIT 1").get() !== undefined,
    hasLocations: database.prepare("SELECT 1 FROM locations LIMIT 1").get() !== undefined,
    orders: (through) => ordersUpToPosition(database, nextOrder, through < position ? through : position),
    orderFrom,
    timeAt,
    changes: async (filter) => {
      readChanges ??= prepareChangeQuery(database, prepareOrderQueries(database).byNumber);
      return readChanges(filter);
    },
    close,
    [Symbol.dispose]: close,
  };
}

function* ordersUpToPosition(
  database: DatabaseSync,
  nextOrder: OrderNumber,
  through: Position,
): Iterable<OrderState> {
  for (const state of allOrderStates(database, { nextOrder, position: through })) {
    if (state.order.position > through) return;
    yield state;
  }
}
