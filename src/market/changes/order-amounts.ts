/**
 * Computes what was paid for an order and what is refunded. The refunds of any sequence of returns add up exactly to
 * the amount paid for the returned lines.
 */
import { present } from "../../lib/assert.ts";
import type { Adjustment } from "../tables/order-details.ts";
import type { LineQuantities, OrderEvent } from "../tables/order-events.ts";
import type { OrderHistory, OrderRow, ReturnRow } from "../tables/rows.ts";
import { type PricedLines, sum, sumOfAdjustments } from "./line-shares.ts";
import { type BalanceStep, OrderBalances } from "./order-balances.ts";

type PricedOrder = Pick<OrderRow, "lines" | "totalMinor" | "details">;

/**
 * Returns what the buyer has paid: the price of the lines plus all adjustments, such as shipping, taxes and discounts.
 */
export const grandTotal = ({ totalMinor, details }: PricedOrder): number =>
  totalMinor + sumOfAdjustments(details?.adjustments);

/** Returns why the adjustments are invalid for these lines, or `undefined` if they are valid. */
export function adjustmentsProblem(
  { lines, totalMinor }: Pick<OrderRow, "lines" | "totalMinor">,
  adjustments: readonly Adjustment[],
): "unknown-line" | "negative-total" | "total-too-large" | "exceeds-shipping" | undefined {
  if (adjustments.some(({ line = 0 }) => line >= lines.length)) return "unknown-line";
  const shipping = adjustments.filter(({ kind, of }) => kind === "shipping" || (kind === "discount" && of));
  if (sumOfAdjustments(shipping) < 0) return "exceeds-shipping";
  if (totalMinor + sumOfAdjustments(adjustments) < 0) return "negative-total";
  const charges = sumOfAdjustments(adjustments.filter(({ kind }) => kind !== "discount"));
  return Number.isSafeInteger(totalMinor + charges) ? undefined : "total-too-large";
}

/** Returns the amount that a return refunded. If the row stores no amount, it is the price of the returned units. */
export const refundOfReturn = (
  order: Pick<PricedLines, "lines">,
  { lines, refundMinor }: Pick<ReturnRow, "refundMinor"> & { readonly lines: LineQuantities },
): number =>
  refundMinor ??
  sum(lines.map(({ line, quantity }) => present(order.lines[line], "a returned line").priceMinor * quantity));

/** A refund of any kind, or its reversal. */
export interface RefundStep extends BalanceStep, Pick<ReturnRow, "position" | "at" | "exchangedFor"> {
  readonly texts?: { readonly reference?: string };
}

const sumOfRefunds = (steps: readonly RefundStep[]): number =>
  sum(steps.map(({ refundMinor }) => refundMinor));

/**
 * Returns an order's refunds and reversals of refunds, oldest first. A cancellation counts as a refund of everything
 * not refunded before it.
 */
export function refundSteps({
  order,
  returns = [],
  events = [],
  cancellation,
}: OrderHistory): readonly RefundStep[] {
  const steps: RefundStep[] = [];
  let lastId = 0;
  const add = (row: ReturnRow | OrderEvent): void => {
    if ("restocked" in row)
      steps.push({ ...row, kind: "return", refundId: ++lastId, refundMinor: refundOfReturn(order, row) });
    else if (row.kind === "order-refunded")
      steps.push({ ...row, isPaidAlready: row.texts !== undefined, kind: "refund", refundId: ++lastId });
    else if (row.kind === "refund-reversed")
      steps.push({ ...row, kind: "reversal", refundMinor: -row.refundMinor });
  };
  const rows = [...returns, ...events].sort((a, b) => a.position - b.position);
  for (const row of rows) if (!("afterCancellation" in row)) add(row);
  if (cancellation === undefined) return steps;
  const refundMinor = grandTotal(order) - sumOfRefunds(steps);
  steps.push({ ...cancellation, kind: "cancellation", refundId: ++lastId, refundMinor });
  for (const row of rows) if ("afterCancellation" in row) add(row);
  return steps;
}

export const refundedTotal = (history: OrderHistory): number => sumOfRefunds(refundSteps(history));

/** Returns the amount that can still be refunded. */
export const refundableAmount = (history: OrderHistory): number =>
  grandTotal(history.order) - refundedTotal(history);

/** What was paid for some units of a line, and what earlier refunds have left of it. */
export interface UnitAmounts {
  readonly paidMinor: number;
  readonly leftMinor: number;
}

function amountsOfUnits({ keptUnits }: OrderBalances, lines: LineQuantities): readonly UnitAmounts[] {
  return lines.map(({ line, quantity }) => {
    const units = present(keptUnits[line], "a returned line");
    return { paidMinor: units.paidFor(quantity), leftMinor: units.leftFor(quantity) };
  });
}

/** Returns the amounts of the units that a return would take, for each of its lines. No line may be listed twice. */
export const amountsOfReturn = (history: OrderHistory, lines: LineQuantities): readonly UnitAmounts[] =>
  amountsOfUnits(new OrderBalances(history.order, refundSteps(history), "ignored"), lines);

/**
 * Computes how refunds have affected an order's returns.
 * - `returnable` has, for each line, what is left for the units that have not been returned. It is undefined if that
 *   is all that was paid for them.
 * - `owed` is what reversed refunds have left unpaid of returns.
 * - `overpaid` has, for each return, how much of its units' price it refunded although an earlier refund had done so.
 */
export function returnBalances(order: OrderRow, steps: readonly RefundStep[]) {
  const balances = new OrderBalances(order, [], "ignored");
  const overpaid: number[] = [];
  for (const step of steps) {
    const amounts = amountsOfUnits(balances, step.lines ?? []);
    const ofPrice = Math.min(step.refundMinor, sum(amounts.map(({ paidMinor }) => paidMinor)));
    if (step.kind === "return")
      overpaid.push(Math.max(0, ofPrice - sum(amounts.map(({ leftMinor }) => leftMinor))));
    balances.apply(step);
  }
  const { keptUnits } = balances;
  const differs = keptUnits.some((units) => units.owed > 0 || units.left !== units.paidFor(units.count));
  const debts = sum(keptUnits.map((units) => units.owed)) + balances.debts.total;
  const owed = Math.min(debts, grandTotal(order) - sumOfRefunds(steps));
  return { returnable: differs ? keptUnits.map(({ left }) => left) : undefined, owed, overpaid };
}
