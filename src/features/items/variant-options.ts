/** Options tell a product's variants apart, so no two variants may get the same ones. Several may have none. */
import type { ValueOf } from "../../lib/codec.ts";
import type { ProductRequest } from "../../market/items/item-links.ts";
import { variantsOf } from "../../market/items/item-table.ts";
import { itemWithId, type Market } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import { itemName } from "../../market/values/field-codecs.ts";
import { foldName } from "../../market/values/names.ts";
import { recordedFactsSince } from "../../market/versions.ts";
import type { LinkEdit } from "./link-edit.ts";

/** The item `name` would have the options of the variant `other`. */
export const optionsTaken = refusal(
  "options-taken",
  117,
  { name: itemName, other: itemName },
  ({ name, other }) => `${name} and ${other}`,
);

/** Ignores the order of the options, and the case of A–Z. */
const variantKey = ({ name, options = [] }: Pick<ProductRequest, "name" | "options">): string =>
  JSON.stringify([foldName(name), ...options.map((each) => foldName(`${each.name}\n${each.value}`)).sort()]);

/**
 * Judges the state after all `edits`, so an import can swap two variants' options. Older rules allowed equal options,
 * so an item that keeps its product and its options is accepted.
 */
export function checkVariantOptions(
  market: Market,
  edits: readonly LinkEdit[],
): ValueOf<typeof optionsTaken> | undefined {
  if (market.rules.version < recordedFactsSince) return undefined;
  const moved = new Set<LinkEdit["item"]>();
  const arrivals: { name: string; product: string; key: string }[] = [];
  for (const { item, product } of edits) {
    if (product === undefined) continue;
    const { name, links } = typeof item === "string" ? { name: item } : itemWithId(market, item);
    const options = product?.options ?? links?.product?.options ?? [];
    const key = product && variantKey({ name: product.name, options });
    if (links?.product && key === variantKey(links.product)) continue;
    moved.add(item);
    if (product && key && options.length > 0) arrivals.push({ name, product: foldName(product.name), key });
  }
  const namesByKey = new Map<string, string>();
  for (const product of new Set(arrivals.map((each) => each.product)))
    for (const { id, name, links } of variantsOf(market, product))
      if (links?.product && !moved.has(id)) namesByKey.set(variantKey(links.product), name);
  for (const { name, key } of arrivals) {
    const other = namesByKey.get(key);
    if (other !== undefined) return { reason: "options-taken", name, other };
    namesByKey.set(key, name);
  }
  return undefined;
}
