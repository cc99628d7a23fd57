/**
 * Finds shipped parcels that belong to no order of the restored market. A restore drops the orders placed after the
 * restore point, but their goods may already have been shipped. A *parcel* is one fulfillment, and each of its `parts` is
 * a quantity of one item from one location. That location comes first in the part's `locations`, before others that may hold
 * the units in the restored market. A parcel's `origin` is the position at which the fulfillment first happened.
 * `atRestorePoint` is the restored state. `newest` has the dropped orders, and agrees with it up to `forkPosition`.
 */

import {
  type ChangeGroup,
  carryOverHandlerFor,
  isCarried,
  orderNumberOf,
} from "../../app/carried-changes.ts";
import { itemsToImport } from "../../app/reserved-stock.ts";
import type { JournalChange } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { formatHash, type Hash128 } from "../../lib/hash128.ts";
import type { ItemId, OrderNumber, Position } from "../../lib/units.ts";
import { unitsByLine } from "../../market/changes/order-units.ts";
import { shelvesOfUnits } from "../../market/changes/parcel-parts.ts";
import { stockAt, stockByLocation } from "../../market/items/item-stock.ts";
import { itemWithId } from "../../market/state/market.ts";
import { eventsOfKind, type RecordedEvent } from "../../market/tables/order-events.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type {
  DroppedParcel,
  DroppedRefund,
  DroppedShipping,
  LaterChange,
  ShippedUnits,
} from "../plan/later-history.ts";
import { findOrderRequests } from "./carried-requests.ts";
import type { ComparedStates } from "./fork.ts";
import { orderSurvivesRestore, originOf, readChangeOrigins } from "./later-changes.ts";

/**
 * Tracks what became of each hold after the restore point. A hold is *abandoned* if its units may have gone back to stock,
 * and so into another parcel: it ended or changed without becoming an order, or its order had a cancellation or a return.
 */
class HoldOutcomes {
  readonly holdsByOrder = new Map<OrderNumber, Hash128>();
  readonly abandonedHoldIds = new Set<string>();

  add(change: JournalChange): void {
    const abandon = (hold: Hash128 | undefined) => hold && this.abandonedHoldIds.add(formatHash(hold));
    if (change.kind === "order-cancelled") abandon(this.holdsByOrder.get(change.order.number));
    if (change.kind === "units-returned") abandon(this.holdsByOrder.get(change.order));
    if (change.kind === "hold-ended" || change.kind === "hold-retaken" || change.kind === "hold-changed") {
      const { hold: holdId, end } = change.hold;
      if (end?.order === undefined) abandon(holdId);
      else this.holdsByOrder.set(end.order, holdId);
    }
  }
}

const refundGroups: readonly ChangeGroup[] = ["refunds", "returns", "cancellations"];

type Found<Row> = Row & { readonly orderPosition: Position };

/** Finds the parcels and refunds of the orders that `newest` has and `atRestorePoint` lacks, and the abandoned holds. */
export async function findDroppedParcels(states: ComparedStates): Promise<DroppedShipping> {
  const { atRestorePoint, newest, forkPosition } = states;
  const parcels: Found<DroppedParcel>[] = [];
  const refunds: Found<DroppedRefund>[] = [];
  const holds = new HoldOutcomes();
  const itemCount = atRestorePoint.market.items.length;
  const pendingImportNames = itemsToImport(atRestorePoint.market);
  // The highest item id that means the same item in `atRestorePoint` and in `newest`. In the restored market, a higher id
  // either does not exist or belongs to a different item, so its units are not written off.
  let lastSharedItem = itemCount + pendingImportNames.length;
  for await (const row of readChangesAfter(newest, forkPosition)) {
    for (const change of row.changes) {
      holds.add(change);
      if (change.kind === "item-added") {
        // The restore finishes a pending import, whose items then get the next ids in order.
        const restoredName = pendingImportNames[change.item.id - itemCount - 1];
        if (change.item.name !== restoredName) lastSharedItem = Math.min(lastSharedItem, change.item.id - 1);
      }
      if (!isCarried(change)) continue;
      const order = orderNumberOf(change);
      const state = present((await newest.store.ordersNumbered([order]))[0], "a changed order");
      if (await orderSurvivesRestore(atRestorePoint, state)) continue;
      const hold = holds.holdsByOrder.get(order);
      const found = { origin: originOf(row), order, hold, orderPosition: state.order.position };
      const { group } = carryOverHandlerFor(change);
      if (refundGroups.includes(group)) refunds.push({ ...found, group });
      if (change.kind !== "order-fulfilled") continue;
      const parts = unreturnedUnits(change, state)
        .filter(({ id }) => id <= lastSharedItem)
        .map((part) => ({
          ...part,
          locations: [...part.locations, ...locationsWithReducedStock(states, part.id)],
        }));
      // A cancelled parcel never left. The restore's plan decides whether to write its units off.
      const isCancelled = eventsOfKind(state, "fulfillment-cancelled").some(({ id }) => id === change.id);
      parcels.push({ ...found, atMs: row.at, parts, isCancelled });
    }
  }
  // To refuse a client's retry of such an order, the restore needs the order's hold, or else its request's idempotency key.
  const positions = [...parcels, ...refunds]
    .flatMap(({ hold, orderPosition }) => (hold ? [] : orderPosition))
    .sort((a, b) => a - b);
  const requests = await findOrderRequests(newest.store, positions, forkPosition);
  const withRequest = <Row>(row: Found<Row>) => ({ ...row, request: requests.get(row.orderPosition) });
  return {
    parcels: parcels.map(withRequest),
    refunds: refunds.map(withRequest),
    abandonedHolds: [...holds.abandonedHoldIds],
  };
}

