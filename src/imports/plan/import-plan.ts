/**
 * Works out what a file of items would change in the market, without changing anything yet. It matches the rows in
 * batches, and gives each to its job's planner: `planEdit` returns a row's change at once, and the tally of a
 * delivery or a count returns one change for each item after the last row.
 */

import { setImmediate } from "node:timers/promises";
import { requestLimits } from "../../market/values/request-limits.ts";
import { Finding, finding, phrase } from "../findings/finding.ts";
import { FindingList } from "../findings/finding-list.ts";
import { changesOnlyStock, replacesStock } from "../findings/job.ts";
import { importLimits } from "../findings/limits.ts";
import { RowQuestions } from "../findings/row-questions.ts";
import { columnRemedy } from "../interpret/columns/item-fields.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { unappliedWarning } from "../interpret/columns/restrictions.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import { productRowSkipReason } from "../interpret/shops/shop-format.ts";
import { type CandidateItems, lookUpCandidates, type MarketLookup } from "../match/candidate-items.ts";
import { ImportLocations } from "../match/import-locations.ts";
import { NewItems } from "../match/new-items.ts";
import type { MatchOutcome, RowMatch } from "../match/row-match.ts";
import { createRowMatcher } from "../match/row-matcher.ts";
import { unreadSheetWarnings } from "../read/found-table.ts";
import { ChangePreview } from "./change-preview.ts";
import { createChangeWriter } from "./change-writer.ts";
import { isOwnCountSheet } from "./counted-stock.ts";
import { EarlierRows } from "./earlier-rows.ts";
import type { ItemChange } from "./item-change.ts";
import { keepsStock, planEdit, unknownItemProblem } from "./item-comparison.ts";
import { saleDatesProblem } from "./item-terms.ts";
import type { PlanContext, PlanOptions } from "./plan-context.ts";
import { RecentStockMovements } from "./recent-stock-movements.ts";
import { warnOfSaleChanges } from "./sale-warnings.ts";
import { createStockTally, hasCount } from "./stock-tally.ts";
import { newSkuProblem, otherNameFinding } from "./texts-and-price.ts";

/** Undefined if there is nothing to record, at least not yet. */
type Outcome = ItemChange | Finding | undefined;

const otherNameLabels = { same: "It is that item, which keeps its name", skip: "Leave the row out" };

export interface ImportPlan {
  readonly findings: FindingList;
  /** The numbers of rows by outcome. `keptStocks` counts the rows whose differing quantity was ignored. */
  readonly totals: Record<ItemChange["kind"] | "skipped" | "keptStocks", number>;
  /** The rows that were skipped because they match no item. `rows` has only the first ones. */
  readonly skippedUnknown: { count: number; rows: Pick<ItemFileRow, "line" | "name" | "sku">[] };
  readonly preview: ChangePreview;
  readonly parts: readonly Uint8Array[];
  /** Whether a row that has only a name and options changes an item, or repeats an earlier row's item. */
  readonly reliesOnNames: boolean;
}

