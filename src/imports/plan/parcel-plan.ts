/**
 * Decides what to do with one parcel of a tracking table. Usually it becomes a new fulfillment of its order. But if
 * staff have already recorded its units without a tracking text, that fulfillment only gets the text.
 *
 * What the rows leave open comes from the pick list. Say an order's pick list has 2 mugs at `north` and 3 at `south`:
 *
 *   the parcel's row names                  the parcel ships
 *   only the location `north`               that location's *share*, which is all that it packs: 2 mugs
 *   the mugs, the quantity 1, and `south`   1 mug from `south`
 *   neither units nor a location            all 5 mugs, from where the pick list has them
 */

import type { Command, Refusal } from "../../app/schema.ts";
import { linesToShip, parcelsWithTracking } from "../../features/orders/fulfillments.ts";
import { hasDuplicateLine } from "../../features/orders/returns.ts";
import { position } from "../../lib/units.ts";
import { type PackedLine, parcelAtLocation } from "../../market/changes/parcel-at-location.ts";
import { partsFromPickList } from "../../market/changes/parcel-parts.ts";
import {
  eventsOfKind,
  type LineQuantities,
  type OrderEvent,
  type PickedParts,
} from "../../market/tables/order-events.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { foldName } from "../../market/values/names.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { ParcelRow } from "../interpret/parcels/parcel-row.ts";
import { linesMeant } from "../match/parcels/named-lines.ts";
import {
  furtherParcelQuestion,
  otherUnitsProblem,
  repetitionProblem,
  trackingTextProblem,
} from "../match/parcels/parcel-repetition.ts";
import { type ListedParts, partsOfRow, takeFromPickList } from "../match/parcels/pick-list.ts";
import {
  agreesWithStatedQuantity,
  compareWithRecorded,
  type ImportedParcel,
  matchingUntrackedParcels,
} from "../match/parcels/recorded-parcels.ts";

export interface ParcelPlan {
  readonly command: FulfillCommand | Omit<Extract<Command, { kind: "change-tracking" }>, "id">;
  /** The order and its pick list as they will be after the command. The order's next parcel is planned from these. */
  readonly stateAfter: OrderState;
  readonly restOfPickList: ListedParts;
}

export const lacksUnshippedUnits = ({ reason }: Refusal): boolean =>
  reason === "nothing-to-fulfill" || reason === "fulfillment-too-large";

/** A predicted event is not on the log yet. This position sorts it after the order's real events. */
const last = position(Number.MAX_SAFE_INTEGER);

/** Returns the plan, the refusal that the market would give, or the import's own problem. A parcel "waits" for an answer. */
export function planParcel(parcel: ImportedParcel): ParcelPlan | Refusal | Finding | "waits" {
  const { state } = parcel;
  if (state.cancellation)
    return finding.orderClosed`The order is cancelled. Do not send its parcel, or get it back if it has left.`;
  const picked = parcelCommand(parcel);
  if (picked instanceof Finding) return picked;
  const { command } = picked;
  const { order, tracking } = command;
  const predicted = { position: last, at: 0, texts: { position: last, tracking } };
  const after = (event: OrderEvent): OrderState => ({ ...state, events: [...(state.events ?? []), event] });

  const lines = linesToShip(state, command);
  if ("reason" in lines) {
    const [untracked, second] = lacksUnshippedUnits(lines) ? matchingUntrackedParcels(parcel) : [];
    if (untracked === undefined) return lines;
    if (second !== undefined)
      return finding.parcelConflict`The order has several parcels without a tracking text. Enter the text on the order's page.`;
    return {
      command: { kind: "change-tracking", order, fulfillment: untracked.id, tracking },
      stateAfter: after({ kind: "tracking-changed", order, id: untracked.id, ...predicted }),
      restOfPickList: parcel.restOfPickList,
    };
  }
  if (!agreesWithStatedQuantity(parcel, lines))
    return finding.parcelConflict`The quantity is not what the order has left to ship. To ship a part of it, give both line and quantity. To ship all of it, leave both out.`;
  // This check comes late, because the table may still list the recorded parcels of a refunded order.
  if (parcel.packingView.fullyRefunded)
    return finding.orderClosed`The order is fully refunded. If you still ship its parcel, choose “Mark as fulfilled” on the order's page.`;
  const meant = linesMeant(parcel, lines);
  if (meant === undefined) return "waits";
  if (meant !== lines) {
    const { otherCells: _, ...row } = parcel.rows[0] as ParcelRow;
    return planParcel({ ...parcel, rows: meant.map((lineAndQuantity) => ({ ...row, lineAndQuantity })) });
  }
  const id = eventsOfKind(state, "order-fulfilled").length + 1;
  // Only the market knows which committed units the parcel takes, so `moved` stays empty.
  const stateAfter = after({ ...command, kind: "order-fulfilled", id, lines, moved: [], ...predicted });
  return furtherParcelQuestion(parcel) ?? { ...picked, stateAfter };
}

