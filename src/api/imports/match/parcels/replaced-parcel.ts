/**
 * Notices when an imported table of parcels is out of date, because staff have undone its parcel A and recorded another
 * one instead. Importing A again would then ship further units. In these histories of an order, the table lacks B:
 *
 *   record A, undo A, record B                     B replaces A
 *   record A, record B, undo A                     B is no replacement, because it existed beside A
 *   record A, record B, undo A, undo B, record B   B is no replacement: it existed beside A, and was only recorded
 *   again
 */

import { eventsOfKind } from "../../../../market/tables/order-events.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
import { parcelsNotInTable } from "./recorded-parcels.ts";

/**
 * `state` is the order with its events. `tracking` is the tracking text of A. `tableTexts` are all tracking texts that
 * the table has for the order.
 */
export function wasReplaced(state: OrderState, tracking: string, tableTexts: ReadonlySet<string>): boolean {
  const undone = undoneParcels(state);
  const parcelA = undone.findLast((parcel) => parcel.tracking === tracking);
  if (parcelA === undefined) return false;
  const textsBesideA = undone
    .filter(({ recordedAt, undoneAt }) => recordedAt < parcelA.undoneAt && undoneAt > parcelA.recordedAt)
    .flatMap((parcel) => parcel.tracking ?? []);
  const unknownParcels = parcelsNotInTable(state, new Set([...tableTexts, ...textsBesideA]));
  return unknownParcels.some(({ position }) => position >= parcelA.undoneAt);
}

/**
 * Lists the undone parcels. The two times are positions in the market's log, where an earlier event has a lower one.
 */
function undoneParcels(state: OrderState) {
  const parcelsById = new Map(eventsOfKind(state, "order-fulfilled").map((parcel) => [parcel.id, parcel]));
  return eventsOfKind(state, "fulfillment-cancelled").flatMap((undo) => {
    const parcel = parcelsById.get(undo.id);
    return parcel
      ? { tracking: parcel.texts?.tracking, recordedAt: parcel.position, undoneAt: undo.position }
      : [];
  });
}
