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
 * A delivery or a count may have several rows for one item, so its rows go to a *tally*. After the last row, the tally
 * gives one change for each item: the delivered rows `Mug, 3` and `Mug, 2` become "add 5 mugs".
 */

import { setImmediate } from "node:timers/promises";
import type { ItemSource } from "../../features/imports/sources.ts";
import type { ItemId } from "../../lib/units.ts";
import { defaultLocation } from "../../market/items/item-stock.ts";
import { Finding, finding } from "../findings/finding.ts";
import { FindingList } from "../findings/finding-list.ts";
import { importLimits } from "../findings/limits.ts";
import { type ItemFileRow, rowQuantities } from "../interpret/columns/item-row.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import { lookUpCandidates } from "../match/candidate-items.ts";
import { ImportLocations } from "../match/import-locations.ts";
import type { MarketLookup } from "../match/market-lookup.ts";
import { NewItems } from "../match/new-items.ts";
import { isSameName, type MatchOutcome, type RowMatch } from "../match/row-match.ts";
import { RowMatcher } from "../match/row-matcher.ts";
import { RowQuestions } from "../match/row-questions.ts";
import { ChangeWriter, type PlannedChange } from "./change-writer.ts";
import {
  type ComparisonContext,
  contextFromHeadings,
  type ExistingItemDifference,
  type ItemDifference,
} from "./comparison.ts";
import { CountTally, hasCount } from "./count-tally.ts";
import { DeliveryTally } from "./delivery-tally.ts";
import { fileQuestions, fileWarnings, type RowSurvey } from "./file-findings.ts";
import { compareWithMatch } from "./item-comparison.ts";
import { PlanReport } from "./plan-report.ts";
import { SeenItems } from "./repeated-rows.ts";
import { rowSaleWarnings, unshippedOrdersWarning } from "./sale-warnings.ts";

export interface PlanOptions
  extends Pick<
    ComparisonContext,
    "job" | "market" | "maxStock" | "decimals" | "skipUnknown" | "requiresLocation"
  > {
  /** The maximum number of items in the market. */
  readonly itemsMax: number;
  /** Whether the user has said that the rows which match no item are new items. */
  readonly areItemsNew?: boolean;
  /** Set for a delivery or a count. */
  readonly tally?: DeliveryTally | CountTally | undefined;
}

/** A bin is a shelf of a location. If a count leaves out a shelf, the item loses the units on that shelf. */
const binsWarning = finding.stockMeaning`A count replaces all of an item's bins at that location.`;
const bundleDeliveryWarning = finding.stockMeaning`Only the bundle's own stock rises, and not that of the items that it uses.`;

const listedUnitsMax = 10;

