/** Tells whether any row of a shop's export has a given source, and whether several of its items have one sku. */
import type { ItemSource } from "../../features/imports/sources.ts";
import type { ShopKeys } from "./columns/row-identity.ts";

export const sourceKey = ({ handle, variant }: ItemSource): string => handle + variant;

export class FileSources {
  readonly #keys = new Set<string>();
  /** `null` for a sku that several items have. */
  readonly #keyBySku = new Map<string, string | null>();

  add(keys: ShopKeys | undefined, sku: string | undefined): void {
    if (keys === undefined) return;
    const key = sourceKey(keys.source);
    for (const one of [key, ...keys.alternativeSources.map(sourceKey)]) this.#keys.add(one);
    if (sku) this.#keyBySku.set(sku, this.#keyBySku.has(sku) && this.#keyBySku.get(sku) !== key ? null : key);
  }

  has(source: ItemSource): boolean {
    return this.#keys.has(sourceKey(source));
  }

  isSkuShared(sku: string): boolean {
    return this.#keyBySku.get(sku) === null;
  }
}
