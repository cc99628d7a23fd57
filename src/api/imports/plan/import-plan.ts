/** Plans an import by comparing the file with the market's items. */

import { setImmediate } from "node:timers/promises";
import type { ImportRow } from "../../../features/imports/import-rows.ts";
import { importRow } from "../../../features/imports/import-rows.ts";
import type { SimilarRowMode } from "../../../features/imports/operation.ts";
import type { ItemSource } from "../../../features/imports/sources.ts";
import { ByteWriter } from "../../../lib/bytes.ts";
import type { ItemId } from "../../../lib/units.ts";
import { defaultLocation, stockAt } from "../../../market/items/item-stock.ts";
import { isRetired } from "../../../market/items/item-table.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { foldName } from "../../../market/values/names.ts";
import type { FileProblem } from "../findings/file-problem.ts";
import type { ImportJob } from "../findings/import-job.ts";
import { importLimits } from "../findings/limits.ts";
import { quoteCellText } from "../findings/quote-cell-text.ts";
import type { FileWarning } from "../findings/warning-collector.ts";
import type { ItemFileRow, TableVariant } from "../interpret/columns/item-row.ts";
import { columnFlag } from "../interpret/columns/user-column-mapping.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { Answers } from "../interpret/stock-doubts.ts";
import { isStockJob } from "../interpret/table-header.ts";
import { TitleCorrectionDetector, type TitleCorrections } from "../match/corrected-titles.ts";
import { binsAdvice, ImportLocations } from "../match/import-locations.ts";
import {
  describeItemConflict,
  findItemConflict,
  type ItemConflict,
  itemConflictQuestion,
  matchByLabels,
} from "../match/item-conflicts.ts";
import {
  type CandidateItems,
  type FindItems,
  type FindRelatives,
  type FindSources,
  lookUpCandidates,
} from "../match/source-lookup.ts";
import { SourceMatcher } from "../match/source-matcher.ts";
import { TableMatcher } from "../match/table-matcher.ts";
import { yieldPoint } from "../read/data-records.ts";
import { countSurplusQuestion } from "./count-surplus.ts";
import { type CountTally, hasCount } from "./count-tally.ts";
import type { DeliveryTally } from "./delivery-tally.ts";
import { ImportLinks } from "./import-links.ts";
import {
  type ComparisonOptions,
  compareMatchedRow,
  compareRow,
  type ItemDifference,
  ignoredOptionColumnsWarning,
  type RowComparison,
  scientificNotationSkuWarning,
} from "./item-comparison.ts";
import { type ListedChange, toListedChange } from "./listed-change.ts";
import { RenamedLocationDetector } from "./renamed-locations.ts";
import { rowSaleWarnings, unshippedOrdersWarning } from "./sale-warnings.ts";
import { expressAsMove, rowQuantities } from "./stock-comparison.ts";

interface PlannedRow {
  readonly line: number;
  readonly change: ItemDifference;
  readonly source?: ItemSource | undefined;
}

interface PlanOptions
  extends Pick<ComparisonOptions, "setStock" | "market" | "maxStock" | "decimals" | "skipUnknown"> {
  /** Whether a location that may have been renamed is a problem, instead of a warning. */
  readonly asksAboutLocations?: boolean;
  readonly similar?: SimilarRowMode | undefined;
  readonly requiresLocation?: boolean;
  /** Whether a count that leaves more units than it counted is a problem, instead of a warning. */
  readonly asksAboutSurplus?: boolean;
  /** Set if the file is a delivery. */
  readonly delivery?: DeliveryTally | undefined;
  readonly count?: CountTally | undefined;
  /** With a job, a doubt about the file is a question. Without one, it is a warning. */
  readonly job?: ImportJob | undefined;
  readonly answers?: Answers;
  readonly recognized?: TitleCorrections["items"] | undefined;
}

/**
 * Chooses how many rows to compare in the next batch. Each batch reads all variants of every product that it mentions.
 * To avoid reading a large product again and again, a batch has at least as many rows as the largest product has
 * variants.
 */
function nextBatchSize({ byProduct }: CandidateItems): number {
  let rows: number = importLimits.rowsPerComparison;
  for (const [product, variants] of byProduct) if (product !== "") rows = Math.max(rows, variants.length);
  return rows;
}

