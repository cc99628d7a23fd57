/**
 * Decides which units an imported parcel ships, and from which locations, where its rows leave that open. The answer
 * comes from the order's *pick list*, which tells the packers what to fetch. Its entries are *parts*: units of one item
 * at one location. For example, an order is for 5 mugs, and its pick list has 2 at `north` and 3 at `south`:
 *
 *   the parcel's row names            the parcel ships
 *   only `north`                      2 mugs from `north`, which is that location's *share*
 *   the mugs' line, 1, and `south`    1 mug from `south`, as the row says
 *   neither units nor a location      all 5 mugs, from where the pick list has them
 *
 * A share is the order lines that a location packs. A bundle is packed at one location, which may fetch some of its
 * components from another.
 *
 * The shipped parts are then taken off the pick list, so that the order's next parcel gets only the rest. A parcel that
 * may repeat a recorded one gets an error (a `Finding`) instead. A "text" is always a tracking text.
 */

import { linesToShip, parcelsWithTracking } from "../../../features/orders/fulfillments.ts";
import { parcelAtLocation } from "../../../market/changes/parcel-at-location.ts";
import { currentTracking } from "../../../market/changes/shown-order.ts";
import type { LineQuantities, PickedParts } from "../../../market/tables/order-events.ts";
import { foldName } from "../../../market/values/names.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { ParcelRow } from "../interpret/parcels/parcel-row.ts";
import { partsOfRow } from "../match/parcels/parts-of-row.ts";
import {
  currentPickList,
  type ListedParts,
  partsFromPickList,
  takeFromPickList,
} from "../match/parcels/pick-list.ts";
import { compareWithRecordedParcels, hasOtherParcelFrom } from "../match/parcels/recorded-parcels.ts";
import { wasReplaced } from "../match/parcels/replaced-parcel.ts";
import { mayBeReprint } from "../match/parcels/reprinted-label.ts";
import { agreesWithStatedQuantity } from "../match/parcels/stated-quantity.ts";
import type { FulfillCommand, ImportedParcel } from "./parcel-command.ts";

/** The order lines that one location packs, each with its quantity and its parts. */
type Share = ReturnType<typeof parcelAtLocation>;

const otherUnitsProblem = finding.parcelConflict`The order has a parcel with this tracking text and other units. Undo it on the order's page, or give this parcel its own text.`;

/**
 * `fromRows` is the command as far as the rows alone determine it. Returns the completed command, and what is left of
 * the pick list for the order's next parcel.
 */
export function followPickList(
  parcel: ImportedParcel,
  fromRows: FulfillCommand,
): { readonly command: FulfillCommand; readonly restOfPickList: ListedParts | undefined } | Finding {
  // `state` is the order with its recorded parcels, and `packingView` has its unshipped units. `restOfPickList` is what
  // the table's earlier parcels have left of the pick list.
  const { state, rows, packingView, restOfPickList } = parcel;
  // A market with older rules cannot record parts, so no pick list was read.
  if (restOfPickList === undefined) return { command: fromRows, restOfPickList };

  // 1. Check that the parcel is new. The command of a recorded parcel is left as it is, because the market refuses it.
  const comparison = compareWithRecordedParcels(state, rows);
  if (comparison === "recorded") return { command: fromRows, restOfPickList };
  if (comparison === "changed") return otherUnitsProblem;
  // The parcel is new: no parcel with its text has any of its order lines. But such a parcel may exist with other
  // lines.
  const lastWithSameText = parcelsWithTracking(state, fromRows.tracking).at(-1);
  const isTextInUse = lastWithSameText !== undefined;
  const textProblem = trackingTextProblem(parcel, fromRows.tracking, isTextInUse);
  if (textProblem !== undefined) return textProblem;

  // 2. Choose the order lines. If the order has changed since the pick list was read, its unshipped units serve
  // instead.
  const pickList = currentPickList(restOfPickList, packingView);
  const share = shareToShip(parcel, fromRows, pickList);
  if (share instanceof Finding) return share;
  const withUnits = share === undefined ? fromRows : replaceLocationByShare(fromRows, share);
  // The market refuses a text that is in use. `onceAfter` makes that check ignore the parcels up to this id.
  const command: FulfillCommand = isTextInUse ? { ...withUnits, onceAfter: lastWithSameText.id } : withUnits;
  const lines = linesToShip(state, command);
  // A `reason` means that the market would refuse the command. The caller finds the same refusal, and handles it.
  if ("reason" in lines) return { command, restOfPickList };

  // 3. Choose the parts for those lines, and take them off the pick list.
  const parts = share?.flatMap((line) => line.parts) ?? partsOfLines(parcel, lines, pickList);
  const { rest, exceeded: exceededLocations } = takeFromPickList(pickList, parts);
  const problem = repetitionProblem(parcel, parts, exceededLocations, isTextInUse);
  if (problem !== undefined) return problem;
  // A command with a `location` takes all units from there, so it needs no `parts`.
  const needsParts = command.location === undefined && parts.length > 0;
  return { command: needsParts ? { ...command, parts } : command, restOfPickList: rest };
}

