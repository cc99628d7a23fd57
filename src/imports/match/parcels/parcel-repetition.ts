/** Reports a parcel that may only repeat or correct a recorded one, and would ship further units by mistake. */

import { activeFulfillments, parcelsWithTracking } from "../../../features/orders/fulfillments.ts";
import { currentTracking } from "../../../market/changes/shown-order.ts";
import { eventsOfKind, type PickedParts } from "../../../market/tables/order-events.ts";
import { type Finding, finding } from "../../findings/finding.ts";
import {
  agreesWithStatedQuantity,
  hasUnitsOf,
  type ImportedParcel,
  locationNames,
  locationsNamedBy,
  locationsOf,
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

const reprintAdvice = "For a new label, choose “Edit tracking” on the order's page.";
const furtherParcelLabels = { further: "It is a further parcel", skip: "Leave it out" };

/** Asks if the rows fit a recorded parcel as well as the unshipped units. The user may mean to supply or correct its text. */
export function furtherParcelQuestion(imported: ImportedParcel): Finding | undefined {
  const { state, rows, tableTexts, answers } = imported;
  // A table that lists the units of both parcels has said that there are two.
  const namesLines = rows.some((row) => row.lineAndQuantity);
  const mayBeMeant = (namesLines ? parcelsNotInTable(state, tableTexts) : activeFulfillments(state))
    .filter((parcel) => tookUnitsFromAll(parcel, locationsNamedBy(imported)))
    .some((parcel) =>
      namesLines
        ? rows.length === parcel.lines.length && rows.every((row) => hasUnitsOf(parcel, row))
        : agreesWithStatedQuantity(imported, parcel.lines),
    );
  const order = state.order.number;
  const id = `parcel-${order}`;
  if (!mayBeMeant || answers.get(id) === "further") return undefined;
  if (answers.get(id) === "skip") return finding.parcelConflict`You have left this row out. ${reprintAdvice}`;
  return finding.furtherParcel`Order ${{ order }} has a parcel that this row may mean, but the row would ship further units. ${reprintAdvice}`.asking(
    id,
    furtherParcelLabels,
  );
}
