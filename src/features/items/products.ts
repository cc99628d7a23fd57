/**
 * A product is a group of items, called its variants. The product's terms of sale (limits and sale dates) apply to all
 * variants together, in addition to each item's own. Item commands add and remove variants
 * (market/stock/link-items.ts).
 */

import { type CodecValue, optional, record, varint } from "../../lib/codec.ts";
import { change } from "../../market/changes/change.ts";
import { termsForApi } from "../../market/changes/shown-item.ts";
import { affectsAllItems, command, loadsNothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import { productName } from "../../market/items/item-links.ts";
import { isHidden, variantsOf } from "../../market/items/item-table.ts";
import {
  applyTermsChange,
  minRulesForTerms,
  storedTerms,
  type TermsChange,
  termsChange,
} from "../../market/items/item-terms.ts";
import type { Market } from "../../market/state/market.ts";
import { refusal, reply } from "../../market/state/reply.ts";
import { recordChange, recordItemChange, type Transaction } from "../../market/state/transaction.ts";
import { changeLinks } from "../../market/stock/link-items.ts";
import { foldName } from "../../market/values/names.ts";
import { workPerTurn } from "../../market/values/work.ts";
import { stockSince } from "../../market/versions.ts";
import { moveLimitCounts } from "../customers/limit-counts.ts";
import { linkRules } from "./link-edit.ts";
import { checkSalePeriod, periodReversed } from "./sale-period.ts";

export const productRow = record("a product", {
  name: productName,
  variants: varint(),
  terms: optional(1, storedTerms),
  /** Set only in the change that renames the product, and in its reply. */
  formerName: optional(2, productName),
});
type ProductRow = CodecValue<typeof productRow>;

export const productForApi = ({ name, variants, terms, formerName }: ProductRow) => ({
  name,
  formerName,
  variants,
  ...termsForApi(terms),
});

function findProduct(market: Market, given: string): ProductRow | undefined {
  const variants = variantsOf(market, given);
  const { name, terms } = variants[0]?.links?.product ?? {};
  return name === undefined ? undefined : { name, variants: variants.length, ...(terms && { terms }) };
}

export const productChanged = change({
  kind: "product-changed",
  code: 50,
  fields: { product: productRow },
  personal: undefined,
  stockMovements: () => [],
  show: ({ product }) => ({ number: 0, details: { product: productForApi(product) } }),
});

export const unknownProduct = refusal(
  "product-not-found",
  56,
  { product: productName },
  ({ product }) => product,
);

/**
 * Changes a product's terms of sale, and optionally its name, in all its variants. The caller must ensure that no other
 * product is named `newName`. Returns undefined if there is no such product.
 */
export function changeProduct(
  transaction: Transaction,
  given: string,
  changed: TermsChange,
  newName?: string,
): ProductRow | undefined {
  const { market } = transaction;
  const formerName = findProduct(market, given)?.name ?? given;
  const name = newName ?? formerName;
  for (const variant of variantsOf(market, given)) {
    const { terms: before, ...link } = variant.links?.product ?? { name, options: [] };
    const terms = applyTermsChange(before, changed, market.position);
    changeLinks(market, variant, { product: { ...link, name, ...(terms && { terms }) } });
    recordItemChange(transaction, variant);
  }
  const found = findProduct(market, name);
  if (found === undefined) return undefined;
  moveLimitCounts(transaction, formerName, name);
  const product = { ...found, ...(name !== formerName && { formerName }) };
  recordChange(transaction, productChanged, { product });
  return product;
}

const editCommand = command({
  kind: "edit-product",
  code: 50,
  since: ({ terms }) => Math.max(stockSince, minRulesForTerms({ terms })),
  later: { code: 130, body: { name: optional(1, productName) } },
  from: "client",
  body: { product: productName, terms: termsChange },
  loads: loadsNothing,
  affects: affectsAllItems,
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
  refusals: [
    unknownProduct,
    periodReversed,
    refusal("product-exists", 131, { product: productName }, ({ product }) => product),
  ],
  changes: [productChanged],
  decide(transaction, { product: given, terms, name }) {
    if (name !== undefined && foldName(name) !== foldName(given) && findProduct(transaction.market, name))
      return { reason: "product-exists", product: name } as const;
    const reversed = checkSalePeriod(
      transaction.market,
      findProduct(transaction.market, given)?.terms,
      terms,
    );
    if (reversed !== undefined) return reversed;
    const product = changeProduct(transaction, given, terms, name);
    return product === undefined
      ? ({ reason: "product-not-found", product: given } as const)
      : ({ kind: "product", product } as const);
  },
  describe: ({ product, terms, name: renamed }) =>
    `change product ${product}: ${Object.entries({ ...(renamed && { name: renamed }), ...terms })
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

/** Looks up a product for buyers and strangers, without counting hidden variants. */
const publicProductQuery = query({
  kind: "public-product",
  code: 141,
  fields: { product: productName },
  row: productRow,
  run(market, { product }) {
    const row = findProduct(market, product);
    const variants = variantsOf(market, product).filter((variant) => !isHidden(variant)).length;
    return row === undefined || variants === 0 ? [] : [{ ...row, variants }];
  },
});

export const products = {
  name: "products",
  rules: linkRules,
  tables: [],
  commands: [editCommand],
  queries: [productQuery, publicProductQuery],
} as const satisfies Feature;