export async function planChanges(
  file: ItemFile,
  options: PlanOptions,
  lookup: MarketLookup,
  locations = new ImportLocations(),
): Promise<ImportPlan> {
  const { job, market, delivery, itemsMax, areItemsNew } = options;
  const [questions, findings] = [new RowQuestions(job.answers), new FindingList()];
  const context: PlanContext = {
    ...options,
    file,
    locations,
    questions,
    findings,
    possibleLocations: new Set(),
    stockMovements: new RecentStockMovements(),
    skip,
  };
  const totals = { added: 0, changed: 0, unchanged: 0, skipped: 0, keptStocks: 0 };
  const skippedUnknown: ImportPlan["skippedUnknown"] = { count: 0, rows: [] };
  const preview = new ChangePreview();
  const writer = createChangeWriter(lookup, context);
  const matcher = createRowMatcher(file, job, market, questions);
  const tally = changesOnlyStock(job) ? createStockTally(context) : undefined;
  const earlierRows = new EarlierRows();
  const newItems = new NewItems();
  const matchedByName = new Set<number>();
  const survey = { hasCounts: false, hasKnownItems: false, withoutQuantity: 0 };
  let changesPrices = false;
  let reliesOnNames = false;
  let batchSize: number = importLimits.rowsPerBatch;

  for (const column of file.perLocationColumns) {
    const location = locations.findOrAdd(column);
    if (location instanceof Finding) findings.add(location);
  }
  if (findings.problemCount === 0 && (await planRows())) {
    await finish();
    // A file that differs from the earlier delivery of its name may only lack the answers that were given then.
    const open = !delivery?.earlier || delivery.differsFromEarlier ? file.questions(changesPrices) : [];
    // A file without any known item can be neither a delivery nor a count.
    findings.addUrgent(open.filter(({ code }) => code !== "other-job" || survey.hasKnownItems));
  }
  findings.addUrgent([...fileWarnings(), ...file.rowWarnings.warnings()]);
  return { findings, totals, skippedUnknown, preview, parts: writer.parts, reliesOnNames };

  /** Stops and returns false if the file adds too many items. */
  async function planRows(): Promise<boolean> {
    const batch: ItemFileRow[] = [];
    let rowsRead = 0;
    for await (const row of file.rows) {
      if (++rowsRead % importLimits.rowsPerBatch === 0) await setImmediate();
      if (row instanceof Finding) findings.add(row);
      else if ("isSkipped" in row) totals.skipped++;
      else {
        delivery?.addListedRow(row);
        // A row with an unreadable cell may only seem to have no units.
        if (tally?.needsItem(row) === false && !row.unreadableCell)
          skip(row, delivery ? "it has no units" : "it has no count");
        // A delivery whose name the market knows is not matched, because its items may have been renamed since.
        else if (!delivery?.earlier) batch.push(row);
      }
      if (batch.length < batchSize) continue;
      await planBatch(batch.splice(0));
      if (totals.added <= itemsMax) continue;
      findings.add(
        finding.tooLarge`The file adds more than ${{ itemsMax }} items, which is more than a market can have. The rest was not read.`,
      );
      return false;
    }
    await planBatch(batch);
    const deferred = matcher.takeDeferred();
    while (deferred.length > 0) await planBatch(deferred.splice(0, importLimits.rowsPerBatch));
    return true;
  }

  async function planBatch(batch: readonly ItemFileRow[]): Promise<void> {
    const rows = batch.flatMap((row) => {
      const resolved = locations.resolve(row, file.columns.has("location"));
      return resolved instanceof Finding ? (findings.add(resolved.at(row.line)) ?? []) : resolved;
    });
    if (rows.length === 0) return;
    const candidates = await lookUpCandidates(rows, lookup);
    // Batches grow to the size of the largest product, so that its variants are not fetched for many small batches.
    batchSize = Math.max(importLimits.rowsPerBatch, candidates.largestProductSize);
    for (const [i, row] of rows.entries()) {
      const pace = row.optionColumnsIdentity ? importLimits.slowRowsBetweenYields : importLimits.rowsPerBatch;
      if ((i + 1) % pace === 0) await setImmediate();
      const match = matcher.match(row, candidates);
      const item = typeof match === "object" && "item" in match && match.item;
      if (item && row.stocks?.some(({ atExport }) => atExport))
        await context.stockMovements.readFor(row, item, lookup);
      record(planRow(row, match, candidates), row.line);
    }
    await writer.flush();
  }

  /** `given` is the row as it was before matching. */
  function planRow(given: ItemFileRow, match: MatchOutcome, candidates?: CandidateItems): Outcome {
    survey.hasCounts ||= hasCount(given);
    if (match instanceof Finding) return match;
    if (match === "waits") return undefined;
    if (match === "skipped") return skip(given, productRowSkipReason);
    const { row, item, source } = match;
    survey.hasKnownItems ||= item !== undefined;
    if (tally && !hasCount(row) && !row.unreadableCell) {
      if (item) tally.add(row, item);
      return skip(row, "it has no count");
    }
    // A sku that a spreadsheet has damaged may belong to an existing item, so its row is never skipped.
    if (!item && context.skipUnknown) return newSkuProblem(row, item) ?? skipUnknown(given);
    if (row.unreadableCell) return row.unreadableCell;
    if (row.stocks?.some(({ quantity }) => quantity > requestLimits.stockMax))
      return finding.stockLimit`The quantity is too large.`;
    const problem = saleDatesProblem(given, item?.terms);
    if (problem !== undefined) return problem;
    const otherName = item && otherNameFinding(row, item, file);
    if (otherName?.code === "sku-conflict") return otherName;
    if (item) {
      if (row.restriction) file.rowWarnings.add(row.line, unappliedWarning(row.restriction));
      // If the row has another item's sku, the user has chosen this item.
      if (!hasKeyOf(given, match) && !candidates?.withSku(given.sku)) matchedByName.add(item.id);
      if (tally)
        return (
          newSkuProblem(row, item) ?? (isMeant(match, otherName) ? void tally.add(row, item) : undefined)
        );
      if (keepsStock(row, item, context)) totals.keptStocks++;
    } else {
      if (tally || file.shop?.listsOnlyStock)
        return newSkuProblem(row, item) ?? addsNoItemProblem(row, context);
      if (file.shop && row.priceMinor === undefined && file.columns.has("price"))
        return skip(row, "it has no price");
    }
    const change = planEdit(match, context);
    if (change === "unknown") return skipUnknown(given);
    if (change === undefined || change instanceof Finding) return change;
    if ((change.kind === "changed" || source) && !isMeant(match, otherName)) return undefined;
    if (change.kind === "changed" && given.exported?.isFrom(market) === false)
      questions.ask("export", row, { all: "Apply all values of the file" }, () => {
        return finding.foreignExport`The file was exported from another market, or from this one before a restore. So all of its values would replace those of items such as ${{ item: change.item.name }}, including the values that you did not edit. To apply only your edits, export again, and repeat them.`;
      });
    const hasUnits = row.stocks !== undefined;
    newItems.add(given, match);
    if (change.kind === "added" && !change.item.hasNoStock && !hasUnits) survey.withoutQuantity++;
    const outcome = earlierRows.add(source ? { ...change, source } : change, hasUnits);
    reliesOnNames ||= outcome instanceof Finding && outcome.code === "repeated-item" && !given.sku;
    return outcome;
  }

  /** A row that calls its sku's item by another name is applied only if the user confirms the match. */
  function isMeant({ row, item }: RowMatch, otherName: Finding | undefined): boolean {
    if (!item || !otherName) return true;
    const asked = { line: row.line, name: item.name, state: [item.id, item.name, row.name] };
    const answer = questions.ask("name", asked, otherNameLabels, () => otherName);
    if (answer === "skip") skip(row, "its sku belongs to another item");
    return answer === "same";
  }

  function record(outcome: Outcome, line?: number): undefined {
    if (outcome === undefined) return;
    if (outcome instanceof Finding) return findings.add(outcome.at(outcome.details.line ?? line));
    const problem = outcome.kind === "added" || delivery ? undefined : locations.aliasProblem(outcome.item);
    if (problem !== undefined) return findings.add(problem.at(outcome.line));
    totals[outcome.kind]++;
    if (outcome.kind !== "unchanged" || outcome.source) writer.add(outcome);
    preview.add(outcome);
    if (outcome.kind === "unchanged") return;
    reliesOnNames ||= outcome.kind === "changed" && matchedByName.has(outcome.item.id);
    changesPrices ||= outcome.kind === "changed" && outcome.edit.priceMinor !== undefined;
    warnOfSaleChanges(outcome, context);
  }

  function skip({ line }: { readonly line: number }, reason: string): undefined {
    file.rowWarnings.add(line, finding.skippedRow`The row is skipped, because ${reason}.`);
    totals.skipped++;
  }

  function skipUnknown({ line, name, sku }: ItemFileRow): undefined {
    if (++skippedUnknown.count <= importLimits.listedUnknownRowsMax)
      skippedUnknown.rows.push({ line, ...(name && { name }), ...(sku && { sku }) });
    totals.skipped++;
  }

  /** Plans the changes and asks the questions that need all rows. */
  async function finish(): Promise<void> {
    for (const edit of matcher.editsOfOmittedVariants()) record(planRow(edit.row, edit), edit.row.line);
    findings.addUrgent(questions.take());
    // A refused row would make its item seem omitted, and a count's sum too low.
    const areAllMatched = findings.problemCount === 0;
    findings.addUrgent(locations.questions(file, survey.hasKnownItems));
    if (areAllMatched && !areItemsNew)
      findings.add(await newItems.question((id) => earlierRows.hasItem(id), lookup));
    let steps = 0;
    for (const outcome of ((areAllMatched || delivery) && tally?.changes()) || []) {
      record(outcome);
      if (++steps % importLimits.slowRowsBetweenYields > 0) continue;
      await writer.flush();
      await setImmediate();
    }
    findings.addUrgent(questions.take());
    if (delivery && !delivery.earlier && totals.changed + findings.problemCount === 0)
      findings.add(
        finding.unknownItem`The delivery has no units of a known item. Check its skus and quantities.`,
      );
    if (isOwnCountSheet(context) && !survey.hasCounts && findings.problemCount === 0)
      findings.add(finding.invalidValue`The count sheet has no counts. Fill in its column "counted".`);
    await writer.finish();
  }

  function* fileWarnings(): Iterable<Finding> {
    const { hasCounts, withoutQuantity: count } = survey;
    if (job.kind === "count" && !isOwnCountSheet(context))
      yield finding.stockMeaning`A count replaces all of an item's bins at that location.`;
    yield* unreadSheetWarnings(file.table);
    if (replacesStock(job) && !hasCounts && findings.problemCount === 0)
      yield finding.stockMeaning`No stock is replaced, because no row has a quantity.`;
    if (count === 0) return;
    const hasColumn = file.columns.has("quantity") || file.perLocationColumns.length > 0;
    const cause = hasColumn ? "the quantity is empty" : "no column of quantities was found in the file";
    const mayHaveColumn = !hasColumn && file.ignoredColumns().length > 0;
    const advice = mayHaveColumn ? phrase` If it has one, name it with ${columnRemedy("quantity")}.` : "";
    yield finding.stockMeaning`${{ count }} new ${count === 1 ? "item starts" : "items start"} with a stock of 0, because ${cause}.${advice}`;
  }
}

function addsNoItemProblem(row: ItemFileRow, { job, delivery }: PlanContext): Finding {
  const reason = changesOnlyStock(job)
    ? `a ${delivery ? "delivery" : "count"} adds no items. Correct the row, or first add the item with a stock of 0.`
    : "this file lists only stock levels, so it cannot add items. Import the shop's products first.";
  return unknownItemProblem(row, reason);
}

/** Whether the row has its item's id or sku, in any cell. */
const hasKeyOf = ({ sku, labels = [], shopExportIdentity }: ItemFileRow, { row, item }: RowMatch): boolean =>
  Boolean(row.exported ?? shopExportIdentity) ||
  [sku, ...labels.map(({ text }) => text)].includes(item?.sku ?? "");
