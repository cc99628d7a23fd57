/**
 * Decides what to do with one parcel of an imported tracking table: a spreadsheet of order numbers and tracking texts.
 * Usually the parcel is recorded, as a new *fulfillment* of its order. But if staff have already recorded its units
 * without a tracking text, that fulfillment only gets the text.
 */

import type { Command, Refusal } from "../../app/schema.ts";
import { linesToShip } from "../../features/orders/fulfillments.ts";
import { position } from "../../lib/units.ts";
import { eventsOfKind, type OrderEvent } from "../../market/tables/order-events.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { ListedParts } from "../match/parcels/pick-list.ts";
import { hasParcelWithOtherText } from "../match/parcels/recorded-parcels.ts";
import { agreesWithStatedQuantity } from "../match/parcels/stated-quantity.ts";
import { matchingUntrackedParcels } from "../match/parcels/untracked-parcels.ts";
import { commandFromRows, type FulfillCommand, type ImportedParcel } from "./parcel-command.ts";
import { followPickList } from "./parcel-picking.ts";

export interface ParcelPlan {
  readonly command: FulfillCommand | Omit<Extract<Command, { kind: "change-tracking" }>, "id">;
  readonly warning?: Finding | undefined;
  /** The order as it will be after the command. The order's next parcel is planned from this state. */
  readonly stateAfter: OrderState;
  /** The units that the packers still have to fetch after this parcel. The order's next parcel takes from these. */
  readonly restOfPickList: ListedParts;
}

/** Whether a parcel was refused because the order does not have its units left to ship. */
export const lacksUnshippedUnits = ({ reason }: Refusal): boolean =>
  reason === "nothing-to-fulfill" || reason === "fulfillment-too-large";

/** Returns the plan, the refusal that the market would give, or a `Finding`: the import's own error for the user. */
export function planParcel(parcel: ImportedParcel): ParcelPlan | Refusal | Finding {
  const { state, rows, packingView } = parcel;
  if (state.cancellation)
    return finding.orderClosed`The order is cancelled. Do not send its parcel, or get it back if it has left.`;
  const fromRows = commandFromRows(parcel);
  if (fromRows instanceof Finding) return fromRows;
  const picked = followPickList(parcel, fromRows);
  if (picked instanceof Finding) return picked;
  const { command, restOfPickList } = picked;
  const lines = linesToShip(state, command);
  // A `reason` means that the market would refuse the command. If the order no longer has these units to ship, staff
  // may have recorded the parcel already, without its tracking text.
  if ("reason" in lines) return lacksUnshippedUnits(lines) ? planTrackingOnly(parcel, command, lines) : lines;
  if (!agreesWithStatedQuantity(state, rows, lines))
    return finding.parcelConflict`The quantity is not what the order has left to ship. To ship a part of it, give both line and quantity. To ship all of it, leave both out.`;
  // This check comes late, so that it refuses only new parcels. The table may still list the recorded parcels of a
  // refunded order, or supply their tracking texts.
  if (packingView.fullyRefunded)
    return finding.orderClosed`The order is fully refunded. If you still ship its parcel, choose “Mark as fulfilled” on the order's page.`;
  // The market numbers an order's fulfillments from 1.
  const id = eventsOfKind(state, "order-fulfilled").length + 1;
  // `moved` would list the committed units that the parcel takes. Only the market knows them, so the list stays empty.
  const event = { ...command, id, lines, moved: [], ...predictedEventFields(command.tracking) };
  const stateAfter = withEvent(state, { ...event, kind: "order-fulfilled" });
  return { command, warning: furtherParcelWarning(parcel), stateAfter, restOfPickList };
}

/**
 * Plans to add the tracking text to the fulfillment that has the parcel's units and no text yet. If the order has no
 * such fulfillment, returns `refusal`: the reason why the parcel cannot be recorded as a new one.
 */
function planTrackingOnly(
  { state, rows, restOfPickList }: ImportedParcel,
  { order, tracking }: FulfillCommand,
  refusal: Refusal,
): ParcelPlan | Refusal | Finding {
  const [untracked, secondUntracked] = matchingUntrackedParcels(state, rows);
  if (untracked === undefined) return refusal;
  if (secondUntracked !== undefined)
    return finding.parcelConflict`The order has several parcels without a tracking text. Enter the text on the order's page.`;
  const { id } = untracked;
  return {
    command: { kind: "change-tracking", order, fulfillment: id, tracking },
    stateAfter: withEvent(state, { kind: "tracking-changed", order, id, ...predictedEventFields(tracking) }),
    restOfPickList,
  };
}

/**
 * Warns if the order already has a fulfillment with the same units, whose tracking text is missing or not in the table.
 * The user may have meant to supply or correct that text, and not to ship further units.
 */
function furtherParcelWarning({ state, rows, tableTexts }: ImportedParcel): Finding | undefined {
  const hasUntracked = matchingUntrackedParcels(state, rows).length > 0;
  if (!hasUntracked && !hasParcelWithOtherText(state, tableTexts, rows)) return undefined;
  return finding.furtherParcel`The row ships further units of an order that has ${hasUntracked ? "a parcel without a" : "a parcel with these units and another"} tracking text. If it means that parcel, enter the text on the order's page instead.`;
}

/**
 * Returns placeholder fields for an event in `stateAfter`. The market has not recorded that event yet, so it has no
 * position in the log and no time (`at`). The highest possible position sorts it after the order's real events. The
 * field `texts` has the tracking text, and the position at which that text was written.
 */
function predictedEventFields(tracking: string) {
  const last = position(Number.MAX_SAFE_INTEGER);
  return { position: last, at: 0, texts: { position: last, tracking } };
}

const withEvent = (state: OrderState, event: OrderEvent): OrderState => ({
  ...state,
  events: [...(state.events ?? []), event],
});
