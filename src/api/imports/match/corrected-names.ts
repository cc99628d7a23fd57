/**
 * Keeps an import from adding an item twice because the file corrects the name of an item or product.
 *
 * For example, the market has `Cermaic mug`, and the file has `Ceramic mug` instead. The row matches no item, so it is
 * a *new row*. `similar-pairs.ts` pairs it with `Cermaic mug`, and rates the pair as "likely". This file then decides
 * what becomes of the row, by that degree and by the import's parameter `similar`:
 *
 *   degree of the pair                  similar=ask   similar=same   similar=new
 *   certain (same product and options)  merge         merge          merge
 *   likely (such as a typo)             ask           merge          add silently
 *   possible (a weak sign)              warn          warn           warn
 *
 * To *warn* is to add the row with a warning. To *ask* is to refuse the file with a question. To *merge* is to record
 * in `corrections` that the row means the item. The caller then matches the whole file again, and the row finds it.
 *
 * The messages call a name a "title". In them, units "escape their sale" if an item's terms, such as a purchase limit,
 * do not cover its duplicate.
 */

import type { SimilarRowMode } from "../../../features/imports/operation.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import type { Pair } from "../cells/pair-list.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { importLimits } from "../findings/limits.ts";
import { similarRemedy } from "../findings/remedies.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { isSameName, productNameOf, productOrItemName, type SimilarPair } from "./item-likeness.ts";
import type { MarketLookup } from "./market-lookup.ts";
import { hasShopId, loadShopIdCheck } from "./shop-id-check.ts";
import { readOmittedItems, SimilarPairFinder } from "./similar-pairs.ts";
import { type StraySpelling, StraySpellingDetector } from "./stray-spellings.ts";

const { comparedNamesMax } = importLimits;

/** The corrected names and options found in one pass over the file. The next pass uses them to match rows to items. */
export interface NameCorrections {
  /** Maps the `nameKey` of a name in the file to the name that the market has. */
  readonly names: Map<string, string>;
  /** Maps a row's line number to the existing variant that the row means. The row's `options` replace the item's. */
  readonly items: Map<number, { readonly item: ItemRow; readonly options: readonly Pair[] | undefined }>;
}

/** Pass each row of the file to `recordMatchedRow` or `recordNewRow`, and then call `check` once. */
export class NameCorrectionDetector {
  /** The corrections that `check` has accepted. Empty until it has run. */
  readonly corrections: NameCorrections = { names: new Map(), items: new Map() };
  readonly #pairFinder: SimilarPairFinder;
  /** Finds two spellings of one name in the file, such as `Tea.` and `Tea`. The *stray* one would add a duplicate. */
  readonly #straySpellings = new StraySpellingDetector();
  readonly #similarMode: SimilarRowMode;
  /** True for `similar=ask`, and also for `similar=same`, which must ask if a row resembles two different items. */
  readonly #mayAsk: boolean;

  /** `isShopExportWithoutIds` is true for the export of a shop platform that knows its products only by their names. */
  constructor(isShopExportWithoutIds: boolean, similar: SimilarRowMode = "ask") {
    this.#pairFinder = new SimilarPairFinder(isShopExportWithoutIds);
    this.#similarMode = similar;
    this.#mayAsk = similar !== "new";
  }

  recordMatchedRow(row: ItemFileRow, item: ItemRow): void {
    // If a shop has different ids for `Tea.` and `Tea`, they are different products.
    if (!hasShopId(row)) this.#straySpellings.add(row, "matched");
    this.#pairFinder.recordMatchedRow(row, item);
  }

  recordNewRow(row: ItemFileRow): void {
    if (!hasShopId(row)) this.#straySpellings.add(row, "new");
    this.#pairFinder.recordNewRow(row);
  }

