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
import { balanceOf } from "../../market/money/book/balance.ts";
import { bookOf } from "../../market/money/book/book.ts";
import { gatherPurchase, type PurchaseOrders } from "../../market/money/purchase.ts";
import { refusal } from "../../market/state/reply.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { hash } from "../../market/values/field-codecs.ts";

const unfinishedOrder = record("an unfinished order", {
  number: varint<OrderNumber>(),
  unshipped: flag(1),
  unpaidRefund: flag(2),
  unpaid: flag(4),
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

export type OpenMoney = Pick<UnfinishedOrder, "unpaidRefund" | "unpaid">;

/** A pending refund can still fail, and an unchecked sum may hide a debt. */
export function openMoneyOf(purchase: PurchaseOrders): OpenMoney {
  const { owedBy, pendingMinor, stop } = balanceOf(bookOf(purchase));
  const mayBeOwed = pendingMinor !== undefined || (stop === "unchecked" && owedBy === "nobody");
  return { unpaidRefund: owedBy === "shop" || mayBeOwed, unpaid: owedBy === "buyer" };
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
  judge: (purchase: PurchaseOrders) => OpenMoney = openMoneyOf,
): readonly UnfinishedOrder[] {
  const moneyByOrder = new Map<OrderNumber, OpenMoney>();
  return states.filter(hasTextsToLose).flatMap((state) => {
    const { number } = state.order;
    const money = moneyByOrder.getOrInsertComputed(number, () => {
      const purchase = gatherPurchase(number, read);
      const open = judge(purchase);
      for (const { order } of purchase.states) moneyByOrder.set(order.number, open);
      return open;
    });
    const unshipped = isUnshipped(state);
    return unshipped || money.unpaidRefund || money.unpaid ? { number, unshipped, ...money } : [];
  });
}
