/**
 * Computes the *source* of an item in a shop platform's export. The market stores it with the item, so that a later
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
 * *Alternative sources* are the sources that an earlier import may have stored for the same item. The import searches
 * for them too, but does not store them.
 */

import { formatHash, hash128 } from "../../lib/hash128.ts";
import { stripIdDecimals } from "../cells/spoiled-codes.ts";
import { nameKey } from "./columns/exported-item.ts";
import type { FieldTexts } from "./columns/item-fields.ts";
import type { ShopKeys } from "./columns/row-identity.ts";
import { type ShopItem, splitIdentity } from "./shops/shop-format.ts";

export interface Platform {
  readonly system: string;
  /** Whether the platform generates a permanent id for every item, as Square does. */
  readonly generatesIds: boolean;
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
  const { productKey } = splitIdentity(item);
  const productName = item.variant?.product ?? cells.name ?? "";
  const hasGeneratedId = platform.generatesIds && item.id !== "";
  // A key says nothing new if it is missing, or only repeats the sku or the name.
  if (productKey === "") return undefined;
  if (!item.variant && item.id === cells.sku) return undefined;
  if (!hasGeneratedId && isCopyOfName(productKey, productName)) return undefined;

  const keys = keysByOptionsOrOwnId(platform, item, productName);
  // Two kinds of id stay the same when a product is renamed, even if its `handle` changes: tokens such as `X7K2Q`, and
  // numbers. A later import can then find the item by that *permanent id*.
  const isToken = hasGeneratedId && /\D/.test(item.id);
  if (isToken) return withToken(keys, item.id);
  const isNumbered = hasGeneratedId || (item.id !== "" && isNumericKey(platform.system, productKey));
  return isNumbered ? keysByNumber(keys, item.id) : keys;
}

/** Computes `handle` for all cases of the table above, and `variant` for the first two. */
function keysByOptionsOrOwnId({ system, hasNoIds }: Platform, item: ShopItem, productName: string): ShopKeys {
  // `ownId` is undefined if the shop gives the item no id of its own.
  const { productKey, ownId, optionValues } = splitIdentity(item);
  const isKeyNumber = isNumericKey(system, productKey);
  const handle = sourceDigest(isKeyNumber ? [system, productKey, productName] : [system, productKey]);
  // A product without variants may have `blue-mug` as its id. That only repeats its product key, and is not hashed
  // again.
  const onlyRepeatsKey = item.variant === undefined && !isKeyNumber;
  const shared = { productKey, alternativeSources: [] };
  if (ownId !== undefined && !onlyRepeatsKey)
    return { ...shared, knownBy: "id", source: { system, handle, variant: sourceDigest([ownId]) } };
  const variant = sourceDigest(optionValues.filter(isRealOptionValue));
  return { ...shared, knownBy: hasNoIds ? "name" : "options", source: { system, handle, variant } };
}

/**
 * The case "by number". The market can search only the stored `variant` digests for an id, so `variant` is replaced by
 * the digest of the whole id: "17, L", and not just L. The source with just L becomes an alternative.
 */
function keysByNumber(keys: ShopKeys, id: string): ShopKeys {
  const permanentId = { digest: sourceDigest([id]), isGloballyUnique: false };
  const source = { ...keys.source, variant: permanentId.digest };
  return { ...keys, permanentId, source, alternativeSources: [keys.source] };
}

/** Adds a token, which is unique across all shops of its platform. The source stays as it is. */
function withToken(keys: ShopKeys, token: string): ShopKeys {
  const { system } = keys.source;
  // An earlier file may have listed the item without a product. The token then served as the product key.
  const sourceWithoutProduct = { system, handle: sourceDigest([system, token]), variant: "" };
  const permanentId = { digest: sourceDigest([token]), isGloballyUnique: true };
  return { ...keys, permanentId, alternativeSources: [sourceWithoutProduct] };
}

/** `Blue Mug` is a copy of the name. Without a space or a capital, as in `mug`, it may be a real key. */
const isCopyOfName = (key: string, name: string): boolean => key === name && /[\s\p{Lu}]/u.test(key);

/** Matches `17`, and WooCommerce's `id:17`. Shopify's keys are URL names, even if they consist of digits. */
const isNumericKey = (system: string, key: string): boolean =>
  system !== "shopify" && /^(?:id:)?\d+$/.test(key);

/** Shopify writes `Default Title` as the option value of a product without options. */
const isRealOptionValue = (value: string): boolean => !/^default title$/i.test(value);
