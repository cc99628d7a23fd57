/**
 * Searches for the existing item that a row of a shop platform's export (such as Shopify's) describes.
 *
 * The market stores with each imported item its *source*: one digest for the shop's product, and an *item digest* of
 * the item's id or options. Normally a row has the source of its item. It does not in a first import, or after the
 * merchant has edited the item in the shop. The caller then tries the `findBy…` functions here, each of which follows
 * one other clue.
 *
 * A clue can mislead, so the found item's own source is checked too. Say that the row and the item `Mug` share a sku:
 *
 *     the source of `Mug`                     result
 *     none, or from another shop platform     The row matches `Mug`, because nothing contradicts the sku.
 *     the source of a row in this file        No match, because `Mug` belongs to that other row.
 *     from this platform, but of no row       The merchant has either edited `Mug`, or left it out of the file.
 *
 * In the last case, the answer depends on how the shop knows its items (`identity.knownBy`): by an "id" of their own,
 * by their product's key and their "options", or only by their "name". The messages use the shops' words: "title" for a
 * name, and "handle" for a product's key.
 */

import type { ItemSource } from "../../../features/imports/sources.ts";
import { isRetired } from "../../../market/items/item-table.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { isCorruptedCode } from "../cells/spoiled-codes.ts";
import { type Finding, finding } from "../findings/finding.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { ShopExportIdentity } from "../interpret/columns/row-identity.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import { type CandidateItems, hasSameItemDigest, isSameProduct } from "./candidate-items.ts";
import { hasOtherSku, isSameName, productNameOf } from "./item-likeness.ts";
import { isSimilarSpelling } from "./spelling-index.ts";

export interface ShopItemSearch {
  readonly file: ItemFile;
  readonly row: ItemFileRow;
  /** The row's source, and the names that its item may have: `plainNames` (`Mug`) or `namesWithId` (`Mug (mug-2)`). */
  readonly identity: ShopExportIdentity;
  /** The existing items that the row may refer to. */
  readonly candidates: CandidateItems;
  /** The items that other rows have matched, by their ids in the market. */
  readonly matchedIds: ReadonlySet<number>;
}

/** An item, `undefined` if there is none, or a question for the user. */
export type SearchOutcome = ItemRow | undefined | Finding;

/** Whether some row of the file has this source. */
export const hasRowFor = (file: ItemFile, source: ItemSource | undefined): boolean =>
  source !== undefined && file.sources?.has(source) === true;

/** Finds the item by a source that an older Bazaar, or an import of another file format, may have stored for it. */
export const findByOlderSource = ({ identity, candidates }: ShopItemSearch): ItemRow | undefined =>
  identity.alternativeSources.map((source) => candidates.withSource(source)).find(Boolean);

/** Finds the item by its id in the shop. Renaming a product may change its items' sources, but not their ids. */
export function findByPermanentId(search: ShopItemSearch): SearchOutcome {
  const { file, identity, candidates } = search;
  const { permanentId } = identity;
  if (permanentId === undefined) return undefined;
  const itemsWithoutRow = candidates.withItemDigest(permanentId.digest).filter((item) => {
    const stored = candidates.sourceInShopOf(item, identity);
    return stored !== undefined && !hasRowFor(file, stored);
  });
  return permanentId.isGloballyUnique ? itemsWithoutRow[0] : confirmBySkuOrName(search, itemsWithoutRow);
}

/** Picks the row's item among those with its id. Another shop may use that id too, so a second clue must agree. */
function confirmBySkuOrName(search: ShopItemSearch, itemsWithId: readonly ItemRow[]): SearchOutcome {
  const { row, identity, candidates } = search;
  const { plainNames } = identity;
  const possibleItems = itemsWithId.filter((item) => !hasOtherSku(item, row));
  // If any item in the market has the row's sku, the sku alone decides.
  if (row.sku !== undefined && candidates.withSku(row.sku))
    return possibleItems.find(({ sku }) => sku === row.sku);
  const similarItems = possibleItems.filter((item) => hasSameOrCorrectedName(search, item));
  if (similarItems.length === 1) return similarItems[0];
  // The name confirms either several items or none, so the user must decide. No question is asked if the name confirms
  // none and all possible items are retired.
  const item = similarItems[0] ?? possibleItems.find((one) => !isRetired(one));
  return (
    item &&
    finding.ambiguousItem`The row has the id of ${{ item: item.name }}, but another title. If it is about that item, give both the same sku, or rename the item to ${{ name: plainNames.name }} first. If it is from another shop, give both different skus.`
  );
}

