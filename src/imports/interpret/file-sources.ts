/**
 * Collects the *sources* of all rows in a shop platform's export. A source says which of the platform's items a row is:
 * it has the platform's name (`system`), a digest for the product (`handle`), and one for the item (`variant`). The
 * market stores it with the imported item. The collection tells whether any row of the file stands for a given item of
 * the market, and whether several of the file's items have the same sku.
 */
import type { ItemSource } from "../../features/imports/sources.ts";
import type { FieldTexts } from "./columns/item-fields.ts";
import type { ShopKeys } from "./columns/row-identity.ts";
import { findShopKeys, type Platform } from "./item-source.ts";
import type { ShopFormat, ShopItem } from "./shops/shop-format.ts";
import { genericTableSystem } from "./table-variant.ts";

export const sourceKey = ({ handle, variant }: ItemSource): string => handle + variant;

export class FileSources {
  readonly #platform: Platform;
  readonly #sourceKeys = new Set<string>();
  /** The value is `null` if several items share the sku. */
  readonly #sourceKeyBySku = new Map<string, string | null>();

  constructor(format: ShopFormat) {
    // A platform's formats, such as `shopify-products` and `shopify-inventory`, share their sources.
    const system = format.name.replace(/-.*/, "");
    this.#platform = {
      system,
      generatesIds: format.hasGloballyUniqueIds === true,
      hasNoIds: format.hasNoIds === true,
    };
  }

  /**
   * Returns the item's source, and the alternative sources that an earlier import may have stored for the same item.
   * For example, a spreadsheet may have turned the id `10` into `10.0`, and the two ids give different digests.
   * Returns `undefined` if no platform exported the file, or if the item is identified only by its sku or name.
   */
  identify(item: ShopItem, cells: FieldTexts): ShopKeys | undefined {
    if (this.#platform.system === genericTableSystem) return undefined;
    return findShopKeys(this.#platform, item, cells);
  }

  add(item: ShopItem, cells: FieldTexts): void {
    const sources = this.identify(item, cells);
    if (sources === undefined) return;
    const key = sourceKey(sources.source);
    this.#sourceKeys.add(key);
    for (const alternative of sources.alternativeSources) this.#sourceKeys.add(sourceKey(alternative));
    const { sku } = cells;
    if (!sku) return;
    const isShared = this.#sourceKeyBySku.has(sku) && this.#sourceKeyBySku.get(sku) !== key;
    this.#sourceKeyBySku.set(sku, isShared ? null : key);
  }

  has(source: ItemSource): boolean {
    return this.#sourceKeys.has(sourceKey(source));
  }

  isSkuShared(sku: string): boolean {
    return this.#sourceKeyBySku.get(sku) === null;
  }
}
