/** Checks whether an item can join a product, or use other items as components. */

import type { ComponentsRequest, ProductRequest } from "../../market/items/item-links.ts";
import { referenceText } from "../../market/items/item-reference.ts";
import { variantsOf } from "../../market/items/item-table.ts";
import { type Item, type Market, resolveItem } from "../../market/state/market.ts";
import { type OneOf, refusal } from "../../market/state/reply.ts";
import { outOfRange, unknownItem } from "../../market/stock/stock-refusals.ts";
import { itemName } from "../../market/values/field-codecs.ts";
import { requestLimits } from "../../market/values/request-limits.ts";

const describeByName = ({ name }: { readonly name: string }): string => name;

export const linkRefusals = [
  /** The refusal for a bundle within a bundle: the item `name` would be both a bundle and a component. */
  refusal("uses-nested", 54, { name: itemName }, describeByName),
  refusal("uses-repeated", 55, { name: itemName }, describeByName),
  unknownItem,
  outOfRange,
] as const;

type Refusal = OneOf<typeof linkRefusals>;

/**
 * Returns a refusal if the product already has the maximum number of variants. `item` is the item that wants to join,
 * or undefined for a new item. `others` is the number of further items that will join before it.
 */
export function checkRoomInProduct(
  market: Market,
  item: Item | undefined,
  { name }: ProductRequest,
  others = 0,
): Refusal | undefined {
  const variants = variantsOf(market, name);
  const hasRoom = variants.length + others < requestLimits.variantsPerProduct;
  return hasRoom || (item !== undefined && variants.includes(item))
    ? undefined
    : { reason: "out-of-range", what: "variants" };
}

/**
 * Checks the components of a bundle: each must exist, appear once, and not be a bundle itself. `item` is undefined for
 * a new item.
 */
export function checkComponents(
  market: Market,
  item: Item | undefined,
  uses: ComponentsRequest,
): Refusal | undefined {
  if (item !== undefined && uses.length > 0 && market.users.has(item.id))
    return { reason: "uses-nested", name: item.name };
  const used = new Set<Item>();
  for (const { item: reference } of uses) {
    const pool = resolveItem(market, reference);
    if (pool === undefined) return { reason: "item-not-found", item: referenceText(reference) };
    if (pool === item || pool.links?.uses !== undefined) return { reason: "uses-nested", name: pool.name };
    if (used.has(pool)) return { reason: "uses-repeated", name: pool.name };
    used.add(pool);
  }
  return undefined;
}
