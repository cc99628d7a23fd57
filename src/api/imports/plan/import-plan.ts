/**
 * Works out what a file of items would change in the market, without changing anything yet. For example, the market
 * has a mug for 8.00 and a cup for 5.00:
 *
 *   row            result
 *   Mug,  9.00     a change: the price goes from 8.00 to 9.00
 *   Cup,  5.00     nothing to do
 *   Bowl, 7.00     a change: a new item
 *   Vase, cheap    a *finding*: an error, question or warning for the user
 *
 * Usually each row gives its own change, as above. A delivery or a stock count may have several rows for one item, so
 * its rows go to a *tally*, which adds them up. After the last row, the tally gives one change for each item: the
 * delivered rows `Mug, 3` and `Mug, 2` become "add 5 mugs".
 */

import { setImmediate } from "node:timers/promises";
import type { SimilarRowMode } from "../../../features/imports/operation.ts";
import type { ItemId } from "../../../lib/units.ts";
import { Finding, finding } from "../findings/finding.ts";
import { FindingList } from "../findings/finding-list.ts";
import { importLimits } from "../findings/limits.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { CandidateItems } from "../match/candidate-items.ts";
import { lookUpCandidates } from "../match/candidate-lookup.ts";
import { NameCorrectionDetector, type NameCorrections } from "../match/corrected-names.ts";
import { ImportLocations } from "../match/import-locations.ts";
import { itemConflictQuestion } from "../match/item-conflicts.ts";
import type { MarketLookup } from "../match/market-lookup.ts";
import { resolveRowLocations } from "../match/row-locations.ts";
import { ChangeWriter, type PlannedChange } from "./change-writer.ts";
import { type ComparisonContext, contextFromHeadings, skippedRow } from "./comparison.ts";
import { CountTally, hasCount } from "./count-tally.ts";
import { DeliveryTally } from "./delivery-tally.ts";
import { DoubleCountDetector, renamedHeadingProblem } from "./double-counts.ts";
import { fileQuestions, fileWarnings } from "./file-findings.ts";
import { compareWithMatch } from "./item-comparison.ts";
import { scientificNotationSkuWarning } from "./match-warnings.ts";
import { PlanReport } from "./plan-report.ts";
import { type PlanState, recordComparison, recordDifference } from "./record-comparison.ts";
import { SeenItems } from "./repeated-rows.ts";
import { RowComparer } from "./row-comparer.ts";

export interface PlanOptions
  extends Pick<
    ComparisonContext,
    "job" | "market" | "maxStock" | "decimals" | "skipUnknown" | "requiresLocation" | "correctedItems"
  > {
  /** The maximum number of items in the market. */
  readonly itemsMax: number;
  /** What to do with a new row whose name resembles an existing item's. */
  readonly similar?: SimilarRowMode;
  /** Set for a delivery or a count whose rows must be added up. */
  readonly tally?: PlanState["tally"];
}

const skippedWithoutUnits = skippedRow("it has no units");
/** A bin is a shelf of a location. If a count leaves out a shelf, the item loses the units on that shelf. */
const binsWarning = finding.stockMeaning`A count replaces all of an item's bins at that location.`;

/** Call `compare` once. Then read `findings`, `writer`, and the inherited `totals` and lists of changes. */
export class ImportPlan extends PlanReport {
  /** The findings that stop the import are *problems*. `addUrgent` lists a warning before the earlier warnings. */
  readonly findings: FindingList;
  /** Encodes the changes and keeps them in memory, for the caller to submit. */
  readonly writer: ChangeWriter;
  /** The settings, which are the same for all rows. */
  readonly #context: ComparisonContext & PlanOptions;
  readonly #marketLookup: MarketLookup;
  readonly #comparer: RowComparer;
  /** What the rows have shown so far. `recordComparison` adds each row to it, and `#finishPlan` evaluates it. */
  readonly #state: PlanState;
  #batchSize: number = importLimits.rowsPerBatch;

