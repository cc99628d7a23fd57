/**
 * Decides which row of a shop platform's export gets an existing item, if only the item's name speaks for the match.
 * A shop may have several products called `Mug`, with keys such as `mug` and `mug-2`. Say that the market has one `Mug`
 * at the price 5, entered by hand:
 *
 *     the file has                     result
 *     `mug` at any price               The row gets the item.
 *     `mug` at 9, and `mug-2` at 5     `mug-2` gets the item, because it alone has the item's price.
 *     `mug` at 9, and `mug-2` at 7     The user is asked.
 *     only `mug-2`, at 7               The user is asked, because the item may be a `mug` that the file leaves out.
 */

import { finding } from "../findings/finding.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { ShopExportIdentity } from "../interpret/columns/row-identity.ts";
import { findByName, type SearchOutcome, type ShopItemSearch } from "./shop-item-search.ts";

/** If more rows than this share an item's name, the import asks the user instead of comparing their prices. */
const comparedRowsMax = 100;

/** Call `add` for all rows before the first call of `findItem`. */
export class SameNameRows {
  readonly #rowsByItemId = new Map<number, ItemFileRow[]>();
  readonly #namesMatchedElsewhere = new Set<string>();

  /** Records the row and returns true if an existing item has the row's name. */
  add(search: ShopItemSearch): boolean {
    const item = findByName(search, search.identity.plainNames.name);
    if (item === undefined) return false;
    const rows = this.#rowsByItemId.get(item.id) ?? [];
    rows.push(search.row);
    this.#rowsByItemId.set(item.id, rows);
    return true;
  }

  /** All recorded rows. */
  rows(): readonly ItemFileRow[] {
    return [...this.#rowsByItemId.values()].flat();
  }

  /** Records that a row with this name has matched an item with another name, as `Mug` may match `Old mug` by sku. */
  recordMatchElsewhere(name: string): void {
    this.#namesMatchedElsewhere.add(nameKey(name));
  }

  /** Returns the item with the row's name, `undefined` if there is none or another row gets it, or a question. */
  findItem(search: ShopItemSearch): SearchOutcome {
    const { row, identity } = search;
    const { plainNames, namesWithId } = identity;
    const item = findByName(search, plainNames.name);
    if (item === undefined) return undefined;
    const rows = this.#rowsByItemId.get(item.id) ?? [row];
    // The key `mug-2` shows that the shop has a first `Mug` too. If the file has that one, and it has matched another
    // item, then it cannot be the market's `Mug`.
    const mayOmitFirstProduct =
      hasKeyOfSecondProduct(identity) && !this.#namesMatchedElsewhere.has(nameKey(plainNames.name));
    if (rows.length === 1 && !mayOmitFirstProduct) return item;
    const rowsWithItemPrice =
      rows.length > comparedRowsMax ? [] : rows.filter(({ priceMinor }) => priceMinor === item.priceMinor);
    if (rowsWithItemPrice.length === 1) return rowsWithItemPrice[0]?.line === row.line ? item : undefined;
    return finding.ambiguousItem`The row may be about ${{ item: item.name }}, or about another product with that title. If it is about that item, give both the same sku, or rename the item to ${{ name: namesWithId.name }}. If no row is, give the item any other name.`;
  }
}

/**
 * Whether the product's key has a suffix that a shop gives to its second product of one name: `mug-2` or `mug-copy` for
 * `Mug`, but not `mug-2` for `Mug 2`. In a shop that knows its items by id, the key says nothing about the name.
 */
function hasKeyOfSecondProduct({ knownBy, productKey, plainNames }: ShopExportIdentity): boolean {
  if (knownBy === "id") return false;
  const suffix = /-(\d{1,2}|copy)$/.exec(productKey)?.[1];
  return suffix !== undefined && !nameKey(plainNames.product ?? plainNames.name).includes(suffix);
}
