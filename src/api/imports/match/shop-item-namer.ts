/**
 * Chooses the names of the items and products that a shop platform's export adds to the market. A shop allows several
 * items named `Mug`, but a market does not. So a name that is taken gets a *code* in brackets. An item gets the first
 * of these names that is free:
 *
 * 1. Its *plain name*: `Mug`.
 * 2. Its *fallback name*, whose code is normally the sku: `Mug (SKU-7)`.
 * 3. Its *name with id*, whose code is the shop's id for the item or its product: `Mug (mug-2)`.
 *
 * A *variant*, such as `Mug - Large`, also needs a name for its product: `Mug`, or else `Mug (mug-2)`.
 *
 * A `ShopItemSearch` has one `row`, its `identity` in the shop, and the market's items that the row may refer to
 * (`candidates`). An item's *source* is the stored form of that identity. Its `handle` stands for the shop's product.
 */
import type { ItemSource } from "../../../features/imports/sources.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { finding } from "../findings/finding.ts";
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

export class ShopItemNamer {
  /** An edit for each existing variant whose product the file renames, keyed by item id. */
  readonly renamedVariants = new Map<number, ProductRenaming>();
  /** The names of the items that this file adds, normalized by `nameKey`. */
  readonly #addedNames = new Set<string>();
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
    // If the handle has not changed, this item has that source already. No two items may have the same source either.
    const storesSource = source !== undefined && candidates.withSource(source) === undefined;
    const renamingRow = { line: row.line, product };
    this.renamedVariants.set(item.id, { row: renamingRow, item, ...(storesSource && { source }) });
  }

  /** Returns the name of the item that the row adds. `product` is the result of `nameProduct`, for a variant. */
  nameNewItem(search: ShopItemSearch, product: string | undefined): string {
    const { file, row, identity } = search;
    const name = this.#chooseItemName(search, product);
    // Reading the file has already put a code into `row.name`, with a warning, if an earlier row has the same name.
    if (name !== identity.plainNames.name && name !== row.name)
      file.rowWarnings.add(
        row.line,
        finding.adjustedValue`Another item has this name, so a code is added to it.`,
      );
    this.#addedNames.add(nameKey(name));
    return name;
  }

  #chooseItemName(search: ShopItemSearch, product: string | undefined): string {
    const { row, identity, candidates } = search;
    const isFree = (name: string): boolean =>
      !candidates.withName(name) && !this.#addedNames.has(nameKey(name));
    const { plainNames, namesWithId } = identity;
    if (mayHavePlainName(search, product) && isFree(plainNames.name)) return plainNames.name;
    if (row.fallbackNames && isFree(row.fallbackNames.name)) return row.fallbackNames.name;
    return namesWithId.name;
  }
}

/** Whether a new item may have its plain name, if that name is free. `product` is the name chosen for its product. */
function mayHavePlainName(
  { row, identity: { plainNames } }: ShopItemSearch,
  product: string | undefined,
): boolean {
  // A market refuses a name that has only digits.
  if (/^\d+$/.test(plainNames.name)) return false;
  // A variant may be named after its product. If the product is `Mug (mug-2)`, the variant must be
  // `Mug (mug-2) - Large`, even if `Mug - Large` is free. The fallback names of such a variant include the product's.
  const isNamedAfterProduct = Boolean(product && row.fallbackNames?.product);
  if (isNamedAfterProduct) return product === plainNames.product;
  // An earlier row of the file may have claimed the plain name. `row.name` then differs from it.
  return isSameName(row.name, plainNames.name);
}
