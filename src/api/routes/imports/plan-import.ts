/**
 * Turns an uploaded file of items into a plan of changes. Nothing changes in the market; the caller submits the plan.
 * The request's *job* says what the file is for. Suppose that the market has 5 mugs, and the file is:
 *
 *     name,quantity
 *     Mug,3
 *
 * As a delivery (`job=receive`), the plan takes the stock from 5 to 8. As a count (`job=count`), it takes the stock
 * from 5 to 3. These two *stock jobs* change only stock. Other imports can also create and edit items.
 *
 * A `Finding` is an error, a question or a warning about the file. The user answers a question by repeating the request
 * with the answer.
 */

import { latestRules, rulesOf } from "../../../app/schema.ts";
import { type AddedDelivery, deliveriesTable } from "../../../features/imports/deliveries.ts";
import { defaultLocation } from "../../../market/items/item-stock.ts";
import { TableReads } from "../../http/exports/table-reads.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { type Finding, phrase } from "../../imports/findings/finding.ts";
import { isReceiveOrCount, type Job } from "../../imports/findings/job.ts";
import { importLimits } from "../../imports/findings/limits.ts";
import type { ItemFile, ItemFileOptions } from "../../imports/interpret/item-file.ts";
import { openItemFile } from "../../imports/interpret/open-item-file.ts";
import type { NameCorrections } from "../../imports/match/corrected-names.ts";
import { ImportLocations, renamingAdvice } from "../../imports/match/import-locations.ts";
import { createMarketLookup } from "../../imports/match/market-lookup.ts";
import { CountTally } from "../../imports/plan/count-tally.ts";
import { DeliveryTally, foldDeliveryName } from "../../imports/plan/delivery-tally.ts";
import { ImportPlan, type PlanOptions } from "../../imports/plan/import-plan.ts";
import { type ImportOptions, jobOf } from "./import-parameters.ts";

export interface PlannedImport {
  readonly file: ItemFile;
  readonly plan: ImportPlan;
  readonly locations: ImportLocations;
  readonly delivery: DeliveryTally | undefined;
}

/**
 * Returns the plan, or the findings that prevent one. Callers leave out `corrections`. It has the
 * corrected names that earlier passes over the same file have found (see step 4).
 */
export async function planImport(
  context: RouteContext,
  bytes: Uint8Array,
  options: ImportOptions,
  corrections: readonly NameCorrections[] = [],
): Promise<PlannedImport | Finding[]> {
  const { currency, digits: decimals } = context.renderer;
  const job = jobOf(options);
  const { location, delivery: deliveryName, skipUnknown = false, similar = "ask" } = options;
  const tables = await TableReads.open(context);
  const lookup = createMarketLookup(tables);

  // 1. Check what the request says about locations.
  const mayAddLocations = !isReceiveOrCount(job);
  const marketLocations = await tables.locations();
  const locations = new ImportLocations(marketLocations, mayAddLocations);
  const locationProblem = recordLocationAnswers(locations, options);
  if (locationProblem !== undefined) return [locationProblem];

  // 2. Open the file: find its table, and decide what each column means.
  const fileOptions: ItemFileOptions = {
    ...options,
    job,
    currency,
    decimals,
    userColumnMapping: options.column ?? new Map(),
    locationNames: marketLocations.map(({ name }) => name),
    itemsWithSkus: (skus) => lookup.items({ ids: [], names: [], skus }),
    ...(options.decimal && { decimalMark: options.decimal === "comma" ? "," : "." }),
    correctedNames: new Map(corrections.flatMap(({ names }) => [...names])),
    // Whether the market has, or will have, other locations than `default`.
    hasLocations: locations.hasNonDefaultLocations || options.newLocation !== undefined,
  };
  const earlierDelivery = deliveryName === undefined ? undefined : await readDelivery(tables, deliveryName);
  const file = await openItemFile(bytes, fileOptions);
  if (Array.isArray(file)) return file;

  // 3. Match the rows to the market's items, and work out the changes. A *tally* adds up the rows of each item.
  const { delivery, tally } = createTally(file, job, options, earlierDelivery);
  const planOptions: PlanOptions = {
    job,
    similar,
    skipUnknown,
    decimals,
    tally,
    // The import recognizes this market's own exports by the cluster's id.
    market: context.config.cluster,
    maxStock: context.maxQuantity,
    itemsMax: rulesOf(latestRules).itemsMax,
    // If true, a row must name a location when its item is stocked only at other locations than `default`.
    requiresLocation:
      (job.kind !== "edit-and-set-stock" || options.requireLocation === true) && location === undefined,
    correctedItems: new Map(corrections.flatMap(({ items }) => [...items])),
  };
  const plan = new ImportPlan(file, planOptions, lookup, locations);
  await plan.compare();

  // 4. A row that seemed new may have turned out to be an existing item whose name the file corrects. If so, start
  // again with that knowledge. The call is not awaited, so that `plan` can be garbage-collected meanwhile.
  if (plan.corrections && corrections.length < importLimits.repeatedComparisons)
    return planImport(context, bytes, options, [...corrections, plan.corrections]);

  return { file, plan, locations, delivery };
}

/**
 * Checks the request's parameters about locations, and records the answers in `locations`. A location in the file may
 * be one of the market's locations under another name: `sameLocation` answers that it is, and `newLocation` that it is
 * not. `location` says where the units belong if the file names no location for them.
 */
function recordLocationAnswers(locations: ImportLocations, options: ImportOptions): Finding | undefined {
  const { newLocation, sameLocation, location } = options;
  const answerProblem = locations.recordAnswers(newLocation, sameLocation);
  if (answerProblem !== undefined) return answerProblem;
  if (location !== undefined && locations.find(location) === undefined)
    return locations.notFoundProblem(location, phrase` ${renamingAdvice(location)}`);
  // Units without a location go to `default`. If their item is stocked elsewhere, the user is asked to confirm that
  // `default` is a separate place. A user who has sent `location=default` has confirmed that already.
  const hasChosenDefault = location !== undefined && locations.find(location)?.name === defaultLocation;
  if (hasChosenDefault) locations.recordAnswers([defaultLocation]);
  return undefined;
}

/** Returns the tally of a delivery or of a `job=count`. Other imports have none. */
function createTally(
  file: ItemFile,
  job: Job,
  { location, delivery: deliveryName }: ImportOptions,
  earlierDelivery: AddedDelivery | undefined,
): { readonly delivery: DeliveryTally | undefined; readonly tally: DeliveryTally | CountTally | undefined } {
  // A heading such as `quantity @ north` names its location. A plain `quantity` needs the parameter `location`.
  const isLocationKnown = location !== undefined || !file.columns.has("quantity");
  if (deliveryName !== undefined) {
    const delivery = new DeliveryTally(deliveryName, earlierDelivery, isLocationKnown);
    return { delivery, tally: delivery };
  }
  if (!isReceiveOrCount(job)) return { delivery: undefined, tally: undefined };
  // In a count, a plain `quantity` beside `quantity @ north` stands for the location `default`.
  const isCountLocationKnown = isLocationKnown || file.perLocationColumns.length > 0;
  return { delivery: undefined, tally: new CountTally(job.answers, isCountLocationKnown) };
}

/** Looks up a delivery that the market has received. */
export async function readDelivery(tables: TableReads, name: string): Promise<AddedDelivery | undefined> {
  const query = { kind: "stock-delivery", foldedName: foldDeliveryName(name) } as const;
  return (await tables.readFeatureRows(query, deliveriesTable.row))[0];
}
