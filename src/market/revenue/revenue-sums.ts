/**
 * Sums revenue by the quarter-hour in which each order was placed. Quarter-hours are used because hours and days start
 * on a quarter-hour boundary in every time zone.
 *
 * A return or cancellation is subtracted from the quarter-hour of its order. So sums over separate stretches of the log
 * can simply be added, and the sums for one stretch may be negative.
 */

import { present } from "../../lib/assert.ts";
import { ByteWriter } from "../../lib/bytes.ts";
import { type CodecValue, record } from "../../lib/codec.ts";
import { quarterHourMs } from "../../lib/iso-time.ts";
import { remainingUnits } from "../changes/order-changes.ts";
import { collectedTaxes, type TaxWithBase } from "../money/allocation/taxable-amounts.ts";
import { type RefundStep, refundSteps } from "../money/order-amounts.ts";
import { withRefundedTaxes } from "../money/refund-breakdown.ts";
import type { Mutable, OrderRow, OrderState } from "../tables/rows.ts";
import { addPayment, type CashTotals, zeroCashTotals } from "./cash-totals.ts";
import { addExact, exactSum } from "./exact-sum.ts";
import { writeItemRevenue } from "./item-sums.ts";
import { TaxSums, zeroTaxTotals } from "./tax-totals.ts";

export const revenueTotals = record("totals of sales", {
  revenueMinor: exactSum,
  /** The number of orders that are not cancelled. */
  orders: exactSum,
  units: exactSum,
  /** The value of returned and cancelled units. They are not included in the revenue or in `units`. */
  returnedMinor: exactSum,
  returnedUnits: exactSum,
});
export type RevenueTotals = Mutable<CodecValue<typeof revenueTotals>>;

export function zeroRevenueTotals(): RevenueTotals {
  return { revenueMinor: 0, orders: 0, units: 0, returnedMinor: 0, returnedUnits: 0 };
}

export function addTotals(to: RevenueTotals, more: RevenueTotals): void {
  to.revenueMinor = addExact(to.revenueMinor, more.revenueMinor);
  to.orders = addExact(to.orders, more.orders);
  to.units = addExact(to.units, more.units);
  to.returnedMinor = addExact(to.returnedMinor, more.returnedMinor);
  to.returnedUnits = addExact(to.returnedUnits, more.returnedUnits);
}

export interface QuarterHourSums {
  readonly totals: RevenueTotals;
  /** The units and revenue per item, encoded with one entry for each order line (item-sums.ts). */
  readonly items: ByteWriter;
}

export type OrderForRevenue = Pick<OrderRow, "side" | "at" | "lines" | "totalMinor" | "details">;

export type RefundForRevenue = RefundStep & { readonly taxes: readonly TaxWithBase[] };

/** Returns an order's refunds, including reversals of refunds, each with the taxes that it gives back. */
export const refundsForRevenue = (state: OrderState): readonly RefundForRevenue[] =>
  withRefundedTaxes(state.order, refundSteps(state));

/** Accumulates revenue, cash and tax totals by quarter-hour. Sell orders are ignored. */
export class RevenueSums {
  readonly quarters = new Map<number, QuarterHourSums>();
  /**
   * The totals of discounts, shipping, fees, taxes and refunds, keyed by the quarter-hour of the payment or refund. The
   * prices of the goods are summed in `quarters` instead.
   */
  readonly cash = new Map<number, CashTotals>();
  readonly taxes = new TaxSums();

  addOrder(order: OrderForRevenue): void {
    if (order.side !== "buy") return;
    const quarter = this.#sumsForQuarterOf(order);
    quarter.totals.orders = addExact(quarter.totals.orders, 1);
    for (const line of order.lines) addSoldUnits(quarter, line, line.quantity);
    if (order.details === undefined) return;
    addPayment(this.#cashAt(order.at), order);
    for (const tax of collectedTaxes(order))
      this.taxes.add(Math.floor(order.at / quarterHourMs), tax, {
        ...zeroTaxTotals,
        collectedMinor: tax.amountMinor,
        taxableCollectedMinor: tax.taxableMinor ?? 0,
        undetermined: tax.doubt ? 1 : 0,
      });
  }

  /** Records one refund from `refundsForRevenue`, and subtracts the units that were returned or cancelled with it. */
  addRefund(state: OrderState, { kind, at, refundMinor, lines = [], taxes }: RefundForRevenue): void {
    const { order } = state;
    if (order.side !== "buy") return;
    const cash = this.#cashAt(at);
    cash.refundedMinor = addExact(cash.refundedMinor, refundMinor);
    for (const tax of taxes)
      this.taxes.add(Math.floor(at / quarterHourMs), tax, {
        ...zeroTaxTotals,
        refundedMinor: tax.amountMinor,
        taxableRefundedMinor: tax.taxableMinor ?? 0,
        undetermined: tax.doubt ? 1 : 0,
      });
    for (const { line, quantity } of lines)
      subtractReturnedUnits(
        this.#sumsForQuarterOf(order),
        present(order.lines[line], "a returned line"),
        quantity,
      );
    if (kind !== "cancellation") return;
    const quarter = this.#sumsForQuarterOf(order);
    const remaining = remainingUnits(order, state);
    quarter.totals.orders = addExact(quarter.totals.orders, -1);
    for (const [i, line] of order.lines.entries()) subtractReturnedUnits(quarter, line, remaining[i] ?? 0);
  }

  /** Adds an order, and the returns, refunds and cancellation that followed it. */
  addOrderWithHistory(state: OrderState): void {
    this.addOrder(state.order);
    for (const refund of refundsForRevenue(state)) this.addRefund(state, refund);
  }

  #cashAt(at: number): CashTotals {
    const quarter = Math.floor(at / quarterHourMs);
    return this.cash.getOrInsertComputed(quarter, zeroCashTotals);
  }

  #sumsForQuarterOf({ at }: OrderForRevenue): QuarterHourSums {
    const quarter = Math.floor(at / quarterHourMs);
    let sums = this.quarters.get(quarter);
    if (sums === undefined) {
      sums = { totals: zeroRevenueTotals(), items: new ByteWriter(32) };
      this.quarters.set(quarter, sums);
    }
    return sums;
  }
}

type Line = OrderForRevenue["lines"][number];

function addSoldUnits({ totals, items }: QuarterHourSums, { id, priceMinor }: Line, units: number): void {
  totals.units = addExact(totals.units, units);
  totals.revenueMinor = addExact(totals.revenueMinor, units * priceMinor);
  writeItemRevenue(items, id, units, units * priceMinor);
}

function subtractReturnedUnits(quarter: QuarterHourSums, line: Line, units: number): void {
  const { totals } = quarter;
  addSoldUnits(quarter, line, -units);
  totals.returnedUnits = addExact(totals.returnedUnits, units);
  totals.returnedMinor = addExact(totals.returnedMinor, units * line.priceMinor);
}
