/**
 * Finds the changes that a restore *carries over*, that is, repeats: shipments, refunds and the like that happened after
 * the restore point, but affect orders that the restore keeps. They are read from another state, `newest`, beginning after
 * the *fork*: the last change that it shares with the restored state.
 * A *position* counts commands, and an *index* counts log entries.
 *
 * A change is identified by its *origin*, the position at which it first happened. A refund at position 120 that a restore
 * repeats at position 9,001 still has the origin 120. Every restored market uses its own range of positions. So origins
 * are unique among markets restored from one another, and a cause has a lower origin than its effect.
 */

import { carriedKinds, carryOverHandlerFor, isCarried, orderNumberOf } from "../../app/carried-changes.ts";
import { schema } from "../../app/schema.ts";
import { type OrderNumber, type Position, position } from "../../lib/units.ts";
import { positionBeforeRestore } from "../../market/changes/actor.ts";
import type { ChangeRow } from "../../market/changes/change.ts";
import { collectPurchase } from "../../market/money/purchase.ts";
import { hasOrder } from "../../market/state/order-numbers.ts";
import { findLocation } from "../../market/stock/locations.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { readEntriesAfter } from "../../storage/archive/reading/later-entries.ts";
import { readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import type { ArchivedMarket, ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { LaterChange, UncarriedChange } from "../plan/later-history.ts";
import { findKeyedRequests } from "./carried-requests.ts";
import type { ComparedStates } from "./fork.ts";

export const originOf = (row: ChangeRow): Position => positionBeforeRestore(row) ?? row.position;

/** Maps the position of each change of an order to that change's origin. */
export async function readChangeOrigins(
  market: ReplayedMarket,
  order: OrderNumber,
): Promise<ReadonlyMap<Position, Position>> {
  const origins = new Map<Position, Position>();
  for await (const row of readChangesAfter(market, position(0), { order }))
    origins.set(row.position, originOf(row));
  return origins;
}

/** Reads a *purchase*: an order and the orders linked to it by exchanges of goods, as far as this market has them. */
export async function readPurchase(
  { market, store }: ReplayedMarket,
  order: OrderNumber,
): Promise<readonly OrderState[]> {
  const { states } = await collectPurchase(order, async (number) =>
    hasOrder(market, number) ? (await store.ordersNumbered([number]))[0] : undefined,
  );
  return states;
}

/**
 * Whether the restored market has this order. Comparing order numbers is not enough: two
 * markets that ran at the same time may have given one number to different orders.
 */
export async function orderSurvivesRestore(
  restored: ReplayedMarket,
  { order }: Pick<OrderState, "order">,
): Promise<boolean> {
  if (!hasOrder(restored.market, order.number)) return false;
  const [kept] = await restored.store.ordersNumbered([order.number]);
  return kept?.order.position === order.position && kept.order.at === order.at;
}

/** Finds the changes that the state `newest` has after the fork, and that affect orders which exist `atRestorePoint`. */
export async function findLaterChanges(states: ComparedStates): Promise<readonly LaterChange[]> {
  const { atRestorePoint, newest, forkPosition } = states;
  const found: LaterChange[] = [];
  for await (const row of readChangesAfter(newest, forkPosition)) {
    // A row holds the changes of one command. It is repeated as one command, built from its first change of a carried kind.
    const change = row.changes.find(isCarried);
    if (change === undefined) continue;
    const order = orderNumberOf(change);
    if (!hasOrder(atRestorePoint.market, order)) continue;
    // `source` is the order's state in `newest`, and `sourcePurchase` is its purchase there.
    const sourcePurchase = await readPurchase(newest, order);
    const source = sourcePurchase.find((each) => each.order.number === order);
    if (source === undefined || !(await orderSurvivesRestore(atRestorePoint, source))) continue;
    const handler = carryOverHandlerFor(change);
    // The `target` is the origin of the earlier change that this one refers to, as a reversal refers to a refund.
    const targetPosition = handler.target?.(change, source);
    const target =
      targetPosition === undefined ? undefined : (await readChangeOrigins(newest, order)).get(targetPosition);
    // The stock location that the change names is looked up in `newest`, because the restored market may lack it.
    const locationName = handler.location?.(change);
    const location = locationName === undefined ? undefined : findLocation(newest.market, locationName);
    found.push({ origin: originOf(row), row, change, source, sourcePurchase, target, location });
  }
  const positions = found.map(({ row }) => row.position);
  // A repeated change keeps the idempotency key of its request.
  const requests = await findKeyedRequests(newest.store, positions);
  return found.map((later) => ({ ...later, request: requests.get(later.row.position) }));
}

/**
 * The replay of a damaged archive stops at the state `newest`. This lists the archived requests beyond that point that may have
 * changed orders of the state `atRestorePoint`. Whether they succeeded is unknown.
 */
export async function findRequestsBeyondDamage(
  archive: ArchivedMarket,
  { atRestorePoint, newest }: ComparedStates,
): Promise<readonly UncarriedChange[]> {
  const found: UncarriedChange[] = [];
  for await (const entry of readEntriesAfter(archive, newest.last.index)) {
    if ("missing" in entry) continue;
    for (const command of entry.commands) {
      const { changes: possibleChanges, loads: rowsReadBy } = schema.kindOf(command);
      if (!possibleChanges.some(({ name }) => carriedKinds.includes(name))) continue;
      const order = rowsReadBy(command).orders?.[0];
      if (typeof order === "number" && hasOrder(atRestorePoint.market, order))
        found.push({ order, atMs: entry.at, kind: command.kind, reason: "beyond-damage" });
    }
  }
  return found;
}
