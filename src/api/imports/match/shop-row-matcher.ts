/**
 * Decides which existing item each row of a shop platform's export, such as Shopify's, refers to.
 *
 * The market stores with each imported item its *source*: digests of the texts by which the shop knows the item.
 * Usually a row finds its item by that source. Other clues are needed for a first import, or after a change in the
 * shop.
 *
 * Example: the market has `Cup`, imported from this shop, and `Mug` at the price 5, entered by hand. The file has:
 *
 *     product key   name     price   result
 *     cup           Teacup   3       matches `Cup` by its source
 *     mug           Mug      9       adds an item, whose name gets a suffix because `Mug` is taken
 *     mug-2         Mug      5       matches `Mug` by its name and price
 *
 * The second row must not take `Mug` just because it comes before the third. So matching has two passes:
 * 1. `match` tries the *strong clues*: the source, the shop's id, the sku, and a name with an id, as in `Mug (mug-2)`.
 *    It *defers* a row whose result may depend on other rows.
 * 2. The caller passes the rows from `takeDeferred` to `match` again. Now the *plain name*, `Mug`, may decide.
 *
 * A *variant*, such as `Mug - Large`, is one item of a *product*. A *pool* is an item that holds the stock which all
 * variants of a product share.
 */

import type { ItemSource } from "../../../features/imports/sources.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { ShopExportIdentity } from "../interpret/columns/row-identity.ts";
import { sourceKey } from "../interpret/file-sources.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { CandidateItems } from "./candidate-items.ts";
import { isSameName, productNameOf } from "./item-likeness.ts";
import { SameNameRows } from "./same-name-rows.ts";
import { possibleDuplicateQuestion } from "./shop-duplicates.ts";
import { ShopItemNamer } from "./shop-item-namer.ts";
import {
  findByName,
  findByOlderSource,
  findByPermanentId,
  findBySku,
  type ShopItemSearch,
} from "./shop-item-search.ts";
import { type ProductRenaming, ShopProductNamer } from "./shop-product-namer.ts";

export interface ShopRowMatch {
  /** The row with its final name, sku and product. */
  readonly row: ItemFileRow;
  /** The existing item that the row refers to, or undefined if the row adds an item. */
  readonly item: ItemRow | undefined;
  /** The source to store with the item. Absent if the item's stored source stays as it is. */
  readonly source?: ItemSource;
}

/** Matches the rows of one file. */
export class ShopRowMatcher {
  readonly #file: ItemFile;
  readonly #productNamer = new ShopProductNamer();
  readonly #itemNamer = new ShopItemNamer();
  /** The line of the first row with each `sourceKey`. */
  readonly #linesBySource = new Map<string, number>();
  /** The ids of the items that rows have matched so far. */
  readonly #matchedIds = new Set<number>();
  /** The rows that are deferred because an existing item has their plain name. */
  readonly #sameNameRows = new SameNameRows();
  /** The rows that are deferred because their product or pool is not matched yet. */
  readonly #deferredVariants: ItemFileRow[] = [];
  /** The name of each pool whose row has been matched, by the digest of its product. */
  readonly #poolNames = new Map<string, string>();
  /** Becomes false in `takeDeferred`, so that no row is deferred twice. */
  #isFirstPass = true;

  constructor(file: ItemFile) {
    this.#file = file;
  }

