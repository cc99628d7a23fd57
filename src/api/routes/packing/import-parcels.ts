/**
 * `POST /to-ship/import`: records shipments from a spreadsheet. Rows with the same order number and tracking text form
 * one parcel. Each parcel is a separate command, which the market refuses if the order has gained that tracking text
 * meanwhile. So an interrupted import can safely be repeated.
 */
import { setImmediate } from "node:timers/promises";
import type { Command, Refusal } from "../../../app/schema.ts";
import {
  activeFulfillments,
  linesToShip,
  parcelsWithTracking,
} from "../../../features/orders/fulfillments.ts";
import { hasDuplicateLine } from "../../../features/orders/returns.ts";
import { type OrderNumber, position } from "../../../lib/units.ts";
import { type PackingOrder, packingOrder } from "../../../market/changes/packing-order.ts";
import { currentTracking } from "../../../market/changes/shown-order.ts";
import { sum } from "../../../market/money/allocation/line-shares.ts";
import { eventsOfKind, type LineQuantities, type OrderEvent } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { foldName } from "../../../market/values/names.ts";
import { slicesOfWork, TurnWorkBudget, workPerTurn } from "../../../market/values/work.ts";
import { balancesSince } from "../../../market/versions.ts";
import { TableReads, TableRefused, TableUnavailable, workToShow } from "../../http/exports/table-reads.ts";
import { hasRulesVersion } from "../../http/request/has-rules.ts";
import { respondData, respondProblem } from "../../http/request/http-context.ts";
import { describeValue, problem } from "../../http/request/problem.ts";
import { actorForCommands, type Call } from "../../http/route.ts";
import { refusalToProblem } from "../../http/writes/change-result.ts";
import { importLimits } from "../../imports/findings/limits.ts";
import {
  type ParcelFile,
  type ParcelRow,
  readParcelFile,
} from "../../imports/interpret/parcels/parcel-file.ts";
import { ImportLocations } from "../../imports/match/import-locations.ts";
import {
  hasOtherParcel,
  isRecorded,
  type ListedParts,
  listedPartsOf,
  mayBeReprint,
  type PickList,
  readPickList,
  takeFromList,
  wasReplaced,
} from "../../imports/match/parcels/listed-parcel.ts";
import { findMisnumberedRow } from "../../imports/match/parcels/misnumbered-row.ts";
import { partsOfRow } from "../../imports/match/parcels/parts-of-row.ts";
import { submitWithRequestId } from "../../imports/submit/import-submission.ts";
import { fileRefusedProblem } from "../imports/import-items.ts";
import { parcelAtLocation } from "../orders/shipping/parcel-at-location.ts";

const mayHaveRecorded = problem(
  "outcome-unknown",
  "No answer came in time, so some parcels may not have been recorded. Import the file again: no parcel is recorded twice.",
);

type ImportCall = Call<undefined, { readonly dryRun?: boolean }>;

type Shipment = Exclude<ReturnType<typeof buildFulfillCommand>, string>;

type ParcelCommand = Shipment | Omit<Extract<Command, { kind: "change-tracking" }>, "id">;

/** What an import knows about an order besides its state. */
interface OrderInTable {
  /** The tracking texts of its rows: of those that ship, and of all, including voided labels. */
  readonly texts: ReadonlySet<string>;
  readonly allTexts: ReadonlySet<string>;
  /** The order as its earlier rows have left it, with the units where they are booked. */
  readonly booked: PackingOrder;
  /** What its earlier rows have left of the pick list. Absent if the market's rules cannot name a parcel's parts. */
  listed: ListedParts | undefined;
}

const concurrentOrdersMax = 32;

const hasLeft = ({ reason }: Refusal) =>
  reason === "nothing-to-fulfill" || reason === "fulfillment-too-large";

