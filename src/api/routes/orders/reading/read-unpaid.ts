/** Reads what is unpaid of orders, for the report, the exports and the packers. An ordinary order costs no read. */
import type { OrderNumber } from "../../../../lib/units.ts";
import { unpaidByOrder } from "../../../../market/money/balance.ts";
import { uncollectedAmount } from "../../../../market/money/order-payment.ts";
import { latestOutcome, numbersOf, type PurchaseOrders } from "../../../../market/money/purchase.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
import type { TableReads } from "../../../http/exports/table-reads.ts";
import { readBalance, readPurchase } from "./read-purchase.ts";

/** An amount in the currency's smallest unit. */
export type Unpaid = number | "unknown";

/** Nothing is unpaid of an order that is absent. */
export type UnpaidOrders = ReadonlyMap<OrderNumber, Unpaid>;

/** The result has every order of the purchase. */
async function readUnpaidOfPurchase(reads: TableReads, purchase: PurchaseOrders): Promise<UnpaidOrders> {
  const unpaid = unpaidByOrder(purchase, await readBalance(reads, purchase));
  return new Map(numbersOf(purchase.states).map((number) => [number, unpaid.get(number) ?? 0]));
}

/** Whether a payout program has found less money at the provider than these orders cost. */
function lacksMoney(states: readonly OrderState[]): boolean {
  const { outcome, reason, current } = latestOutcome(states) ?? {};
  return current === true && (outcome === "shortfall" || reason === "underpaid");
}

/** The result may also have other orders of the same purchases. */
export async function readUnpaid(reads: TableReads, states: readonly OrderState[]): Promise<UnpaidOrders> {
  const found = new Map<OrderNumber, Unpaid>();
  for (const state of states) {
    if (uncollectedAmount(state) <= 0 || found.has(state.order.number)) continue;
    const purchase = await readPurchase(reads, state.order.number, state);
    for (const [number, unpaid] of await readUnpaidOfPurchase(reads, purchase)) found.set(number, unpaid);
  }
  return found;
}

/** The fields that warn packers. An exchange's goods are paid with credit, so the purchase's earlier orders count too. */
export async function readUnpaidMark(
  reads: TableReads,
  state: OrderState,
): Promise<{ readonly unpaid?: true; readonly unpaidUnknown?: true }> {
  if (uncollectedAmount(state) <= 0 && state.order.details?.exchange === undefined && !lacksMoney([state]))
    return {};
  const purchase = await readPurchase(reads, state.order.number, state);
  for (const [number, unpaid] of await readUnpaidOfPurchase(reads, purchase))
    if (number <= state.order.number && unpaid !== 0)
      return unpaid === "unknown" ? { unpaidUnknown: true } : { unpaid: true };
  return lacksMoney(purchase.states) ? { unpaidUnknown: true } : {};
}
