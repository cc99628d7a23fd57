/**
 * Recomputes a store's running totals from its rows, so that they can be verified. The totals are the state hash
 * (promise P5), and each item's unit counts, which show that nothing was oversold (promise P3). Every store implements
 * `digest` with this function, so all apply the same checks.
 *
 * It reads iterables and keeps one small record per item. So its memory does not depend on the number of orders.
 */

import { schema } from "../../app/schema.ts";
import { formatHash, type Hash128, HashSum } from "../../lib/hash128.ts";
import { position as toPosition } from "../../lib/units.ts";
import type { JournalRow } from "../../market/changes/change.ts";
import { remainingLines } from "../../market/changes/order-changes.ts";
import { remainingCommittedParts } from "../../market/changes/order-units.ts";
import { onHand, stockAt } from "../../market/items/item-stock.ts";
import type { StoredReply } from "../../market/state/reply.ts";
import { buildTableFields, type MarketState } from "../../market/state/state.ts";
import { hashOfRows, reservedUnits } from "../../market/state/state-checks.ts";
import { linePartsOf } from "../../market/tables/order-line.ts";
import type { ItemRow, OrderState } from "../../market/tables/rows.ts";
import { cancellationHash, itemsTable, orderHash } from "../../market/tables/rows.ts";
import { nextUnskippedNumber, skippedOrdersTable } from "../../market/tables/skipped-orders.ts";
import { rowsIn, type Table } from "../../market/tables/table.ts";
import { UnitSums } from "../../market/tables/unit-sums.ts";
import type { Digest } from "./port.ts";

/** The figures in the digest of a store that is too damaged to compute them. The caller adds the problem. */
export const unreadableDigest: Digest = {
  position: toPosition(0),
  stored: [0, 0, 0, 0],
  computed: [0, 0, 0, 0],
  isUnreadable: true,
  orders: 0,
  problems: [],
};

/** One consistent view of a store's rows. */
export interface RowSource {
  readonly state: Omit<MarketState, "definition">;
  /** The sum of the hashes of the rows that `condenseTables` has left out of `state`. */
  readonly omittedHash?: Hash128;
  /** All orders, ascending by number, each with its cancellation if it has one. */
  readonly orders: Iterable<OrderState>;
  readonly journal: Iterable<JournalRow>;
  /** The stored replies to requests with idempotency keys. */
  readonly answers: Iterable<StoredReply>;
}

/**
 * The maximum number of problems that the consistency check reports. Further ones usually have the same cause as the
 * first.
 */
const problemsMax = 20;

/**
 * Units per item, summed over orders and holds. A cancelled order's units went back into stock, so they count only
 * towards the volumes.
 */
type UnitTotals = Readonly<
  Record<"bought" | "sold" | "volume" | "sellVolume" | "held" | "committed", UnitSums>
>;

/** Keeps only the rows whose content `recomputeStoreDigest` examines. The others, such as ended holds, are just hashed. */
export function condenseTables(rowsOf: (table: Table) => Iterable<unknown>): {
  readonly tables: Pick<MarketState, "items" | "sessions">;
  readonly omittedHash: Hash128;
} {
  const omitted = new HashSum();
  const tables = buildTableFields(schema, function* (table) {
    for (const row of rowsOf(table))
      if (table === itemsTable || table === skippedOrdersTable || table.reserves?.(row).length) yield row;
      else omitted.add(table.hash(row));
  });
  return { tables, omittedHash: omitted.value() };
}

