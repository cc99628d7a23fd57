/**
 * Notices an item that an imported file may have renamed completely, such as `Tumbler` to `Beaker`. It pairs a *new
 * row* (one that matched no item) with an *omitted item* (one that no row matched) if both have the same description
 * and price. A description that is used several times, such as "Made by hand", proves nothing and gives no pair.
 */

import type { ItemRow } from "../../../market/tables/rows.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { hasOtherSku, productNameOf, type SimilarPair } from "./item-likeness.ts";

/** The market stores an item's description in the field `title`. */
const descriptionKeyOf = ({ title = "" }: ItemRow): string => nameKey(title);

/** Record all rows first, and then each omitted item. The result of `pairsOf` is final after the last item. */
export class DescriptionPairs {
  readonly #newRowsByDescription = new Map<string, ItemFileRow | "too common">();
  readonly #descriptionsOfOmittedItems = new Set<string>();
  readonly #degree: "likely" | "possible";

  /**
   * New items often reuse a description, so a pair is normally only "possible". But if a shop exports its products
   * without ids, the description is the only sign of a renaming, and the pair counts as "likely".
   */
  constructor(isShopExportWithoutIds: boolean) {
    this.#degree = isShopExportWithoutIds ? "likely" : "possible";
  }

  recordNewRow(row: ItemFileRow): void {
    if (!row.description) return;
    const key = nameKey(row.description);
    this.#newRowsByDescription.set(key, this.#newRowsByDescription.has(key) ? "too common" : row);
  }

  /**
   * A likely pair may stop the import. So for such pairs, even a use in a matched row makes a description too common.
   */
  recordMatchedRow({ description }: ItemFileRow): void {
    if (description && this.#degree === "likely")
      this.#newRowsByDescription.set(nameKey(description), "too common");
  }

  recordOmittedItem(item: ItemRow): void {
    const key = descriptionKeyOf(item);
    if (!this.#newRowsByDescription.has(key)) return;
    if (this.#descriptionsOfOmittedItems.has(key)) this.#newRowsByDescription.set(key, "too common");
    this.#descriptionsOfOmittedItems.add(key);
  }

  pairsOf(item: ItemRow): readonly SimilarPair[] {
    const row = item.title ? this.#newRowsByDescription.get(descriptionKeyOf(item)) : undefined;
    if (row === undefined || row === "too common") return [];
    // All variants of a product share its description.
    const isEitherAVariant = Boolean(row.product || productNameOf(item));
    if (isEitherAVariant || hasOtherSku(item, row) || row.priceMinor !== item.priceMinor) return [];
    return [{ row, item, degree: this.#degree, names: { inFile: row.name ?? "", inMarket: item.name } }];
  }
}
