/** What was paid for an order, and what is refunded. The refunds of any sequence of returns add up exactly. */
import { present } from "../../lib/assert.ts";
import type { Adjustment } from "../tables/order-details.ts";
import { eventsOfKind, type LineQuantities } from "../tables/order-events.ts";
import type { OrderHistory, OrderRow, ReturnRow } from "../tables/rows.ts";
import { charged, lineShares, sum } from "./line-shares.ts";

type PricedOrder = Pick<OrderRow, "lines" | "totalMinor" | "details">;

/** What the buyer has paid. */
export const grandTotal = ({ totalMinor, details }: PricedOrder): number =>
  totalMinor + charged(details?.adjustments);

/** Why these goods cannot have these adjustments. */
export function adjustmentsProblem(
  { lines, totalMinor }: Pick<OrderRow, "lines" | "totalMinor">,
  adjustments: readonly Adjustment[],
): "unknown-line" | "negative-total" | "total-too-large" | undefined {
  if (adjustments.some(({ line = 0 }) => line >= lines.length)) return "unknown-line";
  if (totalMinor + charged(adjustments) < 0) return "negative-total";
  const charges = charged(adjustments.filter(({ kind }) => kind !== "discount"));
  return Number.isSafeInteger(totalMinor + charges) ? undefined : "total-too-large";
}

/** What a return has refunded. A row without an amount has refunded the price of its units. */
export const refundOfReturn = (
  order: Pick<OrderRow, "lines">,
  { lines, refundMinor }: Pick<ReturnRow, "refundMinor"> & { readonly lines: LineQuantities },
): number =>
  refundMinor ??
  sum(lines.map(({ line, quantity }) => present(order.lines[line], "a returned line").priceMinor * quantity));

/** What returns and refunds have left of the payment. A cancellation refunds exactly this. */
export function refundable(history: OrderHistory): number {
  const { order, returns = [] } = history;
  const refunds = eventsOfKind(history, "order-refunded").map(({ refundMinor }) => refundMinor);
  return grandTotal(order) - sum(returns.map((row) => refundOfReturn(order, row))) - sum(refunds);
}

export const refundedTotal = (history: OrderHistory): number =>
  grandTotal(history.order) - (history.cancellation === undefined ? refundable(history) : 0);

/** What a further return of these units refunds, unless the shop names an amount. No line may be listed twice. */
export function defaultRefund(history: OrderHistory, lines: LineQuantities): number {
  const { order, returns = [] } = history;
  const shares = lineShares(order);
  const earlier = Map.groupBy(
    returns.flatMap((row) => row.lines),
    ({ line }) => line,
  );
  const refunds = lines.map(({ line, quantity }) => {
    const ordered = BigInt(present(order.lines[line], "a returned line").quantity);
    const shareOf = (units: number): number => Number((BigInt(shares[line] ?? 0) * BigInt(units)) / ordered);
    const before = sum(earlier.get(line)?.map((each) => each.quantity) ?? []);
    return shareOf(before + quantity) - shareOf(before);
  });
  return Math.min(sum(refunds), refundable(history));
}
