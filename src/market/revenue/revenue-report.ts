/** Builds a revenue report from the stored revenue totals of each quarter of an hour (revenue-sums.ts). */

import { present } from "../../lib/assert.ts";
import { firstIndexWhere } from "../../lib/binary-search.ts";
import { type CodecValue, checked, list, optionalAtEnd, record, string, varint } from "../../lib/codec.ts";
import type { Position } from "../../lib/units.ts";
import { addCash, type CashTotals, cashTotals, zeroCashTotals } from "./cash-totals.ts";
import { exactSum } from "./exact-sum.ts";
import { type ItemRevenue, RevenueByItem } from "./item-sums.ts";
import {
  addTotals,
  type RevenueSums,
  type RevenueTotals,
  revenueTotals,
  zeroRevenueTotals,
} from "./revenue-sums.ts";
import { reportedTax, type TaxEntry, TaxSums } from "./tax-totals.ts";

const periodsMax = 10_000;
const bestSellersMax = 10;

/**
 * The boundaries of a report's periods, counted in quarter-hours: the start of each period, followed by the end of the
 * last one.
 */
export const periodBounds = checked(list(varint(), 1, periodsMax + 1, "a number of bounds"), (bounds) =>
  bounds.every((bound, i) => bound > (bounds[i - 1] ?? -1))
    ? undefined
    : "a report's period boundaries must be in ascending order",
);
export type PeriodBounds = CodecValue<typeof periodBounds>;

/** Returns the index of the report's period that contains this quarter-hour, which must lie within the report. */
export const periodIndexOf = (bounds: PeriodBounds, quarter: number): number =>
  firstIndexWhere(0, bounds.length, (i) => (bounds[i] as number) > quarter) - 1;

export const revenueReport = record("a report of sales", {
  /** The position of the last command that the report includes. */
  position: varint<Position>(),
  periods: list(revenueTotals),
  /**
   * The items with the most revenue, each under its current name. Ties go to the item with more units sold, and then to
   * the lower id.
   */
  bestSellers: list(
    record("a best seller", { id: varint(), name: string, units: exactSum, revenueMinor: exactSum }),
  ),
  /**
   * For each period of the report, the totals of discounts, shipping, fees, tax and refunds. They are sent only to a
   * front-end that asks for them.
   */
  cash: optionalAtEnd(list(cashTotals)),
  /** The tax totals. They are sent only to a front-end that asks for them, and only together with the field `cash`. */
  taxes: optionalAtEnd(list(reportedTax)),
});
export type RevenueReport = CodecValue<typeof revenueReport>;

/** Removes the parts that a front-end has not asked for. */
export function reportAsAsked(
  { cash, taxes, ...report }: RevenueReport,
  { withCash, withTaxes, withTaxable }: Partial<Record<"withCash" | "withTaxes" | "withTaxable", true>>,
): RevenueReport {
  return {
    ...report,
    ...(withCash && cash && { cash }),
    ...(withTaxes && taxes && { taxes: withTaxable ? taxes : taxes.map(({ taxable, ...tax }) => tax) }),
  };
}

export class RevenueReportBuilder {
  /** The report covers the time from `first` up to, but not including, `end`. Both are counted in quarter-hours. */
  readonly first: number;
  readonly end: number;
  readonly #bounds: PeriodBounds;
  readonly #revenueByPeriod: readonly RevenueTotals[];
  readonly #cashByPeriod: readonly CashTotals[];
  readonly #revenueByItem = new RevenueByItem();
  readonly #taxes = new TaxSums();

  constructor(bounds: PeriodBounds) {
    this.first = present(bounds[0], "a bound");
    this.end = present(bounds.at(-1), "a bound");
    this.#bounds = bounds;
    this.#revenueByPeriod = bounds.slice(1).map(zeroRevenueTotals);
    this.#cashByPeriod = bounds.slice(1).map(zeroCashTotals);
  }

  #periodTotalsFor<T>(periods: readonly T[], quarter: number): T {
    return present(periods[periodIndexOf(this.#bounds, quarter)], "a quarter's period");
  }

  addTotals(quarter: number, totals: RevenueTotals): void {
    addTotals(this.#periodTotalsFor(this.#revenueByPeriod, quarter), totals);
  }

  addCash(quarter: number, cash: CashTotals): void {
    addCash(this.#periodTotalsFor(this.#cashByPeriod, quarter), cash);
  }

  addTaxes(entries: Iterable<TaxEntry>): void {
    for (const [quarter, name, totals] of entries)
      if (quarter >= this.first && quarter < this.end)
        this.#taxes.add(periodIndexOf(this.#bounds, quarter), name, totals);
  }

  addItems(piece: Uint8Array): void {
    this.#revenueByItem.add(piece);
  }

  /** Adds these sums to the report, ignoring quarter-hours outside it. */
  add({ quarters, cash, taxes }: RevenueSums): void {
    this.addTaxes(taxes.entries());
    for (const [quarter, totals] of cash)
      if (quarter >= this.first && quarter < this.end) this.addCash(quarter, totals);
    for (const [quarter, { totals, items }] of quarters) {
      if (quarter < this.first || quarter >= this.end) continue;
      this.addTotals(quarter, totals);
      this.addItems(items.peek());
    }
  }

  finish(position: Position, nameOf: (id: number) => string): RevenueReport {
    const best: ItemRevenue[] = [];
    this.#revenueByItem.drain((id, units, revenueMinor) => {
      const sum = { id, units, revenueMinor };
      const place = best.findLastIndex((other) => sellsBetter(other, sum)) + 1;
      if (place < bestSellersMax) best.splice(place, 0, sum);
      if (best.length > bestSellersMax) best.pop();
    });
    const bestSellers = best.map((sum) => ({ ...sum, name: nameOf(sum.id) }));
    return {
      position,
      periods: this.#revenueByPeriod,
      bestSellers,
      cash: this.#cashByPeriod,
      taxes: this.#taxes.toReport(),
    };
  }
}

function sellsBetter(a: ItemRevenue, b: ItemRevenue): boolean {
  if (a.revenueMinor !== b.revenueMinor) return a.revenueMinor > b.revenueMinor;
  return a.units === b.units ? a.id < b.id : a.units > b.units;
}
