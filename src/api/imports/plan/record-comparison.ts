/**
 * Enters each row of an imported file into the import's plan, after the row has been compared with the market's items.
 * For example, in a market that has a mug and a cap:
 *
 *   row                   comparison   what is recorded
 *   Mug, a new price      changed      a change to write
 *   Cap, the same price   unchanged    one more unchanged item in the totals
 *   Pen, with a price     added        a change to write
 *   Hat, without a price  a finding    the finding, with the row's line number
 *
 * The first three rows are accepted, and such a comparison is called a *difference*. `recordComparison` sorts out the
 * refused and skipped rows, and passes the differences to `recordDifference`.
 *
 * A delivery or a count may have several rows for one item, such as 3 mugs on one shelf and 4 on another. These rows go
 * to a *tally* first. After the last row, the caller passes the tally's sum of 7 mugs to `recordDifference`.
 */

import type { ItemSource } from "../../../features/imports/sources.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { FindingList } from "../findings/finding-list.ts";
import { type ItemFileRow, rowQuantities } from "../interpret/columns/item-row.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { NameCorrectionDetector } from "../match/corrected-names.ts";
import type { ImportLocations } from "../match/import-locations.ts";
import type { RowQuestions } from "../match/row-questions.ts";
import type { PlannedChange } from "./change-writer.ts";
import type { ExistingItemDifference, ItemDifference, RowComparison } from "./comparison.ts";
import { CountTally, hasCount } from "./count-tally.ts";
import { DeliveryTally } from "./delivery-tally.ts";
import type { DoubleCountDetector } from "./double-counts.ts";
import type { RowSurvey } from "./file-findings.ts";
import type { ImportLinks } from "./import-links.ts";
import { ignoredOptionColumnsWarning } from "./match-warnings.ts";
import type { PlanReport } from "./plan-report.ts";
import type { SeenItems } from "./repeated-rows.ts";
import { rowSaleWarnings, unshippedOrdersWarning } from "./sale-warnings.ts";

/** What a plan keeps while the rows are compared. */
export interface PlanState {
  readonly file: ItemFile;
  readonly locations: ImportLocations;
  /** Set if the rows of a delivery or a count are added up by item. */
  readonly tally: DeliveryTally | CountTally | undefined;
  readonly findings: FindingList;
  /** Collects the totals and lists that the reply shows. */
  readonly report: PlanReport;
  /** Collects facts from the rows for the findings about the whole file. */
  readonly survey: RowSurvey;
  /** Resolves the products and bundle components that rows name. */
  readonly linkResolver: ImportLinks;
  readonly rowQuestions: RowQuestions;
  /** Detects a row that repeats an earlier row. */
  readonly seenItems: SeenItems;
  /** Detects units that the file puts at another location than the market does, so that they would count twice. */
  readonly doubleCounts: DoubleCountDetector;
  /** Detects a new row that may be an existing item whose name was corrected. */
  readonly correctedNames: NameCorrectionDetector;
}

const skippedWithoutCount = finding.skippedRow`The row is skipped, because it has no count.`;
const bundleDeliveryWarning = finding.stockMeaning`Only the bundle's own stock rises, and not that of the items that it uses.`;

/**
 * Records a row's comparison. Returns the change to write, or `undefined` if the row has nothing to write now.
 * `source` is an id from the file, which the market is to store with the item so that later imports find the item.
 */
export function recordComparison(
  plan: PlanState,
  row: ItemFileRow,
  compared: RowComparison,
  source?: ItemSource,
): PlannedChange | undefined {
  const { file, tally, findings, report } = plan;
  const { line, unreadableCell } = row;

  // A defect of the row itself is reported in place of the comparison.
  if (unreadableCell) {
    // If the user has asked to skip unknown items, the cells of their rows do not matter.
    if ("kind" in compared && compared.kind === "skipped-unknown") report.addSkippedUnknown(row);
    else findings.add(unreadableCell);
    return undefined;
  }
  if (tally instanceof CountTally && !hasCount(row)) {
    skipUncountedRow(plan, row, compared);
    return undefined;
  }

  if (compared instanceof Finding) {
    findings.add(compared.at(line));
    return undefined;
  }
  // A shared warning reads the same for many rows, so `rowWarnings` lists it only once.
  if ("sharedWarning" in compared) file.rowWarnings.add(line, compared.sharedWarning);
  if (compared.kind === "skipped-unknown") report.addSkippedUnknown(row);
  else if (compared.kind === "skipped") report.totals.skipped++;
  else if (tally !== undefined && compared.kind !== "added") addToTally(plan, row, compared);
  else return recordDifference(plan, row, compared, source);
  return undefined;
}