/** Builds the `fulfill` command for one parcel's rows. Returns an error message if the rows contradict each other. */
function buildFulfillCommand(
  state: OrderState,
  rows: readonly ParcelRow[],
  { booked, listed }: OrderInTable,
) {
  const { order, tracking, location } = rows[0] as ParcelRow;
  const lines = rows.flatMap(({ units }) => units ?? []);
  if (hasDuplicateLine(lines) || (lines.length > 0 && lines.length < rows.length))
    return "Several rows with this tracking text ship the same line of the order. Give each line exactly one row.";
  const isOneLocation = new Set(rows.map((row) => foldName(row.location ?? ""))).size === 1;
  const { parts } = booked;
  const isAsBooked = ({ units, location: named }: ParcelRow): boolean =>
    named === undefined ||
    parts.every((part) => (units && part.line !== units.line) || foldName(part.location) === foldName(named));
  const isWhole = isOneLocation && location !== undefined;
  const picked = listed && !isWhole ? rows.flatMap((row) => partsOfRow(state.order, row)) : [];
  if (!isOneLocation && picked.length === 0 && !rows.every(isAsBooked))
    return "The rows with this tracking text name several locations. Name one, or give each location's units their own tracking text.";
  return {
    kind: "fulfill",
    order,
    tracking,
    once: true,
    ...(lines.length > 0 && { lines }),
    ...(isWhole && { location }),
    ...(picked.length > 0 && { parts: picked }),
  } as const;
}

/**
 * Completes a parcel's command from the pick list, and takes its units off that list. A location without lines ships
 * its share of the order. If it has nothing on the list, or the quantity says so, it ships the whole order.
 */
function followPickList(state: OrderState, rows: readonly ParcelRow[], given: Shipment, table: OrderInTable) {
  if (table.listed === undefined) return given;
  const recorded = isRecorded(state, rows);
  if (recorded === true) return given;
  const onceAfter = parcelsWithTracking(state, given.tracking).at(-1)?.id;
  // A text with a digit is a label's number, and names one parcel. A word such as "untracked" may name several.
  if (recorded === "changed" || (onceAfter !== undefined && /\d/.test(given.tracking)))
    return "The order has a parcel with this tracking text and other units. Undo it on the order's page, or give this parcel its own text.";
  const withZeros = [...currentTracking(state).values()].find(
    (text) => text !== given.tracking && text.replace(/^0+/, "") === given.tracking,
  );
  if (withZeros !== undefined)
    return `The order has a parcel with the tracking text ${describeValue(withZeros)}. A spreadsheet may have dropped its leading zeros: format the column as text, and paste it again.`;
  if (wasReplaced(state, given.tracking, table.texts))
    return "The parcel with this tracking text was undone, and another was recorded since. If this one has left too, record it on the order's page.";
  const { booked } = table;
  const unitsPerLine = (parts: ListedParts): string => {
    const units = booked.lines.map(() => 0);
    for (const { line, quantity } of parts) units[line] = (units[line] ?? 0) + quantity;
    return `${units}`;
  };
  // The list is outdated if the order has changed since it was read, or an earlier row has not followed it.
  const listed = unitsPerLine(table.listed) === unitsPerLine(booked.parts) ? table.listed : booked.parts;
  const { location, ...unplaced } = given;
  const at = listed.find((part) => foldName(part.location) === foldName(location ?? ""))?.location;
  const share = at === undefined || given.lines ? [] : parcelAtLocation({ ...booked, parts: listed }, at);
  if (at !== undefined && !given.lines && share.length === 0)
    return `On the pick list, ${describeValue(at)} only supplies parts for another location's parcel. Write the location that packs it, or none. If all units did leave this location, give "line" and "quantity".`;
  const isShare = share.length > 0 && matchesTotal(state, rows, share);
  const shipment = {
    ...(isShare ? { ...unplaced, lines: share.map(({ line, quantity }) => ({ line, quantity })) } : given),
    ...(onceAfter !== undefined && { onceAfter }),
  };
  const lines = linesToShip(state, shipment);
  if ("reason" in lines) return shipment;
  const parts = isShare
    ? share.flatMap((each) => each.parts)
    : lines.flatMap((units) => {
        const row = rows.find((each) => each.units?.line === units.line) ?? (rows[0] as ParcelRow);
        const named = partsOfRow(state.order, { ...row, units });
        return named.length > 0 ? named : listedPartsOf(state.order, listed, units);
      });
  const { rest, exceeded } = takeFromList(listed, parts);
  // Any location may ship an order, but a second parcel beyond the pick list is more likely the first one, corrected.
  const doubtful = exceeded.find(
    (each) => onceAfter !== undefined || hasOtherParcel(state, table.texts, [], each),
  );
  if (doubtful !== undefined)
    return `The pick list does not have these units at ${describeValue(doubtful)}, and the order has a parcel that may be this one. Correct that parcel on the order's page, or record this one there.`;
  if (mayBeReprint(state, rows, table.allTexts, parts, exceeded.length > 0))
    return "This may be a reprinted label of a parcel that has left, and would ship another location's units. If so, choose “Edit tracking” on the order's page. If it is a further parcel, write the location that the pick list has for it in the column \"location\", or choose “Mark as fulfilled” on the order's page.";
  table.listed = rest;
  return parts.length === 0 || (location !== undefined && !isShare) ? shipment : { ...shipment, parts };
}