  /** Matches a row to one of the `candidates`. If the match is ambiguous, returns a question for the user. */
  match(
    row: ItemFileRow,
    identity: ShopExportIdentity,
    candidates: CandidateItems,
  ): ShopRowMatch | Finding | "deferred" {
    const key = sourceKey(identity.source);
    // A deferred row comes here a second time, and then finds its own line.
    const first = this.#linesBySource.get(key) ?? row.line;
    if (first !== row.line)
      return finding.repeatedItem`Line ${{ first }} is about the same item. Merge them into one row, with all of the item's units.`;
    this.#linesBySource.set(key, first);

    const search = { file: this.#file, row, identity, candidates, matchedIds: this.#matchedIds };
    // Each search returns an item, a question for the user, or `undefined` to let the next search try.
    const bySource = candidates.withSource(identity.source);
    const byFormerSource = bySource ? undefined : (findByOlderSource(search) ?? findByPermanentId(search));
    const byStrongClue =
      bySource ?? byFormerSource ?? findBySku(search) ?? findByName(search, identity.namesWithId.name);
    if (this.#isFirstPass && this.#defer(search, byStrongClue !== undefined)) return "deferred";
    const outcome =
      byStrongClue ??
      this.#sameNameRows.findItem(search) ??
      // The item `Mug` may have been named `Mug - Regular` while its product had further variants.
      findByName(search, row.possibleFormerName) ??
      possibleDuplicateQuestion(search);
    if (outcome instanceof Finding) return outcome;
    return this.#completeMatch(search, outcome, byFormerSource !== undefined);
  }

  /** Returns the deferred rows. Call it after the file's last row, and pass each returned row to `match` again. */
  takeDeferred(): readonly ItemFileRow[] {
    this.#isFirstPass = false;
    const rows = [...this.#sameNameRows.rows(), ...this.#deferredVariants];
    // Pools come first, because a variant refers to its pool by the pool's final name.
    return [...rows.filter((row) => row.isPool), ...rows.filter((row) => !row.isPool)];
  }

  /** A product's new name applies to all of its variants. Returns the edits for the variants that the file omits. */
  editsOfOmittedVariants(): readonly ProductRenaming[] {
    return [...this.#productNamer.renamedVariants.values()].filter(
      ({ item }) => !this.#matchedIds.has(item.id),
    );
  }

  /** Keeps the row for the second pass if it must wait for other rows. Returns whether it must. */
  #defer(search: ShopItemSearch, hasStrongClue: boolean): boolean {
    const { row, identity } = search;
    if (!hasStrongClue && this.#sameNameRows.add(search)) return true;
    // The row is `Mug - Large`, and somebody has entered `Mug - Small` by hand. If a later row matches `Mug - Small`,
    // that row settles the name of the product, and this row must get the same name.
    const waitsForProduct = !hasStrongClue && hasVariantFromElsewhere(search);
    const waitsForPool = row.usesPool === true && !this.#poolNames.has(productDigestOf(identity));
    if (waitsForProduct || waitsForPool) this.#deferredVariants.push(row);
    return waitsForProduct || waitsForPool;
  }

  /**
   * Chooses the row's final names, and whether to store its source. `item` is undefined if the row adds an item.
   * `hasFormerSource` says that the item was found by an older form of the row's source, or by the shop's id.
   */
  #completeMatch(search: ShopItemSearch, item: ItemRow | undefined, hasFormerSource: boolean): ShopRowMatch {
    const { row, identity } = search;
    const listVariants = () => existingVariants(search, item, hasFormerSource);
    const product = row.product && this.#productNamer.nameProduct(search, listVariants);
    // An existing item keeps its name. A new item gets a free name, unless the row has no name at all.
    const name = item?.name ?? (row.name && this.#itemNamer.nameNewItem(search, product));
    const pool = row.usesPool && this.#poolNames.get(productDigestOf(identity));
    if (row.isPool && name) this.#poolNames.set(productDigestOf(identity), name);
    if (item !== undefined) this.#recordMatch(search, item);
    return {
      row: {
        ...withoutTakenSku(search, item),
        ...(name && { name }),
        ...(product && { product }),
        // Selling a variant takes one unit of its pool.
        ...(pool && { uses: [{ name: pool, value: "1" }] }),
      },
      item,
      ...(mustStoreSource(search, item, hasFormerSource) && { source: identity.source }),
    };
  }

  /** Remembers the match for later rows. Warns if the item has a name that no import would give to this row. */
  #recordMatch({ row, identity }: ShopItemSearch, { id, name }: ItemRow): void {
    const { plainNames, namesWithId } = identity;
    this.#matchedIds.add(id);
    if (row.name === undefined || isSameName(name, plainNames.name)) return;
    // This row has its item, so it does not compete with other rows for the item that has its plain name.
    this.#sameNameRows.recordMatchElsewhere(plainNames.name);
    const isNameWithSuffix = isSameName(name, namesWithId.name) || isSameName(name, row.fallbackNames?.name);
    if (!isNameWithSuffix)
      this.#file.rowWarnings.add(
        row.line,
        finding.uncertainMatch`The row matches an existing item that has a different name. That item is updated, but not renamed.`,
      );
  }
}

/** All rows of one product have the same `handle`, which is a digest of the shop's key for the product. */
const productDigestOf = ({ source }: ShopExportIdentity): string => source.handle;

/** Whether the market has a product of the row's name, with a variant that did not come from this shop. */
function hasVariantFromElsewhere({ identity, candidates }: ShopItemSearch): boolean {
  const { product } = identity.plainNames;
  return (
    product !== undefined &&
    candidates.variantsOf(product).some((item) => !candidates.sourceInShopOf(item, identity))
  );
}

/** Returns the existing items of the row's product, beginning with the row's own item. The list may repeat an item. */
function existingVariants(
  { identity, candidates }: ShopItemSearch,
  item: ItemRow | undefined,
  hasFormerSource: boolean,
): readonly ItemRow[] {
  const underCurrentKey = candidates.withHandleOf(identity.source);
  if (item === undefined) return underCurrentKey;
  // Renaming a product in the shop may change its key. The market then still has the variants under the former key.
  const formerSource = hasFormerSource ? candidates.sourceInShopOf(item, identity) : undefined;
  return [item, ...underCurrentKey, ...(formerSource ? candidates.withHandleOf(formerSource) : [])];
}

/** Whether the row's source must be stored with the item. */
function mustStoreSource(
  search: ShopItemSearch,
  item: ItemRow | undefined,
  hasFormerSource: boolean,
): boolean {
  const { row, identity, candidates } = search;
  if (item === undefined) return true;
  const isStoredAlready = candidates.withSource(identity.source) === item;
  if (isStoredAlready) return false;
  // An item stays linked to the first shop that it was imported from.
  const shop = candidates.shopOf(item);
  if (shop !== undefined && shop !== identity.source.system) return false;
  // If a file lists a variant but not the row of its product, the variant is read as a plain item. Its source then
  // lacks the product, and must not replace a stored source that has the product.
  const wouldLoseProduct = hasFormerSource && !row.product && Boolean(productNameOf(item));
  return !wouldLoseProduct;
}

/**
 * Returns the row without its sku, and warns, if the row would give its item a sku that another item already has. Shops
 * let items share a sku, but Bazaar does not. If the row's item has a sku already, the row is returned unchanged.
 */
function withoutTakenSku({ file, row, candidates }: ShopItemSearch, item: ItemRow | undefined): ItemFileRow {
  const { sku, ...others } = row;
  const itemHasSku = item?.sku !== undefined;
  if (sku === undefined || itemHasSku || !candidates.withSku(sku)) return row;
  file.rowWarnings.add(row.line, finding.adjustedValue`Another item has this sku, so this item gets none.`);
  return others;
}
