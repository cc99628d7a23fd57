/**
 * Works out what a file of items would change in the market, without changing anything yet. It matches the rows in
 * batches, and gives each to its job's planner: `planEdit` returns a row's change at once, and the `StockTally` of a
 * delivery or a count returns one change for each item after the last row.
 */

import { setImmediate } from "node:timers/promises";
import { requestLimits } from "../../market/values/request-limits.ts";
import { Finding, finding, phrase } from "../findings/finding.ts";
import { FindingList } from "../findings/finding-list.ts";
import { isReceiveOrCount, replacesStock } from "../findings/job.ts";
import { importLimits } from "../findings/limits.ts";
import { type ItemFileRow, rowQuantities } from "../interpret/columns/item-row.ts";
import { columnRemedy } from "../interpret/columns/user-column-mapping.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { CandidateItems } from "../match/candidate-items.ts";
import { lookUpCandidates } from "../match/candidate-items.ts";
import { ImportLocations } from "../match/import-locations.ts";
import type { MarketLookup } from "../match/market-lookup.ts";
import { NewItems } from "../match/new-items.ts";
import type { MatchOutcome, RowMatch } from "../match/row-match.ts";
import { RowMatcher } from "../match/row-matcher.ts";
import { RowQuestions } from "../match/row-questions.ts";
import { ChangePreview } from "./change-preview.ts";
import { ChangeWriter } from "./change-writer.ts";
import { isOwnCountSheet } from "./counted-stock.ts";
import type { ItemChange } from "./item-change.ts";
import { keepsStock, planEdit, unknownItemProblem } from "./item-comparison.ts";
import { saleDatesProblem } from "./item-terms.ts";
import type { PlanContext, PlanOptions } from "./plan-context.ts";
import { warnOfSaleChanges } from "./sale-warnings.ts";
import { SeenChanges } from "./seen-changes.ts";
import { hasCount, StockTally } from "./stock-tally.ts";
import { newSkuProblem, otherNameFinding } from "./texts-and-price.ts";

/** Undefined if there is nothing to record, at least not yet. */
type Outcome = ItemChange | Finding | undefined;

/** Call `compare` once, and then read the public fields. */
export class ImportPlan {
  readonly findings = new FindingList();
  /** The numbers of rows by outcome. `keptStocks` counts the rows whose differing quantity was ignored. */
  readonly totals = { added: 0, changed: 0, unchanged: 0, skipped: 0, keptStocks: 0 };
  /** The rows that were skipped because they match no item. `rows` has only the first ones. */
  readonly skippedUnknown = { count: 0, rows: [] as Pick<ItemFileRow, "line" | "name" | "sku">[] };
  readonly preview = new ChangePreview();
  readonly writer: ChangeWriter;
  /** Whether a row that has only a name and options changes an item, or repeats an earlier row's item. */
  reliesOnNames = false;
  readonly #context: PlanContext;
  readonly #lookup: MarketLookup;
  readonly #matcher: RowMatcher;
  readonly #tally: StockTally | undefined;
  readonly #seen = new SeenChanges();
  readonly #newItems = new NewItems();
  readonly #matchedByName = new Set<number>();
  readonly #unwritten: ItemChange[] = [];
  readonly #survey = { hasCounts: false, hasKnownItems: false, isForeignExport: false, withoutQuantity: 0 };
  #changesPrices = false;
  #batchSize: number = importLimits.rowsPerBatch;

