/**
 * Finds the orders and holds that prevent an erasure: the shop still needs their address, or their payment's id. The
 * front-end and the rules both ask here.
 */
import { type CodecValue, flag, list, record, varint } from "../../lib/codec.ts";
import { formatHash, type Hash128 } from "../../lib/hash128.ts";
import type { OrderNumber } from "../../lib/units.ts";
import type { AnyChange } from "../../market/changes/change.ts";
import { hasPersonalTexts } from "../../market/changes/erased-rows.ts";
import { fulfillmentStateOf } from "../../market/changes/order-units.ts";
import type { Schema } from "../../market/core/schema.ts";
import { balanceOf, providerRefundedAmount } from "../../market/money/balance.ts";
import { payableAmount } from "../../market/money/payable.ts";
import { gatherPurchase, isUnsettled, owedAmount, type PurchaseOrders } from "../../market/money/purchase.ts";
import { refusal } from "../../market/state/reply.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { hash } from "../../market/values/field-codecs.ts";

const unfinishedOrder = record("an unfinished order", {
  number: varint<OrderNumber>(),
  unshipped: flag(1),
  unpaidRefund: flag(2),
});
export type UnfinishedOrder = CodecValue<typeof unfinishedOrder>;

export const ordersUnfinished = refusal(
  "orders-unfinished",
  183,
  { orders: list(unfinishedOrder), holds: list(hash) },
  ({ orders, holds }) =>
    `orders ${orders.map(({ number }) => number).join(", ") || "none"}; ${holds.length} holds`,
);

/**
 * Returns the holds for which `changes` have the id of a refused payment. The shop must refund that payment, and does not
 * tell the market when it has. So only a caller who insists can erase the id.
 */
export function findRefusedHolds(
  schema: Pick<Schema, "kindOfChange">,
  changes: readonly AnyChange[],
): readonly Hash128[] {
  const holds = changes.map((change) => schema.kindOfChange(change).refusedHold?.(change));
  return [
    ...new Map(holds.filter((hold) => hold !== undefined).map((hold) => [formatHash(hold), hold])).values(),
  ];
}

export const isUnshipped = (state: OrderState): boolean =>
  (fulfillmentStateOf(state) ?? "fulfilled") !== "fulfilled";

/** A refund counts as unpaid until a payout program has confirmed it, or staff have said that they paid it. */
function hasUnpaidRefund(purchase: PurchaseOrders): boolean {
  const { states, missingOrders } = purchase;
  if (!states.some(isUnsettled) && missingOrders.length === 0) return false;
  // No program confirms a refund of a shared payment, so the answer does not depend on the sharers.
  const { owedBy, providerRefundsMinor } = balanceOf(purchase, false);
  if (owedBy === "shop") return true;
  if (providerRefundsMinor !== undefined) return providerRefundsMinor > (providerRefundedAmount(states) ?? 0);
  // The balance is also unknown if nobody said how an order was paid, although nothing was refunded.
  return (
    owedBy === "unknown" &&
    (payableAmount(states) > 0 || missingOrders.length > 0 || states.some((state) => owedAmount(state) > 0))
  );
}

const hasTextsToLose = ({ order, events = [] }: OrderState): boolean =>
  hasPersonalTexts(order) || events.some((event) => "texts" in event && hasPersonalTexts(event.texts ?? {}));

/**
 * `read` returns the other orders of their purchases. An order without personal texts is never unfinished, so a repeated
 * erasure is not refused.
 */
export function findUnfinishedOrders(
  states: readonly OrderState[],
  read: (number: OrderNumber) => OrderState | undefined,
): readonly UnfinishedOrder[] {
  const unpaidByOrder = new Map<OrderNumber, boolean>();
  return states.filter(hasTextsToLose).flatMap((state) => {
    const { number } = state.order;
    if (!unpaidByOrder.has(number)) {
      const purchase = gatherPurchase(number, read);
      const isUnpaid = hasUnpaidRefund(purchase);
      for (const { order } of purchase.states) unpaidByOrder.set(order.number, isUnpaid);
    }
    const [unshipped, unpaidRefund] = [isUnshipped(state), unpaidByOrder.get(number) === true];
    return unshipped || unpaidRefund ? { number, unshipped, unpaidRefund } : [];
  });
}
