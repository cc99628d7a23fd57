/**
 * Keeps a shared payment in doubt across a restore. For example, orders 4 and 9 name the same payment, so neither is paid
 * out. If a restore drops order 9, this module stops the purchase of order 4 as `unchecked`.
 */

import { ByteReader } from "../../lib/bytes.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { namedDigestsOf } from "../../market/money/book/movements.ts";
import { numbersOf } from "../../market/money/purchase.ts";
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
    const digests = namedDigestsOf(state);
    if (position <= forkPosition) break;
    if (side !== "buy" || digests.length === 0) continue;
    // Only an exchange's order can belong to a purchase that began before it, and that the restore may keep.
    const firstOfPurchase = details?.exchange ? numbersOf(await readPurchase(newest, order))[0] : undefined;
    for (const digest of digests) found.push({ origin: position, order, digest, firstOfPurchase });
  }
  return found;
}

/**
 * Stops the purchase of each restored order whose payment a dropped purchase also named. This scans all orders, because
 * an erased order has only its reference's digest, and digests are not indexed.
 */
export async function keepPaymentsShared(
  restored: ReplayedMarket,
  dropped: readonly DroppedPayment[],
): Promise<void> {
  if (dropped.length === 0) return;
  const byDigest = Map.groupBy(dropped, ({ digest }) => digest);
  for await (const state of ordersNewestFirst(restored)) {
    const droppedSharers = namedDigestsOf(state).flatMap((digest) => byDigest.get(digest) ?? []);
    if (droppedSharers.length === 0) continue;
    const order = state.order.number;
    const orders = numbersOf(await readPurchase(restored, order));
    // A dropped exchange within this same purchase does not make the payment shared.
    if (droppedSharers.every(({ firstOfPurchase }) => firstOfPurchase === orders[0])) continue;
    await tryApply(restored, {
      ...{ kind: "carry-book", order, context: { orders, isShared: false } },
      ...{ book: { stop: "unchecked" }, isCopy: false, references: [] },
    });
  }
}
