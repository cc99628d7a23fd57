/** The sources of all rows of a shop's file. What a row means may depend on rows that come after it. */
import type { ItemSource } from "../../features/imports/sources.ts";
import { formatHash, hash128 } from "../../lib/hash128.ts";
import { nameKey } from "./columns/exported-item.ts";
import type { ShopSource } from "./shops/shop-format.ts";

/** Markets store these digests, so they must never change. */
const digest = (texts: readonly string[]): string =>
  texts.length === 0 ? "" : formatHash(hash128(Buffer.from(JSON.stringify(texts.map(nameKey)))));

export const storedSource = ({ system, product, options = [] }: ShopSource): ItemSource => ({
  system,
  handle: digest([system, ...product]),
  variant: digest(options),
});

export const sourceKey = ({ handle, variant }: ItemSource): string => handle + variant;

export class FileSources {
  readonly #keys = new Set<string>();
  /** `null`: several sources have the sku. */
  readonly #skus = new Map<string, string | null>();

  add(source: ShopSource, sku: string | undefined): void {
    const key = sourceKey(storedSource(source));
    this.#keys.add(key);
    if (sku) this.#skus.set(sku, this.#skus.has(sku) && this.#skus.get(sku) !== key ? null : key);
  }

  has(source: ItemSource): boolean {
    return this.#keys.has(sourceKey(source));
  }

  isRepeated(sku: string): boolean {
    return this.#skus.get(sku) === null;
  }
}