/** Call `compare` once. Then read `findings`, `writer`, and the inherited `totals` and lists of changes. */
export class ImportPlan extends PlanReport {
  readonly findings = new FindingList();
  /** Encodes the changes and keeps them in memory, for the caller to submit. */
  readonly writer: ChangeWriter;
  /** Whether the file changes an item that a row has found only by its name and options. */
  changesItemByName = false;
  readonly #file: ItemFile;
  readonly #context: ComparisonContext & PlanOptions;
  readonly #lookup: MarketLookup;
  readonly #locations: ImportLocations;
  readonly #questions: RowQuestions;
  readonly #matcher: RowMatcher;
  readonly #seenItems = new SeenItems();
  readonly #newItems = new NewItems();
  /** The rows' units of measure that differ from those of their items. */
  readonly #otherUnits = new Set<string>();
  readonly #matchedByName = new Set<ItemId>();
  readonly #survey: RowSurvey = {
    hasQuantities: false,
    hasRowsOfOtherMarket: false,
    newWithoutQuantity: 0,
    priceChanges: [],
  };
  #hasExistingItems = false;
  #batchSize: number = importLimits.rowsPerBatch;

  constructor(file: ItemFile, options: PlanOptions, lookup: MarketLookup, locations = new ImportLocations()) {
    super();
    // Beside a column such as `quantity @ north`, a plain `Qty` means the location `default`.
    const requiresLocation = options.requiresLocation === true && file.perLocationColumns.length === 0;
    this.#file = file;
    this.#context = { ...options, ...contextFromHeadings(file, locations), requiresLocation };
    this.#lookup = lookup;
    this.#locations = locations;
    this.#questions = new RowQuestions(options.job.answers);
    this.#matcher = new RowMatcher(file, options.job, options.market, this.#questions);
    this.writer = new ChangeWriter(lookup, locations, this.findings);
  }

  async compare(): Promise<void> {
    const [file, { findings, totals }] = [this.#file, this];
    const { tally, job, decimals, isCountSheet } = this.#context;
    for (const column of file.perLocationColumns) {
      const location = this.#locations.findOrAdd(column);
      if (location instanceof Finding) findings.add(location);
    }
    const hasComparedAll = findings.problemCount === 0 && (await this.#compareAllRows());
    if (hasComparedAll) await this.#finish();
    // A file that differs from the earlier delivery may only lack the answers that were given then.
    const needsAnswers =
      !this.#isRepeatedDelivery || (tally instanceof DeliveryTally && tally.differsFromEarlier);
    findings.addUrgent([
      ...(tally instanceof CountTally && !isCountSheet ? [binsWarning] : []),
      ...(hasComparedAll && needsAnswers
        ? fileQuestions(file, this.#survey, this.#hasExistingItems, decimals)
        : []),
      ...fileWarnings(file, job, this.#survey, totals, findings.problemCount),
      ...file.rowWarnings.warnings(),
    ]);
  }

  /** Works in batches, to look up many rows' items at once. Stops and returns false if the file adds too many items. */
  async #compareAllRows(): Promise<boolean> {
    const { itemsMax, tally } = this.#context;
    const batch: ItemFileRow[] = [];
    let rowsRead = 0;
    for await (const row of this.#file.rows) {
      if (++rowsRead % importLimits.rowsPerBatch === 0) await setImmediate();
      if (row instanceof Finding) this.findings.add(row);
      else if ("isSkipped" in row) this.totals.skipped++;
      else {
        if (tally instanceof DeliveryTally) tally.addListedRow(row);
        // A row with an unreadable cell may only seem to have no units.
        if (tally?.needsMatching(row) === false && !row.unreadableCell) this.#skip(row, "it has no units");
        else if (!this.#isRepeatedDelivery) batch.push(row);
      }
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
    const deferred = this.#matcher.shop.takeDeferred();
    while (deferred.length > 0) await this.#compareBatch(deferred.splice(0, importLimits.rowsPerBatch));
    return true;
  }

  async #compareBatch(batch: readonly ItemFileRow[]): Promise<void> {
    const rows = batch.flatMap((row) => {
      const resolved = this.#locations.resolve(row, this.#file.columns.has("location"));
      return resolved instanceof Finding ? (this.findings.add(resolved.at(row.line)) ?? []) : resolved;
    });
    // `write` also encodes the locations that the file has added, so it is called even without rows.
    if (rows.length === 0) return await this.writer.write([]);
    const candidates = await lookUpCandidates(rows, this.#lookup);
    // Batches grow to the size of the largest product, so that its variants are not fetched for many small batches.
    this.#batchSize = Math.max(importLimits.rowsPerBatch, candidates.largestProductSize());
    const changes: PlannedChange[] = [];
    for (const [i, row] of rows.entries()) {
      // A row with options may be compared with every variant of its product.
      const pace = row.optionColumnsIdentity ? importLimits.slowRowsBetweenYields : importLimits.rowsPerBatch;
      if ((i + 1) % pace === 0) await setImmediate();
      const planned = this.#recordOutcome(row, this.#matcher.match(row, candidates));
      if (planned !== undefined) changes.push(planned);
    }
    await this.writer.write(changes);
  }

  /** Returns the change to write now, if the row has one. */
  #recordOutcome(row: ItemFileRow, match: MatchOutcome): PlannedChange | undefined {
    const { line, unreadableCell, exported } = row;
    const { tally, market } = this.#context;
    this.#survey.hasQuantities ||= hasCount(row);
    if (exported && !exported.isFrom(market)) this.#survey.hasRowsOfOtherMarket = true;
    if (match instanceof Finding) return this.findings.add(match.at(line));
    if (match === "waits") return undefined;
    if (match === "skipped") return this.#skip(row, "it is a product, whose variants are the items");
    this.#hasExistingItems ||= match.item !== undefined;
    const compared = compareWithMatch(row, match, this.#context);
    if (unreadableCell && compared !== "unknown") return this.findings.add(unreadableCell);
    if (tally instanceof CountTally && !hasCount(row) && !unreadableCell) {
      // The tally refuses a count that covers only some of an item's bins.
      if (match.item) tally.addMatchedRow(row, match.item);
      return this.#skip(row, "it has no count");
    }
    if (compared instanceof Finding) return this.findings.add(compared.at(line));
    if (compared === "unknown") return this.addSkippedUnknown(row);
    if (compared === "no price") return this.#skip(row, "it has no price");
    if (compared.kind === "added") this.#newItems.add(match.row);
    else if (!hasKeyOf(row, match)) this.#matchedByName.add(compared.item.id);
    if (tally !== undefined && compared.kind !== "added") return this.#addToTally(row, compared);
    return this.#recordDifference(row, compared, match.source);
  }

  #recordChange(line: number, difference: ItemDifference): void {
    this.changesItemByName ||= difference.kind !== "added" && this.#matchedByName.has(difference.item.id);
    this.addChange(line, difference);
  }

  #skip({ line }: ItemFileRow, reason: string): undefined {
    this.#file.rowWarnings.add(line, finding.skippedRow`The row is skipped, because ${reason}.`);
    this.totals.skipped++;
  }

  #addToTally(row: ItemFileRow, { item, warning }: ExistingItemDifference): undefined {
    const { tally } = this.#context;
    const { line, unitOfMeasure: unit } = row;
    this.findings.add(tally?.addMatchedRow(row, item)?.at(line));
    this.findings.add(warning?.at(line));
    if (tally instanceof DeliveryTally && item.links?.uses)
      this.#file.rowWarnings.add(line, bundleDeliveryWarning);
    if (unit === undefined || isSameName(unit, item.terms?.unit)) return;
    if (this.#otherUnits.size < listedUnitsMax) this.#otherUnits.add(unit);
    this.#questions.ask("unit", line, { confirm: "Yes, read them as they are" }, () => {
      return finding.unknownUnit`The file has units that may not be single pieces: ${{ units: [...this.#otherUnits] }}. If you sell their contents singly, write the single units in all such rows. Or are the quantities right as they are?`;
    });
  }

  /** Records an accepted row, or a count's sum for one item. Returns the change to write, if there is one. */
  #recordDifference(
    row: ItemFileRow,
    difference: ItemDifference,
    source?: ItemSource,
  ): PlannedChange | undefined {
    const { line } = row;
    const isNew = difference.kind === "added";
    const conflict =
      this.#seenItems.add(row, difference) ??
      (isNew ? undefined : this.#locations.aliasProblem(difference.item));
    if (conflict) return this.findings.add(conflict.at(line));
    this.totals[difference.kind]++;
    if (!isNew) {
      const { item, edit, warning, sharedWarning } = difference;
      this.findings.add(warning?.at(line));
      if (sharedWarning) this.#file.rowWarnings.add(line, sharedWarning);
      if (edit.priceMinor !== undefined)
        this.#survey.priceChanges.push({ name: item.name, from: item.priceMinor, to: edit.priceMinor });
      if (difference.isQuantityIgnored) this.totals.keptStocks++;
    } else if (!difference.item.hasNoStock && rowQuantities(row).length === 0)
      this.#survey.newWithoutQuantity++;
    this.findings.add(unshippedOrdersWarning(difference)?.at(line));
    for (const warning of rowSaleWarnings(difference)) this.#file.rowWarnings.add(line, warning);

    // An unchanged item is written only to store its source.
    if (difference.kind === "unchanged") return source && { line, source, difference };
    this.#recordChange(line, difference);
    const { links } = difference;
    const product = links.product && this.writer.linkResolver.joinProduct(links.product);
    if (product instanceof Finding) return this.findings.add(product.at(line));
    return {
      line,
      source,
      difference: product ? { ...difference, links: { ...links, product } } : difference,
    };
  }

  /** Plans the changes and asks the questions that need all rows. */
  async #finish(): Promise<void> {
    const { findings, writer } = this;
    const { tally, areItemsNew } = this.#context;
    for (const edit of this.#matcher.shop.editsOfOmittedVariants())
      writer.writeAtEnd(this.#recordOutcome(edit.row, edit));
    findings.addUrgent(this.#questions.take());
    // A refused row would make its item seem omitted, and a count's sum too low.
    const areAllMatched = findings.problemCount === 0;
    const { shop, columns, perLocationColumns } = this.#file;
    const coversDefault =
      shop?.listsAllLocations || perLocationColumns.some(({ name }) => name === defaultLocation);
    const mayNameBins = columns.has("location") && !shop;
    findings.addUrgent(this.#locations.questions(this.#hasExistingItems && !coversDefault, mayNameBins));
    if (areAllMatched && !areItemsNew)
      findings.add(await this.#newItems.question((id) => this.#seenItems.has(id as ItemId), this.#lookup));
    if (areAllMatched && tally instanceof CountTally) await this.#planCount(tally);
    if (tally instanceof DeliveryTally && !this.#isRepeatedDelivery) this.#planDelivery(tally);
    await writer.finish();
  }

  async #planCount(tally: CountTally): Promise<void> {
    let steps = 0;
    for (const counted of tally.changes(this.#context, this.#questions)) {
      if (++steps % importLimits.slowRowsBetweenYields === 0) await setImmediate();
      if (counted instanceof Finding) this.findings.add(counted);
      else if (counted !== "waits")
        this.writer.writeAtEnd(this.#recordDifference(counted.row, counted.difference));
    }
    this.findings.addUrgent(this.#questions.take());
  }

  #planDelivery(delivery: DeliveryTally): void {
    for (const planned of delivery.changes()) {
      this.totals.changed++;
      this.#recordChange(planned.line, planned.difference);
      this.writer.writeAtEnd(planned);
    }
    if (this.totals.changed === 0 && this.findings.problemCount === 0)
      this.findings.add(
        finding.unknownItem`The delivery has no units of a known item. Check its skus and quantities.`,
      );
  }

  /** A delivery whose name the market knows is not matched, because its items may have been renamed since. */
  get #isRepeatedDelivery(): boolean {
    const { tally } = this.#context;
    return tally instanceof DeliveryTally && tally.earlier !== undefined;
  }
}

/** Whether the row has its item's id or sku, in any cell. */
const hasKeyOf = ({ sku, labels = [], shopExportIdentity }: ItemFileRow, { row, item }: RowMatch): boolean =>
  Boolean(row.exported ?? shopExportIdentity) ||
  [sku, ...labels.map(({ text }) => text)].includes(item?.sku ?? "");
