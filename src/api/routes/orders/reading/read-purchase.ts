/** Reads a purchase's orders, and those that share its payments. Sharing is found here, so that a checkout pays nothing for it. */
import type { OrderNumber } from "../../../../lib/units.ts";
import { changesAsOf } from "../../../../market/changes/order-changes.ts";
import { type Balance, balanceOf } from "../../../../market/money/balance.ts";
import { refundSteps } from "../../../../market/money/order-amounts.ts";
import { namesPaymentSince, referenceDigest } from "../../../../market/money/order-payment.ts";
import {
  collectPurchase,
  formerReferencesOf,
  numbersOf,
  type PurchaseOrders,
  referencesOf,
  sharersMax,
} from "../../../../market/money/purchase.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
import { TableReads } from "../../../http/exports/table-reads.ts";
import { failureResponder } from "../../../http/handler-failure.ts";
import { readTimedOut } from "../../../http/request/problem.ts";
import type { Call } from "../../../http/route.ts";

/**
 * Leaves out what happened after the reads began, so that orders that are read one by one show the same moment.
 * `loaded` is the named order, if the caller has read it already.
 */
export async function readPurchase(
  reads: TableReads,
  named: OrderNumber,
  loaded?: OrderState,
): Promise<PurchaseOrders> {
  const purchase = await collectPurchase(named, async (number) => {
    const state = loaded?.order.number === number ? loaded : await reads.order(number);
    if (state === undefined || state.order.position > reads.position) return undefined;
    return { order: state.order, ...changesAsOf(state, reads.position) };
  });
  return await withBlockedPayments(reads, purchase);
}

/** A payment that a correction has removed makes the balance unknown, unless no program can have refunded it. */
export async function withBlockedPayments(
  reads: TableReads,
  purchase: PurchaseOrders,
): Promise<PurchaseOrders> {
  const { states } = purchase;
  const blockedPayments: number[] = [];
  for (const id of formerReferencesOf(states)) {
    const firstRefund = Math.min(...states.flatMap((state) => refundSteps(state)[0]?.position ?? []));
    const sharers = await readSharers(reads, purchase, [id], firstRefund);
    if (sharers.length > 0) blockedPayments.push(referenceDigest(id));
  }
  return { ...purchase, blockedPayments };
}

/**
 * Finds up to `sharersMax` orders of other purchases that name a payment of this one, oldest first. With `since`, they
 * must have named it since before that position.
 */
export async function readSharers(
  reads: TableReads,
  { states }: PurchaseOrders,
  references = referencesOf(states),
  since = Number.POSITIVE_INFINITY,
): Promise<readonly OrderNumber[]> {
  const [own, sharers] = [numbersOf(states), new Set<OrderNumber>()];
  for (const reference of references) {
    const selection = { reference, isPayment: true } as const;
    for await (const { orders } of reads.newestOrders(selection, own.length + sharersMax)) {
      for (const state of orders) {
        if (!namesPaymentSince(state, since)) continue;
        const { order } = state;
        if (order.side === "buy" && order.position <= reads.position && !own.includes(order.number))
          sharers.add(order.number);
      }
      if (sharers.size >= sharersMax) break;
    }
  }
  return [...sharers].slice(0, sharersMax).sort((a, b) => a - b);
}

export const readBalance = async (reads: TableReads, purchase: PurchaseOrders): Promise<Balance> =>
  balanceOf(purchase, (await readSharers(reads, purchase)).length > 0);

/** Reads the purchase of the order in the path. It has no orders if that order does not exist. */
export function withPurchase(
  call: Call<OrderNumber, unknown, unknown>,
  use: (purchase: PurchaseOrders, reads: TableReads) => void | Promise<void>,
): void {
  void TableReads.open(call.context)
    .then(async (reads) => await use(await readPurchase(reads, call.parameter), reads))
    .catch(failureResponder(call, readTimedOut));
}
