/**
 * Finds rows of an imported file that would add an item which the market may already have under another name.
 *
 * After matching, two groups are left over: *new rows*, which matched no item, and *omitted items*, which no row
 * matched. They are paired in three ways. `corrected-names.ts` then decides what to do about each pair.
 *
 *   new row         omitted item    what they share                          usual degree
 *   Mug - Large     Big mug         the product `Mug` and the size `Large`   certain
 *   Ceramic bowl    Cermaic bowl    almost the same spelling                 likely
 *   Beaker          Tumbler         the description and the price            possible
 *
 * This file pairs by product and options. `SpellingPairs` and `DescriptionPairs` implement the other two ways.
 */

import { setImmediate } from "node:timers/promises";
import { isRetired } from "../../../market/items/item-table.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import type { Pair } from "../cells/pair-list.ts";
import { stripIdDecimals } from "../cells/spoiled-codes.ts";
import { importLimits } from "../findings/limits.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import { type ItemFileRow, optionsLabel, variantName } from "../interpret/columns/item-row.ts";
import { DescriptionPairs } from "./description-pairs.ts";
import { hasOtherSku, isSameName, type SimilarPair } from "./item-likeness.ts";
import type { MarketLookup } from "./market-lookup.ts";
import { SpellingPairs } from "./spelling-pairs.ts";

interface FoundPairs {
  readonly pairs: readonly SimilarPair[];
  /** False if some rows or items were not compared, because there are too many. */
  readonly isComplete: boolean;
  /** Whether each new row and each compared item has a sku. */
  readonly allHaveSkus: boolean;
}

/** A key for a variant. It ignores the order of the options, and treats `42.0` and `42` as equal. */
const variantKey = (product: string, options: readonly Pair[] = []): string =>
  [product, ...options.map(({ name, value }) => nameKey(`${name}=${stripIdDecimals(value)}`)).sort()]
    .map(nameKey)
    .join("\n");

/** Pass each row of the file to `recordMatchedRow` or `recordNewRow`, and then call `findPairs` once. */
export class SimilarPairFinder {
  // Each way of pairing indexes the new rows. Each omitted item is then looked up in all three indexes.
  /** Keyed by `variantKey`. A row without a product is keyed by its name alone. */
  readonly #newRowsByVariant = new Map<string, ItemFileRow>();
  readonly #bySpelling = new SpellingPairs();
  readonly #byDescription: DescriptionPairs;
  #allNewRowsHaveSkus = true;
  /** Whether some new rows were not recorded, because the limit `comparedNamesMax` was reached. */
  #hasSkippedRows = false;

  /** `isShopExportWithoutIds` is true for the export of a shop platform that knows its products only by their names. */
  constructor(isShopExportWithoutIds: boolean) {
    this.#byDescription = new DescriptionPairs(isShopExportWithoutIds);
  }

  get hasNewRows(): boolean {
    return this.#bySpelling.nameCount > 0;
  }

  /** A matched row is never paired, but it can show that a description is common, or that a product is distinct. */
  recordMatchedRow(row: ItemFileRow, item: ItemRow): void {
    this.#byDescription.recordMatchedRow(row);
    this.#bySpelling.recordMatchedRow(row, item);
  }

