/**
 * Sums a period's shipping charges, fees, discounts, taxes and refunds. A refund counts in the period in which it is
 * made, so these sums never change for a past period, unlike the revenue. They can therefore be compared with a payment
 * provider's statements.
 */
import { type CodecValue, record } from "../../lib/codec.ts";
import { grandTotal } from "../money/order-amounts.ts";
import type { Mutable, OrderRow } from "../tables/rows.ts";
import { addExact, exactSum } from "./exact-sum.ts";

/** This encoding is stored in databases, so it must never change. */
export const cashTotals = record("totals of cash", {
  discountMinor: exactSum,
  shippingMinor: exactSum,
  feeMinor: exactSum,
  taxMinor: exactSum,
  includedTaxMinor: exactSum,
  /** The refunded amount. It includes the value of returned units that was credited to a new order in an exchange. */
  refundedMinor: exactSum,
  /** The value of returned units that was credited to a new order in an exchange, instead of being paid back. */
  exchangedMinor: exactSum,
});
export type CashTotals = Mutable<CodecValue<typeof cashTotals>>;

export const zeroCashTotals = (): CashTotals => ({
  discountMinor: 0,
  shippingMinor: 0,
  feeMinor: 0,
  taxMinor: 0,
  includedTaxMinor: 0,
  refundedMinor: 0,
  exchangedMinor: 0,
});

export function addCash(to: CashTotals, more: CashTotals): void {
  for (const name of Object.keys(to) as (keyof CashTotals)[]) to[name] = addExact(to[name], more[name]);
}

export function addPayment(to: CashTotals, order: Pick<OrderRow, "lines" | "totalMinor" | "details">): void {
  const { adjustments = [], exchange } = order.details ?? {};
  for (const { kind, amountMinor, included } of adjustments) {
    const name = included ? "includedTaxMinor" : (`${kind}Minor` as const);
    to[name] = addExact(to[name], amountMinor);
  }
  if (exchange !== undefined)
    to.exchangedMinor = addExact(to.exchangedMinor, Math.min(exchange.creditMinor, grandTotal(order)));
}