/** The position and time of an event that is added to a copy of an order, so that its next parcel can be checked. */
const afterAllEvents = { position: position(Number.MAX_SAFE_INTEGER), at: 0 } as const;

/** Whether the rows' quantities without a line, if any, count these units: together, or each by itself. */
function matchesTotal({ order }: OrderState, rows: readonly ParcelRow[], lines: LineQuantities): boolean {
  const totals = rows.flatMap(({ total }) => total ?? []);
  const units = sum(lines.map(({ quantity }) => quantity));
  // A label program may count downloads too.
  const others = order.lines.filter((_, i) => !order.details?.shipping?.some(({ line }) => line === i));
  return [units, units + sum(others.map(({ quantity }) => quantity))].some(
    (whole) => sum(totals) === whole || totals.every((total) => total === whole),
  );
}

/**
 * Returns the fulfillments without a tracking text that the rows may describe. There are none if a text of the order
 * was removed or erased, because the rows may have that text.
 */
function untrackedFulfillments(state: OrderState, rows: readonly ParcelRow[]) {
  const tracked = currentTracking(state);
  const untracked = activeFulfillments(state).filter(({ id }) => !tracked.has(id));
  const changed = new Set(eventsOfKind(state, "tracking-changed").map(({ id }) => id));
  if (untracked.some(({ id, texts }) => texts !== undefined || changed.has(id))) return [];
  const key = (lines: LineQuantities): string =>
    `${lines.map(({ line, quantity }) => `${line}x${quantity}`).sort()}`;
  const named = key(rows.flatMap(({ units }) => units ?? []));
  return untracked.filter(({ lines }) =>
    named === "" ? matchesTotal(state, rows, lines) : key(lines) === named,
  );
}

/**
 * Records one parcel, or only checks it in a dry run. If its units have left already, in one fulfillment without a
 * tracking text, that gets the text. Returns the event that the order gains, or the reason why it was refused.
 */
