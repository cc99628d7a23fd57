/** Reports a parcel that may only repeat or correct a recorded one, and would ship further units by mistake. */

import { activeFulfillments, parcelsWithTracking } from "../../../features/orders/fulfillments.ts";
import { currentTracking } from "../../../market/changes/shown-order.ts";
import { eventsOfKind, type PickedParts } from "../../../market/tables/order-events.ts";
import { type Finding, finding } from "../../findings/finding.ts";
import {
  hasUnitsOf,
  type ImportedParcel,
  locationNames,
  locationsNamedBy,
  locationsOf,
  matchingUntrackedParcels,
  parcelsNotInTable,
  tookUnitsFromAll,
} from "./recorded-parcels.ts";

export const otherUnitsProblem = finding.parcelConflict`The order has a parcel with this tracking text and other units. Undo it on the order's page, or give this parcel its own text.`;

/** Checks that a new parcel may have this text. `isTextInUse` says that another parcel of the order has it. */
export function trackingTextProblem(
  imported: ImportedParcel,
  tracking: string,
  isTextInUse: boolean,
): Finding | undefined {
  // A word such as "untracked" may name several parcels. A text with a digit is a label's number, and names only one.
  if (isTextInUse && /\d/.test(tracking)) return otherUnitsProblem;
  const withZeros = [...currentTracking(imported.state).values()].find(
    (text) => text !== tracking && text.replace(/^0+/, "") === tracking,
  );
  if (withZeros !== undefined)
    return finding.parcelConflict`The order has a parcel with the tracking text ${{ withZeros }}. A spreadsheet may have dropped its leading zeros: format the column as text, and paste it again.`;
  if (!wasReplaced(imported, tracking)) return undefined;
  return finding.parcelConflict`The parcel with this tracking text was undone, and another was recorded since. If this one has left too, record it on the order's page.`;
}

/**
 * Whether staff have undone the table's parcel A, and have then recorded a parcel B that the table lacks. B does not
 * replace A if it has existed beside A, even if it was undone and recorded again afterwards.
 */
function wasReplaced({ state, tableTexts }: ImportedParcel, tracking: string): boolean {
  const parcelsById = new Map(eventsOfKind(state, "order-fulfilled").map((parcel) => [parcel.id, parcel]));
  const undone = eventsOfKind(state, "fulfillment-cancelled").flatMap(({ id, position: undoneAt }) => {
    const parcel = parcelsById.get(id);
    return parcel ? { text: parcel.texts?.tracking, recordedAt: parcel.position, undoneAt } : [];
  });
  const parcelA = undone.findLast(({ text }) => text === tracking);
  if (parcelA === undefined) return false;
  const textsBesideA = undone
    .filter(({ recordedAt, undoneAt }) => recordedAt < parcelA.undoneAt && undoneAt > parcelA.recordedAt)
    .flatMap(({ text }) => text ?? []);
  const unknownParcels = parcelsNotInTable(state, new Set([...tableTexts, ...textsBesideA]));
  return unknownParcels.some(({ position }) => position >= parcelA.undoneAt);
}

/** `parts` are what the rows would ship. At the `exceeded` locations, the pick list has fewer units than that. */
export function repetitionProblem(
  imported: ImportedParcel,
  parts: PickedParts,
  exceeded: readonly string[],
  isTextInUse: boolean,
): Finding | undefined {
  // Exceeding the pick list is allowed, unless the rows may be meant to correct an earlier parcel.
  const unlisted = parcelsNotInTable(imported.state, imported.tableTexts);
  const doubtful = exceeded.find((at) => isTextInUse || unlisted.some((one) => tookUnitsFromAll(one, [at])));
  if (doubtful !== undefined)
    return finding.parcelConflict`The pick list does not have these units at ${{ doubtful }}, and the order has a parcel that may be this one. Correct that parcel on the order's page, or record this one there.`;
  if (!mayBeReprint(imported, parts, exceeded.length > 0)) return undefined;
  return finding.parcelConflict`This may be a reprinted label of a parcel that has left, and would ship another location's units. If so, choose “Edit tracking” on the order's page. If it is a further parcel, write the location that the pick list has for it in the column "location", or choose “Mark as fulfilled” on the order's page.`;
}

/**
 * Say an order ships one mug from `north` and one from `south`. The first has left, and its label is printed again with
 * a new text. The row for that label would wrongly ship the second.
 */
function mayBeReprint(imported: ImportedParcel, parts: PickedParts, exceedsPickList: boolean): boolean {
  const { state, rows, tableTextsIncludingVoided } = imported;
  // A row without units may repeat any parcel of the table, because programs export the old label beside the new one.
  const inTable = parcelsWithTracking(state, tableTextsIncludingVoided);
  const repeated = activeFulfillments(state).filter((parcel) =>
    rows.every((row) => (row.lineAndQuantity ? hasUnitsOf(parcel, row) : inTable.includes(parcel))),
  );
  const named = locationsNamedBy(imported);
  if (named.size > 0) return exceedsPickList && repeated.some((parcel) => tookUnitsFromAll(parcel, named));
  // A reprinted label has a row for every line of its parcel. A second, equal parcel from the same location is ordinary.
  const namesLines = rows.some((row) => row.lineAndQuantity);
  return repeated
    .filter(({ lines }) => !namesLines || rows.length === lines.length)
    .some((parcel) => new Set([...locationsOf(parcel), ...locationNames(parts)]).size > 1);
}

/** Warns if the order has a parcel with the same units, whose text the user may have meant to supply or correct. */
export function furtherParcelWarning(imported: ImportedParcel): Finding | undefined {
  const { state, rows, tableTexts } = imported;
  const hasUntracked = matchingUntrackedParcels(imported).length > 0;
  const texts = currentTracking(state);
  const hasOtherText = parcelsNotInTable(state, tableTexts)
    .filter((parcel) => texts.has(parcel.id) && rows.every((row) => hasUnitsOf(parcel, row)))
    .some((parcel) => tookUnitsFromAll(parcel, locationsNamedBy(imported)));
  if (!hasUntracked && !hasOtherText) return undefined;
  return finding.furtherParcel`The row ships further units of an order that has ${hasUntracked ? "a parcel without a" : "a parcel with these units and another"} tracking text. If it means that parcel, enter the text on the order's page instead.`;
}
