/**
 * Decides which units an imported parcel ships, and from which locations, where its rows leave that open. The answer
 * comes from the order's *pick list*, which tells the packers what to fetch. Its entries are *parts*: units of one item
 * at one location. For example, an order is for 5 mugs, and its pick list has 2 at `north` and 3 at `south`:
 *
 *   the parcel's row names                      the parcel ships
 *   only the location `north`                   the 2 mugs at `north`
 *   the mugs, the quantity 1, and `south`       1 mug from `south`, as the row says
 *   neither units nor a location                all 5 mugs, from where the pick list has them
 *
 * In the first case, the parcel ships the location's *share*: everything that the location is to pack. That is normally
 * the units that lie there. But a bundle is packed at one location, even if some of its components lie at another.
 *
 * The shipped parts are then taken off the pick list, so that the order's next parcel gets only the rest.
 */

import { linesToShip, parcelsWithTracking } from "../../features/orders/fulfillments.ts";
import { parcelAtLocation } from "../../market/changes/parcel-at-location.ts";
import { partsFromPickList } from "../../market/changes/parcel-parts.ts";
import type { LineQuantities, PickedParts } from "../../market/tables/order-events.ts";
import { foldName } from "../../market/values/names.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { ParcelRow } from "../interpret/parcels/parcel-row.ts";
import { partsOfRow } from "../match/parcels/parts-of-row.ts";
import { type ListedParts, takeFromPickList } from "../match/parcels/pick-list.ts";
import { compareWithRecordedParcels } from "../match/parcels/recorded-parcels.ts";
import { agreesWithStatedQuantity } from "../match/parcels/stated-quantity.ts";
import type { FulfillCommand, ImportedParcel } from "./parcel-command.ts";
import { otherUnitsProblem, repetitionProblem, trackingTextProblem } from "./parcel-repetition.ts";

/** The order lines that one location packs, each with its quantity and its parts. */
type Share = ReturnType<typeof parcelAtLocation>;

/**
 * `fromRows` is the market's command as far as the rows alone determine it. Returns the completed command, and what is
 * left of the pick list for the order's next parcel. Returns an error if the parcel may repeat a recorded one.
 */
export function followPickList(
  parcel: ImportedParcel,
  fromRows: FulfillCommand,
): { readonly command: FulfillCommand; readonly restOfPickList: ListedParts } | Finding {
  // `state` is the order with its recorded parcels. `restOfPickList` is what the table's earlier parcels have left.
  const { state, rows, restOfPickList } = parcel;

  // 1. Compare the rows with the order's parcels that have the same tracking text.
  const comparison = compareWithRecordedParcels(state, rows);
  // This very parcel is recorded already. Its command is sent unchanged, and the market refuses it harmlessly.
  if (comparison === "recorded") return { command: fromRows, restOfPickList };
  // That parcel has the same order lines, but other quantities.
  if (comparison === "changed") return otherUnitsProblem;
  // The rows describe a further parcel. Its text may still be in use, as the word "untracked" often is.
  const lastWithSameText = parcelsWithTracking(state, fromRows.tracking).at(-1);
  const isTextInUse = lastWithSameText !== undefined;
  const textProblem = trackingTextProblem(parcel, fromRows.tracking, isTextInUse);
  if (textProblem !== undefined) return textProblem;

  // 2. Choose the order lines.
  const share = shareToShip(parcel, fromRows, restOfPickList);
  if (share instanceof Finding) return share;
  const withUnits = share === undefined ? fromRows : replaceLocationByShare(fromRows, share);
  // The market refuses a text that is in use. `onceAfter` tells it to overlook the parcels up to the one with this id.
  const command: FulfillCommand = isTextInUse ? { ...withUnits, onceAfter: lastWithSameText.id } : withUnits;
  const lines = linesToShip(state, command);
  // A `reason` means that the market would refuse the command. The caller finds the same refusal, and handles it.
  if ("reason" in lines) return { command, restOfPickList };

  // 3. Choose the parts for those lines, and take them off the pick list.
  const parts = share?.flatMap((line) => line.parts) ?? partsOfLines(parcel, lines, restOfPickList);
  const { rest, exceeded: exceededLocations } = takeFromPickList(restOfPickList, parts);
  const problem = repetitionProblem(parcel, parts, exceededLocations, isTextInUse);
  if (problem !== undefined) return problem;
  // A command with a `location` takes all units from there, so it needs no `parts`.
  const needsParts = command.location === undefined && parts.length > 0;
  return { command: needsParts ? { ...command, parts } : command, restOfPickList: rest };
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
  // A row may state a quantity without naming an order line. If the share does not fit that quantity, the parcel is
  // taken to ship all the rest of the order, and the caller compares the quantity with that.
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
