/** Reads what is unpaid of orders, for the report, the exports and the packers. An ordinary order costs no read. */
import type { OrderNumber } from "../../../../lib/units.ts";
import { unpaidByOrder } from "../../../../market/money/balance.ts";
import { uncollectedAmount } from "../../../../market/money/order-payment.ts";
import { numbersOf } from "../../../../market/money/purchase.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
import type { TableReads } from "../../../http/exports/table-reads.ts";
import { readBalance, readPurchase } from "./read-purchase.ts";

/** An amount in the currency's smallest unit. */
export type Unpaid = number | "unknown";

/** Nothing is unpaid of an order that is absent. */
export type UnpaidOrders = ReadonlyMap<OrderNumber, Unpaid>;

/** The result has every order of this order's purchase. */
async function readUnpaidOfPurchase(reads: TableReads, state: OrderState): Promise<UnpaidOrders> {
  const purchase = await readPurchase(reads, state.order.number, state);
  const unpaid = unpaidByOrder(purchase, await readBalance(reads, purchase));
  return new Map(numbersOf(purchase.states).map((number) => [number, unpaid.get(number) ?? 0]));
}

/** The result may also have other orders of the same purchases. */
export async function readUnpaid(reads: TableReads, states: readonly OrderState[]): Promise<UnpaidOrders> {
  const found = new Map<OrderNumber, Unpaid>();
  for (const state of states) {
    if (uncollectedAmount(state) <= 0 || found.has(state.order.number)) continue;
    for (const [number, unpaid] of await readUnpaidOfPurchase(reads, state)) found.set(number, unpaid);
  }
  return found;
}

/** The fields that warn packers. An exchange's goods are paid with credit, so the purchase's earlier orders count too. */
export async function readUnpaidMark(
  reads: TableReads,
  state: OrderState,
): Promise<{ readonly unpaid?: true; readonly unpaidUnknown?: true }> {
  if (uncollectedAmount(state) <= 0 && state.order.details?.exchange === undefined) return {};
  for (const [number, unpaid] of await readUnpaidOfPurchase(reads, state))
    if (number <= state.order.number && unpaid !== 0)
      return unpaid === "unknown" ? { unpaidUnknown: true } : { unpaid: true };
  return {};
}
