/** Refuses a row that conflicts with an earlier row of its file. */

import type { ProductRequest } from "../../market/items/item-links.ts";
import { foldName } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { jobRemedy } from "../findings/remedies.ts";
import type { ItemChange } from "./item-change.ts";

export class EarlierRows {
  /** The latest line that mentions each item, keyed by the item's id, new name or new sku. */
  readonly #linesByItem = new Map<number | string, number>();
  readonly #products = new Map<string, { variants: number; readonly terms: ProductRequest["terms"] }>();

  hasItem(id: number): boolean {
    return this.#linesByItem.has(id);
  }

  add(change: ItemChange, hasUnits: boolean): ItemChange | Finding {
    return this.#repetitionProblem(change, hasUnits) ?? this.#withProductTerms(change);
  }

  #repetitionProblem(change: ItemChange, hasUnits: boolean): Finding | undefined {
    const isNew = change.kind === "added";
    const { name, sku } = isNew ? change.item : (change.edit.texts ?? {});
    const keys = [!isNew && change.item.id, name && `name ${foldName(name)}`, sku && `sku ${sku}`];
    let earlier: number | undefined;
    for (const key of keys) {
      if (!key) continue;
      earlier ??= this.#linesByItem.get(key);
      this.#linesByItem.set(key, change.line);
    }
    if (earlier === undefined) return undefined;
    const advice =
      hasUnits && !isNew
        ? phrase`For a count, use ${jobRemedy("count")}. For a delivery, use ${jobRemedy("receive")}.`
        : "If they are different goods, give them different names and skus.";
    // Deleting a row is never advised, because its units would be lost.
    return finding.repeatedItem`Line ${{ earlier }} is about the same item. ${advice} Otherwise merge them into one row, with all of the item's units.`;
  }

  /** Every variant needs the terms of its product's first row, because the market may get the rows in another order. */
  #withProductTerms(change: ItemChange): ItemChange | Finding {
    const { product } = change.links;
    if (!product) return change;
    const seen = this.#products.getOrInsert(foldName(product.name), { variants: 0, terms: product.terms });
    if (++seen.variants === requestLimits.variantsPerProduct + 1)
      return finding.invalidLink`The product ${{ item: product.name }} has more than ${requestLimits.variantsPerProduct} variants. Split it.`;
    const { terms } = seen;
    if (product.terms && JSON.stringify(product.terms) !== JSON.stringify(terms))
      return finding.invalidLink`The product ${{ item: product.name }} has other terms of sale in its first row than in this one. Give the product terms only in the first row, or identically in all rows.`;
    return terms ? { ...change, links: { ...change.links, product: { ...product, terms } } } : change;
  }
}