  recordNewRow(row: ItemFileRow): void {
    const { name = "", sku, product, options } = row;
    if (sku === undefined) this.#allNewRowsHaveSkus = false;
    this.#hasSkippedRows = this.#bySpelling.nameCount >= importLimits.comparedNamesMax;
    if (this.#hasSkippedRows) return;
    this.#bySpelling.recordNewRow(row);
    this.#byDescription.recordNewRow(row);
    // A variant of `Mug` without options is left out, because it would get the same key as an ordinary row `Mug`.
    const isVariantWithoutOptions = Boolean(product) && !options?.length;
    if (!isVariantWithoutOptions) this.#newRowsByVariant.set(variantKey(product ?? name, options), row);
  }

  /** Pairs the new rows with the omitted items, which arrive in `pages`. Stops after about `itemsMax` items. */
  async findPairs(pages: AsyncIterable<readonly ItemRow[]>, itemsMax: number): Promise<FoundPairs> {
    const { candidates, isComplete, allHaveSkus } = await this.#selectCandidates(pages, itemsMax);
    const pairs: SimilarPair[] = [];
    for (const [i, item] of candidates.entries()) {
      if (i % importLimits.rowsPerBatch === 0) await setImmediate();
      pairs.push(...(await this.#pairsOf(item)));
    }
    return { pairs, isComplete, allHaveSkus };
  }

  /**
   * Reads the omitted items, and keeps only those that have a pair, because all items may not fit in memory. The pairs
   * themselves are not final yet: a later item may show that a description is too common, or that a product exists.
   */
  async #selectCandidates(pages: AsyncIterable<readonly ItemRow[]>, itemsMax: number) {
    const candidates: ItemRow[] = [];
    let allHaveSkus = this.#allNewRowsHaveSkus;
    let itemsRead = 0;
    let hasSkippedItems = false;
    for await (const page of pages) {
      hasSkippedItems = itemsRead >= itemsMax;
      if (hasSkippedItems) break;
      itemsRead += page.length;
      for (const item of page.filter((one) => !isRetired(one))) {
        if (item.sku === undefined) allHaveSkus = false;
        this.#bySpelling.recordOmittedItem(item);
        this.#byDescription.recordOmittedItem(item);
        if ((await this.#pairsOf(item)).length > 0) candidates.push(item);
      }
    }
    const hasUncomparedRows = this.#hasSkippedRows && itemsRead > 0;
    return { candidates, isComplete: !hasSkippedItems && !hasUncomparedRows, allHaveSkus };
  }

  async #pairsOf(item: ItemRow): Promise<readonly SimilarPair[]> {
    return [
      ...this.#pairByOptions(item),
      ...this.#byDescription.pairsOf(item),
      ...(await this.#bySpelling.pairsOf(item)),
    ];
  }

  /**
   * Pairs an existing variant with the new rows that name its product. For example, the variant `Mug - Large` is paired
   * with a new row of the product `Mug` that has the size `Large`, and with a new row `Mug` that has no options.
   */
  #pairByOptions(item: ItemRow): readonly SimilarPair[] {
    const product = item.links?.product;
    const keys = product ? [variantKey(product.name, product.options), variantKey(product.name)] : [];
    const rows = keys
      .flatMap((key) => this.#newRowsByVariant.get(key) ?? [])
      .filter((row) => !hasOtherSku(item, row));
    return rows.map((row) => {
      const degree = isKnownOnlyByProductAndOptions(row) ? "certain" : "possible";
      return { row, item, degree, meansVariant: true };
    });
  }
}

/**
 * Whether only the product and the options identify the row. This means that the row has no identity from a shop's
 * export, and that its name only repeats its product and options, as `Mug - Large` does.
 */
function isKnownOnlyByProductAndOptions(row: ItemFileRow): boolean {
  if (!row.product || row.shopExportIdentity) return false;
  return isSameName(row.name, variantName(row.product, optionsLabel(row.options ?? [])));
}

/** Yields the market's items that the file omits, page by page. */
export async function* readOmittedItems(
  isInFile: (id: number) => boolean,
  market: MarketLookup,
): AsyncIterable<readonly ItemRow[]> {
  for (let id = 1; ; ) {
    const ids: number[] = [];
    for (; ids.length < importLimits.rowsPerBatch; id++) if (!isInFile(id)) ids.push(id);
    const page = await market.items({ ids, names: [], skus: [] });
    if (page.length > 0) yield page;
    // Stop at a page with fewer items than requested. Item ids have no gaps, so it is the last page.
    if (page.length < ids.length) return;
  }
}
