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

type Options = NonNullable<ProductRequest["options"]>;

/** Ignores the order of the options, and the case of A–Z. */
const areSame = (a: Options, b: Options): boolean =>
  a.length === b.length &&
  a.every((x) =>
    b.some((y) => foldName(x.value) === foldName(y.value) && foldName(x.name) === foldName(y.name)),
  );

const wereTwins = (a: ProductRequest | undefined, b: ProductRequest | undefined): boolean =>
  a !== undefined && a.name === b?.name && !!a.options?.length && areSame(a.options, b.options ?? []);

/** Is equal for the same options. It builds no text, because one command checks all variants of an import. */
function fingerprint(options: Options): number {
  let sum = 0;
  for (const { value } of options) {
    let hash = 0;
    for (let i = 0; i < value.length; i++) hash = Math.imul(hash ^ (value.charCodeAt(i) | 32), 16_777_619);
    sum = (sum + hash) | 0;
  }
  return sum;
}

/**
 * Judges the state after all `edits`, so an import can swap two variants' options. Older rules allowed equal options,
 * so two variants that had them before are accepted.
 */
export function checkVariantOptions(
  market: Market,
  edits: readonly LinkEdit[],
): ValueOf<typeof optionsTaken> | undefined {
  if (market.rules.version < recordedFactsSince) return undefined;
  const moves = edits.filter(({ product }) => product !== undefined);
  const moved = new Set(moves.map(({ item }) => item));
  for (const [folded, arrivals] of Map.groupBy(moves, ({ product }) => product && foldName(product.name))) {
    if (!folded) continue;
    const staying = variantsOf(market, folded).flatMap(({ id }): LinkEdit | [] =>
      moved.has(id) ? [] : { item: id },
    );
    const seen = new Map<number, { name: string; options: Options; before: ProductRequest | undefined }[]>();
    for (const { item, product } of [...staying, ...arrivals]) {
      const { name, links } = typeof item === "string" ? { name: item } : itemWithId(market, item);
      const before = links?.product;
      const options = product?.options ?? before?.options ?? [];
      if (options.length === 0) continue;
      const key = fingerprint(options);
      const alike = seen.get(key) ?? [];
      const twin =
        product &&
        alike.find(
          (other) =>
            other.name !== name && areSame(options, other.options) && !wereTwins(before, other.before),
        );
      if (twin) return { reason: "options-taken", name, other: twin.name };
      seen.set(key, [...alike, { name, options, before }]);
    }
  }
  return undefined;
}