async function shipParcel(
  { context, http, query }: ImportCall,
  state: OrderState,
  rows: readonly ParcelRow[],
  { rowWarnings }: ParcelFile,
  table: OrderInTable,
): Promise<OrderEvent | Refusal | string> {
  if (state.cancellation)
    return "The order is cancelled. Do not send its parcel, or get it back if it has left.";
  const given = buildFulfillCommand(state, rows, table);
  const shipment = typeof given === "string" ? given : followPickList(state, rows, given, table);
  if (typeof shipment === "string") return shipment;
  const { order, tracking } = shipment;
  const texts = { position: afterAllEvents.position, tracking };
  const submit = async (command: ParcelCommand, event: OrderEvent): Promise<OrderEvent | Refusal> => {
    if (query.dryRun) return event;
    const by = actorForCommands(context, http);
    const reply = await submitWithRequestId(context, (id) => ({ ...command, id, ...(by && { by }) }));
    if (reply === undefined || reply.kind === "too-old") throw new TableUnavailable();
    return reply.kind === "refused" ? reply.refusal : event;
  };
  const lines = linesToShip(state, shipment);
  const [untracked, other] = untrackedFulfillments(state, rows);
  if ("reason" in lines) {
    if (!hasLeft(lines) || untracked === undefined) return lines;
    if (other !== undefined)
      return "The order has several parcels without a tracking text. Enter the text on the order's page.";
    const { id } = untracked;
    return await submit(
      { kind: "change-tracking", order, fulfillment: id, tracking },
      { kind: "tracking-changed", order, id, texts, ...afterAllEvents },
    );
  }
  if (!matchesTotal(state, rows, lines))
    return "The quantity is not what the order has left to ship. To ship a part of it, give both line and quantity. To ship all of it, leave both out.";
  if (table.booked.fullyRefunded)
    return "The order is fully refunded. If you still ship its parcel, choose “Mark as fulfilled” on the order's page.";
  if (untracked !== undefined || hasOtherParcel(state, table.texts, rows))
    rowWarnings.add(
      (rows[0] as ParcelRow).fileLine,
      `The row ships further units of an order that has ${untracked ? "a parcel without a" : "a parcel with these units and another"} tracking text. If it means that parcel, enter the text on the order's page instead.`,
    );
  const id = eventsOfKind(state, "order-fulfilled").length + 1;
  const event = { ...shipment, id, lines, moved: [], texts, ...afterAllEvents };
  return await submit(shipment, { ...event, kind: "order-fulfilled" });
}

/** Words a refusal for a packer, who has a spreadsheet and the back office, and sends no requests. */
function adviseOn(refusal: Refusal, { context }: ImportCall): string {
  const { reason } = refusal;
  if (reason === "not-at-location")
    return `The parcel takes ${refusal.requested} of ${describeValue(refusal.name)} from ${describeValue(refusal.location)}, which has only ${refusal.available} on hand. Write the location that it left in the column "location". If the units did lie there, first choose “Count” on the item's page.`;
  if (reason === "location-not-found" || reason === "parts-mismatch")
    return 'The column "parts" does not fit the order or its locations. Empty that cell, or fill in a new “Export for labels”.';
  const { message } = refusalToProblem(context, refusal);
  if (!hasLeft(refusal)) return message;
  return `${message} Check the columns "order", "line" and "quantity". For a reprinted label, choose “Edit tracking” on the order's page.`;
}

/** An order of the table. It has no `state` if the market lacks it. */
interface ListedOrder {
  readonly order: OrderNumber;
  readonly rows: readonly ParcelRow[];
  readonly state: OrderState | undefined;
}

/** Estimates what it costs to check one parcel, which goes through its order several times. */
const workPerParcel = (state: OrderState | undefined): number => (state ? 4 * workToShow(state) : 10);

async function shipOrder(
  call: ImportCall,
  reads: TableReads,
  file: ParcelFile,
  pickList: PickList | undefined,
  { order, rows, state }: ListedOrder,
) {
  const turn = new TurnWorkBudget();
  const outcomes: ("shipped" | "tracked" | "unchanged" | { line: number; order: number; problem: string })[] =
    [];
  const parcels = Map.groupBy(rows, ({ tracking }) => tracking);
  const texts = new Set(parcels.keys());
  const allTexts = new Set(file.labels.get(order)?.map(({ tracking }) => tracking));
  let listed = pickList?.(order);
  let booked = state && packingOrder(state);
  const misnumbered = state && (await findMisnumberedRow(reads, state.order, rows));
  for (const parcel of parcels.values()) {
    if (turn.shouldYieldAfter(workPerParcel(state))) await setImmediate();
    const table = booked && { texts, allTexts, listed, booked };
    const result =
      state && table
        ? (misnumbered ?? (await shipParcel(call, state, parcel, file, table)))
        : ({ reason: "order-not-found", order } as const);
    const where = { line: (parcel[0] as ParcelRow).fileLine, order };
    if (typeof result === "string") outcomes.push({ ...where, problem: result });
    else if (!("reason" in result)) {
      listed = table?.listed;
      state &&= { ...state, events: [...(state.events ?? []), result] };
      booked = state && packingOrder(state);
      outcomes.push(result.kind === "order-fulfilled" ? "shipped" : "tracked");
    } else if (result.reason === "already-fulfilled") outcomes.push("unchanged");
    else outcomes.push({ ...where, problem: adviseOn(result, call) });
  }
  const hasParcel = outcomes.some((each) => typeof each === "string");
  return { order, outcomes, isPartial: hasParcel && booked?.fulfillment === "partial" };
}

