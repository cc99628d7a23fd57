/**
 * Names the items and products of a shop platform's export. A shop allows several that are called `Mug`, but a market
 * does not. So each gets the first of these names that is free, where `mug-2` is the shop's id for the product:
 *
 *     an item        a product      its variant
 *     Mug            Mug            Mug - Large
 *     Mug (SKU-7)    Mug (mug-2)    Mug (mug-2) - Large
 *     Mug (mug-2)
 */

import type { ItemRow } from "../../market/tables/rows.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow, ShopExportIdentity } from "../interpret/columns/item-row.ts";
import type { CandidateItems } from "./candidate-items.ts";
import { isSameName, productNameOf, type RowMatch } from "./row-match.ts";

export interface ShopRow {
  readonly row: ItemFileRow;
  readonly identity: ShopExportIdentity;
  readonly items: CandidateItems;
}

export class ShopNames {
  /** By item id, an edit for each existing variant whose product the file renames. */
  readonly movedVariants = new Map<number, RowMatch>();
  readonly #productsByHandle = new Map<string, string>();
  readonly #takenProducts = new Set<string>();
  readonly #addedNames = new Set<string>();

  /** `product` is the result of `nameProduct`. */
  nameNewItem({ row, identity, items }: ShopRow, product: string | undefined): string {
    const { plainNames, namesWithId } = identity;
    // `row.name` is the plain name only in the file's first row that has it. A market refuses a name of only digits.
    const mayBePlain =
      product && row.isNamedAfterProduct
        ? product === plainNames.product
        : isSameName(row.name, plainNames.name);
    const plainName = mayBePlain && !/^\d+$/.test(plainNames.name) ? plainNames.name : undefined;
    const isFree = (one: string | undefined) =>
      one && !items.withName(one) && !this.#addedNames.has(nameKey(one));
    const name = [plainName, row.fallbackNames?.name].find(isFree) ?? namesWithId.name;
    this.#addedNames.add(nameKey(name));
    return name;
  }

  /** The name is chosen once for all rows of a product. `item` is the row's item, if it has one. */
  nameProduct(search: ShopRow, item: ItemRow | undefined, hasFormerSource: boolean): string {
    const { row, identity, items } = search;
    const { source, plainNames, namesWithId } = identity;
    const chosen = this.#productsByHandle.get(source.handle);
    if (chosen !== undefined) return chosen;
    // Renaming a product in the shop may change its handle. The market then has the variants under the former one.
    const former = item && hasFormerSource ? items.sourceOf(item, source.system) : undefined;
    const variants = [item ?? [], ...[source, former ?? []].flat().map(items.withHandleOf)].flat();
    const current = variants.map(productNameOf).find(Boolean);
    const [plainName = "", nameWithId = ""] = [plainNames.product, namesWithId.product];
    // Two products of a shop must not share a name, because their items would then share purchase limits.
    const isOfOtherProduct = (one: ItemRow) => !variants.includes(one) && items.sourceOf(one, source.system);
    const isTaken =
      this.#takenProducts.has(nameKey(plainName)) ||
      (!isSameName(current, plainName) && items.variantsOf(plainName).some(isOfOtherProduct));
    const product = isTaken || items.variantsOf(nameWithId).length > 0 ? nameWithId : plainName;
    this.#productsByHandle.set(source.handle, product);
    this.#takenProducts.add(nameKey(product));
    if (current === undefined || isSameName(current, product)) return product;
    for (const variant of variants.filter((one) => productNameOf(one) === current)) {
      const stored = items.sourceOf(variant, source.system);
      const moved = stored && { ...stored, handle: source.handle };
      const free = moved && !items.withSource(moved) ? moved : undefined;
      this.movedVariants.set(variant.id, { row: { line: row.line, product }, item: variant, source: free });
    }
    return product;
  }
}
