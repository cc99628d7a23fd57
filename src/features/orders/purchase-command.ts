/** What the commands about a purchase's money share. The rules can read only the orders that a command lists. */
import { present } from "../../lib/assert.ts";
import { type CodecValue, constant, flag, list, optional, record, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { affectsNoItems, excludeFromRetryHash } from "../../market/core/command.ts";
import { type Book, bookOf, type Purchase } from "../../market/money/book/book.ts";
import { gatherPurchase, purchaseOrdersMax, purchaseVersion } from "../../market/money/purchase.ts";
import { hasOrder } from "../../market/state/order-numbers.ts";
import { asTransient, extendedRefusal, refusal } from "../../market/state/reply.ts";
import { loadOrderState, type Transaction } from "../../market/state/transaction.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { unknownLinesWork } from "../../market/values/work.ts";
import { recordedFactsSince } from "../../market/versions.ts";
import { missingOrCancelledRefusals, orderStateReply, toOrderStateReply, tooManyEvents } from "./replies.ts";

export const purchaseOrders = list(varint<OrderNumber>(), 0, purchaseOrdersMax, "a number of orders");

/** What the front-end has looked up about the purchase. It may differ in a retry. */
const purchaseContext = record("a purchase", {
  orders: purchaseOrders,
  isShared: flag(1),
  restoredAt: optional(2, varint()),
});
export type PurchaseContext = CodecValue<typeof purchaseContext>;

export const contextField = (bit: number) => ({
  context: excludeFromRetryHash(optional(bit, purchaseContext)),
});

export const purchaseFields = {
  order: varint<OrderNumber>(),
  context: excludeFromRetryHash(purchaseContext),
  /** The `purchaseVersion` that the caller saw. */
  purchaseVersion: optional(16, varint()),
};

export interface PurchaseRequest {
  readonly order: OrderNumber;
  readonly context?: Pick<PurchaseContext, "orders"> & Partial<PurchaseContext>;
  readonly purchaseVersion?: number;
}

export const loadsPurchase = ({ order, context }: PurchaseRequest) => ({
  orders: [order, ...(context?.orders.filter((number) => number !== order) ?? [])],
});

/** With `hasUnlistedOrder`, an exchange has overtaken the front-end's look-up, and the front-end sends the request again. */
export const purchaseChanged = asTransient(
  extendedRefusal(refusal("purchase-changed", 72, {}), 80, { hasUnlistedOrder: optional(1, constant(true)) }),
  ({ hasUnlistedOrder }) => hasUnlistedOrder === true,
);

export const purchaseCommandDefaults = {
  since: recordedFactsSince,
  from: "client",
  loads: loadsPurchase,
  work: (request: PurchaseRequest) => unknownLinesWork * loadsPurchase(request).orders.length,
  affects: affectsNoItems,
  replies: [orderStateReply],
  refusals: [missingOrCancelledRefusals[0], tooManyEvents, purchaseChanged],
} as const;

export interface LoadedPurchase extends Purchase {
  readonly named: OrderState;
}

/** Refuses if the purchase has another version than the caller saw, or an order that the command does not list. */
export function loadPurchase(transaction: Transaction, request: PurchaseRequest) {
  const [{ order, context }, listed] = [request, loadsPurchase(request).orders];
  const named = loadOrderState(transaction, order);
  if (named === undefined) return { reason: "order-not-found", order } as const;
  let isStale = false;
  const purchase = gatherPurchase(order, (number) => {
    if (listed.includes(number)) return loadOrderState(transaction, number);
    isStale ||= hasOrder(transaction.market, number);
    return undefined;
  });
  const version = purchaseVersion(purchase.states);
  if ((request.purchaseVersion ?? version) !== version) return { reason: "purchase-changed" } as const;
  if (isStale) return { reason: "purchase-changed", hasUnlistedOrder: true } as const;
  return { ...purchase, isShared: context?.isShared === true, restoredAt: context?.restoredAt, named };
}

/** Calls `decide` with the purchase and its book. If that returns nothing, the reply is the named order. */
export function withBook<Result>(
  transaction: Transaction,
  request: PurchaseRequest,
  decide: (purchase: LoadedPurchase, book: Book) => Result | undefined,
) {
  const purchase = loadPurchase(transaction, request);
  if (purchase.reason !== undefined) return purchase;
  return decide(purchase, bookOf(purchase)) ?? replyWithOrder(transaction, request);
}

export const replyWithOrder = (transaction: Transaction, { order }: PurchaseRequest) =>
  toOrderStateReply(present(loadOrderState(transaction, order), "the changed order"));
