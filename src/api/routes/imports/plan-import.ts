/** Takes an uploaded file through the stages read, interpret, match and plan. Nothing changes in the market. */

import { latestRules, rulesOf } from "../../../app/schema.ts";
import { type AddedDelivery, deliveriesTable } from "../../../features/imports/deliveries.ts";
import { importSettings } from "../../../features/imports/operation.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import { defaultLocation } from "../../../market/items/item-stock.ts";
import { connectorsSince, integritySince } from "../../../market/versions.ts";
import { TableReads } from "../../http/exports/table-reads.ts";
import { hasRulesVersion } from "../../http/request/has-rules.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { Finding, finding, phrase } from "../../imports/findings/finding.ts";
import { isEditWithCount, isStockJob, stopsImport, unanswered } from "../../imports/findings/job.ts";
import { importLimits } from "../../imports/findings/limits.ts";
import type { ItemFile, ItemFileOptions } from "../../imports/interpret/item-file.ts";
import { findItemTable, openItemFile } from "../../imports/interpret/item-file.ts";
import { openStockFile } from "../../imports/interpret/stock-file.ts";
import type { TitleCorrections } from "../../imports/match/corrected-titles.ts";
import { ImportLocations, renamingAdvice } from "../../imports/match/import-locations.ts";
import { createMarketLookup } from "../../imports/match/market-lookup.ts";
import { skuColumnQuestion } from "../../imports/match/sku-column.ts";
import { CountTally } from "../../imports/plan/count-tally.ts";
import { DeliveryTally, foldDeliveryName, repeatsDelivery } from "../../imports/plan/delivery-tally.ts";
import { ImportPlan, type PlanOptions } from "../../imports/plan/import-plan.ts";
import { setStockProblem } from "../../imports/plan/stock-warnings.ts";
import { type ImportOptions, jobOf } from "./import-parameters.ts";

export interface PlannedImport {
  readonly file: ItemFile;
  readonly plan: ImportPlan;
  readonly locations: ImportLocations;
  readonly delivery: DeliveryTally | undefined;
}

export async function readDelivery(reads: TableReads, name: string): Promise<AddedDelivery | undefined> {
  const query = { kind: "stock-delivery", foldedName: foldDeliveryName(name) } as const;
  return (await reads.readFeatureRows(query, deliveriesTable.row, connectorsSince))[0];
}

/**
 * Opens a file with its job's reader, or returns the problems and questions that prevent that. A delivery that the
 * market already has (`earlier`) adds nothing, so nothing is asked: it is a repetition if any reading of the file is.
 */
async function openFile(
  bytes: Uint8Array,
  options: ItemFileOptions,
  earlier: AddedDelivery | undefined,
): Promise<ItemFile | Finding | Finding[]> {
  if (!isStockJob(options.job)) return await openItemFile(bytes, options);
  const opened = await openStockFile(bytes, options);
  if (opened instanceof Finding) return opened;
  const { questions, readings } = opened;
  const stopping = questions.filter(({ code }) => stopsImport(options.job, code));
  if (readings[0] === undefined || (stopping.length > 0 && earlier === undefined)) return stopping;
  for (const read of earlier !== undefined && readings.length > 1 ? readings : []) {
    const trial = await read();
    if (trial instanceof Finding || !earlier || !(await repeatsDelivery(trial, earlier))) continue;
    const file = await read();
    if (file instanceof Finding) return file;
    const heading = file.columns.get("quantity") ?? file.stores[0]?.heading;
    const warning = finding.stockMeaning`The file can be read in several ways, and repeats the delivery with the units under ${{ heading }}. If it corrects that delivery instead, change the stock by the difference.`;
    return { ...file, warnings: [warning, ...file.warnings] };
  }
  const file = await readings[0]();
  if (file instanceof Finding) return file;
  const hidden = file.questions;
  return Object.assign(file, { questions: () => [...questions, ...hidden()] });
}

/** Returns the plan, or the problems that prevent one. `earlier` has the corrected titles that earlier passes found. */
export async function planImport(
  context: RouteContext,
  bytes: Uint8Array,
  options: ImportOptions,
  earlier: readonly TitleCorrections[] = [],
): Promise<PlannedImport | Finding[]> {
  const { currency, digits: decimals } = context.renderer;
  const { job, similar } = jobOf(options, readSettingValues(importSettings, context.config));
  const { location, decimal, delivery: name, skipUnknown = false } = options;
  const reads = await TableReads.open(context);
  const hasRules = (since: number): boolean => hasRulesVersion(context.replicas.rules, since);
  const market = createMarketLookup(reads, hasRules);
  const locations = new ImportLocations(await reads.locations(), !isStockJob(job));
  const unusable = locations.recordAnswers(options.newLocation, options.sameLocation);
  if (unusable !== undefined) return [unusable];
  if (location !== undefined && locations.find(location) === undefined)
    return [locations.notFoundProblem(location, phrase` ${renamingAdvice(location)}`)];
  if (locations.find(location ?? "")?.name === defaultLocation) locations.recordAnswers([defaultLocation]);

  const reading: ItemFileOptions = {
    ...{ ...options, job, currency, decimals, namedColumns: options.column ?? new Map() },
    ...(decimal && { decimalMark: decimal === "comma" ? "," : "." }),
    lacksShipping: !hasRules(integritySince),
    formerTitles: new Map(earlier.flatMap(({ titles }) => [...titles])),
    hasLocations: locations.hasNonDefaultLocations || options.newLocation !== undefined,
  };
  const received = name === undefined ? undefined : await readDelivery(reads, name);
  const file = await openFile(bytes, reading, received);
  if (Array.isArray(file)) return file;
  if (file instanceof Finding) {
    const table = file.code === "no-item-column" && (await findItemTable(bytes, reading));
    const offer = table && !(table instanceof Finding) && (await skuColumnQuestion(table, undefined, market));
    return [offer ? finding.noItemColumn`${file.words} ${offer.words}`.with(file.details) : file];
  }
  const wrong = isEditWithCount(job) && setStockProblem(file);
  if (wrong) return [wrong];

  const hasLocation = location !== undefined || !file.columns.has("quantity");
  const delivery = name === undefined ? undefined : new DeliveryTally(name, received, hasLocation);
  const count = isStockJob(job) && new CountTally(job.answers, hasLocation || file.stores.length > 0);
  const comparison: PlanOptions = {
    ...{ job, similar, skipUnknown, decimals, tally: delivery ?? (count || undefined) },
    ...{
      market: context.config.cluster,
      maxStock: context.maxQuantity,
      itemsMax: rulesOf(latestRules).itemsMax,
    },
    requiresLocation: (job.isNamed || options.requireLocation === true) && location === undefined,
    recognized: new Map(earlier.flatMap(({ items }) => [...items])),
  };
  const plan = new ImportPlan(file, comparison, market, locations);
  await plan.compare();
  // Compare the file again, with the corrections that this pass has found. The call is not awaited, so that `plan`
  // can be garbage-collected meanwhile.
  if (plan.corrections && earlier.length < importLimits.repeatedComparisons)
    return planImport(context, bytes, options, [...earlier, plan.corrections]);
  const [offer] = unanswered(job, [await skuColumnQuestion(file.table, plan.unmatchedLines, market)]);
  if (offer !== undefined) plan.findings.addSkuColumn(offer);
  return { file, plan, locations, delivery };
}
