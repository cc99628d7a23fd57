/**
 * Notices a name whose spelling an imported file may have corrected. It pairs a *new row* (one that matched no item)
 * with an *omitted item* (one that no row matched) if their names are almost the same. A *variant*, such as
 * `Mug - Large`, has two names that are compared: its own, and that of its product `Mug`.
 *
 *   new row               omitted item          the row may mean
 *   Ceramic bowl          Cermaic bowl          that item
 *   Mug - Large           Mug - Lrage           exactly that variant
 *   Shirt - S, of Shirt   Shrit - M, of Shrit   some variant of that product
 */

import type { ItemRow } from "../../../market/tables/rows.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import {
  hasOtherSku,
  isSameName,
  productNameOf,
  productOrItemName,
  type SimilarPair,
} from "./item-likeness.ts";
import { buildSpellingIndex, differInModelMark, type FindSimilarName } from "./spelling-index.ts";

/** Record all rows first, and then each omitted item. The result of `pairsOf` is final after the last item. */
export class SpellingPairs {
  /** Keyed by the row's name, and also by its product's name. The first row with a name wins. */
  readonly #newRowsByName = new Map<string, ItemFileRow>();
  /** Searches the keys of `#newRowsByName` for a similar spelling. It is built for the first omitted item. */
  #findSimilarName: FindSimilarName | undefined;
  /** The normalized names of the matched rows' products. */
  readonly #productsInFile = new Set<string>();
  /** The normalized names of the products of the items seen so far. An item without a product counts with its name. */
  readonly #productsInMarket = new Set<string>();

  get nameCount(): number {
    return this.#newRowsByName.size;
  }

  recordNewRow(row: ItemFileRow): void {
    for (const name of [row.name, row.product])
      if (name && !this.#newRowsByName.has(name)) this.#newRowsByName.set(name, row);
  }

  recordMatchedRow(row: ItemFileRow, item: ItemRow): void {
    // A file's only row `Mug` has no `product`, even if it has a size. Its name then counts as the product's name.
    const product = row.product ?? row.optionColumnsIdentity?.nameWithoutOptions;
    if (product === undefined) return;
    this.#productsInFile.add(nameKey(product));
    this.#productsInMarket.add(nameKey(productOrItemName(item)));
  }

  recordOmittedItem(item: ItemRow): void {
    this.#productsInMarket.add(nameKey(productOrItemName(item)));
  }

  async pairsOf(item: ItemRow): Promise<readonly SimilarPair[]> {
    this.#findSimilarName ??= await buildSpellingIndex(this.#newRowsByName.keys());
    const findSimilarName = this.#findSimilarName;
    return [item.name, productNameOf(item)].flatMap((inMarket) => {
      const inFile = inMarket && findSimilarName(inMarket);
      const row = inFile && this.#newRowsByName.get(inFile);
      return row ? (this.#ratePair(row, item, { inFile, inMarket }) ?? []) : [];
    });
  }

  /** `names` are the two similar names. Each is the own name of the row or item, or else the name of its product. */
  #ratePair(row: ItemFileRow, item: ItemRow, names: Required<SimilarPair>["names"]): SimilarPair | undefined {
    const { inFile, inMarket } = names;
    const areBothOwnNames = inFile === row.name && inMarket === item.name;
    const areBothProductNames = inFile !== row.name && inMarket !== item.name;
    const pair = { row, item, names, meansVariant: areBothOwnNames && row.product !== undefined };
    // With another sku, the row is not this item. But it may still be a new variant of the item's product.
    if (hasOtherSku(item, row)) return areBothProductNames ? { ...pair, degree: "possible" } : undefined;
    const seemDistinct =
      this.#areSeparateProducts(row.product ?? inFile, productNameOf(item) ?? inMarket) ||
      differInModelMark(inMarket, inFile); // Such as `Lamp VII` and `Lamp VIII`.
    return { ...pair, degree: seemDistinct ? "possible" : "likely" };
  }

  /** Whether two spellings probably name two products, because the market has both spellings or the file has both. */
  #areSeparateProducts(inFile: string, inMarket: string): boolean {
    if (isSameName(inFile, inMarket)) return false;
    return this.#productsInMarket.has(nameKey(inFile)) || this.#productsInFile.has(nameKey(inMarket));
  }
}
