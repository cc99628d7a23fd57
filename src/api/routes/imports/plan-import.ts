/** Turns an uploaded file of items into a plan of changes. Nothing changes in the market; the caller submits the plan. */

import { latestRules, rulesOf } from "../../../app/schema.ts";
import { type AddedDelivery, deliveriesTable } from "../../../features/imports/deliveries.ts";
import { type Finding, finding } from "../../../imports/findings/finding.ts";
import { changesOnlyStock, unanswered } from "../../../imports/findings/job.ts";
import {
  type ItemFile,
  nameColumnQuestion,
  openItemFile,
  optionColumnsQuestion,
} from "../../../imports/interpret/item-file.ts";
import type { ItemFileOptions } from "../../../imports/interpret/table-header.ts";
import type { MarketLookup } from "../../../imports/match/candidate-items.ts";
import { ImportLocations } from "../../../imports/match/import-locations.ts";
import { DeliveryNote, foldDeliveryName } from "../../../imports/plan/delivery-note.ts";
import { type ImportPlan, planChanges } from "../../../imports/plan/import-plan.ts";
import type { PlanOptions } from "../../../imports/plan/plan-context.ts";
import { TableReads } from "../../http/exports/table-reads.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { createMarketLookup } from "./create-market-lookup.ts";
import { type ImportOptions, jobOf } from "./import-parameters.ts";

export interface PlannedImport {
  readonly file: ItemFile;
  readonly plan: ImportPlan;
  readonly locations: ImportLocations;
  readonly delivery: DeliveryNote | undefined;
  readonly lookup: MarketLookup;
  /** The plan has seen every change up to this log position. */
  readonly position: number;
}

/** Returns the plan, or the findings that prevent one. */
export async function planImport(
  context: RouteContext,
  bytes: Uint8Array,
  options: ImportOptions,
): Promise<PlannedImport | Finding[]> {
  const { currency, digits: decimals } = context.renderer;
  // The import recognizes this market's own exports by the cluster's id.
  const market = context.config.cluster;
  const job = jobOf(options);
  const { delivery: deliveryName } = options;
  const tables = await TableReads.open(context);
  const lookup = createMarketLookup(tables);

  // 1. Check what the request says about locations.
  const marketLocations = await tables.locations();
  const locations = new ImportLocations(marketLocations, !changesOnlyStock(job));
  const locationProblem = locations.recordAnswers(
    options.newLocation,
    options.sameLocation,
    options.location,
  );
  if (locationProblem !== undefined) return [locationProblem];

  // 2. Open the file: find its table, and decide what each column means.
  const fileOptions: ItemFileOptions = {
    ...options,
    job,
    market,
    currency,
    decimals,
    userColumnMapping: options.column ?? new Map(),
    locationNames: marketLocations.map(({ name }) => name),
    itemsWithSkus: (skus) => lookup.items({ ids: [], names: [], skus }),
    ...(options.decimal && { decimalMark: options.decimal === "comma" ? "," : "." }),
    // Whether the market has, or will have, other locations than `default`.
    hasLocations: locations.hasNonDefaultLocations || options.newLocation !== undefined,
  };
  const earlierDelivery = deliveryName === undefined ? undefined : await readDelivery(tables, deliveryName);
  const file = await openItemFile(bytes, fileOptions);
  if (Array.isArray(file)) return file;

  // 3. Match the rows to the market's items, and work out the changes.
  const delivery = deliveryName === undefined ? undefined : new DeliveryNote(deliveryName, earlierDelivery);
  const planOptions: PlanOptions = {
    ...fileOptions,
    areItemsNew: options.similar === "new",
    delivery,
    market,
    maxStock: context.maxQuantity,
    itemsMax: rulesOf(latestRules).itemsMax,
  };
  const plan = await planChanges(file, planOptions, lookup, locations);

  // 4. Ask the questions that depend on the changes.
  if (plan.reliesOnNames) plan.findings.add(await optionColumnsQuestion(file, fileOptions));
  const lacksItems =
    plan.findings.problems[0]?.code === "unknown-item" && !Object.values(plan.totals).some(Boolean);
  if (lacksItems && !changesOnlyStock(job)) plan.findings.add(nameColumnQuestion(file));
  if (delivery && !earlierDelivery)
    plan.findings.addUrgent(unanswered(job, [await repetitionQuestion(tables, delivery)]));
  return { file, plan, locations, delivery, lookup, position: tables.position };
}

/** A note's name may be typed differently the second time, as in `Acme 142` and `Acme-142`. */
async function repetitionQuestion(tables: TableReads, delivery: DeliveryNote): Promise<Finding | undefined> {
  for (const contents of delivery.digests) {
    const query = { kind: "recent-stock-delivery", contents } as const;
    const [earlier] = await tables.readFeatureRows(query, deliveriesTable.row);
    // Another request may just have added it under this very name, which the market then detects.
    if (earlier === undefined || earlier.foldedName === delivery.deliveryToStore.foldedName) continue;
    const addedAt = new Date(earlier.addedAt).toISOString();
    const question = finding.repeatedDelivery`The same rows were received as ${{ delivery: earlier.name }} at ${{ addedAt }}. If this is that note again, its units are in stock already. Have they arrived a second time?`;
    return question.asking("delivery", { new: "Yes, this is another delivery" });
  }
  return undefined;
}

/** Looks up a delivery that the market has received. */
export async function readDelivery(tables: TableReads, name: string): Promise<AddedDelivery | undefined> {
  const query = { kind: "stock-delivery", foldedName: foldDeliveryName(name) } as const;
  return (await tables.readFeatureRows(query, deliveriesTable.row))[0];
}