  constructor(file: ItemFile, options: PlanOptions, lookup: MarketLookup, locations = new ImportLocations()) {
    super();
    // `requiresLocation` refuses a quantity whose location is in doubt. Beside a column such as `quantity @ north`,
    // there is no doubt: the plain column `Qty` means the location `default`.
    const requiresLocation = options.requiresLocation === true && file.perLocationColumns.length === 0;
    this.#context = { ...options, ...contextFromHeadings(file, locations), requiresLocation };
    this.#marketLookup = lookup;
    this.findings = new FindingList();
    this.writer = new ChangeWriter(lookup, locations, this.findings);
    this.#comparer = new RowComparer(file, this.#context);
    this.#state = {
      file,
      locations,
      tally: options.tally,
      findings: this.findings,
      report: this,
      survey: { hasQuantities: false, hasRowsOfOtherMarket: false, newWithoutQuantity: 0, priceChanges: [] },
      linkResolver: this.writer.linkResolver,
      rowQuestions: this.#comparer.rowQuestions,
      seenItems: new SeenItems(file),
      doubleCounts: new DoubleCountDetector(file, options.job, locations),
      correctedNames: new NameCorrectionDetector(file.shop?.hasNoIds === true, options.similar),
    };
  }

  /** Compares every row with the market's items, and fills in this plan. */
  async compare(): Promise<void> {
    this.#resolveLocationsInHeadings();
    const canStart = this.findings.problemCount === 0;
    const hasComparedAll = canStart && (await this.#compareAllRows());
    if (hasComparedAll) await this.#finishPlan();
    this.findings.addUrgent(this.#findingsAboutFile(hasComparedAll));
  }

  /** Finds or adds the location of each column such as `quantity @ north`. */
  #resolveLocationsInHeadings(): void {
    const { file, locations, findings } = this.#state;
    for (const column of file.perLocationColumns) {
      const location = locations.findOrAdd(column);
      if (location instanceof Finding) findings.add(location);
    }
  }

  /** Works in batches, to look up many rows' items at once. Stops and returns false if the file adds too many items. */
  async #compareAllRows(): Promise<boolean> {
    const { itemsMax } = this.#context;
    const batch: ItemFileRow[] = [];
    let rowsRead = 0;
    for await (const row of this.#state.file.rows) {
      if (++rowsRead % importLimits.rowsPerBatch === 0) await setImmediate();
      if (row instanceof Finding) this.findings.add(row);
      else if ("isSkipped" in row) this.totals.skipped++;
      else this.#queueOrSkip(row, batch);
      if (batch.length < this.#batchSize) continue;
      await this.#compareBatch(batch.splice(0));
      if (this.totals.added > itemsMax) {
        this.findings.add(
          finding.tooLarge`The file adds more than ${{ itemsMax }} items, which is more than a market can have. The rest was not read.`,
        );
        return false;
      }
    }
    await this.#compareBatch(batch);
    // A row of a shop's export is deferred if its item depends on how the other rows match. Its turn comes now.
    const deferred = [...this.#comparer.shopRowMatcher.takeDeferred()];
    while (deferred.length > 0) await this.#compareBatch(deferred.splice(0, importLimits.rowsPerBatch));
    return true;
  }

  #queueOrSkip(row: ItemFileRow, batch: ItemFileRow[]): void {
    const { tally } = this.#state;
    // The tally sees even the skipped rows, so that a later import can recognize the same delivery by its rows.
    if (tally instanceof DeliveryTally) tally.addListedRow(row);
    // A row with an unreadable cell may only seem to have no units, so it is not skipped.
    const isWithoutUnits = tally !== undefined && !tally.needsMatching(row) && !row.unreadableCell;
    if (isWithoutUnits) recordComparison(this.#state, row, skippedWithoutUnits);
    else if (!this.#isRepeatedDelivery) batch.push(row);
  }

  async #compareBatch(batch: readonly ItemFileRow[]): Promise<void> {
    const { file, locations, findings } = this.#state;
    const rows = batch.flatMap((row) => {
      const resolved = resolveRowLocations(row, { locations, file, job: this.#context.job });
      if (resolved instanceof Finding) findings.add(resolved.at(row.line));
      return resolved instanceof Finding ? [] : resolved;
    });
    // `write` also encodes the locations that the file has added, so it is called even without rows.
    if (rows.length === 0) return await this.writer.write([]);
    // The candidates are the market's items that these rows may refer to.
    const candidates = await lookUpCandidates(rows, this.#marketLookup);
    // One row may make its batch fetch all variants of a product. Batches therefore grow to the size of the largest
    // product, so that a large product is not fetched again for many small batches.
    this.#batchSize = Math.max(importLimits.rowsPerBatch, candidates.largestProductSize());
    const changes: PlannedChange[] = [];
    for (const [i, row] of rows.entries()) {
      // A row with option columns, such as `Size`, is slow: it may be compared with every variant of its product.
      // So the event loop gets its turn after fewer such rows.
      const rowsBetweenYields = row.optionColumnsIdentity
        ? importLimits.slowRowsBetweenYields
        : importLimits.rowsPerBatch;
      if ((i + 1) % rowsBetweenYields === 0) await setImmediate();
      const planned = this.#compareRow(row, candidates);
      if (planned !== undefined) changes.push(planned);
    }
    await this.writer.write(changes);
  }

  /** Compares one row and records the result. Returns the row's change, if there is one to write with this batch. */
  #compareRow(row: ItemFileRow, candidates: CandidateItems): PlannedChange | undefined {
    const { locations, findings, survey } = this.#state;
    const { market: marketId } = this.#context;
    survey.hasQuantities ||= hasCount(row);
    // A row has `exported` if Bazaar itself has exported it.
    if (row.exported && !row.exported.isFrom(marketId)) survey.hasRowsOfOtherMarket = true;
    findings.add(scientificNotationSkuWarning(row, candidates)?.at(row.line));
    // An export in which the user has renamed a location's heading is refused before the row is matched.
    const match = renamedHeadingProblem(row, locations, marketId) ?? this.#comparer.compare(row, candidates);
    if (match instanceof Finding) {
      findings.add(match.at(row.line));
      return undefined;
    }
    // A row that is set aside is either deferred to the end of `#compareAllRows`, or left to `#askAboutMatches`.
    if (match === "set-aside") return undefined;
    return recordComparison(this.#state, row, match.compared, match.source);
  }

  /** Plans the changes and runs the checks that need all rows. */
  async #finishPlan(): Promise<void> {
    const { findings, tally, doubleCounts } = this.#state;
    // A product's new name also applies to its variants that the file does not list.
    for (const { row, item, source } of this.#comparer.shopRowMatcher.editsOfOmittedVariants()) {
      const compared = compareWithMatch(row, item, this.#context);
      this.writer.writeAtEnd(recordComparison(this.#state, row, compared, source));
    }
    // A count's sums are right only if every row has found the right item. So the questions about matches come first,
    // and the count is planned only if nothing has stopped the import.
    await this.#askAboutMatches();
    if (tally instanceof CountTally && findings.problemCount === 0) await this.#planCount(tally);
    // Reports the units that the market may already have at another location.
    doubleCounts.report(findings);
    if (tally instanceof DeliveryTally && !this.#isRepeatedDelivery) this.#planDelivery(tally);
    await this.writer.finish();
  }

  async #askAboutMatches(): Promise<void> {
    const { findings, seenItems, correctedNames, rowQuestions } = this.#state;
    const isInFile = (id: number): boolean => seenItems.has(id as ItemId);
    // Does a new row duplicate an existing item?
    for (const question of this.#comparer.duplicateQuestions(isInFile)) findings.add(question);
    // Is the new row `Mug` the existing item `Mgu`, with its name corrected?
    if (findings.problemCount === 0)
      findings.addUrgent(await correctedNames.check(isInFile, this.#marketLookup));
    // Which item is meant by a row with one item's sku and another item's name?
    findings.add(itemConflictQuestion(this.#comparer.itemConflicts));
    // Is a row right although it contradicts its item, for example in the unit of measure?
    findings.addUrgent(rowQuestions.questions());
  }

  async #planCount(tally: CountTally): Promise<void> {
    const { file, findings } = this.#state;
    let steps = 0;
    for (const counted of tally.changes(this.#context)) {
      if (++steps % importLimits.slowRowsBetweenYields === 0) await setImmediate();
      // `ambiguous` stands for an item whose rows cannot be added up. The tally yields a question about it at the end.
      if (counted === "ambiguous") continue;
      if (counted instanceof Finding) findings.add(counted);
      else {
        const { row, difference } = counted;
        if ("sharedWarning" in difference) file.rowWarnings.add(row.line, difference.sharedWarning);
        this.writer.writeAtEnd(recordDifference(this.#state, row, difference));
      }
    }
  }

  #planDelivery(delivery: DeliveryTally): void {
    for (const planned of delivery.changes()) {
      this.totals.changed++;
      this.addChange(planned.line, planned.difference);
      this.writer.writeAtEnd(planned);
    }
    if (this.totals.changed === 0 && this.findings.problemCount === 0)
      this.findings.add(
        finding.unknownItem`The delivery has no units of a known item. Check its skus and quantities.`,
      );
  }

  #findingsAboutFile(hasComparedAll: boolean): Finding[] {
    const { file, tally, findings, survey } = this.#state;
    const { job, decimals, isCountSheet } = this.#context;
    // Bazaar's own count sheet has no column of bins, so its user needs no warning about them.
    const warnsAboutBins = tally instanceof CountTally && !isCountSheet;
    // A file that differs from the earlier delivery may only lack the answers that were given then.
    const mayLackAnswers = tally instanceof DeliveryTally && tally.differsFromEarlier;
    const asksQuestions = hasComparedAll && (!this.#isRepeatedDelivery || mayLackAnswers);
    return [
      ...(warnsAboutBins ? [binsWarning] : []),
      ...(asksQuestions ? fileQuestions(file, survey, this.totals, decimals) : []),
      ...fileWarnings(file, job, survey, this.totals, findings.problemCount),
      ...file.rowWarnings.warnings(),
    ];
  }

  /** The file's locations that the market does not know, or may know under another name. */
  get doubtfulLocations(): readonly string[] {
    return [...this.#state.locations.unknownNames, ...this.#state.doubleCounts.doubtfulLocations];
  }

  /**
   * Set if rows that seemed new are existing items with a corrected name, as from `Mgu` to `Mug`. The caller must then
   * plan the file again, with these corrections.
   */
  get corrections(): NameCorrections | undefined {
    const { corrections } = this.#state.correctedNames;
    return corrections.names.size + corrections.items.size > 0 ? corrections : undefined;
  }

  /**
   * Whether the market has already received a delivery under this delivery's name. The rows are then not compared,
   * because their items may have been renamed since.
   */
  get #isRepeatedDelivery(): boolean {
    const { tally } = this.#state;
    return tally instanceof DeliveryTally && tally.earlier !== undefined;
  }
}
