/** Reads a purchase's orders, and those that share its payments. Sharing is found here, so that a checkout pays nothing for it. */
import type { OrderNumber } from "../../../../lib/units.ts";
import { changesAsOf } from "../../../../market/changes/order-changes.ts";
import { refusedPaymentKey } from "../../../../market/changes/refused-payment.ts";
import { type Book, bookOf, type Purchase, paymentDigestsOf } from "../../../../market/money/book/book.ts";
import {
  collectPurchase,
  numbersOf,
  type PurchaseOrders,
  sharersMax,
} from "../../../../market/money/purchase.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
import { recordedFactsSince } from "../../../../market/versions.ts";
import type { TableReads } from "../../../http/exports/table-reads.ts";

/**
 * Leaves out what happened after the reads began, so that orders that are read one by one show the same moment.
 * `loaded` is the named order, if the caller has read it already. The result has no orders if that does not exist.
 */
export const readOrdersOfPurchase = (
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
async function readSharers(
  reads: TableReads,
  { states, missingOrders }: PurchaseOrders,
  book: Book,
): Promise<readonly OrderNumber[]> {
  const [own, sharers] = [[...numbersOf(states), ...missingOrders], new Set<OrderNumber>()];
  for (const digest of paymentDigestsOf(book)) {
    const reference = book.references.get(digest);
    if (reference === undefined && reads.rulesVersion < recordedFactsSince) continue;
    const selection = { isPayment: true, ...(reference === undefined ? { digest } : { reference }) } as const;
    for await (const { orders } of reads.newestOrders(selection, own.length + sharersMax)) {
      for (const { order } of orders)
        if (order.side === "buy" && order.position <= reads.position && !own.includes(order.number))
          sharers.add(order.number);
      if (sharers.size >= sharersMax) break;
    }
  }
  return [...sharers].slice(0, sharersMax).sort((a, b) => a - b);
}

async function hasRefusedPayment(reads: TableReads, book: Book): Promise<boolean> {
  for (const digest of paymentDigestsOf(book))
    for (let after: number | undefined = 0; after !== undefined;) {
      const { rows, next } = await reads.readSelectedChanges({ key: refusedPaymentKey(digest) }, after, 1);
      if (rows.length > 0) return true;
      after = next;
    }
  return false;
}

export interface FoundPurchase extends Purchase {
  readonly sharedWith: readonly OrderNumber[];
  readonly book: Book;
}

export async function readBook(reads: TableReads, orders: PurchaseOrders): Promise<FoundPurchase> {
  const unshared = { ...orders, isShared: false, restoredAt: reads.restoredAt };
  const book = bookOf(unshared);
  const sharedWith = await readSharers(reads, orders, book);
  const purchase = { ...unshared, isShared: sharedWith.length > 0 || (await hasRefusedPayment(reads, book)) };
  return { ...purchase, sharedWith, book: purchase.isShared ? bookOf(purchase) : book };
}

export const readPurchase = async (
  ...named: Parameters<typeof readOrdersOfPurchase>
): Promise<FoundPurchase> => await readBook(named[0], await readOrdersOfPurchase(...named));