/** `isStock`: whether the repeated row has units of an existing item. No advice may lose a row's units. */
function repeatedRowAdvice({ possibleOptions }: ItemFile, isStock: boolean): string {
  const store = possibleOptions.find((heading) => /store|shop|warehouse|branch/i.test(heading));
  const byStore = store ? `If they count different locations, use ${columnFlag("location", store)}. ` : "";
  const advice = isStock
    ? "For a count, use `bazaar count`. For a delivery, use `bazaar receive`."
    : "If they are different goods, give them different names and skus.";
  return `${byStore}${advice} Otherwise merge them into one row, with all of the item's units.`;
}

export class ImportPlan {
  added = 0;
  changed = 0;
  unchanged = 0;
  /** The number of rows that do not describe an item. */
  skipped = 0;
  /** How many of the skipped rows match no item, and the first of them. */
  unknownCount = 0;
  readonly unknownItems: Pick<ItemFileRow, "line" | "name" | "sku">[] = [];
  /**
   * The number of rows whose quantity was ignored because their item already exists, and orders may have changed its
   * stock.
   */
  keptStocks = 0;
  addedWithoutQuantity = 0;
  /** Whether any row has a quantity. */
  hasQuantities = false;
  /** Whether any row was exported from another market. The import cannot tell which cells of such a row were edited. */
  hasForeignRows = false;
  /** Whether the file has products, bundles (`uses`) or locations, which older rules versions do not support. */
  hasProductsBundlesOrLocations = false;
  problemCount = 0;
  warningCount = 0;
  readonly warnings: FileWarning[] = [];
  /** What the import does where a job would have asked. These warnings come before all others. */
  readonly unasked: string[] = [];
  readonly count: CountTally | undefined;
  readonly replacesStock: boolean;
  readonly changes: ListedChange[] = [];
  readonly problems: FileProblem[] = [];
  /** The encoded changes, split into parts that are each submitted as one command. */
  readonly encodedParts: Uint8Array[] = [];
  readonly #writer = new ByteWriter(importLimits.partBytes + 1_024);
  readonly #file: ItemFile;
  readonly #options: ComparisonOptions & PlanOptions;
  readonly #itemsMax: number;
  readonly #locations: ImportLocations;
  /** If there is a tally, matched rows go to it, and only its changes of stock are written. */
  readonly #tally: DeliveryTally | CountTally | undefined;
  readonly #itemConflicts: ItemConflict[] = [];
  readonly #newPrices: { readonly name: string; readonly from: number; readonly to: number }[] = [];
  #possiblyRenamed: readonly string[] = [];
  #rowsWritten = 0;
  #locationsWritten = 0;
  readonly #links = new ImportLinks();
  /** Rows whose changes are written last, such as bundles that use an item which a later row may add. */
  readonly #postponedRows: PlannedRow[] = [];
  readonly #sourceMatcher: SourceMatcher;
  readonly #tableMatcher = new TableMatcher();
  readonly #renamedLocations: RenamedLocationDetector;
  readonly #surpluses: { readonly line: number; readonly problem: string }[] = [];
  readonly #titleCorrectionDetector: TitleCorrectionDetector;
  #rowsPerComparison: number = importLimits.rowsPerComparison;
  #findSources: FindSources | undefined;
  #findRelatives: FindRelatives | undefined;
  /**
   * The line of the file that mentions each item, keyed by the item's id, new name or new sku. Used to detect
   * duplicates.
   */
  readonly #linesByItem = new Map<ItemId | string, number>();
  /**
   * Errors that report a new variant as a possible duplicate of an existing item, keyed by that item's id. An error is
   * dropped if the file also has a row for the existing item.
   */
  readonly #possibleDuplicates = new Map<ItemId, FileProblem>();

