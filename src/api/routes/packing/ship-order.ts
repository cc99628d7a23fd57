/**
 * Records the parcels that an imported spreadsheet lists for one order. Rows with the same tracking text form one
 * parcel. The parcels are planned and submitted one by one, each against the order as the earlier ones have left it.
 *
 * A *tracking text* is what the spreadsheet gives to track a parcel, such as `DHL 0034`. An order's *pick list* says
 * which units the packers fetch from which location.
 *
 * A parcel fails with a `Refusal` if it breaks the market's rules, or with a `Finding` if the import itself finds an
 * error. A `Finding` is worded for the user, so each `Refusal` is converted to a `Finding` before it is reported.
 */

import { setImmediate } from "node:timers/promises";
import type { Refusal } from "../../../app/schema.ts";
import { Finding, finding } from "../../../imports/findings/finding.ts";
import type { Answers } from "../../../imports/findings/job.ts";
import type { ParcelField } from "../../../imports/interpret/parcels/parcel-columns.ts";
import type { ParcelFile } from "../../../imports/interpret/parcels/parcel-file.ts";
import type { ParcelRow } from "../../../imports/interpret/parcels/parcel-row.ts";
import type { ColumnAnswers } from "../../../imports/map/column-answers.ts";
import { findMisnumberedRow, readLineNames } from "../../../imports/match/parcels/named-lines.ts";
import { isPickListCurrent, type ListedParts } from "../../../imports/match/parcels/pick-list.ts";
import type { ImportedParcel } from "../../../imports/match/parcels/recorded-parcels.ts";
import { lacksUnshippedUnits, planParcel } from "../../../imports/plan/parcel-plan.ts";
import type { OrderNumber } from "../../../lib/units.ts";
import { revisionsOf } from "../../../market/changes/order-revision.ts";
import { packingOrder } from "../../../market/changes/packing-order.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { TurnWorkBudget } from "../../../market/values/work.ts";
import { TableReads, TableUnavailable, workToShow } from "../../http/exports/table-reads.ts";
import { actorForCommands, type Call } from "../../http/route.ts";
import { refusalToProblem } from "../../http/writes/change-result.ts";
import { submitWithRequestId } from "../imports/import-submission.ts";
import { StockPicker } from "../orders/shipping/unshipped-orders.ts";

/** The HTTP request that uploads the spreadsheet. The second type argument lists its query parameters. */
export type ImportCall = Call<
  undefined,
  {
    readonly dryRun?: boolean;
    readonly answer?: Answers;
    readonly column?: ColumnAnswers<ParcelField>;
    readonly encoding?: string;
    readonly sheet?: string;
  }
>;

/** An order that the spreadsheet names, with its rows. `state` is undefined if the market has no such order. */
export interface OrderWithRows {
  readonly order: OrderNumber;
  readonly rows: readonly ParcelRow[];
  readonly state: OrderState | undefined;
}

/** A new parcel is `shipped`. An existing one is `tracked` if it now gets its tracking text, and else `unchanged`. */
type ParcelOutcome = "shipped" | "tracked" | "unchanged" | Finding;

export interface OrderResult {
  readonly order: OrderNumber;
  readonly outcomes: readonly ParcelOutcome[];
  /** Whether a parcel was accepted, but the order still has units to ship. */
  readonly isPartial: boolean;
}

/**
 * Estimates the microseconds needed to check one parcel. The check takes about 4 times as long as `workToShow`, the
 * work to compute the order's amounts and units for a reply. A missing order costs a small constant.
 */
export const workPerParcel = (state: OrderState | undefined): number => (state ? 4 * workToShow(state) : 10);

/**
 * Describes an order between two parcels. `packingView` is the order as packers see it, with its unshipped units.
 * `restOfPickList` has the units that the packers still have to fetch.
 */
const progressOf = (state: OrderState, restOfPickList: ListedParts) => ({
  state,
  packingView: packingOrder(state),
  restOfPickList,
});

/**
 * Records the order's parcels, and returns an outcome for each. A dry run only plans them. `reads` queries the market.
 * Rejects with `TableUnavailable` if the market stops answering.
 */
