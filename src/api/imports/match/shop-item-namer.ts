/**
 * Chooses the names of the items that a shop platform's export adds to the market. A shop allows several items named
 * `Mug`, but a market does not. So a name that is taken gets a *code* in brackets. An item gets the first of these
 * names that is free:
 *
 *                        a plain item    a variant of the product `Mug`
 *     1. plain name      Mug             Mug - Large
 *     2. fallback name   Mug (SKU-7)     Mug (mug-2) - Large
 *     3. name with id    Mug (mug-2)     Mug (mug-2) - Large
 *
 * `mug-2` is the shop's id for the product. Reading the file has already made a provisional choice, without looking at
 * the market: `row.name` is the plain name, unless an earlier row has the same one.
 */

import { finding } from "../findings/finding.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import { isSameName } from "./item-likeness.ts";
import type { ShopItemSearch } from "./shop-item-search.ts";

export class ShopItemNamer {
  /** The names of the items that this file adds, normalized by `nameKey`. */
  readonly #addedNames = new Set<string>();

  /** Returns the name of the item that the row adds. `product` is the name that its product has been given, if any. */
  nameNewItem(search: ShopItemSearch, product: string | undefined): string {
    const { file, row, identity } = search;
    const name = this.#chooseItemName(search, product);
    // If the provisional name had this code already, the user has been warned then.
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

/** Whether a new item may have its plain name, if that name is free. */
function mayHavePlainName(
  { row, identity: { plainNames } }: ShopItemSearch,
  product: string | undefined,
): boolean {
  // A market refuses a name that has only digits.
  if (/^\d+$/.test(plainNames.name)) return false;
  // The last column of the table: if the product is `Mug (mug-2)`, its variant is `Mug (mug-2) - Large`, even if
  // `Mug - Large` is free.
  if (product && row.isNamedAfterProduct) return product === plainNames.product;
  // The plain name is reserved for the file's first row that has it, even if that row gets its turn only later.
  const isFirstRowWithName = isSameName(row.name, plainNames.name);
  return isFirstRowWithName;
}
