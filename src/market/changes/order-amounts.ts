/**
 * What was paid for an order, and what is refunded. Discounts and taxes are spread over the lines in integers, so that
 * the refunds of any sequence of returns add up exactly. Products of two amounts exceed 2^53, and are computed as BigInt.
 */
import { present } from "../../lib/assert.ts";
import type { Adjustment } from "../tables/order-details.ts";
import { eventsOfKind, type LineQuantities } from "../tables/order-events.ts";
import type { OrderHistory, OrderRow, ReturnRow } from "../tables/rows.ts";

type PricedOrder = Pick<OrderRow, "lines" | "totalMinor" | "details">;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

const charged = (adjustments: readonly Adjustment[] = []): number =>
  sum(adjustments.map(({ amountMinor, included }) => (included ? 0 : amountMinor)));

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

/** The largest remainder method. Ties go to the lower index. Some weight must be positive. */
function spread(amount: number, weights: readonly number[]): readonly number[] {
  const total = BigInt(sum(weights));
  const shares = weights.map((weight) => {
    const product = BigInt(amount) * BigInt(weight);
    return { share: Number(product / total), remainder: Number(product % total) };
  });
  const left = amount - sum(shares.map(({ share }) => share));
  for (const each of shares.toSorted((a, b) => b.remainder - a.remainder).slice(0, left)) each.share++;
  return shares.map(({ share }) => share);
}

/** What each line has cost after discounts and taxes. Shipping and fees belong to no line's share. */
export function lineShares({
  lines,
  details,
}: Pick<OrderRow, "details"> & {
  readonly lines: readonly { readonly priceMinor: number; readonly quantity: number }[];
}): readonly number[] {
  const amountOf = (kind: Adjustment["kind"], line?: number): number =>
    charged(details?.adjustments?.filter((each) => each.kind === kind && each.line === line));
  const weights = (values: readonly number[]): readonly number[] =>
    sum(values) > 0 ? values : lines.map(({ quantity }) => quantity);
  const values = lines.map(({ priceMinor, quantity }, i) =>
    Math.max(0, priceMinor * quantity + amountOf("discount", i)),
  );
  const discounts = spread(-amountOf("discount"), weights(values));
  const discounted = values.map((value, i) => Math.max(0, value - (discounts[i] ?? 0)));
  const taxes = spread(amountOf("tax"), weights(discounted));
  return discounted.map((value, i) => value + (taxes[i] ?? 0) + amountOf("tax", i));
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