  constructor(file: ItemFile, options: PlanOptions, lookup: MarketLookup, locations = new ImportLocations()) {
    const { job, market } = options;
    const [questions, findings] = [new RowQuestions(job.answers), this.findings];
    this.#context = { ...options, file, locations, questions, findings, possibleLocations: new Set() };
    this.#lookup = lookup;
    this.#matcher = new RowMatcher(file, job, market, questions);
    this.#tally = isReceiveOrCount(job) ? new StockTally(this.#context) : undefined;
    this.writer = new ChangeWriter(lookup, this.#context);
  }

  async compare(): Promise<void> {
    const { file, locations, findings, delivery } = this.#context;
    for (const column of file.perLocationColumns) {
      const location = locations.findOrAdd(column);
      if (location instanceof Finding) findings.add(location);
    }
    if (findings.problemCount === 0 && (await this.#planRows())) {
      await this.#finish();
      // A file that differs from the earlier delivery of its name may only lack the answers that were given then.
      const questions =
        !delivery?.earlier || delivery.differsFromEarlier ? file.questions(this.#changesPrices) : [];
      // A file without any known item can be neither a delivery nor a count.
      findings.addUrgent(questions.filter(({ code }) => code !== "other-job" || this.#survey.hasKnownItems));
    }
    findings.addUrgent([...this.#fileWarnings(), ...file.rowWarnings.warnings()]);
  }

  /** Stops and returns false if the file adds too many items. */
  async #planRows(): Promise<boolean> {
    const { file, findings, itemsMax, delivery } = this.#context;
    const batch: ItemFileRow[] = [];
    let rowsRead = 0;
    for await (const row of file.rows) {
      if (++rowsRead % importLimits.rowsPerBatch === 0) await setImmediate();
      if (row instanceof Finding) findings.add(row);
      else if ("isSkipped" in row) this.totals.skipped++;
      else {
        delivery?.addListedRow(row);
        // A row with an unreadable cell may only seem to have no units.
        if (this.#tally?.needsItem(row) === false && !row.unreadableCell) this.#skip(row, "it has no units");
        // A delivery whose name the market knows is not matched, because its items may have been renamed since.
        else if (!delivery?.earlier) batch.push(row);
      }
      if (batch.length < this.#batchSize) continue;
      await this.#planBatch(batch.splice(0));
      if (this.totals.added <= itemsMax) continue;
      findings.add(
        finding.tooLarge`The file adds more than ${{ itemsMax }} items, which is more than a market can have. The rest was not read.`,
      );
      return false;
    }
    await this.#planBatch(batch);
    const deferred = this.#matcher.shop.takeDeferred();
    while (deferred.length > 0) await this.#planBatch(deferred.splice(0, importLimits.rowsPerBatch));
    return true;
  }

  async #planBatch(batch: readonly ItemFileRow[]): Promise<void> {
    const { file, locations, findings } = this.#context;
    const rows = batch.flatMap((row) => {
      const resolved = locations.resolve(row, file.columns.has("location"));
      return resolved instanceof Finding ? (findings.add(resolved.at(row.line)) ?? []) : resolved;
    });
    if (rows.length === 0) return;
    const candidates = await lookUpCandidates(rows, this.#lookup);
    // Batches grow to the size of the largest product, so that its variants are not fetched for many small batches.
    this.#batchSize = Math.max(importLimits.rowsPerBatch, candidates.largestProductSize());
    for (const [i, row] of rows.entries()) {
      const pace = row.optionColumnsIdentity ? importLimits.slowRowsBetweenYields : importLimits.rowsPerBatch;
      if ((i + 1) % pace === 0) await setImmediate();
      this.#record(this.#planRow(row, this.#matcher.match(row, candidates), candidates), row.line);
    }
    await this.writer.write(this.#unwritten.splice(0));
  }

  /** `given` is the row as it was before matching. */
  #planRow(given: ItemFileRow, match: MatchOutcome, candidates?: CandidateItems): Outcome {
    const [context, survey, tally] = [this.#context, this.#survey, this.#tally];
    survey.hasCounts ||= hasCount(given);
    survey.isForeignExport ||= given.exported?.isFrom(context.market) === false;
    if (match instanceof Finding) return match;
    if (match === "waits") return undefined;
    if (match === "skipped") return this.#skip(given, "it is a product, whose variants are the items");
    const { row, item, source } = match;
    survey.hasKnownItems ||= item !== undefined;
    if (tally && !hasCount(row) && !row.unreadableCell) {
      if (item) tally.add(row, item);
      return this.#skip(row, "it has no count");
    }
    // A sku that a spreadsheet has damaged may belong to an existing item, so its row is never skipped.
    if (!item && context.skipUnknown) return newSkuProblem(row, item) ?? this.#skipUnknown(given);
    const problem = row.unreadableCell ?? quantityProblem(row) ?? saleDatesProblem(given, item?.terms);
    if (problem !== undefined) return problem;
    if (item) {
      const otherName = otherNameFinding(row, item, context.file);
      if (otherName?.code === "sku-conflict") return otherName;
      this.findings.add(otherName?.at(row.line));
      // If the row has another item's sku, the user has chosen this item.
      if (!hasKeyOf(given, match) && !candidates?.withSku(given.sku)) this.#matchedByName.add(item.id);
      if (tally) return newSkuProblem(row, item) ?? void tally.add(row, item);
      if (keepsStock(row, item, context)) this.totals.keptStocks++;
    } else {
      const { shop, columns } = context.file;
      if (tally || shop?.listsOnlyStock) return newSkuProblem(row, item) ?? addsNoItemProblem(row, context);
      if (shop && row.priceMinor === undefined && columns.has("price"))
        return this.#skip(row, "it has no price");
    }
    const change = planEdit(match, context);
    if (change === undefined || change instanceof Finding) return change;
    const hasUnits = rowQuantities(row).length > 0;
    if (change.kind === "added") this.#newItems.add(row);
    if (change.kind === "added" && !change.item.hasNoStock && !hasUnits) survey.withoutQuantity++;
    const outcome = this.#seen.add(source ? { ...change, source } : change, hasUnits);
    this.reliesOnNames ||= outcome instanceof Finding && outcome.code === "repeated-item" && !given.sku;
    return outcome;
  }

  #record(outcome: Outcome, line?: number): undefined {
    if (outcome === undefined) return;
    if (outcome instanceof Finding) return this.findings.add(outcome.at(outcome.details.line ?? line));
    const { delivery, locations } = this.#context;
    const problem = outcome.kind === "added" || delivery ? undefined : locations.aliasProblem(outcome.item);
    if (problem !== undefined) return this.findings.add(problem.at(outcome.line));
    this.totals[outcome.kind]++;
    if (outcome.kind !== "unchanged" || outcome.source) this.#unwritten.push(outcome);
    if (outcome.kind === "unchanged") return;
    this.reliesOnNames ||= outcome.kind === "changed" && this.#matchedByName.has(outcome.item.id);
    this.#changesPrices ||= outcome.kind === "changed" && outcome.edit.priceMinor !== undefined;
    this.preview.add(outcome);
    warnOfSaleChanges(outcome, this.#context);
  }

  #skip({ line }: ItemFileRow, reason: string): undefined {
    this.#context.file.rowWarnings.add(line, finding.skippedRow`The row is skipped, because ${reason}.`);
    this.totals.skipped++;
  }

  #skipUnknown({ line, name, sku }: ItemFileRow): undefined {
    if (++this.skippedUnknown.count <= importLimits.listedUnknownRowsMax)
      this.skippedUnknown.rows.push({ line, ...(name && { name }), ...(sku && { sku }) });
    this.totals.skipped++;
  }

  /** Plans the changes and asks the questions that need all rows. */
  async #finish(): Promise<void> {
    const { file, locations, questions, findings, areItemsNew, delivery } = this.#context;
    for (const edit of this.#matcher.shop.editsOfOmittedVariants())
      this.#record(this.#planRow(edit.row, edit), edit.row.line);
    findings.addUrgent(questions.take());
    // A refused row would make its item seem omitted, and a count's sum too low.
    const areAllMatched = findings.problemCount === 0;
    findings.addUrgent(locations.questions(file, this.#survey.hasKnownItems));
    if (areAllMatched && !areItemsNew)
      findings.add(await this.#newItems.question((id) => this.#seen.hasItem(id), this.#lookup));
    let steps = 0;
    for (const outcome of ((areAllMatched || delivery) && this.#tally?.changes()) || []) {
      this.#record(outcome);
      if (++steps % importLimits.slowRowsBetweenYields > 0) continue;
      await this.writer.write(this.#unwritten.splice(0));
      await setImmediate();
    }
    findings.addUrgent(questions.take());
    if (delivery && !delivery.earlier && this.totals.changed + findings.problemCount === 0)
      findings.add(
        finding.unknownItem`The delivery has no units of a known item. Check its skus and quantities.`,
      );
    await this.writer.write(this.#unwritten.splice(0));
    await this.writer.finish();
  }

  *#fileWarnings(): Iterable<Finding> {
    const { file, job, findings } = this.#context;
    const { hasCounts, isForeignExport, withoutQuantity: count } = this.#survey;
    if (job.kind === "count" && !isOwnCountSheet(this.#context))
      yield finding.stockMeaning`A count replaces all of an item's bins at that location.`;
    yield* file.warnings();
    if (replacesStock(job) && !hasCounts && findings.problemCount === 0)
      yield finding.stockMeaning`No stock is replaced, because no row has a quantity.`;
    if (isForeignExport && this.totals.changed > 0)
      yield finding.foreignExport`The file was exported from another market, or from this one before a restore. So it does not tell what you edited: all of its values replace those of the items with the same sku or name.`;
    if (count === 0) return;
    const hasColumn = file.columns.has("quantity") || file.perLocationColumns.length > 0;
    const cause = hasColumn ? "the quantity is empty" : "no column of quantities was found in the file";
    const mayHaveColumn = !hasColumn && file.ignoredColumns().length > 0;
    const advice = mayHaveColumn ? phrase` If it has one, name it with ${columnRemedy("quantity")}.` : "";
    yield finding.stockMeaning`${{ count }} new ${count === 1 ? "item starts" : "items start"} with a stock of 0, because ${cause}.${advice}`;
  }
}

const quantityProblem = (row: ItemFileRow): Finding | undefined =>
  rowQuantities(row).some(({ quantity }) => quantity > requestLimits.stockMax)
    ? finding.stockLimit`The quantity is too large.`
    : undefined;

function addsNoItemProblem(row: ItemFileRow, { job, delivery }: PlanContext): Finding {
  const reason = isReceiveOrCount(job)
    ? `a ${delivery ? "delivery" : "count"} adds no items. Correct the row, or first add the item with a stock of 0.`
    : "this file lists only stock levels, so it cannot add items. Import the shop's products first.";
  return unknownItemProblem(row, reason);
}

/** Whether the row has its item's id or sku, in any cell. */
const hasKeyOf = ({ sku, labels = [], shopExportIdentity }: ItemFileRow, { row, item }: RowMatch): boolean =>
  Boolean(row.exported ?? shopExportIdentity) ||
  [sku, ...labels.map(({ text }) => text)].includes(item?.sku ?? "");
