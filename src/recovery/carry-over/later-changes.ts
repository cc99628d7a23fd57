/**
 * Finds the changes that a restore carries over, such as shipments. They happened after the
 * restore point, but affect orders that the restore keeps.
 *
 * A change is identified by its *origin*: the log position at which it first happened. Every restored market uses its
 * own range of positions. So origins are unique among markets restored from one another, and a cause has a lower origin
 * than its effect.
 */

import {
  type CarriedChange,
  carriedKinds,
  carryOverHandlerFor,
  isCarried,
  orderNumberOf,
} from "../../app/carried-changes.ts";
import { type JournalChange, schema } from "../../app/schema.ts";
import { type OrderNumber, type Position, position } from "../../lib/units.ts";
import { positionBeforeRestore } from "../../market/changes/actor.ts";
import type { ChangeRow } from "../../market/changes/change.ts";
import { collectPurchase } from "../../market/money/purchase.ts";
import { hasOrder } from "../../market/state/order-numbers.ts";
import { findLocation, type Location } from "../../market/stock/locations.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { readEntriesAfter } from "../../storage/archive/reading/later-entries.ts";
import { readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import type { ArchivedMarket, ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import { findKeyedRequests, type KeyedRequest } from "./carried-requests.ts";

export interface LaterChange {
  readonly origin: Position;
  readonly row: ChangeRow<JournalChange>;
  readonly change: CarriedChange;
  /** The final state of the changed order, in the given-up history where this change was found. */
  readonly source: OrderState;
  /** All orders of the changed order's purchase, in the same history. */
  readonly sourcePurchase: readonly OrderState[];
  /**
   * The original log position of the earlier change that this one refers to, if any. For example, undoing a shipment
   * refers to that shipment.
   */
  readonly target: Position | undefined;
  readonly location: Location | undefined;
  readonly request?: KeyedRequest | undefined;
}

/** A change to an order that the restore could not fully carry over, or that the operator must check. */
export interface UncarriedChange {
  readonly order: OrderNumber;
  readonly atMs: number;
  /**
   * The kind of the change. If the request lies beyond a damaged part of the archive, its effect is unknown, so this is
   * the kind of its command instead.
   */
  readonly kind: string;
  readonly reason:
    | "undone"
    | "conflict"
    | "beyond-damage"
    | "not-written-off"
    | "written-off-elsewhere"
    | "not-undone"
    | "possible-duplicate"
    | "other-timeline"
    | "dropped"
    | "dropped-shipped";
  /** The location of the history that has the change, if that history was only compared (forked-folders.ts). */
  readonly history?: string;
  /** Set if the restored market lacks the order. It has no customer or payment reference, because no erasure reaches it. */
  readonly dropped?: {
    readonly placedAt: string;
    readonly totalMinor: number;
    readonly refundedMinor: number;
    readonly lines: readonly { readonly name: string; readonly quantity: number; readonly shipped: number }[];
  };
}

export const originalPosition = (row: ChangeRow): Position => positionBeforeRestore(row) ?? row.position;

/** Maps the position of each change of an order to its origin: the position at which that change first happened. */
export async function readChangeOrigins(
  market: ReplayedMarket,
  order: OrderNumber,
): Promise<ReadonlyMap<Position, Position>> {
  const origins = new Map<Position, Position>();
  for await (const row of readChangesAfter(market, position(0), { order }))
    origins.set(row.position, originalPosition(row));
  return origins;
}

/** Reads an order with all its exchanges, as far as this market has them. */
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
 * Whether the market at the restore point (`moment`) already has this order. Comparing order numbers is not enough: two
 * markets that ran at the same time may have given one number to different orders.
 */
export async function orderSurvivesRestore(moment: ReplayedMarket, { order }: OrderState): Promise<boolean> {
  if (!hasOrder(moment.market, order.number)) return false;
  const [restored] = await moment.store.ordersNumbered([order.number]);
  return restored?.order.position === order.position && restored.order.at === order.at;
}

/**
 * Finds a given-up history's later changes to orders that already existed at the restore point. A restore would
 * otherwise lose them. `moment` is the market at the restore point. The search starts after `forkPosition`, the last position
 * that both markets have in common.
 */
export async function findLaterChanges(
  moment: ReplayedMarket,
  end: ReplayedMarket,
  forkPosition: Position,
): Promise<readonly LaterChange[]> {
  const found: LaterChange[] = [];
  for await (const row of readChangesAfter(end, forkPosition)) {
    const change = row.changes.find(isCarried);
    if (change === undefined) continue;
    const order = orderNumberOf(change);
    if (!hasOrder(moment.market, order)) continue;
    const sourcePurchase = await readPurchase(end, order);
    const state = sourcePurchase.find((each) => each.order.number === order);
    if (state === undefined || !(await orderSurvivesRestore(moment, state))) continue;
    const handler = carryOverHandlerFor(change);
    const [targetAt, name] = [handler.target?.(change, state), handler.location?.(change)];
    const target = targetAt === undefined ? undefined : (await readChangeOrigins(end, order)).get(targetAt);
    const location = name === undefined ? undefined : findLocation(end.market, name);
    const origin = originalPosition(row);
    found.push({ origin, row, change, source: state, sourcePurchase, target, location });
  }
  const positions = found.map(({ row }) => row.position);
  const requests = await findKeyedRequests(end.store, positions);
  return found.map((later) => ({ ...later, request: requests.get(later.row.position) }));
}

/**
 * The replay of a damaged archive stops at `end`. This lists the archived requests beyond that point that may have
 * changed orders of the restored market. Whether they succeeded is unknown.
 */
export async function findRequestsBeyondDamage(
  moment: ReplayedMarket,
  archive: ArchivedMarket,
  end: ReplayedMarket,
): Promise<readonly UncarriedChange[]> {
  const found: UncarriedChange[] = [];
  for await (const entry of readEntriesAfter(archive, end.last.index)) {
    if ("missing" in entry) continue;
    for (const command of entry.commands) {
      const { changes, loads } = schema.kindOf(command);
      const order = changes.some(({ name }) => carriedKinds.includes(name)) && loads(command).orders?.[0];
      if (typeof order === "number" && hasOrder(moment.market, order))
        found.push({ order, atMs: entry.at, kind: command.kind, reason: "beyond-damage" });
    }
  }
  return found;
}
