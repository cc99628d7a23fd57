/**
 * `POST /to-ship/import`: records shipments from a spreadsheet. Rows with the same order number and tracking text form
 * one parcel. Each parcel is a separate command, which the market refuses if the order already has that tracking text.
 * So an interrupted import can safely be repeated.
 */
import type { Refusal } from "../../../app/schema.ts";
import { linesToShip } from "../../../features/orders/fulfillments.ts";
import { hasDuplicateLine } from "../../../features/orders/returns.ts";
import { type OrderNumber, position } from "../../../lib/units.ts";
import { fulfillmentStateOf } from "../../../market/changes/order-units.ts";
import { isFullyRefunded, packingOrder } from "../../../market/changes/packing-order.ts";
import { locationRow } from "../../../market/stock/locations.ts";
import type { LineQuantities } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { foldName } from "../../../market/values/names.ts";
import { stockSince } from "../../../market/versions.ts";
import { TableReads, TableUnavailable } from "../../http/exports/table-reads.ts";
import { respondData, respondProblem } from "../../http/request/http-context.ts";
import { actorForCommands, type Call } from "../../http/route.ts";
import { refusalToProblem } from "../../http/writes/change-result.ts";
import { receiveFile } from "../imports/file-body.ts";
import { fileRefusedProblem } from "../imports/import-items.ts";
import { submitWithRequestId } from "../imports/import-submission.ts";
import { importLimits } from "../imports/limits.ts";
import { type ParcelRow, readParcelFile } from "./parcel-file.ts";

type ImportCall = Call<undefined, { readonly dryRun?: boolean }>;

const concurrentOrdersMax = 32;

/** Builds the `fulfill` command for one parcel's rows. Returns an error message if the rows contradict each other. */
function buildFulfillCommand(state: OrderState, rows: readonly ParcelRow[]) {
  const { order, tracking = "", location } = rows[0] as ParcelRow;
  const lines = rows.flatMap(({ units }) => units ?? []);
  if (hasDuplicateLine(lines) || (lines.length > 0 && lines.length < rows.length))
    return "Several rows with this tracking text ship the same line of the order. Give each line exactly one row.";
  const isOneLocation = new Set(rows.map((row) => foldName(row.location ?? ""))).size === 1;
  const { parts } = packingOrder(state);
  const isAsBooked = ({ units, location: named }: ParcelRow): boolean =>
    named === undefined ||
    parts.every((part) => (units && part.line !== units.line) || foldName(part.location) === foldName(named));
  if (!isOneLocation && !rows.every(isAsBooked))
    return "The rows with this tracking text name several locations. Name one, or give each location's units their own tracking text.";
  return {
    kind: "fulfill",
    order,
    tracking,
    once: true,
    ...(lines.length > 0 && { lines }),
    ...(isOneLocation && location !== undefined && { location }),
  } as const;
}

/** Returns a copy of the order in which these units are shipped, so that its next parcel can be checked against it. */
function withUnitsShipped(state: OrderState, lines: LineQuantities): OrderState {
  const last = { position: position(Number.MAX_SAFE_INTEGER), at: 0 };
  const event = {
    kind: "order-fulfilled",
    order: state.order.number,
    id: 0,
    lines,
    moved: [],
    ...last,
  } as const;
  return { ...state, events: [...(state.events ?? []), event] };
}

/**
 * Records one parcel, or only checks it in a dry run. Returns the order's new state, or the reason why it was refused.
 */
async function shipParcel(
  { context, http, query }: ImportCall,
  state: OrderState,
  rows: readonly ParcelRow[],
): Promise<OrderState | Refusal | string> {
  if (state.cancellation) return { reason: "already-cancelled", order: state.order.number };
  const shipment = buildFulfillCommand(state, rows);
  if (typeof shipment === "string") return shipment;
  const lines = linesToShip(state, shipment);
  if ("reason" in lines) return lines;
  if (isFullyRefunded(state))
    return "The order is fully refunded. If you still ship its parcel, mark it as fulfilled manually.";
  if (query.dryRun) return withUnitsShipped(state, lines);
  const by = actorForCommands(context, http);
  const reply = await submitWithRequestId(context, (id) => ({ ...shipment, id, ...(by && { by }) }));
  if (reply === undefined || reply.kind === "too-old") throw new TableUnavailable();
  return reply.kind === "refused" ? reply.refusal : withUnitsShipped(state, lines);
}

async function shipOrder(
  call: ImportCall,
  reads: TableReads,
  order: OrderNumber,
  rows: readonly ParcelRow[],
) {
  let state = await reads.order(order);
  const outcomes: ("shipped" | "unchanged" | { line: number; order: number; problem: string })[] = [];
  for (const parcel of Map.groupBy(rows, ({ tracking }) => tracking).values()) {
    const result = state
      ? await shipParcel(call, state, parcel)
      : ({ reason: "order-not-found", order } as const);
    const where = { line: (parcel[0] as ParcelRow).fileLine, order };
    if (typeof result === "string") outcomes.push({ ...where, problem: result });
    else if (!("reason" in result)) {
      state = result;
      outcomes.push("shipped");
    } else if (result.reason === "already-fulfilled") outcomes.push("unchanged");
    else outcomes.push({ ...where, problem: refusalToProblem(call.context, result).message });
  }
  const hasParcel = outcomes.some((each) => typeof each === "string");
  return { order, outcomes, isPartial: hasParcel && state && fulfillmentStateOf(state) === "partial" };
}

/**
 * Handles an uploaded table of parcels, and answers the request. Rejects with `TableUnavailable` if the market stops
 * answering.
 */
export async function importParcels(call: ImportCall): Promise<void> {
  const { context, http, query } = call;
  http.request.socket.setTimeout(importLimits.replyMs);
  const bytes = await receiveFile(http);
  if (bytes === undefined) return;
  const all = await readParcelFile(bytes);
  const reads = await TableReads.open(context);
  const locations = new Set(
    (await reads.readFeatureRows({ kind: "locations" }, locationRow, stockSince)).map(({ name }) =>
      foldName(name),
    ),
  );
  const wrong = all.flatMap((row) => {
    if ("problem" in row) return row;
    const { location, fileLine: line } = row;
    if (location === undefined || locations.has(foldName(location))) return [];
    return { line, problem: refusalToProblem(context, { reason: "location-not-found", location }).message };
  });
  if (wrong.length > 0)
    return respondProblem(http, fileRefusedProblem(wrong.slice(0, importLimits.listed), wrong.length));
  const rows = all.filter((row): row is ParcelRow => "tracking" in row);
  const orders = [...Map.groupBy(rows, ({ order }) => order)];
  const results: Awaited<ReturnType<typeof shipOrder>>[] = [];
  while (orders.length > 0) {
    const shipping = orders.splice(0, concurrentOrdersMax).map((each) => shipOrder(call, reads, ...each));
    results.push(...(await Promise.all(shipping)));
  }
  const outcomes = results.flatMap((each) => each.outcomes);
  const summary = {
    dryRun: query.dryRun ?? false,
    shipped: outcomes.filter((each) => each === "shipped").length,
    unchanged: outcomes.filter((each) => each === "unchanged").length,
    skipped: all.length - rows.length,
    partial: results.filter(({ isPartial }) => isPartial).map(({ order }) => order),
    problems: outcomes.filter((each) => typeof each === "object"),
  };
  return respondData(http, JSON.stringify(summary), []);
}
