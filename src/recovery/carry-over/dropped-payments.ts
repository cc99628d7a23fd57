/**
 * Keeps a payment *shared* across a restore. For example, orders 4 and 9 name the same payment reference, so their refunds
 * are not paid out automatically. If a restore drops order 9, this module marks order 4, so that this stays so.
 * Sharing counts only between *purchases*. A purchase is an order together with the orders that exchanges made from it.
 */

import { ByteReader } from "../../lib/bytes.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { currentDigest, currentReference, paymentWay } from "../../market/money/order-payment.ts";
import { numbersOf, parentOf } from "../../market/money/purchase.ts";
import { type OrderState, orderStateRow } from "../../market/tables/rows.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { OrdersPage } from "../../storage/store/port.ts";
import type { DroppedPayment } from "../plan/later-history.ts";
import { tryApply } from "./apply-to-restored.ts";
import type { ComparedStates } from "./fork.ts";
import { readPurchase } from "./later-changes.ts";

const ordersPerPage = 1_000;

async function* ordersNewestFirst({ store, market }: ReplayedMarket): AsyncGenerator<OrderState> {
  for (let before: OrderNumber | undefined = market.nextOrder; before !== undefined;) {
    const page: OrdersPage = await store.orders({ before, limit: ordersPerPage });
    const reader = new ByteReader(page.rows);
    yield* page.numbers.map(() => orderStateRow.read(reader));
    before = page.next ?? page.numbers.at(-1);
  }
}

/** Finds the payments of the dropped orders: those placed in `newest` after the last change that both states have. */
export async function findDroppedPayments({
  newest,
  forkPosition,
}: ComparedStates): Promise<DroppedPayment[]> {
  const found: DroppedPayment[] = [];
  for await (const state of ordersNewestFirst(newest)) {
    const { number: order, position, side, details } = state.order;
    const digest = currentDigest(state);
    if (position <= forkPosition) break;
    if (side !== "buy" || digest === undefined) continue;
    // Only an exchange's order can belong to a purchase that began before it, and that the restore may keep.
    const firstOfPurchase = details?.exchange ? numbersOf(await readPurchase(newest, order))[0] : undefined;
    found.push({ origin: position, order, digest, firstOfPurchase });
  }
  return found;
}

/**
 * Records the sharing on each restored order whose payment a dropped purchase also named. This scans all orders, because
 * an erased order has only its reference's digest, and digests are not indexed.
 */
export async function keepPaymentsShared(
  restored: ReplayedMarket,
  dropped: readonly DroppedPayment[],
): Promise<void> {
  if (dropped.length === 0) return;
  const byDigest = Map.groupBy(dropped, ({ digest }): number | undefined => digest);
  for await (const state of ordersNewestFirst(restored)) {
    const droppedSharers = byDigest.get(currentDigest(state));
    if (droppedSharers === undefined) continue;
    const [order, reference] = [state.order.number, currentReference(state)];
    const purchaseOrders = await readPurchase(restored, order);
    const purchase = numbersOf(purchaseOrders);
    // A dropped exchange within this same purchase does not make the payment shared.
    const sharer = droppedSharers.findLast(({ firstOfPurchase }) => firstOfPurchase !== purchase[0]);
    if (sharer === undefined) continue;
    // Skip an order that was not paid through the payment provider, or that only inherited its reference in an exchange.
    if (paymentWay(state, parentOf(purchaseOrders, state)) !== "provider") continue;
    // `droppedSharer` is the mark. The field `sharers` would name existing orders whose payouts to try again.
    await tryApply(restored, {
      ...{ kind: "set-payment", order, purchase, sharers: [], paid: "provider", droppedSharer: sharer.order },
      ...(reference === undefined ? { digest: sharer.digest } : { reference }),
    });
  }
}