/**
 * The locations that may have transferred the item to a parcel's location after the restore point. If "north" sent 5 units
 * to "south", which shipped them, the restored market still has them in "north". Such a transfer lowers `supplied`, the
 * net units ever put into a location's stock.
 */
function locationsWithReducedStock({ atRestorePoint, newest }: ComparedStates, id: ItemId): string[] {
  const item = atRestorePoint.market.items[id - 1];
  return (item === undefined ? [] : stockByLocation(item))
    .filter(({ location, supplied }) => stockAt(itemWithId(newest.market, id), location).supplied < supplied)
    .map(({ location }) => location);
}

/** The parts of a parcel, without the units that were returned and restocked. `state` is the parcel's order. */
function unreturnedUnits(
  parcel: Pick<RecordedEvent<"order-fulfilled">, "id" | "location" | "parts">,
  state: OrderState,
): readonly ShippedUnits[] {
  // A return of shipped units counts only if they were restocked. `unitsByLine` subtracts the returns that remain.
  const returns = (state.returns ?? []).map((row) => ({
    ...row,
    lines: row.lines.filter(({ fulfilled: wasShipped }) => !wasShipped || row.restocked),
  }));
  return unitsByLine({ ...state, returns })
    .map(({ fulfilled }) => fulfilled.filter(({ fulfillment }) => fulfillment === parcel.id))
    .flatMap((ranges, line) => shelvesOfUnits(state.order, parcel, line, ranges))
    .map(({ id, quantity, location }) => ({ id, quantity, locations: [location] }));
}

/**
 * Finds the units of a shipment that left the warehouse but could not be recorded on the restored order. That happens
 * when a restore carries over a shipment, but the order's units are already shipped or cancelled.
 */
export async function findUnrecordedParcel(
  restored: ReplayedMarket,
  later: LaterChange,
): Promise<DroppedParcel | undefined> {
  const { change, origin, row, source: orderInOtherHistory } = later;
  if (change.kind !== "order-fulfilled") return undefined;
  const { order, texts } = change;
  const state = present((await restored.store.ordersNumbered([order]))[0], "a surviving order");
  const origins = await readChangeOrigins(restored, order);
  // Fulfillments with the same tracking text are taken to describe the same physical parcel.
  const recordedFulfillments = eventsOfKind(state, "order-fulfilled").filter(
    (each) =>
      origins.get(each.position) === origin ||
      (texts?.tracking !== undefined && each.texts?.tracking === texts.tracking),
  );
  const recorded = new Map<ItemId, number>();
  for (const { id, quantity } of recordedFulfillments.flatMap((each) => unreturnedUnits(each, state)))
    recorded.set(id, (recorded.get(id) ?? 0) + quantity);
  const parts = unreturnedUnits(change, orderInOtherHistory).flatMap((part) => {
    const unmatchedUnits = recorded.get(part.id) ?? 0;
    recorded.set(part.id, Math.max(0, unmatchedUnits - part.quantity));
    return part.quantity > unmatchedUnits ? { ...part, quantity: part.quantity - unmatchedUnits } : [];
  });
  return { origin, order, atMs: row.at, parts };
}