/**
 * Handles an uploaded table of parcels, and answers the request. Rejects with `TableUnavailable` if the market stops
 * answering before a parcel can have been recorded.
 */
export async function importParcels(call: ImportCall, bytes: Uint8Array): Promise<void> {
  const { context, http, query } = call;
  const reads = await TableReads.open(context);
  const file = await readParcelFile(bytes, () => reads.lastOrderNumber());
  if ("problem" in file) return respondProblem(http, fileRefusedProblem([file], 1));
  const { rows, rowWarnings } = file;
  const known = await reads.locations();
  const locations = new ImportLocations(known);
  const unknown = rows.flatMap(({ location, fileLine: line }) => {
    if (location === undefined || known.some(({ name }) => foldName(name) === foldName(location))) return [];
    return { line, problem: locations.notFoundMessage(location) };
  });
  const wrong = [...file.problems, ...unknown];
  if (wrong.length > 0)
    return respondProblem(http, fileRefusedProblem(wrong.slice(0, importLimits.listed), wrong.length));
  const orders = [...Map.groupBy(rows, ({ order }) => order)];
  const pickList = hasRulesVersion(context.replicas.rules, balancesSince)
    ? await readPickList(reads, new Set(orders.map(([order]) => order)))
    : undefined;
  const results: Awaited<ReturnType<typeof shipOrder>>[] = [];
  const interrupt = (error: unknown): never => {
    throw error instanceof TableUnavailable && !query.dryRun ? new TableRefused(mayHaveRecorded) : error;
  };
  const read = (listed: readonly Omit<ListedOrder, "state">[]): Promise<ListedOrder[]> =>
    Promise.all(listed.map(async (each) => ({ ...each, state: await reads.order(each.order) }))).catch(
      interrupt,
    );
  for (let count = 1; orders.length > 0; ) {
    const group = await read(orders.splice(0, count).map(([order, rows]) => ({ order, rows })));
    // Large orders take turns, because buyers' orders would wait behind all the parcels that are submitted together.
    const workOf = ({ rows, state }: ListedOrder): number => rows.length * workPerParcel(state);
    // Reading many large orders at once would block a replica, so read more only while they prove small.
    count = sum(group.map(workOf)) > workPerTurn ? 1 : Math.min(2 * count, concurrentOrdersMax);
    for (const slice of slicesOfWork(group, workOf, workPerTurn)) {
      // An order that has waited for its turn may have been refunded meanwhile.
      const current = slice[0] === group[0] ? slice : await read(slice);
      results.push(
        ...(await Promise.all(current.map((each) => shipOrder(call, reads, file, pickList, each))).catch(
          interrupt,
        )),
      );
    }
  }
  const outcomes = results.flatMap((each) => each.outcomes);
  const summary = {
    dryRun: query.dryRun ?? false,
    shipped: outcomes.filter((each) => each === "shipped").length,
    tracked: outcomes.filter((each) => each === "tracked").length,
    unchanged: outcomes.filter((each) => each === "unchanged").length,
    skipped: file.skipped,
    partial: results.filter(({ isPartial }) => isPartial).map(({ order }) => order),
    problems: outcomes.filter((each) => typeof each === "object"),
    warnings: [...file.fileWarnings, ...rowWarnings.warnings()].slice(0, importLimits.listed),
    ...file.reading,
  };
  return respondData(http, JSON.stringify(summary), []);
}