  /**
   * Compares the new rows with the existing items that the file omits, and fills `corrections`. `isInFile` says whether
   * the file has a row for the item with that id. Returns the warnings and questions.
   */
  async check(isInFile: (id: number) => boolean, market: MarketLookup): Promise<readonly Finding[]> {
    if (!this.#pairFinder.hasNewRows) return [];
    // Where a pair would cause at most a warning, only a limited number of the market's items is compared.
    const itemsMax = this.#mayAsk ? Number.POSITIVE_INFINITY : comparedNamesMax;
    const search = await this.#pairFinder.findPairs(readOmittedItems(isInFile, market), itemsMax);
    const strays = this.#mayAsk ? this.#straySpellings.findStrays() : [];
    // A row with a stray spelling gets a finding of its own, so its pairs are dropped.
    const strayLines = new Set(strays.map(({ line }) => line));
    const pairs = search.pairs.filter(({ row }) => !strayLines.has(row.line));
    const shopIdsAllow = await loadShopIdCheck(pairs, market);
    const isStrong = (pair: SimilarPair): boolean => pair.degree !== "possible" && shopIdsAllow(pair);
    const pairsByRow = [...Map.groupBy(pairs, ({ row }) => row).values()];
    return [
      ...(search.isComplete ? [] : this.#reportIncompleteComparison(search.allHaveSkus)),
      ...pairsByRow.flatMap((pairsOfRow) => this.#judgeRow(pairsOfRow, isStrong) ?? []),
      ...strays.map((stray) => this.#judgeStraySpelling(stray)),
    ];
  }

  /**
   * Applies the table at the top of this file to one new row. The row has several pairs if it resembles several items,
   * or one item in several ways. A pair is *strong* if it is likely or certain, and no shop's ids disprove it.
   *
   * Even a merged row returns a finding. The caller normally discards it, and matches the file again. It reaches the
   * user only if the caller has no passes left, so that the merge cannot take effect.
   */
  #judgeRow(pairs: readonly SimilarPair[], isStrong: (pair: SimilarPair) => boolean): Finding | undefined {
    const strongPairs = pairs.filter(isStrong);
    const [first] = strongPairs;
    // Possible: the row has no strong pair.
    if (first === undefined) {
      const [weakPair] = pairs;
      return weakPair === undefined ? undefined : similarTitleWarning(weakPair);
    }
    // Certain: the row has exactly one certain pair. Two certain pairs contradict each other, and count as likely.
    const [certain, secondCertain] = strongPairs.filter(({ degree }) => degree === "certain");
    if (certain !== undefined && secondCertain === undefined) {
      this.#merge(certain, [certain], certain.item);
      return this.#mayAsk ? similarTitleQuestion(certain) : similarTitleWarning(certain);
    }
    // Likely: the parameter `similar` decides.
    return this.#mayAsk ? this.#mergeOrAsk(first, strongPairs) : undefined;
  }

  /** Handles a likely row for `similar=same` and `similar=ask`. `first` is the first of the row's strong `pairs`. */
  #mergeOrAsk(first: SimilarPair, pairs: readonly SimilarPair[]): Finding {
    // `meansVariant` says that a pair points to one variant (`Mug - Lrage` to `Mug - Large`), not just to its product.
    const variantPair = pairs.find(({ meansVariant }) => meansVariant);
    // If the pairs point to two products or to two variants, even `similar=same` cannot choose between them.
    const rivalPair = pairs.find(({ item, meansVariant }) => {
      const isOtherProduct = !isSameName(productOrItemName(item), productOrItemName(first.item));
      const isOtherVariant = meansVariant && item !== variantPair?.item;
      return isOtherProduct || isOtherVariant;
    });
    if (rivalPair !== undefined) return twoItemsQuestion(first, rivalPair.item);
    if (this.#similarMode === "same") this.#merge(first, pairs, variantPair?.item);
    return similarTitleQuestion(variantPair ?? first);
  }

  /**
   * Records the market's spelling for each name in the row's `pairs`. If the row is known to mean one `variant`, that
   * is recorded too. Otherwise the next pass matches the row by the corrected names.
   */
  #merge({ row, item }: SimilarPair, pairs: readonly SimilarPair[], variant: ItemRow | undefined): void {
    // A pair's `names` are the two names that seem to mean the same. A pair that was found by its options has none.
    for (const { names } of pairs)
      if (names) this.corrections.names.set(nameKey(names.inFile), names.inMarket);
    const productInMarket = productNameOf(item);
    if (productInMarket && row.product) this.corrections.names.set(nameKey(row.product), productInMarket);
    if (variant === undefined) return;
    // Only an item that belongs to a product can have options.
    const options = productNameOf(variant) ? row.options : undefined;
    this.corrections.items.set(row.line, { item: variant, options });
  }

  #judgeStraySpelling({ line, stray, usual }: StraySpelling): Finding {
    if (this.#similarMode === "same") this.corrections.names.set(nameKey(stray), usual);
    const doubt = phrase`The file has both ${{ stray }} and ${{ usual }}, so units may count twice or escape their sale.`;
    return finding.similarTitle`${doubt} ${sameOrNewAdvice}`.at(line);
  }

  /**
   * Reports that there were too many names to compare them all. If all new rows and all compared items have skus, a
   * missed pair is improbable, because different skus usually rule a pair out. The report is then one step milder: a
   * warning instead of an error, or nothing instead of a warning.
   */
  #reportIncompleteComparison(allHaveSkus: boolean): readonly Finding[] {
    if (allHaveSkus) return this.#mayAsk ? [incompleteComparisonWarning] : [];
    return [this.#mayAsk ? tooManyTitlesProblem : incompleteComparisonWarning];
  }
}

const sameOrNewAdvice = phrase`If both are the same, say ${similarRemedy("same")}. If it is new, say ${similarRemedy("new")}.`;

const incompleteComparisonWarning: Finding = finding.incompleteCheck`Only ${comparedNamesMax} titles were compared for corrected spellings. If you have corrected a title, check that its item does not exist twice.`;

const tooManyTitlesProblem: Finding = finding.tooLarge`The file has more than ${comparedNamesMax} new titles, which is too many to check whether some are existing items with a corrected spelling. Import any rows with a corrected title by themselves first. If all rows are new items, say ${similarRemedy("new")}.`;

function similarTitleQuestion({ row, item, names, meansVariant }: SimilarPair): Finding {
  const itemNames = { inFile: row.name ?? "", inMarket: item.name };
  const { inFile, inMarket } = names && !meansVariant ? names : itemNames;
  return finding.similarTitle`${{ now: inFile }} may be ${{ before: inMarket }} with a corrected title, so its units may count twice. ${sameOrNewAdvice}`.at(
    row.line,
  );
}

const twoItemsQuestion = ({ row, item }: SimilarPair, otherItem: ItemRow): Finding =>
  finding.similarTitle`${{ name: row.name ?? "" }} may be ${{ item: item.name }} or ${{ otherItem: otherItem.name }} with a corrected title. If it is one of them, use the market's spelling. If it is new, say ${similarRemedy("new")}.`.at(
    row.line,
  );

const similarTitleWarning = ({ row, item }: SimilarPair): Finding =>
  finding.possibleDuplicate`${{ name: row.name ?? "" }} is added beside ${{ item: item.name }}, which is very similar. If both are the same goods, units may count twice or escape their sale. Use the market's spelling, or rename the item first. If the import is done, retire one of them.`.at(
    row.line,
  );