export function recomputeStoreDigest(rows: RowSource): Digest {
  const problems: string[] = [];
  const report = (problem: string): void => {
    if (problems.length < problemsMax) problems.push(problem);
  };
  const { counters, items } = rows.state;
  const hash = new HashSum(hashOfRows(schema, rows.state));
  if (rows.omittedHash !== undefined) hash.add(rows.omittedHash);
  const held = reservedUnits(schema, rows.state);
  const traded: UnitTotals = {
    bought: new UnitSums(),
    sold: new UnitSums(),
    volume: new UnitSums(),
    sellVolume: new UnitSums(),
    committed: new UnitSums(),
    held,
  };

  const skipped = rowsIn(rows.state, skippedOrdersTable);
  let orders = 0;
  let nextOrder = 0;
  for (const state of rows.orders) {
    const { order, cancellation } = state;
    hash.add(orderHash(order));
    if (cancellation !== undefined) hash.add(cancellationHash(cancellation));
    const expected = nextUnskippedNumber(skipped, nextOrder);
    if (order.number !== expected) report(`found order ${order.number} instead of order ${expected}`);
    nextOrder = order.number + 1;
    orders++;
    addOrderToTotals(state, traded, report);
  }
  if (nextOrder !== counters.nextOrder) {
    report(`the next order number is ${counters.nextOrder}, but the last row is order ${nextOrder - 1}`);
  }

  const unknown = new Set([...traded.volume.ids, ...traded.bought.ids, ...held.ids]);
  for (const item of items) {
    checkItemStock(item, traded, report);
    unknown.delete(item.id);
    if (item.id >= counters.nextItem) {
      report(`item ${item.id} exists, but the next item's id is ${counters.nextItem}`);
    }
  }
  for (const id of unknown) report(`item ${id} was traded, but does not exist`);

  for (const row of rows.journal) hash.add(schema.journalHash(row));
  for (const answer of rows.answers) hash.add(schema.answerHash(answer));

  const computed = hash.value();
  const { position, hash: stored } = counters;
  if (formatHash(computed) !== formatHash(stored)) {
    report(`the hash of the rows is ${formatHash(computed)}, but the state records ${formatHash(stored)}`);
  }
  return { position, stored, computed, orders, problems };
}

function addOrderToTotals(state: OrderState, traded: UnitTotals, report: (problem: string) => void): void {
  const { order, cancellation } = state;
  traded.volume.add(order.lines);
  if (order.side === "sell") traded.sellVolume.add(order.lines);
  if (cancellation === undefined)
    (order.side === "buy" ? traded.bought : traded.sold).add(linePartsOf(remainingLines(order, state)));
  if (cancellation === undefined) traded.committed.add(remainingCommittedParts(state));
  const total = order.lines.reduce((sum, line) => sum + line.quantity * line.priceMinor, 0);
  if (total !== order.totalMinor) {
    report(`order ${order.number} has a total of ${order.totalMinor}, but its lines add up to ${total}`);
  }
}

function checkItemStock(item: ItemRow, traded: UnitTotals, report: (problem: string) => void): void {
  const { id } = item;
  const check = (
    stock: Pick<ItemRow, "quantity" | "held" | "committed" | "supplied">,
    location?: string,
  ): void => {
    const sumOf = (sums: UnitSums): number =>
      location === undefined ? sums.total(id) : sums.atLocation(id, location);
    const [bought, sold, held] = [sumOf(traded.bought), sumOf(traded.sold), sumOf(traded.held)];
    const what = location === undefined ? `item ${id}` : `item ${id} at ${location}`;
    if (stock.quantity < 0) report(`${what} is oversold: ${stock.quantity} units are left`);
    if ((stock.held ?? 0) !== held)
      report(`${what} has ${stock.held ?? 0} held units, but ${held} are reserved`);
    if ((stock.committed ?? 0) !== sumOf(traded.committed))
      report(
        `${what} has ${stock.committed ?? 0} committed units, but its orders have ${sumOf(traded.committed)} units left to ship`,
      );
    const expected = stock.supplied - bought + sold - held;
    if (stock.quantity !== expected) {
      report(
        `${what} has ${stock.quantity} units, but supplied ${stock.supplied} − bought ${bought} ` +
          `+ sold ${sold} − held ${held} = ${expected}`,
      );
    }
  };
  check(item);
  if (item.places !== undefined)
    for (const place of [stockAt(item), ...item.places]) {
      check(place, place.location);
      if (onHand(place) < place.quantity)
        report(`item ${id} has more units for sale at ${place.location} than on its shelf`);
    }
  for (const figure of ["volume", "sellVolume"] as const) {
    const total = traded[figure].total(id);
    if (item[figure] !== undefined && item[figure] !== total)
      report(`item ${id} has a ${figure} of ${item[figure]}, but its orders add up to ${total}`);
  }
}
