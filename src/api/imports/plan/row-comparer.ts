/**
 * Finds the market's item that one row of an imported file means, and compares the row with that item. Normally the
 * row's sku and name find the item. Say the market has `Mug` (sku M-1), and `Shirt` in sizes M (S-M) and L (S-L):
 *
 *   row                           item
 *   M-1, Mug                      the mug, by sku and name
 *   C-1, Cup                      none, so the item is new or unknown
 *   Shirt, `Size` L               the shirt in L, by its product and its *options* (here, the size)
 *   a row of a Shopify export     the item that the market has stored with the same identity in Shopify
 *   S-M, Shirt, `Size` L          in doubt: the sku means one shirt, and the options mean the other
 */

import type { ItemSource } from "../../../features/imports/sources.ts";
import type { ItemId } from "../../../lib/units.ts";
import { isRetired } from "../../../market/items/item-table.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { Finding, finding } from "../findings/finding.ts";
import { isReceiveOrCount } from "../findings/job.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { CandidateItems } from "../match/candidate-items.ts";
import type { ItemConflict } from "../match/item-conflicts.ts";
import { matchByLabels } from "../match/item-conflicts.ts";
import { RowQuestions } from "../match/row-questions.ts";
import { ShopRowMatcher } from "../match/shop-row-matcher.ts";
import { TableMatcher } from "../match/table-matcher.ts";
import { type ComparisonContext, kindOf, type RowComparison, skippedRow } from "./comparison.ts";
import { compareWithMatch, findItemAndCompare } from "./item-comparison.ts";

interface ComparedRow {
  readonly compared: RowComparison;
  /**
   * A record of how the file identifies the item, if the market must store one, so that later imports find the item.
   */
  readonly source?: ItemSource | undefined;
}

/** A finding refuses the row. "set-aside" means that the row waits, either for the user or for the other rows. */
type RowOutcome = ComparedRow | Finding | "set-aside";

export class RowComparer {
  readonly shopRowMatcher: ShopRowMatcher;
  readonly rowQuestions: RowQuestions;
  /** The rows whose cells disagree about the item, such as a row with one item's sku and another item's name. */
  readonly itemConflicts: ItemConflict[] = [];
  /** For each existing item that a new row may duplicate, the question about that row. */
  readonly #duplicateQuestions = new Map<ItemId, Finding>();
  readonly #tableMatcher = new TableMatcher();
  readonly #file: ItemFile;
  readonly #context: ComparisonContext;

  constructor(file: ItemFile, context: ComparisonContext) {
    this.#file = file;
    this.#context = context;
    this.shopRowMatcher = new ShopRowMatcher(file);
    this.rowQuestions = new RowQuestions(context.job);
  }

  /** The `candidates` are the items that the row may mean. A `#by…` method returns undefined if it does not apply. */
  compare(row: ItemFileRow, candidates: CandidateItems): RowOutcome {
    return (
      // First, the rows whose cells disagree about the item, or whose name cell holds a sku.
      this.#byOptionsInsteadOfSku(row, candidates) ??
      this.#byAllCells(row, candidates) ??
      // Then the rows that have a better key than their sku and name.
      this.#byShopIdentity(row, candidates) ??
      this.#byCorrectedName(row) ??
      this.#byOptionColumns(row, candidates) ??
      // The normal case.
      this.#bySkuAndName(row, candidates)
    );
  }

  #bySkuAndName(row: ItemFileRow, items: CandidateItems): ComparedRow {
    const earlierNames = namesFromEarlierImport(row, items);
    const compared = findItemAndCompare({ ...row, ...earlierNames }, items, this.#context);
    // If rows with different skus are called `Mug`, each has had its sku appended, as in `Mug (M-2)`. Such a row does
    // not find an existing `Mug` that has no sku, and so may add that item a second time.
    if (row.nameWithoutSku !== undefined && kindOf(compared) === "added") {
      const namesake = items.withName(row.nameWithoutSku);
      if (namesake && namesake.sku === undefined) this.#suspectDuplicate(row.line, namesake);
    }
    return { compared };
  }

  /** Applies to a table with columns such as `Size`, where a product's name and the options identify an item. */
  #byOptionColumns(row: ItemFileRow, candidates: CandidateItems): RowOutcome | undefined {
    if (row.optionColumnsIdentity === undefined) return undefined;
    const match = this.#tableMatcher.match(row, row.optionColumnsIdentity, candidates);
    if (match instanceof Finding) return match;
    if (match === "product row")
      return { compared: skippedRow("it is a product, whose variants are the items") };
    const { source, note: warning, possibleDuplicates = [] } = match;
    const compared = findItemAndCompare(match.row, candidates, this.#context);
    const kind = kindOf(compared);
    if (kind === "added") for (const item of possibleDuplicates) this.#suspectDuplicate(row.line, item);
    if (warning && (kind === "added" || kind === "changed")) this.#file.rowWarnings.add(row.line, warning);
    return { compared, source };
  }

