/**
 * The *candidates* for a batch of imported rows: the existing items that the rows may refer to, indexed by everything
 * that can identify an item.
 *
 * An item's *source* is what the market has stored about the row that added or updated it: the exporting `system`, such
 * as Shopify, a digest for the product (`handle`), and a digest for the item within that product (`variant`).
 * That *item digest* hashes the item's id in the shop, or else its options.
 */

import type { ItemSource } from "../../../features/imports/sources.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { foldName } from "../../../market/values/names.ts";
import { comparableText, nameKey } from "../interpret/columns/exported-item.ts";
import type { ShopKeys } from "../interpret/columns/row-identity.ts";
import { sourceKey } from "../interpret/file-sources.ts";
import { genericTableSystem } from "../interpret/table-variant.ts";
import { productNameOf } from "./item-likeness.ts";

export const isSameProduct = (a: ItemSource, b: ItemSource): boolean => a.handle === b.handle;

/** Whether two sources have the same item digest, whatever their products are. */
export const hasSameItemDigest = (a: ItemSource, b: ItemSource): boolean => a.variant === b.variant;

/** Returns the source that an item has if it belongs to the same product as `other`. */
export const movedToProductOf = (source: ItemSource, other: ItemSource): ItemSource => ({
  ...source,
  handle: other.handle,
});

export class CandidateItems {
  readonly #sourcesByItemId: ReadonlyMap<number, ItemSource | undefined>;
  readonly #byId = new Map<number, ItemRow>();
  readonly #byName = new Map<string, ItemRow>();
  readonly #bySku = new Map<string, ItemRow>();
  readonly #bySource = new Map<string, ItemRow>();
  readonly #byProductDigest: ReadonlyMap<string | undefined, readonly ItemRow[]>;
  readonly #byItemDigest: ReadonlyMap<string | undefined, readonly ItemRow[]>;
  /** The items without a product are under "". */
  readonly #byProductName: ReadonlyMap<string, readonly ItemRow[]>;

  constructor(
    items: readonly ItemRow[],
    sourcesByItemId: ReadonlyMap<number, ItemSource | undefined> = new Map(),
  ) {
    this.#sourcesByItemId = sourcesByItemId;
    for (const item of items) {
      const source = this.sourceOf(item);
      this.#byId.set(item.id, item);
      this.#byName.set(foldName(item.name), item);
      if (item.sku !== undefined) this.#bySku.set(item.sku, item);
      if (source !== undefined) this.#bySource.set(sourceKey(source), item);
    }
    this.#byProductDigest = Map.groupBy(items, (item) => this.sourceOf(item)?.handle);
    this.#byItemDigest = Map.groupBy(items, (item) => this.sourceOf(item)?.variant);
    this.#byProductName = Map.groupBy(items, (item) => nameKey(productNameOf(item) ?? ""));
  }

  withId(id: number): ItemRow | undefined {
    return this.#byId.get(id);
  }

  /** Finds an item by name, with the market's matching rules. The name is tried as written, and then normalized. */
  withName(name: string): ItemRow | undefined {
    return this.#byName.get(foldName(name)) ?? this.#byName.get(foldName(comparableText(name)));
  }

  withSku(sku: string): ItemRow | undefined {
    return this.#bySku.get(sku);
  }

  withSource(source: ItemSource): ItemRow | undefined {
    return this.#bySource.get(sourceKey(source));
  }

  /** Returns the items whose source has this item digest. */
  withItemDigest(digest: string): readonly ItemRow[] {
    return this.#byItemDigest.get(digest) ?? [];
  }

  /** Returns the items whose source has the same product as this source. */
  withHandleOf(source: ItemSource): readonly ItemRow[] {
    return this.#byProductDigest.get(source.handle) ?? [];
  }

  /** Returns those variants of the market's product with this name that were fetched. The product may have more. */
  variantsOf(product: string): readonly ItemRow[] {
    return this.#byProductName.get(nameKey(product)) ?? [];
  }

  /** The greatest number of variants that were fetched for one product. */
  largestProductSize(): number {
    let size = 0;
    for (const [product, variants] of this.#byProductName)
      if (product !== "") size = Math.max(size, variants.length);
    return size;
  }

  sourceOf(item: ItemRow): ItemSource | undefined {
    return this.#sourcesByItemId.get(item.id);
  }

  /** Returns the item's source, but only if the item was imported from the same shop platform as the row. */
  sourceInShopOf(item: ItemRow, row: ShopKeys): ItemSource | undefined {
    const source = this.sourceOf(item);
    return source?.system === row.source.system ? source : undefined;
  }

  /** Returns the shop platform, such as Shopify, from whose export the item was imported, if any. */
  shopOf(item: ItemRow): string | undefined {
    const system = this.sourceOf(item)?.system;
    return system === genericTableSystem ? undefined : system;
  }
}
