/**
 * Computes what was paid for an order and what is refunded. The refunds of any sequence of returns add up exactly to
 * the amount paid for the returned lines.
 */

import { present } from "../../lib/assert.ts";
import type { Adjustment } from "../tables/order-details.ts";
import {
  eventsOfKind,
  type LineQuantities,
  type OrderEvent,
  partsOfCorrection,
  type RefundEvent,
} from "../tables/order-events.ts";
import type { Allocation } from "../tables/refund-allocation.ts";
import type { OrderHistory, OrderRow, ReturnRow } from "../tables/rows.ts";
import { type PricedLines, sum, sumOfAdjustments } from "./allocation/line-shares.ts";
import type { BalanceStep } from "./allocation/order-balances.ts";
import { RefundAllocator, type UnitAmounts } from "./refund-allocator.ts";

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
export interface RefundStep
  extends BalanceStep,
    Pick<ReturnRow, "position" | "at" | "exchangedFor" | "allocation"> {
  readonly texts?: { readonly reference?: string; readonly customer?: string };
  readonly afterCancellation?: true;
}

/** If a request did not say how the buyer was paid, a reference means what it meant in version 0.6: paid elsewhere. */
export const markOf = ({
  paidElsewhere,
  texts,
}: {
  readonly paidElsewhere?: boolean;
  readonly texts?: object;
}) => ({
  isExplicit: paidElsewhere !== undefined,
  isPaidElsewhere: paidElsewhere ?? texts !== undefined,
});

const sumOfRefunds = (steps: readonly RefundStep[]): number =>
  sum(steps.map(({ refundMinor }) => refundMinor));

/**
 * Returns an order's refunds and reversals of refunds, oldest first. A cancellation counts as a refund of everything
 * not refunded before it, and a correction as a reversal and one or two refunds.
 */
export function refundSteps({
  order,
  returns = [],
  events = [],
  cancellation,
}: OrderHistory): readonly RefundStep[] {
  const steps: RefundStep[] = [];
  let lastId = 0;
  const addEvent = (event: RefundEvent, { position, at }: OrderEvent): void => {
    if (event.kind === "order-refunded") {
      steps.push({ ...event, position, at, ...markOf(event), kind: "refund", refundId: ++lastId });
      return;
    }
    const isPaidElsewhere =
      steps.find(({ refundId }) => refundId === event.refundId)?.isPaidElsewhere === true;
    const isExplicit = event.correctedBy !== undefined;
    steps.push({
      ...event,
      position,
      at,
      isPaidElsewhere,
      isExplicit,
      kind: "reversal",
      refundMinor: -event.refundMinor,
    });
  };
  const add = (row: ReturnRow | OrderEvent): void => {
    if ("restocked" in row)
      steps.push({
        ...row,
        ...markOf(row),
        kind: "return",
        refundId: ++lastId,
        refundMinor: refundOfReturn(order, row),
      });
    else if (row.kind === "order-refunded" || row.kind === "refund-reversed") addEvent(row, row);
    else if (row.kind === "refund-corrected") for (const part of partsOfCorrection(row)) addEvent(part, row);
  };
  const rows = [...returns, ...events].sort((a, b) => a.position - b.position);
  for (const row of rows) if (!("afterCancellation" in row)) add(row);
  if (cancellation === undefined) return steps;
  const refundMinor = grandTotal(order) - sumOfRefunds(steps);
  const [details] = eventsOfKind({ events }, "cancellation-refunded");
  steps.push({
    ...details,
    ...cancellation,
    ...markOf(details ?? {}),
    kind: "cancellation",
    refundId: ++lastId,
    refundMinor,
  });
  for (const row of rows) if ("afterCancellation" in row) add(row);
  return steps;
}

export const refundedTotal = (history: OrderHistory): number => sumOfRefunds(refundSteps(history));

/** Returns the amount that can still be refunded. */
export const refundableAmount = (history: OrderHistory): number =>
  grandTotal(history.order) - refundedTotal(history);

/** Returns how much of the refunds did not go through the payment provider. */
export const paidElsewhereTotal = (history: OrderHistory): number =>
  sumOfRefunds(refundSteps(history).filter(({ isPaidElsewhere }) => isPaidElsewhere));

/** Returns the amounts of the units that a return would take, for each of its lines. No line may be listed twice. */
export function amountsOfReturn(
  history: OrderHistory,
  request: { readonly lines: LineQuantities; readonly paidElsewhere?: boolean },
): readonly UnitAmounts[] {
  const steps = refundSteps(history);
  return new RefundAllocator(history.order, steps, steps.length, "ignored").amountsOfUnits(
    request.lines,
    markOf(request).isExplicit,
  );
}

/** Returns the id that the order's next refund gets. */
export const nextRefundId = (steps: readonly RefundStep[]): number =>
  steps.filter(({ kind }) => kind !== "reversal").length + 1;

/** Decides the allocation of the order's next step. Only a reversal names a `refundId`. */
export function allocateNext(
  history: OrderHistory,
  next: Omit<BalanceStep, "refundId"> & { readonly refundId?: number },
): Allocation {
  const steps = refundSteps(history);
  const step = { refundId: nextRefundId(steps), ...next };
  return new RefundAllocator(history.order, [...steps, step], steps.length).allocate(step);
}