  /** Applies to a shop's export, such as Shopify's. */
  #byShopIdentity(row: ItemFileRow, candidates: CandidateItems): RowOutcome | undefined {
    if (row.shopExportIdentity === undefined) return undefined;
    const match = this.shopRowMatcher.match(row, row.shopExportIdentity, candidates);
    if (match === "deferred") return "set-aside";
    if (match instanceof Finding) return match;
    // A row without an item is new, unless it only corrects an item's name (see `#byCorrectedName`).
    const item = match.item ?? this.#context.correctedItems?.get(row.line)?.item;
    return { compared: compareWithMatch(match.row, item, this.#context), source: match.source };
  }

  /** Applies if an earlier pass over the file has found that the row corrects an item's name, as `Mgu` to `Mug`. */
  #byCorrectedName(row: ItemFileRow): ComparedRow | undefined {
    const correction = this.#context.correctedItems?.get(row.line);
    if (correction === undefined) return undefined;
    const rowWithItemOptions = correction.options ? { ...row, options: correction.options } : row;
    return { compared: compareWithMatch(rowWithItemOptions, correction.item, this.#context) };
  }

  /**
   * Applies if the row's sku and options mean different variants, and the user has answered that the options decide.
   * Until the user answers, `rowQuestions` keeps the question, and this method does not apply.
   */
  #byOptionsInsteadOfSku(row: ItemFileRow, candidates: CandidateItems): ComparedRow | undefined {
    const item = this.rowQuestions.chooseVariantOrAsk(row, candidates);
    if (item === undefined) return undefined;
    if (isReceiveOrCount(this.#context.job)) return this.#matchWithoutValues(row, item);
    // The sku belongs to another variant, so the cells that identify the row must not be written to this one.
    const { sku: _sku, product: _product, options: _options, ...values } = row;
    return { compared: compareWithMatch(values, item, this.#context) };
  }

  /**
   * Applies to two unusual rows of a delivery or a count. One has a sku in its cell for the name, and matches the item
   * with that sku. The other has one item's sku and another item's name, and waits until the user says which decides.
   */
  #byAllCells(row: ItemFileRow, items: CandidateItems): RowOutcome | undefined {
    const { job } = this.#context;
    if (!isReceiveOrCount(job)) return undefined;
    const decidingHeading = job.answers.get("item");
    const match = matchByLabels(row, items, decidingHeading);
    const isOrdinaryRow = match === undefined;
    if (isOrdinaryRow) return undefined;
    const isOpenConflict = "items" in match;
    if (!isOpenConflict) return this.#matchWithoutValues(row, match);
    this.itemConflicts.push(match);
    return "set-aside";
  }

  /** A delivery or stock count needs only the row's item here, because the caller adds up the units of all its rows. */
  #matchWithoutValues({ line }: ItemFileRow, item: ItemRow): ComparedRow {
    return { compared: compareWithMatch({ line }, item, this.#context) };
  }

  /** Stores the question whether the row at `line`, which adds an item, duplicates the existing `item`. */
  #suspectDuplicate(line: number, item: ItemRow): void {
    if (isRetired(item)) return;
    const question = finding.ambiguousItem`This row may duplicate the existing item ${{ item: item.name }}, so its units may count twice: the file lists that name with several skus or options, or with other options than before. If a row is about that item, give the row and the item the same sku. Otherwise add that item's row to the file, or retire it.`;
    this.#duplicateQuestions.set(item.id, question.at(line));
  }

  /** Call this after the last row. If the existing item has its own row (`isInFile`), the new row is no duplicate. */
  duplicateQuestions(isInFile: (id: ItemId) => boolean): Finding[] {
    return [...this.#duplicateQuestions].flatMap(([id, question]) => (isInFile(id) ? [] : question));
  }
}

/** An earlier import may have stored the row `Mug` under another name. Returns that name if the market has it. */
function namesFromEarlierImport(row: ItemFileRow, items: CandidateItems) {
  const { fallbackNames, possibleFormerName } = row;
  // `Mug (mug-2)`, because the name `Mug` was taken.
  if (fallbackNames && items.withName(fallbackNames.name)) return fallbackNames;
  // `Mug - Regular`, because the product had other variants then.
  if (possibleFormerName !== undefined && items.withName(possibleFormerName))
    return { name: possibleFormerName };
  return undefined;
}
