/**
 * Notices when an imported table of parcels is out of date. The table lists parcel A, but staff have undone A, and have
 * recorded a parcel B instead, which the table lacks. Importing A again would then ship further units.
 *
 *   the order's history                            does B replace A?
 *   record A, undo A, record B                     yes
 *   record A, record B, undo A                     no, because B existed beside A
 *   record A, record B, undo A, undo B, record B   no, because B existed beside A, and was only recorded again
 */

import { eventsOfKind } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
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
