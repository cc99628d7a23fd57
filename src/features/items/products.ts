/**
 * A product is the items that name it: its variants. Its terms hold for all of them together, besides their own. Items
 * join and leave it by their own commands (market/stock/link-items.ts).
 */

import type { Described } from "../../lib/codec.ts";
import { optional, record, varint } from "../../lib/codec.ts";
import { change } from "../../market/changes/change.ts";
import { shownTerms } from "../../market/changes/renderer.ts";
import { allItemsAffected, command, nothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import { productName } from "../../market/items/item-links.ts";
import { variantsOf } from "../../market/items/item-table.ts";
import { changedTerms, storedTerms, termsChange } from "../../market/items/item-terms.ts";
import type { Market } from "../../market/state/market.ts";
import { refusal, reply } from "../../market/state/reply.ts";
import { recordChange, recordItemChange } from "../../market/state/transaction.ts";
import { changeLinks } from "../../market/stock/link-items.ts";
import { workPerTurn } from "../../market/values/work.ts";
import { stockSince } from "../../market/versions.ts";

export const productRow = record("a product", {
  name: productName,
  variants: varint(),
  terms: optional(1, storedTerms),
});
type ProductRow = Described<typeof productRow>;

export const renderProduct = ({ name, variants, terms }: ProductRow): string =>
  JSON.stringify({ name, variants, ...shownTerms(terms) });

function findProduct(market: Market, given: string): ProductRow | undefined {
  const variants = variantsOf(market, given);
  const { name, terms } = variants[0]?.links?.product ?? {};
  return name === undefined ? undefined : { name, variants: variants.length, ...(terms && { terms }) };
}

const productChanged = change({
  kind: "product-changed",
  code: 50,
  fields: { product: productRow },
  personal: undefined,
  movements: () => [],
  show: ({ product }) => ({ number: 0, details: `"product":${renderProduct(product)}` }),
});

export const unknownProduct = refusal(
  "product-not-found",
  56,
  { product: productName },
  ({ product }) => product,
);

const edit = command({
  kind: "edit-product",
  code: 50,
  since: stockSince,
  from: "client",
  body: { product: productName, terms: termsChange },
  loads: nothing,
  affects: allItemsAffected,
  work: workPerTurn,
  replies: [
    reply({
      kind: "product",
      code: 50,
      fields: { product: productRow },
      remembered: "reply",
      describe: ({ product }) => `${product.variants} variants`,
    }),
  ],
  refusals: [unknownProduct],
  changes: [productChanged],
  decide(transaction, { product: name, terms: changed }) {
    const { market } = transaction;
    for (const variant of variantsOf(market, name)) {
      const { terms: before, ...link } = variant.links?.product ?? { name, options: [] };
      const terms = changedTerms(before, changed, market.position);
      changeLinks(market, variant, { product: { ...link, ...(terms && { terms }) } });
      recordItemChange(transaction, variant);
    }
    const product = findProduct(market, name);
    if (product === undefined) return { reason: "product-not-found", product: name } as const;
    recordChange(transaction, productChanged, { product });
    return { kind: "product", product } as const;
  },
  describe: ({ product, terms }) =>
    `change product ${product}: ${Object.entries(terms)
      .map(([name, value]) => `${name} ${value ?? "removed"}`)
      .join(", ")}`,
});

const productQuery = query({
  kind: "product",
  code: 52,
  fields: { product: productName },
  row: productRow,
  run: (market, { product }) => [findProduct(market, product) ?? []].flat(),
});

export const products = {
  name: "products",
  tables: [],
  commands: [edit],
  queries: [productQuery],
} as const satisfies Feature;
