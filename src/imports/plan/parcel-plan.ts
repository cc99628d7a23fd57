/**
 * Decides what to do with one parcel of a tracking table. Usually it becomes a new fulfillment of its order. But if
 * staff have already recorded its units without a tracking text, that fulfillment only gets the text.
 */

import type { Command, Refusal } from "../../app/schema.ts";
import { linesToShip } from "../../features/orders/fulfillments.ts";
import { position } from "../../lib/units.ts";
import { eventsOfKind, type OrderEvent } from "../../market/tables/order-events.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { Finding, finding } from "../findings/finding.ts";
import { furtherParcelWarning } from "../match/parcels/parcel-repetition.ts";
import type { ListedParts } from "../match/parcels/pick-list.ts";
import {
  agreesWithStatedQuantity,
  type ImportedParcel,
  matchingUntrackedParcels,
} from "../match/parcels/recorded-parcels.ts";
import { type FulfillCommand, parcelCommand } from "./parcel-command.ts";

export interface ParcelPlan {
  readonly command: FulfillCommand | Omit<Extract<Command, { kind: "change-tracking" }>, "id">;
  readonly warning?: Finding | undefined;
  /** The order and its pick list as they will be after the command. The order's next parcel is planned from these. */
  readonly stateAfter: OrderState;
  readonly restOfPickList: ListedParts;
}

export const lacksUnshippedUnits = ({ reason }: Refusal): boolean =>
  reason === "nothing-to-fulfill" || reason === "fulfillment-too-large";

/** A predicted event is not on the log yet. This position sorts it after the order's real events. */
const last = position(Number.MAX_SAFE_INTEGER);

/** Returns the plan, the refusal that the market would give, or the import's own problem. */
export function planParcel(parcel: ImportedParcel): ParcelPlan | Refusal | Finding {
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
  const id = eventsOfKind(state, "order-fulfilled").length + 1;
  // Only the market knows which committed units the parcel takes, so `moved` stays empty.
  const stateAfter = after({ ...command, kind: "order-fulfilled", id, lines, moved: [], ...predicted });
  return { ...picked, warning: furtherParcelWarning(parcel), stateAfter };
}
