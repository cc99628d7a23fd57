/**
 * The tables of precomputed revenue sums (market/revenue/revenue-sums.ts). The sums are derived from orders, returns
 * and cancellations, and are not part of the state, its hash or its copies. `revenue_mark` holds the *mark*: how far each
 * of those source tables has been summed. The summed columns of existing rows never change.
 *
 * `sales_totals` has a row for each quarter of an hour. `item_sales` has the sums by item, for quarters of an hour and
 * for longer time spans, so that a report over years reads few rows. One span's sums may be split over several rows,
 * called pieces, which add up. So new sums are simply appended, and a span's pieces are merged only when there are too
 * many.
 *
 * `cash_totals` has the adjustments and refunds of each quarter of an hour, and `tax_sums` its taxes.
 */

import type { DatabaseSync } from "node:sqlite";
import { ByteReader, ByteWriter } from "../../../lib/bytes.ts";
import { addCash, type CashTotals, cashTotals } from "../../../market/revenue/cash-totals.ts";
import { type ExactSum, toExactSum } from "../../../market/revenue/exact-sum.ts";
import { RevenueByItem } from "../../../market/revenue/item-sums.ts";
import { addTotals, type RevenueSums, type RevenueTotals } from "../../../market/revenue/revenue-sums.ts";
import { addTaxTotals, type TaxEntry, zeroTaxTotals } from "../../../market/revenue/tax-totals.ts";
import { prepareArrays, prepareColumn } from "../tables/statements.ts";

/**
 * How far the revenue sums reach: the number of the first order that is not summed, and the positions of the last
 * summed return, cancellation and refund.
 */
export interface RevenueWatermark {
  readonly nextOrder: number;
  readonly returns: number;
  readonly cancellations: number;
  readonly refunds: number;
}

/**
 * Sales by item are summed over time spans at four levels: 15 minutes, 4 hours, 64 hours and about 43 days. Each span
 * combines this many spans of the level below. The fan-out and the number of levels are part of the file format.
 */
export const spanFanOut = 16;
export const topSpanLevel = 3;

/** When one time span has this many rows of sums, they are merged into one row. */
const rowsPerSpanMax = 16;

/** A sum as stored in SQLite: a number, or text if it exceeds JavaScript's safe integers. */
type SumColumn = number | string;
type TotalsColumns = readonly [number, SumColumn, SumColumn, SumColumn, SumColumn, SumColumn];

const sumToColumn = (sum: ExactSum): SumColumn => (typeof sum === "number" ? sum : `${sum}`);
const sumFromColumn = (sum: SumColumn): ExactSum => (typeof sum === "number" ? sum : toExactSum(sum));

function totalsFromColumns(row: TotalsColumns): RevenueTotals {
  return {
    revenueMinor: sumFromColumn(row[1]),
    orders: sumFromColumn(row[2]),
    units: sumFromColumn(row[3]),
    returnedMinor: sumFromColumn(row[4]),
    returnedUnits: sumFromColumn(row[5]),
  };
}

/** A row of tax totals. A tax without a label is stored with an empty string. */
type TaxColumns = readonly [quarter: number, label: string, included: number, ...sums: SumColumn[]];

const taxSumNames = [
  "collectedMinor",
  "refundedMinor",
  "taxableCollectedMinor",
  "taxableRefundedMinor",
  "undetermined",
] as const;

function taxFromColumns([quarter, label, included, ...sums]: TaxColumns): TaxEntry {
  const totals = { ...zeroTaxTotals };
  for (const [i, name] of taxSumNames.entries()) totals[name] = sumFromColumn(sums[i] ?? 0);
  return [quarter, { ...(label !== "" && { label }), included: included === 1 }, totals];
}

/** Reads the stored revenue sums. `first` (inclusive) and `end` (exclusive) are times, in units of 15 minutes. */
export interface StoredRevenue {
  /**
   * Returns the last order, return, cancellation and refund that the stored sums include, as a `RevenueWatermark`. Returns
   * `undefined` if there are no valid sums.
   */
  mark(): RevenueWatermark | undefined;
  cash(first: number, end: number): Iterable<readonly [quarter: number, cash: CashTotals]>;
  totals(first: number, end: number): Iterable<readonly [quarter: number, totals: RevenueTotals]>;
  taxes(first: number, end: number): Iterable<TaxEntry>;
  /**
   * Yields encoded per-item sums (market/revenue/item-sums.ts) that together cover this time range. The caller adds
   * them up.
   */
  items(first: number, end: number): Iterable<Uint8Array>;
}

