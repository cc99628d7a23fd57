/** Reads what is unpaid of orders, for the report, the exports and the packers. An ordinary order costs no read. */
import type { OrderNumber } from "../../../../lib/units.ts";
import { balanceOf, unpaidByOrder } from "../../../../market/money/book/balance.ts";
import { uncollectedAmount } from "../../../../market/money/order-payment.ts";
import { numbersOf } from "../../../../market/money/purchase.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
import type { TableReads } from "../../../http/exports/table-reads.ts";
import { readPurchase } from "./read-purchase.ts";

/** An amount in the currency's smallest unit. */
export type Unpaid = number | "unknown";

/** Nothing is unpaid of an order that is absent. */
export type UnpaidOrders = ReadonlyMap<OrderNumber, Unpaid>;

/** The result may also have other orders of the same purchases. */
export async function readUnpaid(reads: TableReads, orders: readonly OrderState[]): Promise<UnpaidOrders> {
  const found = new Map<OrderNumber, Unpaid>();
  for (const state of orders) {
    if (uncollectedAmount(state) <= 0 || found.has(state.order.number)) continue;
    const { states, book } = await readPurchase(reads, state.order.number, state);
    const unpaid = unpaidByOrder(states, balanceOf(book));
    for (const number of numbersOf(states)) found.set(number, unpaid.get(number) ?? 0);
  }
  return found;
}

/** The fields that warn packers. An exchange's goods are paid with credit, so the purchase's earlier orders count too. */
export async function readUnpaidMark(
  reads: TableReads,
  state: OrderState,
): Promise<{ readonly unpaid?: true; readonly unpaidUnknown?: true }> {
  if (
    uncollectedAmount(state) <= 0 &&
    state.order.details?.exchange === undefined &&
    !state.events?.some(({ kind }) => kind === "book-copied" || kind === "payout-recorded")
  )
    return {};
  const { states, book } = await readPurchase(reads, state.order.number, state);
  const unpaid = unpaidByOrder(states, balanceOf(book));
  const earlier = [...unpaid].findLast(([number]) => number <= state.order.number);
  if (earlier !== undefined) return earlier[1] === "unknown" ? { unpaidUnknown: true } : { unpaid: true };
  // The provider has received less than was recorded, or has refunded too much, or may have.
  const mayLack = book.debtMinor > 0 || (book.debtMinor === 0 && book.stop === "unchecked");
  return mayLack && unpaid.size === 0 ? { unpaidUnknown: true } : {};
}
