/**
 * `POST /to-ship/import`: records parcels from a spreadsheet of order numbers and tracking texts. Each parcel is a
 * separate command, which the market refuses if the order has that tracking text already. So an interrupted import can
 * safely be repeated. The orders are handled a few at a time, so that a large file does not delay buyers.
 */

import { Finding } from "../../../imports/findings/finding.ts";
import { FindingList } from "../../../imports/findings/finding-list.ts";
import type { Job } from "../../../imports/findings/job.ts";
import { type ParcelFile, readParcelFile } from "../../../imports/interpret/parcels/parcel-file.ts";
import { ImportLocations } from "../../../imports/match/import-locations.ts";
import type { PickListLookup } from "../../../imports/match/parcels/pick-list.ts";
import { sum } from "../../../market/money/allocation/line-shares.ts";
import { foldName } from "../../../market/values/names.ts";
import { slicesOfWork, workPerTurn } from "../../../market/values/work.ts";
import { TableReads, TableRefused, TableUnavailable } from "../../http/exports/table-reads.ts";
import { respondData, respondProblem } from "../../http/request/http-context.ts";
import { problem } from "../../http/request/problem.ts";
import {
  fileRefusedHttpError,
  findingToProblemJson,
  findingToWarningJson,
} from "../imports/finding-replies.ts";
import { readUnshippedOrders, StockPicker } from "../orders/shipping/unshipped-orders.ts";
import {
  type ImportCall,
  type OrderResult,
  type OrderWithRows,
  shipOrder,
  workPerParcel,
} from "./ship-order.ts";

const outcomeUnknownProblem = problem(
  "outcome-unknown",
  "No answer came in time, so some parcels may not have been recorded. Import the file again: no parcel is recorded twice.",
);

const concurrentOrdersMax = 32;

/** Answers the request. Rejects with `TableUnavailable` only if no parcel can have been recorded. */
export async function importParcels(call: ImportCall, bytes: Uint8Array): Promise<void> {
  const { context, http, query } = call;
  const reads = await TableReads.open(context);
  const job: Job = { kind: "track", answers: query.answer ?? new Map() };
  const file = await readParcelFile(bytes, job, query.column, query);
  if (Array.isArray(file)) return respondProblem(http, fileRefusedHttpError(file));
  const { rows, rowWarnings } = file;
  const marketLocations = await reads.locations();
  const locations = new ImportLocations(marketLocations);
  const findings = new FindingList();
  for (const found of [...file.questions, ...file.problems]) findings.add(found);
  for (const { location, fileLine } of rows)
    if (location !== undefined && !marketLocations.some(({ name }) => foldName(name) === foldName(location)))
      findings.add(locations.notFoundProblem(location).at(fileLine));
  if (findings.problemCount > 0)
    return respondProblem(http, fileRefusedHttpError(findings.problems, findings.problemCount));
  const results = await shipOrders(call, reads, file);
  const outcomes = results.flatMap((each) => each.outcomes);
  for (const warning of [...file.fileWarnings, ...rowWarnings.warnings()]) findings.add(warning);
  const orderByLine = new Map<unknown, number>(rows.map(({ fileLine, order }) => [fileLine, order]));
  const summary = {
    dryRun: query.dryRun ?? false,
    shipped: outcomes.filter((each) => each === "shipped").length,
    tracked: outcomes.filter((each) => each === "tracked").length,
    unchanged: outcomes.filter((each) => each === "unchanged").length,
    skipped: file.skipped,
    partial: results.filter(({ isPartial }) => isPartial).map(({ order }) => order),
    problems: [...outcomes.filter((each) => each instanceof Finding), ...file.rowQuestions.take()].map(
      (found) => ({ ...findingToProblemJson(found), order: orderByLine.get(found.details.line) }),
    ),
    warnings: findings.warnings.map(findingToWarningJson),
    ...file.howRead,
  };
  return respondData(http, JSON.stringify(summary), []);
}

/** Ships the parcels of all orders in the file, several orders at a time. */
async function shipOrders(call: ImportCall, reads: TableReads, file: ParcelFile): Promise<OrderResult[]> {
  const waiting = [...Map.groupBy(file.rows, ({ order }) => order)].map(([order, rows]) => ({ order, rows }));
  const pickListOf = await readPickLists(reads, new Set(waiting.map(({ order }) => order)));
  const withStates = (orders: readonly Omit<OrderWithRows, "state">[]): Promise<OrderWithRows[]> =>
    Promise.all(orders.map(async (each) => ({ ...each, state: await reads.order(each.order) })));
  // *Work* is estimated processor time, and `workPerTurn` is what one turn of the event loop may take.
  const workOf = ({ rows, state }: OrderWithRows): number => rows.length * workPerParcel(state);
  const ship = (each: OrderWithRows) => shipOrder(call, reads, file, each, pickListOf(each.order));
  const results: OrderResult[] = [];
  try {
    for (let groupSize = 1; waiting.length > 0;) {
      const group = await withStates(waiting.splice(0, groupSize));
      // Reading many large orders at once would block a replica. So the group size doubles after a group with little
      // work, and falls back to 1 after a group with more work than one turn allows.
      groupSize = sum(group.map(workOf)) > workPerTurn ? 1 : Math.min(2 * groupSize, concurrentOrdersMax);
      // Submit the group in slices, because buyers' orders wait behind all the parcels that are submitted together.
      for (const slice of slicesOfWork(group, workOf, workPerTurn)) {
        // The orders of a later slice may have been refunded while earlier slices were submitted, so read them again.
        const isFirstSlice = slice[0] === group[0];
        const current = isFirstSlice ? slice : await withStates(slice);
        results.push(...(await Promise.all(current.map(ship))));
      }
    }
  } catch (error) {
    const mayHaveRecorded = error instanceof TableUnavailable && !call.query.dryRun;
    throw mayHaveRecorded ? new TableRefused(outcomeUnknownProblem) : error;
  }
  return results;
}

/** Reads the orders' pick lists. Call it before the first parcel is recorded, because that changes the stock. */
async function readPickLists(reads: TableReads, numbers: ReadonlySet<number>): Promise<PickListLookup> {
  // The lists are kept as JSON. They can have millions of entries, and so many objects would slow garbage collection.
  const jsonByOrder = new Map<number, string>();
  const picker = new StockPicker(reads);
  const first = Math.min(...numbers);
  const last = Math.min(Math.max(...numbers), await reads.lastOrderNumber());
  const range = { after: first - 1, before: last + 1 };
  // `first` exceeds `last` if the file has no orders, or only numbers above that of the market's newest order.
  for await (const states of first <= last ? readUnshippedOrders(reads, range) : []) {
    const { orders } = await picker.pick(states.filter(({ order }) => numbers.has(order.number)));
    for (const { number, parts } of orders) jsonByOrder.set(number, JSON.stringify(parts));
  }
  return (order) => JSON.parse(jsonByOrder.get(order) ?? "[]");
}