export function storedRevenueReader(database: DatabaseSync): StoredRevenue {
  const mark = database.prepare(
    "SELECT next_order AS nextOrder, returns, cancellations, refunds FROM revenue_mark",
  );
  const cash = prepareArrays(database, "SELECT * FROM cash_totals WHERE quarter >= +? AND quarter < +?");
  const taxes = prepareArrays(database, "SELECT * FROM tax_sums WHERE quarter >= +? AND quarter < +?");
  const totals = prepareArrays(database, "SELECT * FROM sales_totals WHERE quarter >= +? AND quarter < +?");
  const pieces = prepareColumn(
    database,
    "SELECT sums FROM item_sales WHERE level = +? AND span >= +? AND span < +?",
  );

  /**
   * Yields the stored per-item sums for the time spans from `first` to `end` of this level. To read few rows, it covers
   * the middle of the range with the longer spans of the next level, and uses this level's spans only at the two ends.
   */
  function* items(level: number, first: number, end: number): Iterable<Uint8Array> {
    const own = (from: number, to: number) => pieces.iterate(level, from, to) as Iterable<Uint8Array>;
    const [upperFirst, upperEnd] = [Math.ceil(first / spanFanOut), Math.floor(end / spanFanOut)];
    if (level === topSpanLevel || upperFirst >= upperEnd) return yield* own(first, end);
    yield* own(first, upperFirst * spanFanOut);
    yield* items(level + 1, upperFirst, upperEnd);
    yield* own(upperEnd * spanFanOut, end);
  }

  return {
    mark: () => mark.get() as RevenueWatermark | undefined,
    *cash(first, end) {
      for (const [quarter, sums] of cash.iterate(first, end) as Iterable<[number, Uint8Array]>)
        yield [quarter, cashTotals.read(new ByteReader(sums))];
    },
    *totals(first, end) {
      for (const row of totals.iterate(first, end) as Iterable<TotalsColumns>)
        yield [row[0], totalsFromColumns(row)];
    },
    *taxes(first, end) {
      for (const row of taxes.iterate(first, end) as Iterable<TaxColumns>) yield taxFromColumns(row);
    },
    items: (first, end) => items(0, first, end),
  };
}

/**
 * Returns a function that adds `sums` to the stored revenue totals, and saves `mark` as the new watermark. Call that
 * function inside a transaction.
 */
export function revenueAdder(database: DatabaseSync): (sums: RevenueSums, mark: RevenueWatermark) => void {
  const setMark = database.prepare(
    "REPLACE INTO revenue_mark VALUES (1, $nextOrder, $returns, $cancellations, $refunds)",
  );
  const setCash = database.prepare("REPLACE INTO cash_totals VALUES (?, ?)");
  const getTax = prepareArrays(
    database,
    "SELECT * FROM tax_sums WHERE quarter = +? AND label = +? AND included = +?",
  );
  const setTax = database.prepare("REPLACE INTO tax_sums VALUES (?, ?, ?, ?, ?, ?, ?, ?)");
  const stored = storedRevenueReader(database);
  const getTotals = prepareArrays(database, "SELECT * FROM sales_totals WHERE quarter = +?");
  const setTotals = database.prepare("REPLACE INTO sales_totals VALUES (?, ?, ?, ?, ?, ?)");
  const ofSpan = "FROM item_sales WHERE level = +? AND span = +?";
  const countPieces = prepareColumn(database, `SELECT count(*) ${ofSpan}`);
  const getPieces = prepareColumn(database, `SELECT sums ${ofSpan}`);
  const removePieces = database.prepare(`DELETE ${ofSpan}`);
  const insertPiece = database.prepare("INSERT INTO item_sales (level, span, sums) VALUES (?, ?, ?)");
  const itemSums = new RevenueByItem();
  const merge = (pieces: readonly Uint8Array[]): Uint8Array =>
    pieces.length === 1 ? (pieces[0] as Uint8Array) : itemSums.merge(pieces);

  function addToQuarter(quarter: number, more: RevenueTotals): void {
    const row = getTotals.get(quarter) as TotalsColumns | undefined;
    const totals = { ...more };
    if (row !== undefined) addTotals(totals, totalsFromColumns(row));
    const { revenueMinor, orders, units, returnedMinor, returnedUnits } = totals;
    setTotals.run(quarter, ...[revenueMinor, orders, units, returnedMinor, returnedUnits].map(sumToColumn));
  }

  function addToCash(quarter: number, more: CashTotals): void {
    const cash = { ...more };
    for (const [, earlier] of stored.cash(quarter, quarter + 1)) addCash(cash, earlier);
    const sums = new ByteWriter(32);
    cashTotals.write(sums, cash);
    setCash.run(quarter, sums.finish());
  }

  function addToTax([quarter, { label = "", included }, more]: TaxEntry): void {
    const key = [quarter, label, included ? 1 : 0];
    const row = getTax.get(...key) as TaxColumns | undefined;
    const totals = addTaxTotals(row ? taxFromColumns(row)[2] : zeroTaxTotals, more);
    setTax.run(...key, ...taxSumNames.map((name) => sumToColumn(totals[name])));
  }

  function addToSpan(level: number, span: number, piece: Uint8Array): void {
    const pieces = [piece];
    if ((countPieces.get(level, span) as number) >= rowsPerSpanMax) {
      pieces.push(...(getPieces.all(level, span) as Uint8Array[]));
      removePieces.run(level, span);
    }
    insertPiece.run(level, span, merge(pieces));
  }

  return ({ quarters, cash, taxes }, mark) => {
    if (stored.mark() === undefined)
      database.exec(
        "DELETE FROM sales_totals; DELETE FROM item_sales; DELETE FROM cash_totals; DELETE FROM tax_sums",
      );
    for (const entry of taxes.entries()) addToTax(entry);
    for (const [quarter, totals] of cash) addToCash(quarter, totals);
    for (const [quarter, { totals }] of quarters) addToQuarter(quarter, totals);
    let spans = Array.from(quarters, ([span, { items }]) => ({
      span,
      piece: itemSums.merge([items.peek()]),
    }));
    for (let level = 0; level <= topSpanLevel; level++) {
      if (level > 0) {
        const upper = Map.groupBy(spans, ({ span }) => Math.floor(span / spanFanOut));
        spans = Array.from(upper, ([span, parts]) => ({
          span,
          piece: merge(parts.map(({ piece }) => piece)),
        }));
      }
      for (const { span, piece } of spans) addToSpan(level, span, piece);
    }
    setMark.run({ ...mark });
  };
}
