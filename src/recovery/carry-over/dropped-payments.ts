/**
 * Refunds of a payment that several purchases name are not paid out automatically. If a restore drops one of these
 * purchases, this module marks the remaining ones, so that their payment still counts as shared.
 */

import { ByteReader } from "../../lib/bytes.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import { currentDigest, currentReference, paymentWay } from "../../market/money/order-payment.ts";
import { numbersOf, parentOf } from "../../market/money/purchase.ts";
import { type OrderState, orderStateRow } from "../../market/tables/rows.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { OrdersPage } from "../../storage/store/port.ts";
import { readPurchase } from "./later-changes.ts";
import { applyRestoreCommand } from "./protecting-commands.ts";

export interface DroppedPayment {
  readonly origin: Position;
  readonly order: OrderNumber;
  readonly digest: number;
  /** For an exchange's order: the first order of its purchase. */
  readonly first: OrderNumber | undefined;
}

const ordersPerPage = 1_000;

async function* newestOrders({ store, market }: ReplayedMarket): AsyncGenerator<OrderState> {
  for (let before: OrderNumber | undefined = market.nextOrder; before !== undefined; ) {
    const page: OrdersPage = await store.orders({ before, limit: ordersPerPage });
    const reader = new ByteReader(page.rows);
    yield* page.numbers.map(() => orderStateRow.read(reader));
    before = page.next ?? page.numbers.at(-1);
  }
}

/** Finds the payments of the orders that `source` placed after the position `shared`. */
export async function findDroppedPayments(
  source: ReplayedMarket,
  shared: Position,
): Promise<readonly DroppedPayment[]> {
  const found: DroppedPayment[] = [];
  for await (const state of newestOrders(source)) {
    const [{ number: order, position: origin, side, details }, digest] = [state.order, currentDigest(state)];
    if (origin <= shared) break;
    if (side !== "buy" || digest === undefined) continue;
    const first = details?.exchange ? numbersOf(await readPurchase(source, order))[0] : undefined;
    found.push({ origin, order, digest, first });
  }
  return found;
}

/** Reads all orders, because an erased order has only a digest, by which the index of references cannot search. */
export async function keepPaymentsShared(
  restored: ReplayedMarket,
  dropped: readonly DroppedPayment[],
): Promise<void> {
  if (dropped.length === 0) return;
  const byDigest = Map.groupBy(dropped, ({ digest }): number | undefined => digest);
  for await (const state of newestOrders(restored)) {
    const sharers = byDigest.get(currentDigest(state));
    if (sharers === undefined) continue;
    const [order, reference] = [state.order.number, currentReference(state)];
    const states = await readPurchase(restored, order);
    const purchase = numbersOf(states);
    const sharer = sharers.findLast(({ first }) => first !== purchase[0]);
    if (sharer === undefined || paymentWay(state, parentOf(states, state)) !== "provider") continue;
    await applyRestoreCommand(restored, {
      ...{ kind: "set-payment", order, purchase, sharers: [], paid: "provider", droppedSharer: sharer.order },
      ...(reference === undefined ? { digest: sharer.digest } : { reference }),
    });
  }
}