function skipUncountedRow(plan: PlanState, row: ItemFileRow, compared: RowComparison): void {
  // The tally gets this row too, so that it can refuse a count that covers only some of an item's shelves.
  const matchesExistingItem = "edit" in compared;
  if (matchesExistingItem) plan.tally?.addMatchedRow(row, compared.item);
  plan.file.rowWarnings.add(row.line, skippedWithoutCount);
  plan.report.totals.skipped++;
}

function addToTally(plan: PlanState, row: ItemFileRow, { item, warning }: ExistingItemDifference): void {
  const { tally, findings } = plan;
  const problem = tally?.addMatchedRow(row, item);
  plan.rowQuestions.checkUnit(row, item);
  findings.add(warning?.at(row.line));
  const deliversBundle = tally instanceof DeliveryTally && item.links?.uses !== undefined;
  if (problem) findings.add(problem.at(row.line));
  else if (deliversBundle) plan.file.rowWarnings.add(row.line, bundleDeliveryWarning);
}

/** Records an accepted row, or a tally's sum for one item. Returns the change to write, if there is one. */
export function recordDifference(
  plan: PlanState,
  row: ItemFileRow,
  difference: ItemDifference,
  source?: ItemSource,
): PlannedChange | undefined {
  const { file, findings, report } = plan;
  const { line } = row;
  const conflict = checkConflicts(plan, row, difference);
  if (conflict) {
    findings.add(conflict.at(line));
    return undefined;
  }

  report.totals[difference.kind]++;
  if (difference.kind === "added") recordNewItem(plan, row, difference);
  else recordExistingItem(plan, row, difference);
  findings.add(unshippedOrdersWarning(difference)?.at(line));
  for (const warning of rowSaleWarnings(difference)) file.rowWarnings.add(line, warning);

  // An unchanged item is written only to store its source.
  if (difference.kind === "unchanged") return source === undefined ? undefined : { line, source, difference };
  report.addChange(line, difference);
  // A variant gets its product's terms of sale, such as sale dates, from the product's first row in the file.
  // `joinProduct` returns the product with those terms, or a finding that refuses the variant.
  const requestedProduct = difference.links.product;
  const product = requestedProduct ? plan.linkResolver.joinProduct(requestedProduct) : undefined;
  if (product instanceof Finding) {
    findings.add(product.at(line));
    return undefined;
  }
  const withTerms = product ? { ...difference, links: { ...difference.links, product } } : difference;
  return { line, source, difference: withTerms };
}

/** Remembers the row, and refuses it if it conflicts with an earlier row or with the user's names for locations. */
function checkConflicts(plan: PlanState, row: ItemFileRow, difference: ItemDifference): Finding | undefined {
  const repetition = plan.seenItems.add(row, difference);
  if (repetition) return repetition;
  if (difference.kind === "added") return undefined;
  // If the user has said that the file's `north` means `south`, units that the item has at `north` would count twice.
  return plan.locations.aliasProblem(difference.item);
}

function recordNewItem(
  plan: PlanState,
  row: ItemFileRow,
  { item, links }: Extract<ItemDifference, { kind: "added" }>,
): void {
  if (!item.hasNoStock && rowQuantities(row).length === 0) plan.survey.newWithoutQuantity++;
  const { name: product, options = [] } = links.product ?? {};
  plan.correctedNames.recordNewRow({ ...row, name: item.name, ...(product && { product, options }) });
}

function recordExistingItem(plan: PlanState, row: ItemFileRow, difference: ExistingItemDifference): void {
  const { file } = plan;
  const { item, edit } = difference;
  plan.correctedNames.recordMatchedRow(row, item);
  plan.doubleCounts.checkRow(row, difference);
  const columnsWarning = ignoredOptionColumnsWarning(row, difference, file.possibleOptions);
  if (columnsWarning !== undefined) file.rowWarnings.add(row.line, columnsWarning);
  plan.findings.add(difference.warning?.at(row.line));
  if (edit.priceMinor !== undefined)
    plan.survey.priceChanges.push({ name: item.name, from: item.priceMinor, to: edit.priceMinor });
  if (difference.isQuantityIgnored) plan.report.totals.keptStocks++;
}
