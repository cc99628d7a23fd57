/**
 * Finds the older orders on which an order's pick list depends, since the rules cannot search the orders. Only their
 * numbers go into the command. The rules then choose the shelves, so they see every parcel that was recorded meanwhile.
 */
import type { OrderNumber } from "../../../../lib/units.ts";
import { type PackingOrder, packingOrder } from "../../../../market/changes/packing-order.ts";
import type { LineQuantities, PickedParts } from "../../../../market/tables/order-events.ts";
import { requestLimits } from "../../../../market/values/request-limits.ts";
import type { TableReads } from "../../../http/exports/table-reads.ts";
import { StockPicker } from "./unshipped-orders.ts";

interface ParcelRequest {
  readonly order: OrderNumber;
  readonly lines?: LineQuantities | undefined;
  readonly parts?: PickedParts | undefined;
}

/** Returns the field `ahead` of the command `fulfill`, or no field if the parcel's shelves depend on no other units. */
export async function readOrdersAhead(
  reads: TableReads,
  { order, lines, parts = [] }: ParcelRequest,
): Promise<{ readonly ahead?: readonly OrderNumber[] }> {
  const state = await reads.order(order);
  if (state === undefined) return {};
  const partsToPick = (packing: PackingOrder | undefined) =>
    packing?.parts.filter(
      ({ line }) =>
        (lines?.some((each) => each.line === line) ?? true) && !parts.some((part) => part.line === line),
    );
  const booked = partsToPick(packingOrder(state));
  if (booked?.length === 0) return {};
  const { orders, waiting } = await new StockPicker(reads).pick([state]);
  if (!waiting.delete(order)) return {};
  const isAsBooked = JSON.stringify(partsToPick(orders[0])) === JSON.stringify(booked);
  // A long queue matters only to the orders that the list sends to other shelves.
  if (waiting.size > requestLimits.ordersAhead && isAsBooked) return {};
  return { ahead: [...waiting].sort((a, b) => a - b).slice(0, requestLimits.ordersAhead + 1) };
}