  /** `itemsMax`: the most items that the market can have. */
  constructor(file: ItemFile, options: PlanOptions, itemsMax: number, locations = new ImportLocations()) {
    const { shop, columns, hasMereIds, mayHaveTotals, meaningAt } = file;
    this.#file = file;
    this.count = options.count;
    this.replacesStock = options.setStock || options.count !== undefined;
    this.#tally = options.delivery ?? options.count;
    const namesInFile = new Map(file.stores.map(({ name }) => [locations.find(name)?.name, name]));
    this.#renamedLocations = new RenamedLocationDetector(file, locations.added);
    this.#titleCorrectionDetector = new TitleCorrectionDetector(shop?.hasNoIds === true, options.similar);
    this.#sourceMatcher = new SourceMatcher(file);
    this.#options = {
      ...{
        ...options,
        columns: new Set(columns.keys()),
        hasMereIds,
        stockFile: options.delivery ? ("delivery" as const) : options.count && ("count" as const),
        mayHaveTotals,
        requiresLocation: options.requiresLocation === true && file.stores.length === 0,
        aside: locations.notForSaleNames,
      },
      meaningAt: (location) => meaningAt(namesInFile.get(location) ?? location),
      ...(shop && {
        shopFile: shop.isInventory ? "inventory" : "catalog",
        listsAllStores: shop.listsAllStores === true,
      }),
    };
    this.#itemsMax = itemsMax;
    this.#locations = locations;
  }

  /**
   * Compares every row with the market's items, and fills in this plan. Returns false if the items could not be read.
   *
   * `findSources` looks items up by their ids in other shop systems. It is absent under older rules versions, which can
   * neither store such ids nor move stock between locations.
   */
  async compare(find: FindItems, findSources?: FindSources, findRelatives?: FindRelatives): Promise<boolean> {
    this.#findSources = findSources;
    this.#findRelatives = findRelatives;
    const { delivery } = this.#options;
    for (const store of this.#file.stores) {
      const location = this.#locations.findOrAdd(store);
      if (typeof location === "string") this.#reportProblem({ problem: location });
    }
    if (this.problemCount > 0) return true;
    let rows: ItemFileRow[] = [];
    let read = 0;
    for (const row of this.#file.rows()) {
      // Yield to the event loop regularly. Count invalid rows too, or a file with only invalid rows would block the
      // loop.
      if (++read % importLimits.rowsPerComparison === 0 || row === yieldPoint) await setImmediate();
      if (row === yieldPoint) continue;
      if ("problem" in row) this.#reportProblem(row);
      else if ("isSkipped" in row) this.skipped++;
      else if (this.#tally?.list(row) === false && !row.invalid)
        this.#recordOutcome(row, {
          kind: "skipped",
          note: "The row is skipped, because it has no units.",
        });
      // A repeated delivery is not matched again, because its items may have been renamed since.
      else if (delivery?.earlier === undefined) rows.push(row);
      if (rows.length < this.#rowsPerComparison) continue;
      if (!(await this.#compareRows(rows, find))) return false;
      rows = [];
      if (this.added <= this.#itemsMax) continue;
      const problem = `The file adds more than ${this.#itemsMax} items, which is more than a market can have. The rest was not read.`;
      this.#reportProblem({ problem });
      return true;
    }
    if (!(await this.#compareRows(rows, find))) return false;
    const deferred = this.#sourceMatcher.takeDeferred();
    for (let start = 0; start < deferred.length; start += importLimits.rowsPerComparison)
      if (!(await this.#compareRows(deferred.slice(start, start + importLimits.rowsPerComparison), find)))
        return false;
    for (const { row, item, source } of this.#sourceMatcher.editsOfOmittedVariants()) {
      const planned = this.#recordOutcome(row, compareMatchedRow(row, item, this.#options), source);
      if (planned !== undefined) this.#postponedRows.push(planned);
    }
    for (const [id, question] of this.#possibleDuplicates)
      if (!this.#linesByItem.has(id)) this.#reportProblem(question);
    if (this.problemCount === 0 && !(await this.#detectCorrectedTitles(find))) return false;
    const conflict = itemConflictQuestion(this.#itemConflicts);
    if (conflict !== undefined) this.#reportProblem(conflict);
    // An item's total is known only if all rows were matched.
    if (this.count !== undefined && this.problemCount === 0) await this.#planCount(this.count);
    this.#reportDoubleCounts();
    if (delivery !== undefined && delivery.earlier === undefined) this.#planDelivery(delivery);
    if (!isStockJob(this.#options.job) && delivery?.earlier === undefined) this.#reportFileDoubts();
    for (const planned of this.#postponedRows) {
      if (++read % importLimits.rowsPerComparison === 0) await setImmediate();
      this.#writeChange(planned);
    }
    if (this.#writer.length > 0) this.encodedParts.push(this.#writer.finish());
    return true;
  }

  /**
   * Set if some rows that looked like new items turned out to be existing items whose titles were corrected. The file
   * must then be compared with the market again, using these corrections.
   */
  get corrections(): TitleCorrections | undefined {
    const { corrections } = this.#titleCorrectionDetector;
    return corrections.titles.size + corrections.items.size > 0 ? corrections : undefined;
  }

  /** The file's locations that may be other ones under a new name. */
  get doubtfulLocations(): readonly string[] {
    return [...this.#locations.unknownNames, ...this.#possiblyRenamed];
  }

  async #detectCorrectedTitles(find: FindItems): Promise<boolean> {
    const isInFile = (id: number): boolean => this.#linesByItem.has(id as ItemId);
    // Pass `#findSources` only if the market's rules version supports this look-up of ids from other shop systems.
    // Under older versions, `#findRelatives` is undefined.
    const doubts = await this.#titleCorrectionDetector.check(
      isInFile,
      find,
      this.#findRelatives && this.#findSources,
    );
    if (doubts === undefined) return false;
    this.#reportDoubts(doubts);
    return true;
  }

  #reportDoubleCounts(): void {
    const [names, questions] = this.#renamedLocations.doubts((at) => this.#locations.isAnswered(at));
    this.#possiblyRenamed = names;
    const added = this.#locations.added.find(({ name }) => names.includes(name));
    if (added && this.#options.setStock && !this.#file.shop && this.#file.columns.has("location"))
      questions.unshift({
        problem: `This import adds ${quoteCellText(added.name)} as a location, beside the stock that the items have. ${binsAdvice} If the file is already imported, first count 0 at each added location.`,
      });
    const asWarning = ({ problem, ...where }: FileProblem): FileWarning => ({ ...where, warning: problem });
    this.#reportDoubts(this.#options.asksAboutLocations ? questions : questions.map(asWarning));
    for (const surplus of this.#surpluses)
      if (this.#options.asksAboutSurplus) this.#reportProblem(surplus);
      else this.#addWarning(surplus.line, surplus.problem);
  }

  #reportFileDoubts(): void {
    for (const { warning, ...question } of this.#file.questions) {
      const isAboutJob = question.choices?.[0]?.answer.startsWith("job=");
      // A file of only new items can be neither a delivery nor a count.
      if (isAboutJob && this.changed + this.unchanged === 0) continue;
      const prices = isAboutJob ? this.#describeNewPrices() : "";
      if (this.#options.job) this.#reportProblem({ ...question, problem: question.problem + prices });
      else this.unasked.push(warning + prices);
    }
  }

  #describeNewPrices(): string {
    const { 0: first, length } = this.#newPrices;
    if (first === undefined) return "";
    const { decimals } = this.#options;
    const [from, to] = [first.from, first.to].map((minor) => (minor / 10 ** decimals).toFixed(decimals));
    return ` The import changes ${length === 1 ? "1 selling price:" : `${length} selling prices, such as`} ${quoteCellText(first.name)} from ${from} to ${to}.`;
  }

  async #planCount(count: CountTally): Promise<void> {
    let read = 0;
    for (const counted of count.changes(this.#options)) {
      if (++read % importLimits.variantsPerTurn === 0) await setImmediate();
      if (counted === undefined) continue;
      if ("problem" in counted) this.#reportProblem(counted);
      else {
        const { row, change } = counted;
        if ("note" in change) this.#file.notes.add(row.line, change.note);
        const planned = this.#recordChange(row, change);
        if (planned !== undefined) this.#postponedRows.push(planned);
      }
    }
  }

  #planDelivery(delivery: DeliveryTally): void {
    for (const planned of delivery.changes()) {
      if (++this.changed <= importLimits.listed)
        this.changes.push(toListedChange(planned.line, planned.change));
      this.#postponedRows.push(planned);
    }
    if (this.changed + this.problemCount === 0)
      this.#reportProblem({
        problem: "The delivery has no units of a known item. Check its skus and quantities.",
      });
  }

  #reportDoubts(doubts: readonly (FileProblem | FileWarning)[]): void {
    for (const doubt of doubts) if ("problem" in doubt) this.#reportProblem(doubt);
    const warnings = doubts.filter((doubt) => "warning" in doubt);
    this.warningCount += warnings.length;
    // Put these warnings first. They matter most, and a reply lists only a limited number of warnings.
    this.warnings.unshift(...warnings.slice(0, importLimits.listed));
  }

  async #compareRows(given: readonly ItemFileRow[], find: FindItems): Promise<boolean> {
    const rows = given.flatMap((row) => {
      const resolved = this.#locations.resolveRow(row, this.#file, this.#options.setStock);
      if (typeof resolved === "string") this.#reportProblem({ line: row.line, problem: resolved });
      return typeof resolved === "string" ? [] : resolved;
    });
    for (const location of this.#locations.added.slice(this.#locationsWritten)) {
      this.#writeImportRow({ kind: "add-location", ...location });
      this.#locationsWritten++;
      this.hasProductsBundlesOrLocations = true;
    }
    if (rows.length === 0) return true;
    const found = await lookUpCandidates(rows, find, this.#findSources, this.#findRelatives);
    if (found === undefined) return false;
    this.#rowsPerComparison = nextBatchSize(found);
    const changes: PlannedRow[] = [];
    for (const [i, row] of rows.entries()) {
      const perTurn = row.variant ? importLimits.variantsPerTurn : importLimits.rowsPerComparison;
      if ((i + 1) % perTurn === 0) await setImmediate();
      const planned = this.#compareRow(row, found);
      if (planned !== undefined) changes.push(planned);
    }
    const used = this.#links.namesToLookUp(
      changes.flatMap(({ change }) => change.links.uses?.map(({ name }) => name) ?? []),
    );
    for (let start = 0; start < used.length; start += importLimits.rowsPerComparison) {
      const names = used.slice(start, start + importLimits.rowsPerComparison);
      const pools = await find({ ids: [], names, skus: [] });
      if (pools === undefined) return false;
      this.#links.recordLookup(names, pools);
    }
    for (const planned of changes) {
      const { change } = planned;
      const { uses = [] } = change.links;
      if (this.#links.canResolveUses(uses)) this.#writeChange(planned);
      else this.#postponedRows.push(planned);
      if (change.kind === "added")
        this.#links.recordFileItem({ name: change.item.name, hasUses: uses.length > 0 });
      else if (change.edit.texts?.name !== undefined)
        this.#links.recordFileItem({
          id: change.item.id,
          name: change.edit.texts.name,
          hasUses: change.item.links?.uses !== undefined,
        });
    }
    return true;
  }

  #compareRow(row: ItemFileRow, found: CandidateItems): PlannedRow | undefined {
    const { line } = row;
    this.hasQuantities ||= rowQuantities(row).length > 0 || row.notStockedAt !== undefined;
    this.#addWarning(line, scientificNotationSkuWarning(row, found.items));
    const isOwn = row.exported?.isFrom(this.#options.market);
    this.hasForeignRows ||= isOwn === false;
    const [added] = this.#locations.added;
    if (
      isOwn &&
      added !== undefined &&
      row.exported?.hadUnitsBesides(rowQuantities(row).map(({ location }) => location))
    ) {
      const problem = `The file adds the location ${quoteCellText(added.name)}, and omits the quantity of a location that was exported, so units may count twice. If you renamed a location's heading, restore it: locations cannot be renamed. To move units, edit the columns of both locations.`;
      return void this.#reportProblem({ line, problem });
    }
    const { job, answers } = this.#options;
    const labeled = isStockJob(job) && matchByLabels(row, found.items, answers?.get("item"));
    if (labeled && "items" in labeled) return void this.#itemConflicts.push(labeled);
    if (labeled) return this.#recordOutcome(row, compareMatchedRow({ line }, labeled, this.#options));
    const conflict = job === undefined && findItemConflict(row, found.items);
    if (conflict)
      this.#addWarning(
        line,
        `${describeItemConflict(conflict)} The import gives its units to the first. If that is wrong, correct the stock of both.`,
      );
    const { item: recognized, options } = this.#options.recognized?.get(line) ?? {};
    if (row.source !== undefined && this.#findSources !== undefined) {
      const match = this.#sourceMatcher.match(row, row.source, found);
      if (typeof match === "string") return void this.#reportProblem({ line, problem: match });
      return (
        match &&
        this.#recordOutcome(
          row,
          compareMatchedRow(match.row, match.item ?? recognized, this.#options),
          match.source,
        )
      );
    }
    if (recognized !== undefined)
      return this.#recordOutcome(
        row,
        compareMatchedRow({ ...row, ...(options && { options }) }, recognized, this.#options),
      );
    if (row.variant !== undefined) return this.#compareVariant(row, row.variant, found);
    const names = [row.coded, row.otherName === undefined ? undefined : { name: row.otherName }];
    const known = names.find((one) => one && found.items.withName(one.name));
    const compared = compareRow({ ...row, ...known }, found.items, this.#options);
    const base = row.baseName === undefined ? undefined : found.items.withName(row.baseName);
    if (compared.kind === "added" && base && base.sku === undefined) this.#notePossibleDuplicate(line, base);
    return this.#recordOutcome(row, compared);
  }

  #compareVariant(row: ItemFileRow, variant: TableVariant, found: CandidateItems): PlannedRow | undefined {
    const { line } = row;
    const match = this.#tableMatcher.match(row, variant, found);
    if (typeof match === "string") return void this.#reportProblem({ line, problem: match });
    if (match === undefined)
      return this.#recordOutcome(row, {
        kind: "skipped",
        note: "The row is skipped, because it is a product, whose variants are the items.",
      });
    const { source, note, rivals = [] } = match;
    const compared = compareRow(match.row, found.items, this.#options);
    if (compared.kind === "added") for (const item of rivals) this.#notePossibleDuplicate(line, item);
    if (note && (compared.kind === "added" || compared.kind === "changed")) this.#file.notes.add(line, note);
    return this.#recordOutcome(row, compared, this.#findSources && source);
  }

  #notePossibleDuplicate(line: number, item: ItemRow): void {
    if (isRetired(item)) return;
    const problem = `This row may duplicate the existing item ${quoteCellText(item.name)}, so its units may count twice: the file lists that name with several skus or options, or with other options than before. If a row is about that item, give the row and the item the same sku. Otherwise add that item's row to the file, or retire it.`;
    this.#possibleDuplicates.set(item.id, { line, problem });
  }

  /**
   * Records a row's outcome in the plan's counts, warnings and problems. Returns the change to write, if there is one.
   */
  #recordOutcome(row: ItemFileRow, compared: RowComparison, source?: ItemSource): PlannedRow | undefined {
    const { line, name, sku, invalid } = row;
    if (invalid && compared.kind !== "unknown") return void this.#reportProblem(invalid);
    if (this.count && !invalid && !hasCount(row)) {
      if ("edit" in compared) this.count.receive(row, compared.item);
      this.#file.notes.add(line, "The row is skipped, because it has no count.");
      return void this.skipped++;
    }
    if (compared.kind === "impossible") return void this.#reportProblem({ line, problem: compared.problem });
    if ("note" in compared) this.#file.notes.add(line, compared.note);
    if (compared.kind === "unknown" && ++this.unknownCount <= importLimits.listedUnknown)
      this.unknownItems.push({ line, ...(name && { name }), ...(sku && { sku }) });
    if (compared.kind === "skipped" || compared.kind === "unknown") return void this.skipped++;
    if (this.#tally !== undefined && compared.kind !== "added") {
      const problem = this.#tally.receive(row, compared.item);
      this.#addWarning(line, compared.warning);
      if (problem !== undefined) this.#reportProblem({ line, problem });
      else if (this.#options.delivery && compared.item.links?.uses)
        this.#file.notes.add(
          line,
          "Only the bundle's own stock rises, and not that of the items that it uses.",
        );
      return undefined;
    }
    return this.#recordChange(row, compared, source);
  }

  /** Like `#recordOutcome`, for a row that must be the only one of its item. */
  #recordChange(row: ItemFileRow, compared: ItemDifference, source?: ItemSource): PlannedRow | undefined {
    const { line } = row;
    const earlier = this.#findDuplicateLine(line, compared);
    if (earlier !== undefined) {
      const advice = repeatedRowAdvice(
        this.#file,
        compared.kind !== "added" && rowQuantities(row).length > 0,
      );
      return void this.#reportProblem({ line, problem: `Line ${earlier} is about the same item. ${advice}` });
    }
    const uncounted = compared.kind !== "added" && this.#locations.aliasProblem(compared.item);
    if (uncounted) return void this.#reportProblem({ line, problem: uncounted });
    this[compared.kind]++;
    if (compared.kind === "added") {
      if (rowQuantities(row).length === 0 && !compared.item.hasNoStock) this.addedWithoutQuantity++;
      const { name: product, options = [] } = compared.links.product ?? {};
      this.#titleCorrectionDetector.recordNewRow({
        ...row,
        name: compared.item.name,
        ...(product && { product, options }),
      });
    } else {
      this.#titleCorrectionDetector.recordMatchedRow(row, compared.item);
      this.#renamedLocations.recordItem(row, compared.item, compared.edit);
      const hasLocation = this.#file.stores.length > 0 || this.#locations.isAnswered(defaultLocation);
      const surplus =
        this.replacesStock && countSurplusQuestion(row, compared.item, compared.edit, hasLocation);
      if (surplus) this.#surpluses.push({ line, problem: surplus });
      const unread = ignoredOptionColumnsWarning(row, compared, this.#file.possibleOptions);
      if (unread !== undefined) this.#file.notes.add(line, unread);
      this.#addWarning(line, compared.warning);
      const { item, edit } = compared;
      if (edit.priceMinor !== undefined)
        this.#newPrices.push({ name: item.name, from: item.priceMinor, to: edit.priceMinor });
      if (compared.keptStock) this.keptStocks++;
    }
    this.#addWarning(line, unshippedOrdersWarning(compared));
    for (const note of rowSaleWarnings(compared)) this.#file.notes.add(line, note);
    if (compared.kind === "unchanged") return source && { line, source, change: compared };
    if (this.changes.length < importLimits.listed) this.changes.push(toListedChange(line, compared));
    const product = compared.links.product && this.#links.joinProduct(compared.links.product);
    if (typeof product === "string") return void this.#reportProblem({ line, problem: product });
    return {
      line,
      source,
      change: product ? { ...compared, links: { ...compared.links, product } } : compared,
    };
  }

  /**
   * Detects duplicate rows. Returns the number of an earlier line of the file that edits the same item, or that assigns
   * the same name or sku. Returns `undefined` if there is none.
   */
  #findDuplicateLine(line: number, change: ItemDifference): number | undefined {
    const keys: (ItemId | string)[] = [];
    if (change.kind !== "added") keys.push(change.item.id);
    const { name, sku } = change.kind === "added" ? change.item : (change.edit.texts ?? {});
    if (name !== undefined) keys.push(`name ${foldName(name)}`);
    if (sku !== undefined) keys.push(`sku ${sku}`);
    const earlier = keys.map((key) => this.#linesByItem.get(key)).find((found) => found !== undefined);
    for (const key of keys) this.#linesByItem.set(key, line);
    return earlier;
  }

  #writeChange({ line, change, source }: PlannedRow): void {
    const { product, uses: named } = change.links;
    const uses =
      named && this.#links.resolveUses(named, change.kind === "added" ? undefined : change.item.id);
    if (typeof uses === "string") return this.#reportProblem({ line, problem: uses });
    const { stocks } = change.kind === "added" ? change.item : change.edit;
    this.hasProductsBundlesOrLocations ||=
      product !== undefined || uses !== undefined || stocks !== undefined;
    if (change.kind === "added")
      return this.#writeImportRow({
        kind: "add-item",
        ...(source && { source }),
        item: { ...change.item, ...(product && { product }), ...(uses?.length && { uses }) },
      });
    const { item, edit } = change;
    return this.#writeImportRow({
      ...{ kind: "edit-item", item: { kind: "id", id: item.id }, ...edit },
      ...(edit.delta !== undefined && { supplied: stockAt(item).supplied }),
      ...(product !== undefined && { product }),
      ...(uses !== undefined && { uses }),
      ...(source && { source }),
      ...(this.#findSources && expressAsMove(edit, this.#locations.notForSaleNames)),
    });
  }

  #writeImportRow(row: ImportRow): void {
    importRow.write(this.#writer, row);
    if (++this.#rowsWritten % importLimits.partRows === 0 || this.#writer.length >= importLimits.partBytes)
      this.encodedParts.push(this.#writer.finish());
  }

  /** Adds a problem that the market found during a dry run. */
  addMarketProblem(problem: string): void {
    this.#reportProblem({ problem });
  }

  #addWarning(line: number, warning: string | undefined): void {
    if (warning !== undefined && ++this.warningCount <= importLimits.listed)
      this.warnings.push({ line, warning });
  }

  #reportProblem(found: FileProblem): void {
    this.problemCount++;
    if (this.problems.length < importLimits.listed) this.problems.push(found);
  }
}
