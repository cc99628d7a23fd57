/** The fields that change an item, in a command and in a row of an import. */

import type { RecordOf } from "../../lib/codec.ts";
import { nullable, optional, record, signed } from "../../lib/codec.ts";
import { productRequest, usesRequest } from "../../market/items/item-links.ts";
import { termsChange } from "../../market/items/item-terms.ts";
import { itemText, price } from "../../market/values/field-codecs.ts";
import { nameProblem } from "../../market/values/names.ts";
import type { StockChanges } from "./stock-changes.ts";

export const editFields = {
  priceMinor: optional(4, price),
  /** Units added to the stock, or removed if negative, other than by a trade. */
  delta: optional(16, signed(8)),
  texts: optional(
    64,
    record("an item's texts", {
      name: optional(1, itemText("a name", nameProblem)),
      title: optional(2, itemText("a title")),
      topic: optional(4, itemText("a topic")),
      sku: optional(8, itemText("a sku")),
    }),
  ),
  terms: optional(128, termsChange),
};

/** `null` removes the item from its product, and an empty list removes its uses. */
export const linkFields = { product: optional(1, nullable(productRequest)), uses: optional(2, usesRequest) };

/** What changes about an item. Other fields stay as they are. `delta` is for the location `default`, `stocks` for others. */
export type ItemEdit = RecordOf<typeof editFields & typeof linkFields> & { readonly stocks?: StockChanges };