export async function shipOrder(
  call: ImportCall,
  reads: TableReads,
  { allRowsByOrder, rowQuestions: questions }: ParcelFile,
  { order, rows, state }: OrderWithRows,
  pickList: ListedParts,
): Promise<OrderResult> {
  // Says when to yield to the event loop, so that a large order does not delay other requests.
  const workBudget = new TurnWorkBudget();
  const rowsByText = Map.groupBy(rows, ({ tracking }) => tracking);
  // The spreadsheet's tracking texts for this order. The planner uses them to tell which of the order's recorded
  // parcels the spreadsheet lists.
  const trackingTexts = {
    tableTexts: new Set(rowsByText.keys()),
    // `allRowsByOrder` also has the rows of voided shipping labels, which `rows` lacks.
    tableTextsIncludingVoided: new Set(allRowsByOrder.get(order)?.map(({ tracking }) => tracking)),
  };
  const { answer: answers = new Map() } = call.query;
  let progress = state && progressOf(state, pickList);
  const lineNames = state ? await readLineNames(reads, state.order, rows) : [];
  // If a row has the number of one order line but names the item of another, all parcels of the order fail.
  const misnumberedRowError = findMisnumberedRow(lineNames, rows);
  const outcomes: ParcelOutcome[] = [];
  const waiting = [...rowsByText.values()];
  for (let parcelRows = waiting.shift(); parcelRows !== undefined; parcelRows = waiting.shift()) {
    if (workBudget.shouldYieldAfter(workPerParcel(progress?.state))) await setImmediate();
    if (progress && !isPickListCurrent(progress.restOfPickList, progress.packingView)) {
      const { orders } = await new StockPicker(await TableReads.open(call.context)).pick([progress.state]);
      progress = { ...progress, restOfPickList: orders[0]?.parts ?? [] };
    }
    let result: ReturnType<typeof planParcel>;
    if (progress === undefined) result = { reason: "order-not-found", order };
    else if (misnumberedRowError) result = misnumberedRowError;
    else
      result = await shipParcel(call, {
        ...progress,
        ...trackingTexts,
        answers,
        questions,
        lineNames,
        rows: parcelRows,
      });
    if (result === "waits") continue;
    const { fileLine } = parcelRows[0] as ParcelRow;
    if (result instanceof Finding) outcomes.push(result.at(fileLine));
    else if ("reason" in result && result.reason === "order-changed") {
      // Somebody else's parcel may have taken the same units off the pick list, so this one is planned again. The loop
      // ends, because the number of an order's changes is limited.
      const current = await (await TableReads.open(call.context)).order(order);
      progress = current && progressOf(current, progress?.restOfPickList ?? []);
      waiting.unshift(parcelRows);
    } else if ("reason" in result) {
      // The result is a `Refusal`. "already-fulfilled" means that the order has a parcel with the same tracking text.
      const hasTextAlready = result.reason === "already-fulfilled";
      outcomes.push(hasTextAlready ? "unchanged" : refusalToFinding(result, call).at(fileLine));
    } else {
      progress = progressOf(result.stateAfter, result.restOfPickList);
      outcomes.push(result.command.kind === "fulfill" ? "shipped" : "tracked");
    }
  }
  const hasParcel = outcomes.some((outcome) => !(outcome instanceof Finding));
  return { order, outcomes, isPartial: hasParcel && progress?.packingView.fulfillment === "partial" };
}

/** Plans one parcel and submits its command, except in a dry run. Returns the plan, or why the parcel has failed. */
async function shipParcel(
  { context, http, query }: ImportCall,
  parcel: ImportedParcel,
): Promise<ReturnType<typeof planParcel>> {
  const plan = planParcel(parcel);
  if (plan === "waits" || plan instanceof Finding || "reason" in plan) return plan;
  if (query.dryRun) return plan;
  const command = { ...plan.command, ifRevision: revisionsOf(parcel.state).length };
  const by = actorForCommands(http);
  const reply = await submitWithRequestId(context, (id) => ({ ...command, id, ...(by && { by }) }));
  // The outcome is unknown if no reply came, or if the market no longer remembers the request's id (`too-old`).
  if (reply === undefined || reply.kind === "too-old") throw new TableUnavailable();
  return reply.kind === "refused" ? reply.refusal : plan;
}

/** Words a refusal for a packer, who has a spreadsheet and the back office, and sends no requests. */
function refusalToFinding(refusal: Refusal, { context }: ImportCall): Finding {
  const { reason } = refusal;
  if (reason === "not-at-location")
    return finding.marketRefusal`The parcel takes ${refusal.requested} of ${{ item: refusal.name }} from ${{ location: refusal.location }}, which has only ${refusal.available} on hand. Write the location that it left in the column "location". If the units did lie there, first choose “Count” on the item's page.`;
  if (reason === "location-not-found" || reason === "parts-mismatch")
    return finding.parcelConflict`The column "parts" does not fit the order or its locations. Empty that cell, or fill in a new “Export for labels”.`;
  const { message } = refusalToProblem(context, refusal);
  if (!lacksUnshippedUnits(refusal)) return finding.marketRefusal`${message}`;
  return finding.parcelConflict`${message} Check the columns "order", "line" and "quantity". For a reprinted label, choose “Edit tracking” on the order's page.`;
}
