/**
 * Computes the *source* of an item in an imported file. The market stores it with the item, so that a later
 * import finds the item again. A source has the platform's name (`system`) and two digests: `handle` stands for the
 * product, and `variant` for the item within that product.
 *
 *     case          the shop knows the item as            `handle` hashes      `variant` hashes
 *     by options    size L of the product `blue-mug`      system, blue-mug     L
 *     by own id     the variant V7 of the product P3      system, P3           V7
 *     by number     the product 17, which is named `Mug`  system, 17, Mug      17
 *     by number     size L of that product 17             system, 17, Mug      17, L
 *
 * `blue-mug`, `P3` and `17` are *product keys*. A key that is a number is hashed with the name, because two merchants
 * can both have a product 17.
 *
 * In a table that no platform exported, a variant's source depends only on its own row: its product, and its option
 * columns such as `Size`.
 *
 * *Alternative sources* are the sources that an earlier import may have stored for the same item. The import searches
 * for them too, but does not store them.
 */

import type { ItemSource } from "../../features/imports/sources.ts";
import { formatHash, hash128 } from "../../lib/hash128.ts";
import type { Pair } from "../cells/pair-list.ts";
import { stripIdDecimals } from "../cells/spoiled-codes.ts";
import { nameKey } from "./columns/exported-item.ts";
import type { FieldTexts } from "./columns/item-fields.ts";
import type { OptionColumnsIdentity, ShopKeys } from "./columns/item-row.ts";
import { fitOptions, possibleNames, toStoredName } from "./item-names.ts";
import type { ShopFormat, ShopItem } from "./shops/shop-format.ts";

/** Markets store these digests, so the algorithm must never change. */
const sourceDigest = (texts: readonly string[]): string =>
  texts.length === 0 ? "" : formatHash(hash128(Buffer.from(JSON.stringify(texts.map(nameKey)))));

/** Returns `undefined` if the file identifies the item only by its sku or name. */
export function findShopKeys(format: ShopFormat, item: ShopItem, cells: FieldTexts): ShopKeys | undefined {
  const asWritten = keysFromIds(format, item, cells);
  // A spreadsheet may have turned the id `10` into `10.0`.
  const id = stripIdDecimals(item.id);
  const variant = item.variant && { ...item.variant, productId: stripIdDecimals(item.variant.productId) };
  if (!asWritten || (id === item.id && variant?.productId === item.variant?.productId)) return asWritten;
  const repaired = keysFromIds(format, { id, ...(variant && { variant }) }, cells) ?? asWritten;
  // Bazaar 0.4 did not repair ids, and so imported the variants of the product `10.0` as independent items.
  const independent = keysFromIds(format, { id: item.id }, cells) ?? asWritten;
  const alternativeSources = [...repaired.alternativeSources, asWritten.source, independent.source];
  return { ...repaired, alternativeSources };
}

function keysFromIds(format: ShopFormat, { id, variant }: ShopItem, cells: FieldTexts): ShopKeys | undefined {
  // `shopify-products` and `shopify-inventory` share their sources.
  const system = format.name.replace(/-.*/, "");
  const [firstPart = "", ...otherParts] = id.split("\n");
  const [productKey, name] = [variant?.productId ?? firstPart, variant?.product ?? cells.name ?? ""];
  const isGenerated = format.ids === "generated" && id !== "";
  // `Blue Mug` only repeats the name. Without a space or a capital, as in `mug`, it may be a real key.
  const repeatsName = !isGenerated && productKey === name && /[\s\p{Lu}]/u.test(name);
  if (productKey === "" || repeatsName || (!variant && id === cells.sku)) return undefined;
  // WooCommerce writes `id:17`. Shopify's keys are URL names, even if they consist of digits.
  const isNumber = system !== "shopify" && /^(?:id:)?\d+$/.test(productKey);
  // An id of several lines was composed. That of a product without variants only repeats its key.
  const hasOwnId = /^.+$/.test(id) && (variant !== undefined || isNumber);
  const allValues = variant?.options.map(({ value }) => value) ?? otherParts;
  const values = allValues.filter((one) => !/^default title$/i.test(one));
  const handle = sourceDigest(isNumber ? [system, productKey, name] : [system, productKey]);
  const source = { system, handle, variant: sourceDigest(hasOwnId ? [id] : values) };
  const knownBy = hasOwnId ? "id" : format.ids === "none" ? "name" : "options";
  if (!isGenerated && !(isNumber && id !== ""))
    return { productKey, knownBy, source, alternativeSources: [] };
  // A token such as `X7K2Q` is unique across all shops of its platform.
  const permanentId = { digest: sourceDigest([id]), isGloballyUnique: isGenerated && /\D/.test(id) };
  const keys = { productKey, knownBy, permanentId } as const;
  // The market can search only `variant` for an id, so a number's digest replaces that of the options.
  if (!permanentId.isGloballyUnique)
    return { ...keys, source: { ...source, variant: permanentId.digest }, alternativeSources: [source] };
  // An earlier file may have listed the item without a product. The token was then the product key.
  const withoutProduct = { system, handle: sourceDigest([system, id]), variant: "" };
  return { ...keys, source, alternativeSources: [withoutProduct] };
}

export const sourceKey = ({ handle, variant }: ItemSource): string => handle + variant;

/** Tells whether any row of a shop's export has a given source, and whether several of its items have one sku. */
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

/** The `system` of an `ItemSource` from any other table. For a shop's export, it is the platform's name. */
export const genericTableSystem = "table";

/** Markets store these digests, so the algorithm must never change. */
export const optionDigests = (options: readonly Pair[]): readonly Pair[] =>
  options.map(({ name, value }) => ({
    name: sourceDigest([name]).slice(0, 4),
    value: sourceDigest([value]).slice(0, 8),
  }));

/** Returns the `optionDigests` that were stored with an item when it was imported. */
export const storedOptionDigests = ({ variant: joinedDigests }: ItemSource): readonly Pair[] =>
  Array.from(joinedDigests.matchAll(/(.{4})(.{8})/g), ([, name = "", value = ""]) => ({ name, value }));

/** `productKey`, such as `mug-2`, is no part of the source. It only makes a name unique, and may be empty. */
export function buildOptionColumnsIdentity(
  product: string,
  rowOptions: readonly Pair[],
  productKey: string,
): OptionColumnsIdentity {
  const name = toStoredName(product);
  const options = fitOptions(rowOptions);
  // Each option takes 12 characters, 4 for its name and 8 for its value. `storedOptionDigests` splits them again.
  const digests = optionDigests(options).map((option) => option.name + option.value);
  const handle = sourceDigest([genericTableSystem, name]);
  // `possibleNames` takes a shop's item and its cells, but needs only the product and the options of a variant.
  const shopItem = { id: "", variant: { productId: productKey || product, product, options } };
  const source = { system: genericTableSystem, handle, variant: digests.join("") };
  return { nameWithoutOptions: name, options, source, ...possibleNames(shopItem, {}) };
}
