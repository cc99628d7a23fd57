/** Reads a purchase's orders, and those that share its payments. Sharing is found here, so that a checkout pays nothing for it. */
import type { OrderNumber } from "../../../../lib/units.ts";
import { changesAsOf } from "../../../../market/changes/order-changes.ts";
import { type Balance, balanceOf } from "../../../../market/money/balance.ts";
import { currentReference } from "../../../../market/money/order-payment.ts";
import {
  collectPurchase,
  numbersOf,
  type PurchaseOrders,
  sharersMax,
} from "../../../../market/money/purchase.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
import { connectorsSince } from "../../../../market/versions.ts";
import type { TableReads } from "../../../http/exports/table-reads.ts";

export const referencesOf = (states: readonly OrderState[]): readonly string[] => [
  ...new Set(states.flatMap((state) => currentReference(state) ?? [])),
];

/**
 * Leaves out what happened after the reads began, so that orders that are read one by one show the same moment.
 * `loaded` is the named order, if the caller has read it already.
 */
export const readPurchase = (
  reads: TableReads,
  named: OrderNumber,
  loaded?: OrderState,
): Promise<PurchaseOrders> =>
  collectPurchase(named, async (number) => {
    const state = loaded?.order.number === number ? loaded : await reads.order(number);
    if (state === undefined || state.order.position > reads.position) return undefined;
    return { order: state.order, ...changesAsOf(state, reads.position) };
  });

/** Finds up to `sharersMax` orders of other purchases that name a payment of this one, oldest first. */
export async function readSharers(
  reads: TableReads,
  { states }: PurchaseOrders,
  references = referencesOf(states),
): Promise<readonly OrderNumber[]> {
  const [own, sharers] = [numbersOf(states), new Set<OrderNumber>()];
  const isPayment = reads.hasRules(connectorsSince);
  for (const reference of references) {
    const selection = { reference, ...(isPayment && { isPayment }) };
    for await (const { orders } of reads.newestOrders(selection, own.length + sharersMax)) {
      for (const state of orders) {
        const { order } = state;
        const namesIt = order.side === "buy" && (isPayment || currentReference(state) === reference);
        if (namesIt && order.position <= reads.position && !own.includes(order.number))
          sharers.add(order.number);
      }
      if (sharers.size >= sharersMax) break;
    }
  }
  return [...sharers].slice(0, sharersMax).sort((a, b) => a - b);
}

export const readBalance = async (reads: TableReads, purchase: PurchaseOrders): Promise<Balance> =>
  balanceOf(purchase, (await readSharers(reads, purchase)).length > 0);
