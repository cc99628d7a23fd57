/**
 * Chooses the market's name for each product in a shop platform's export. A *product*, such as `Mug`, groups items that
 * are its *variants*, such as `Mug - Large`. A shop allows two products named `Mug`, but a market does not. So a
 * product gets either its *plain name*, `Mug`, or its *name with id*, `Mug (mug-2)`.
 *
 * A `ShopItemSearch` has one `row`, its `identity` in the shop, and the market's items that the row may refer to
 * (`candidates`). An item's *source* is the stored form of that identity. Its `handle` stands for the shop's product.
 */

import type { ItemSource } from "../../../features/imports/sources.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { movedToProductOf } from "./candidate-items.ts";
import { isSameName, productNameOf } from "./item-likeness.ts";
import type { ShopItemSearch } from "./shop-item-search.ts";

/** An edit that moves an existing variant to its product's new name. */
export interface ProductRenaming {
  /** An artificial row that has only a line number and the product's new name. */
  readonly row: ItemFileRow;
  readonly item: ItemRow;
  /** The variant's new source, if one has to be stored. */
  readonly source?: ItemSource;
}

export class ShopProductNamer {
  /** An edit for each existing variant whose product the file renames, keyed by item id. */
  readonly renamedVariants = new Map<number, ProductRenaming>();
  /** The name chosen for each product, keyed by its source's handle. */
  readonly #productsByHandle = new Map<string, string>();
  /** The names in `#productsByHandle`, normalized by `nameKey`. */
  readonly #takenProducts = new Set<string>();

  /**
   * Returns the name of the row's product. The name is chosen once, for all rows of the product. `listVariants` returns
   * the product's variants in the market. If their product has another name there, they are added to `renamedVariants`.
   */
  nameProduct(search: ShopItemSearch, listVariants: () => readonly ItemRow[]): string {
    const { handle } = search.identity.source;
    const chosenEarlier = this.#productsByHandle.get(handle);
    if (chosenEarlier !== undefined) return chosenEarlier;
    const variants = listVariants();
    const currentName = variants.map(productNameOf).find((name) => name !== undefined);
    const product = this.#chooseProductName(search, variants, currentName);
    this.#productsByHandle.set(handle, product);
    this.#takenProducts.add(nameKey(product));
    if (currentName !== undefined && !isSameName(currentName, product)) {
      for (const variant of variants)
        if (productNameOf(variant) === currentName) this.#moveVariant(search, variant, product);
    }
    return product;
  }

  /**
   * Chooses between `Mug` and `Mug (mug-2)`. Two products of one shop platform must not share a name, because their
   * items would then share terms such as purchase limits. `currentName` is the product's name in the market, if any.
   */
  #chooseProductName(
    { identity, candidates }: ShopItemSearch,
    ownVariants: readonly ItemRow[],
    currentName: string | undefined,
  ): string {
    const plainName = identity.plainNames.product ?? "";
    const nameWithId = identity.namesWithId.product ?? "";
    // If an earlier import has named the product `Mug (mug-2)`, the product keeps that name even if `Mug` is free now.
    if (candidates.variantsOf(nameWithId).length > 0) return nameWithId;
    if (this.#takenProducts.has(nameKey(plainName))) return nameWithId;
    if (isSameName(currentName, plainName)) return plainName;
    const variantsUnderPlainName = candidates.variantsOf(plainName);
    const isTakenByOtherShopProduct = variantsUnderPlainName.some(
      (item) => !ownVariants.includes(item) && candidates.sourceInShopOf(item, identity) !== undefined,
    );
    return isTakenByOtherShopProduct ? nameWithId : plainName;
  }

  /** Records the edit that moves an existing variant to the product's new name. */
  #moveVariant({ row, identity, candidates }: ShopItemSearch, item: ItemRow, product: string): void {
    // Renaming a product in the shop may change its handle, and the next import will search under the new handle.
    const oldSource = candidates.sourceInShopOf(item, identity);
    const source = oldSource && movedToProductOf(oldSource, identity.source);
    // The source is stored only if no item has it yet. If the handle has not changed, this very item has it.
    const storesSource = source !== undefined && candidates.withSource(source) === undefined;
    const renamingRow = { line: row.line, product };
    this.renamedVariants.set(item.id, { row: renamingRow, item, ...(storesSource && { source }) });
  }
}