/** Checks that a new parcel may have this text. `isTextInUse` says that another parcel of the order has it. */
function trackingTextProblem(
  { state, tableTexts }: ImportedParcel,
  tracking: string,
  isTextInUse: boolean,
): Finding | undefined {
  // A word such as "untracked" may name several parcels. But a text with a digit is a label's number and names only
  // one, so the rows would give that recorded parcel other units.
  if (isTextInUse && /\d/.test(tracking)) return otherUnitsProblem;
  // The order may have a parcel with the text `00123`, while the table has `123`.
  const withZeros = [...currentTracking(state).values()].find(
    (text) => text !== tracking && text.replace(/^0+/, "") === tracking,
  );
  if (withZeros !== undefined)
    return finding.parcelConflict`The order has a parcel with the tracking text ${{ withZeros }}. A spreadsheet may have dropped its leading zeros: format the column as text, and paste it again.`;
  if (wasReplaced(state, tracking, tableTexts))
    return finding.parcelConflict`The parcel with this tracking text was undone, and another was recorded since. If this one has left too, record it on the order's page.`;
  return undefined;
}

/**
 * Returns the share that the parcel ships if its rows name a location on the pick list, but no order lines. Returns
 * `undefined` if the parcel does not ship a share.
 */
function shareToShip(
  { state, rows, packingView }: ImportedParcel,
  { lines, location = "" }: FulfillCommand,
  pickList: ListedParts,
): Share | Finding | undefined {
  if (lines !== undefined) return undefined;
  const listed = pickList.find((part) => foldName(part.location) === foldName(location))?.location;
  if (listed === undefined) return undefined;
  const share = parcelAtLocation({ ...packingView, parts: pickList }, listed);
  // A row may state a quantity without naming an order line. The share is shipped only if it fits that quantity.
  if (share.length > 0) return agreesWithStatedQuantity(state, rows, share) ? share : undefined;
  // The location has only components of bundles, and another location packs those bundles.
  return finding.parcelConflict`On the pick list, ${{ at: listed }} only supplies parts for another location's parcel. Write the location that packs it, or none. If all units did leave this location, give "line" and "quantity".`;
}

/** Makes the command list the share's order lines. The share's parts will say from where the units leave. */
function replaceLocationByShare({ location: _, ...command }: FulfillCommand, share: Share): FulfillCommand {
  return { ...command, lines: share.map(({ line, quantity }) => ({ line, quantity })) };
}

/** Takes each line's units from the locations that its row names, or else from those on the pick list. */
function partsOfLines(
  { state, rows }: ImportedParcel,
  lines: LineQuantities,
  pickList: ListedParts,
): PickedParts {
  return lines.flatMap((lineAndQuantity) => {
    const rowOfLine = rows.find((row) => row.lineAndQuantity?.line === lineAndQuantity.line);
    // Rows that name no order line apply to all lines. The first row then supplies the locations.
    const namedParts = partsOfRow(state.order, { ...(rowOfLine ?? (rows[0] as ParcelRow)), lineAndQuantity });
    return namedParts.length > 0 ? namedParts : partsFromPickList(state.order, pickList, lineAndQuantity);
  });
}

/**
 * Returns an error if the rows may describe a parcel that is already recorded, instead of a further parcel. `parts` are
 * what the rows would ship. `exceededLocations` are the locations at which the pick list has fewer units than that.
 */
function repetitionProblem(
  { state, rows, tableTexts, tableTextsIncludingVoided }: ImportedParcel,
  parts: PickedParts,
  exceededLocations: readonly string[],
  isTextInUse: boolean,
): Finding | undefined {
  // Shipping more from a location than the pick list has there is normally allowed. But the rows are probably meant to
  // correct an earlier parcel in two cases: that parcel has the same text, or it has left from the same location and
  // the table does not list its text.
  const doubtful = exceededLocations.find(
    (location) => isTextInUse || hasOtherParcelFrom(state, tableTexts, location),
  );
  if (doubtful !== undefined)
    return finding.parcelConflict`The pick list does not have these units at ${{ doubtful }}, and the order has a parcel that may be this one. Correct that parcel on the order's page, or record this one there.`;
  // When a label is reprinted, the table often marks the original label as voided. So voided texts are compared too.
  const exceedsPickList = exceededLocations.length > 0;
  if (mayBeReprint({ state, rows, tableTexts: tableTextsIncludingVoided, parts, exceedsPickList }))
    return finding.parcelConflict`This may be a reprinted label of a parcel that has left, and would ship another location's units. If so, choose “Edit tracking” on the order's page. If it is a further parcel, write the location that the pick list has for it in the column "location", or choose “Mark as fulfilled” on the order's page.`;
  return undefined;
}