type FulfillCommand = Omit<Extract<Command, { kind: "fulfill" }>, "id"> & {
  readonly tracking: string;
};

/** Also returns what is left of the pick list for the order's next parcel. */
function parcelCommand(
  parcel: ImportedParcel,
): { readonly command: FulfillCommand; readonly restOfPickList: ListedParts } | Finding {
  const { state, restOfPickList } = parcel;
  let command = commandFromRows(parcel);
  if (command instanceof Finding) return command;
  const comparison = compareWithRecorded(parcel);
  // The market refuses the command of a recorded parcel harmlessly.
  if (comparison === "recorded") return { command, restOfPickList };
  if (comparison === "changed") return otherUnitsProblem;
  const sameText = parcelsWithTracking(state, command.tracking).at(-1);
  const share =
    trackingTextProblem(parcel, command.tracking, sameText !== undefined) ?? shareOf(parcel, command);
  if (share instanceof Finding) return share;
  if (share !== undefined) {
    const { location: _, ...rest } = command;
    command = { ...rest, lines: share.map(({ line, quantity }) => ({ line, quantity })) };
  }
  // The market refuses a text that is in use. `onceAfter` makes it overlook the parcels up to this one.
  if (sameText !== undefined) command = { ...command, onceAfter: sameText.id };
  const lines = linesToShip(state, command);
  if ("reason" in lines) return { command, restOfPickList };

  const parts = share?.flatMap((line) => line.parts) ?? partsOfLines(parcel, lines);
  const { rest, exceeded } = takeFromPickList(restOfPickList, parts);
  if (command.location === undefined && parts.length > 0) command = { ...command, parts };
  const problem = repetitionProblem(parcel, parts, exceeded, sameText !== undefined);
  return problem ?? { command, restOfPickList: rest };
}

function commandFromRows({ rows, state, packingView }: ImportedParcel): FulfillCommand | Finding {
  const { order, tracking, location } = rows[0] as ParcelRow;
  const lines = rows.flatMap((row) => row.lineAndQuantity ?? []);
  // A row without a line ships all lines, so it overlaps with any row that names one.
  if (hasDuplicateLine(lines) || (lines.length > 0 && lines.length < rows.length))
    return finding.parcelConflict`Several rows with this tracking text ship the same line of the order. Give each line exactly one row.`;
  const locationsDiffer = new Set(rows.map((row) => foldName(row.location ?? ""))).size > 1;
  const hasOneLocation = !locationsDiffer && location !== undefined;
  const parts = hasOneLocation ? [] : rows.flatMap((row) => partsOfRow(state.order, row));
  // Without `parts`, the market takes each unit from the location that the order expects.
  const contradictsOrder = ({ lineAndQuantity, location }: ParcelRow): boolean =>
    packingView.parts
      .filter(({ line }) => line === (lineAndQuantity?.line ?? line))
      .some((part) => foldName(part.location) !== foldName(location ?? part.location));
  if (locationsDiffer && parts.length === 0 && rows.some(contradictsOrder))
    return finding.parcelConflict`The rows with this tracking text name several locations. Name one, or give each location's units their own tracking text.`;
  return {
    kind: "fulfill",
    order,
    tracking,
    once: true,
    ...(lines.length > 0 && { lines }),
    ...(hasOneLocation && { location }),
    ...(parts.length > 0 && { parts }),
  };
}

/** Returns the share of the rows' location, if the pick list has that location and the rows name no order lines. */
function shareOf(
  parcel: ImportedParcel,
  { lines, location = "" }: FulfillCommand,
): readonly PackedLine[] | Finding | undefined {
  const { packingView, restOfPickList: parts } = parcel;
  const listed = parts.find((part) => foldName(part.location) === foldName(location))?.location;
  if (lines !== undefined || listed === undefined) return undefined;
  const share = parcelAtLocation({ ...packingView, parts }, listed);
  // If the share does not fit a stated quantity, the rows may mean all the rest of the order.
  if (share.length > 0) return agreesWithStatedQuantity(parcel, share) ? share : undefined;
  // The location has only components of bundles that another location packs.
  return finding.parcelConflict`On the pick list, ${{ at: listed }} only supplies parts for another location's parcel. Write the location that packs it, or none. If all units did leave this location, give "line" and "quantity".`;
}

/** Takes each line's units from the locations that its row names, or else from those on the pick list. */
function partsOfLines({ state, rows, restOfPickList }: ImportedParcel, lines: LineQuantities): PickedParts {
  return lines.flatMap((lineAndQuantity) => {
    const row =
      rows.find((one) => one.lineAndQuantity?.line === lineAndQuantity.line) ?? (rows[0] as ParcelRow);
    const named = partsOfRow(state.order, { ...row, lineAndQuantity });
    return named.length > 0 ? named : partsFromPickList(state.order, restOfPickList, lineAndQuantity);
  });
}