/** Finds the item with the row's sku. Asks if that item seems to belong to another of the shop's products. */
export function findBySku(search: ShopItemSearch): SearchOutcome {
  const { file, row, identity, candidates } = search;
  const { sku } = row;
  if (sku === undefined || isCorruptedCode(sku) || file.sources?.isSkuShared(sku)) return undefined;
  const item = candidates.withSku(sku);
  if (item === undefined) return undefined;
  const stored = candidates.sourceInShopOf(item, identity);
  if (stored === undefined) return item;
  if (hasRowFor(file, stored)) return undefined;
  // A merchant may delete an item and enter it again. It then has its old sku under a new id.
  if (identity.knownBy === "id") return item;
  // Otherwise a second clue must agree: the product's key, the item's name or the product's name.
  const { plainNames, source } = identity;
  if (isSameProduct(stored, source)) return item;
  if (isSameName(item.name, plainNames.name) || isSameName(productNameOf(item), plainNames.product))
    return item;
  // If the name serves as the product's key, correcting a typo has changed both.
  if (identity.knownBy === "name" && hasSameOrCorrectedName(search, item)) return item;
  return finding.ambiguousItem`The sku ${{ sku }} belongs to ${{ item: item.name }}, which has another handle and another title. If the row is about that item, rename the item to ${{ name: plainNames.name }} first. Otherwise change or empty the row's sku.`;
}

/** Finds the item with this name, unless it is matched already or its source shows that it is another item. */
export function findByName(search: ShopItemSearch, name = ""): ItemRow | undefined {
  const { file, identity, candidates, matchedIds } = search;
  const item = candidates.withName(name);
  if (item === undefined || matchedIds.has(item.id)) return undefined;
  const stored = candidates.sourceInShopOf(item, identity);
  if (stored === undefined) return item;
  return !hasRowFor(file, stored) && mayBeSameGoods(stored, identity) ? item : undefined;
}

/** The item and the row have the same name, but different sources. Returns whether they may still be the same goods. */
function mayBeSameGoods(stored: ItemSource, { knownBy, source }: ShopExportIdentity): boolean {
  switch (knownBy) {
    case "id":
      // The item was entered again within its product, or has kept its id and moved to another product.
      return isSameProduct(stored, source) || hasSameItemDigest(stored, source);
    case "options":
      // Another key or other options mean another item. A shop may well have two products called `Mug`.
      return false;
    case "name": {
      // The name serves as the product's key. So a stored source with another key dates from before a renaming, which
      // the user has since made in the market too. With the same key, only the sku can differ, which means other goods.
      const wasRenamed = !isSameProduct(stored, source);
      return wasRenamed;
    }
  }
}

/**
 * Whether the row has the name of the item or of its product. A similarly spelt name counts too, unless the row has
 * another price than the item.
 */
function hasSameOrCorrectedName({ row, identity }: ShopItemSearch, item: ItemRow): boolean {
  const isSamePrice = (row.priceMinor ?? item.priceMinor) === item.priceMinor;
  const namesAgree = (inMarket: string | undefined, inFile: string): boolean =>
    inMarket !== undefined &&
    (isSameName(inMarket, inFile) || (isSamePrice && isSimilarSpelling(inMarket, inFile)));
  return [identity.plainNames, identity.namesWithId].some(
    // A row that is not a variant has no product name, so its own name is compared with the item's product.
    ({ name, product = name }) => namesAgree(item.name, name) || namesAgree(productNameOf(item), product),
  );
}
