/**
 * Decides whether an order can be cancelled. A cancellation atomically reverses the order's effect on the stock, except
 * for units that were already returned. The order itself and the items' traded volumes do not change, because the trade
 * did take place.
 *
 * Cancelling a purchase may lift the stock above the market's maximum, for example after a restock. The goods exist,
 * and the buyer has a right to return them. (Rules version 1 refused such a cancellation.)
 */

import type { ValueOf } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { remainingLines } from "../../market/changes/order-changes.ts";
import { remainingCommittedParts, unitsByLine } from "../../market/changes/order-units.ts";
import { refundableAmount, refundSteps } from "../../market/money/order-amounts.ts";
import { type Item, itemWithId, type Market } from "../../market/state/market.ts";
import type { OneOf } from "../../market/state/reply.ts";
import type { Transaction } from "../../market/state/transaction.ts";
import { loadOrderState, recordCancellation, recordEvent } from "../../market/state/transaction.ts";
import { changeCommittedUnits, checkDefaultStockChange, moveLine } from "../../market/stock/ledger.ts";
import type { outOfRange, stockRefusals } from "../../market/stock/stock-refusals.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { countTowardsLimits } from "../customers/limit-counts.ts";
import { allocationField, orderRules } from "./order-request.ts";
import type { missingOrCancelledRefusals, shippedUnitsRefusal } from "./replies.ts";
import { type nothingToWriteOff, writeOff } from "./write-off.ts";

type Refusal =
  | OneOf<typeof stockRefusals>
  | ValueOf<typeof outOfRange | typeof nothingToWriteOff | typeof shippedUnitsRefusal>;

/** Returns the order's state, or a refusal if the order does not exist or is already cancelled. */
export function findUncancelledOrder(
  transaction: Transaction,
  number: OrderNumber,
): OrderState | OneOf<typeof missingOrCancelledRefusals> {
  const state = loadOrderState(transaction, number);
  if (state === undefined) return { reason: "order-not-found", order: number };
  return state.cancellation === undefined ? state : { reason: "already-cancelled", order: number };
}

/** Cancels an order. Returns its state without the cancellation's own row, or a refusal. */
export function cancelOrder(
  transaction: Transaction,
  number: OrderNumber,
  isWrittenOff = false,
  paidElsewhere = false,
): OrderState | OneOf<typeof missingOrCancelledRefusals> | Refusal {
  const { market } = transaction;
  const state = findUncancelledOrder(transaction, number);
  if ("reason" in state) return state;
  const { order } = state;
  if (isWrittenOff && order.side === "sell") return { reason: "nothing-to-write-off" };
  const shipped = unitsByLine(state).findIndex(({ fulfilled }) => fulfilled.length > 0);
  if (shipped !== -1) return { reason: "order-fulfilled", line: shipped };
  const remaining = remainingLines(order, state);
  const sign = order.side === "buy" ? 1 : -1;
  const items = order.lines.map(({ id }) => itemWithId(market, id));
  for (const [i, item] of items.entries()) item.requested += remaining[i]?.quantity ?? 0;
  const refusal = checkStockForCancellation(market, items, sign);
  for (const item of items) item.requested = 0;
  if (refusal !== undefined) return refusal;
  for (const line of remaining) {
    if (order.side === "buy") moveLine(transaction, line, "customers", "free");
    else moveLine(transaction, line, "free", "customers");
  }
  if (order.side === "buy") countTowardsLimits(transaction, remaining, order.customer, -1, order.position);
  changeCommittedUnits(transaction, remainingCommittedParts(state), -1);
  recordCancellation(transaction, number);
  if (isWrittenOff) writeOff(transaction, number, remaining);
  // A refund of the whole payment leaves nothing to decide.
  if (order.side === "sell" || (!paidElsewhere && refundSteps(state).length === 0)) return state;
  const allocation = allocationField(market, state, {
    kind: "cancellation",
    refundMinor: refundableAmount(state),
  });
  return allocation
    ? recordEvent(transaction, state, {
        kind: "cancellation-refunded",
        order: number,
        paidElsewhere,
        ...allocation,
      })
    : state;
}

function checkStockForCancellation(
  market: Market,
  items: readonly Item[],
  sign: number,
): Refusal | undefined {
  for (const [line, item] of items.entries()) {
    const refusal =
      sign > 0 && orderRules.of(market).cancellationMayExceedMaximum
        ? checkStockOverflow(item)
        : checkDefaultStockChange(market, item, sign * item.requested, line);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

/** Returns a refusal if restocking the cancelled units would raise the stock above the largest safe integer. */
function checkStockOverflow({ quantity, requested }: Item): Refusal | undefined {
  return Number.isSafeInteger(quantity + requested)
    ? undefined
    : { reason: "out-of-range", what: "quantity" };
}
