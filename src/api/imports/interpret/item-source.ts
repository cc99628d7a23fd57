/**
 * Computes the *source* of an item in a shop platform's export. The market stores it with the item, so that a later
 * import finds the item again. A source has the platform's name (`system`) and two digests: `handle` stands for the
 * product, and `variant` for the item within that product.
 *
 *     the shop knows the item as            `handle` hashes      `variant` hashes
 *     size L of the product `blue-mug`      system, blue-mug     L
 *     the variant V7 of the product P3      system, P3           V7
 *     the product 17, which is named `Mug`  system, 17, Mug      17
 *     size L of that product 17             system, 17, Mug      17, L
 *
 * `blue-mug`, `P3` and `17` are *product keys*. A key that is a number is hashed with the name, because two merchants
 * can both have a product 17.
 *
 * *Alternative sources* are the sources that an earlier import may have stored for the same item. The import searches
 * for them too, but does not store them.
 */

import { formatHash, hash128 } from "../../../lib/hash128.ts";
import { stripIdDecimals } from "../cells/spoiled-codes.ts";
import { nameKey } from "./columns/exported-item.ts";
import type { FieldTexts } from "./columns/item-fields.ts";
import type { ShopKeys } from "./columns/row-identity.ts";
import { type ShopItem, splitIdentity } from "./shops/shop-format.ts";

export interface Platform {
  readonly system: string;
  /** Whether the platform generates item ids that are unique across all its shops, as Square does. */
  readonly hasGloballyUniqueIds: boolean;
  /** Whether the platform exports neither ids nor product keys, as Etsy does. */
  readonly hasNoIds: boolean;
}

/** Markets store these digests, so the algorithm must never change. */
export const sourceDigest = (texts: readonly string[]): string =>
  texts.length === 0 ? "" : formatHash(hash128(Buffer.from(JSON.stringify(texts.map(nameKey)))));

/**
 * Returns how the shop knows the `item` of one row, or `undefined` if the file identifies the item only by its sku or
 * name. `cells` are the row's cells by item field.
 */
export function findShopKeys(platform: Platform, item: ShopItem, cells: FieldTexts): ShopKeys | undefined {
  const asWritten = keysFromIds(platform, item, cells);
  // A spreadsheet may have turned the id `10` into `10.0`. Stripping the decimals repairs such an id.
  const id = stripIdDecimals(item.id);
  const variant = item.variant && { ...item.variant, productId: stripIdDecimals(item.variant.productId) };
  const areIdsIntact = id === item.id && variant?.productId === item.variant?.productId;
  if (asWritten === undefined || areIdsIntact) return asWritten;
  const repaired = keysFromIds(platform, { id, ...(variant && { variant }) }, cells) ?? asWritten;
  // Bazaar 0.4 did not repair ids, and so imported the variants of the product `10.0` as independent items.
  const asIndependentItem = keysFromIds(platform, { id: item.id }, cells) ?? asWritten;
  const alternativeSources = [...repaired.alternativeSources, asWritten.source, asIndependentItem.source];
  return { ...repaired, alternativeSources };
}

function keysFromIds(platform: Platform, item: ShopItem, cells: FieldTexts): ShopKeys | undefined {
  const { system } = platform;
  // `item.id` is either the item's `ownId`, such as `V7`, or is composed of its product key and its option values.
  const { productKey, ownId, optionValues } = splitIdentity(item);
  const productName = item.variant?.product ?? cells.name ?? "";
  const hasGlobalId = platform.hasGloballyUniqueIds && item.id !== "";
  // A key says nothing new if it is missing, or only repeats the sku or the name.
  if (productKey === "") return undefined;
  if (!item.variant && item.id === cells.sku) return undefined;
  if (!hasGlobalId && isCopyOfName(productKey, productName)) return undefined;

  const isKeyNumber = isNumericKey(system, productKey);
  const handle = sourceDigest(isKeyNumber ? [system, productKey, productName] : [system, productKey]);
  // A product without variants may have `blue-mug` as its id. That is only its product key, which `handle` covers.
  const isKnownById = ownId !== undefined && (item.variant !== undefined || isKeyNumber);
  const variant = sourceDigest(isKnownById ? [ownId] : optionValues.filter(isRealOptionValue));
  const keys: ShopKeys = {
    knownBy: isKnownById ? "id" : platform.hasNoIds ? "name" : "options",
    productKey,
    source: { system, handle, variant },
    alternativeSources: [],
  };
  // Generated ids and numbers stay the same when a product is renamed, although its `handle` changes. A later import
  // can then find the item by its `permanentId`. An id of only digits never counts as globally unique.
  if (hasGlobalId && /\D/.test(item.id)) return withUniqueId(keys, item.id);
  return hasGlobalId || (isKeyNumber && item.id !== "") ? withNumberedId(keys, item.id) : keys;
}

function withUniqueId(keys: ShopKeys, id: string): ShopKeys {
  const { system } = keys.source;
  // An earlier file may have listed the item without a product. The id then served as the product key.
  const sourceWithoutProduct = { system, handle: sourceDigest([system, id]), variant: "" };
  const permanentId = { digest: sourceDigest([id]), isGloballyUnique: true };
  return { ...keys, permanentId, alternativeSources: [sourceWithoutProduct] };
}

/**
 * Handles the last two lines of the table above. The market can search only the stored `variant` digests for an id, so
 * `variant` must hash the whole id: the composed "17, L", and not just L. The source with just L becomes an
 * alternative.
 */
function withNumberedId(keys: ShopKeys, id: string): ShopKeys {
  const permanentId = { digest: sourceDigest([id]), isGloballyUnique: false };
  const source = { ...keys.source, variant: permanentId.digest };
  return { ...keys, permanentId, source, alternativeSources: [keys.source] };
}

/** `Blue Mug` is a copy of the name. Without a space or a capital, as in `mug`, it may be a real key. */
const isCopyOfName = (key: string, name: string): boolean => key === name && /[\s\p{Lu}]/u.test(key);

/** Matches `17`, and WooCommerce's `id:17`. Shopify's keys are URL names, even if they consist of digits. */
const isNumericKey = (system: string, key: string): boolean =>
  system !== "shopify" && /^(?:id:)?\d+$/.test(key);

/** Shopify writes `Default Title` as the option value of a product without options. */
const isRealOptionValue = (value: string): boolean => !/^default title$/i.test(value);
