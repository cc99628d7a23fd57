/** The fields that change an item, in a command and in a row of an import. */

import { nullable, optional, type RecordOf, record, signed } from "../../lib/codec.ts";
import type { ItemDefinition } from "../../market/definition/definition.ts";
import { componentsRequest, productRequest } from "../../market/items/item-links.ts";
import { minRulesForTerms, termsChange } from "../../market/items/item-terms.ts";
import { itemText, price } from "../../market/values/field-codecs.ts";
import { isOnlyDigits } from "../../market/values/names.ts";
import { recordedFactsSince } from "../../market/versions.ts";
import type { StockChanges } from "./stock-changes.ts";

export const editFields = {
  priceMinor: optional(4, price),
  /** Units to add to the stock, or to remove if negative. This is a delivery or a correction, not a sale. */
  delta: optional(16, signed(8)),
  texts: optional(
    64,
    record("an item's texts", {
      name: optional(1, itemText("a name")),
      title: optional(2, itemText("a title")),
      topic: optional(4, itemText("a topic")),
      sku: optional(8, itemText("a sku")),
    }),
  ),
  terms: optional(128, termsChange),
};

/**
 * The fields that set an item's product and components. `product: null` removes the item from its product, and an empty
 * `uses` removes its components.
 */
export const linkFields = {
  product: optional(1, nullable(productRequest)),
  uses: optional(2, componentsRequest),
};

/**
 * An edit of an item. Omitted fields keep their values. `delta` changes the stock at the location `default`, and
 * `stocks` at other locations.
 */
export type ItemEdit = RecordOf<typeof editFields & typeof linkFields> & { readonly stocks?: StockChanges };

/** Returns the lowest rules version that supports the name and the terms of sale of a new item or an edit. */
export function minRulesForItem(fields: ItemDefinition | ItemEdit): number {
  const name = "name" in fields ? fields.name : fields.texts?.name;
  return Math.max(minRulesForTerms(fields), isOnlyDigits(name ?? "") ? recordedFactsSince : 1);
}
