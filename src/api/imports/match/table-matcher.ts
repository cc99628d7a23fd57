/**
 * Decides whether a row updates an item or adds one, in a table that no shop exported and that has option columns such
 * as `Size`. Suppose that the market has the product `Mug` with the single variant `Mug - Small`:
 *
 *   name  size   outcome
 *   Mug   Small  updates `Mug - Small`
 *   Mug   Large  adds the variant `Mug - Large`
 *   Cap   Large  adds `Cap` as an item without a product, because no other row or item is called `Cap`
 *
 * `Cap` cannot have options without a product. So its size is kept in its *source*, a record of the row that the market
 * stores. A `VariantSearch` holds one row, and the existing items that the row's name may mean.
 */

import type { ItemSource } from "../../../features/imports/sources.ts";
import { isRetired } from "../../../market/items/item-table.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { OptionColumnsIdentity } from "../interpret/columns/row-identity.ts";
import { sourceKey } from "../interpret/file-sources.ts";
import type { CandidateItems } from "./candidate-items.ts";
import { findVariant } from "./find-variant.ts";
import { planNewVariant } from "./new-variant.ts";
import { type TableRowPlan, type VariantSearch, VariantSearchBuilder } from "./variant-search.ts";
import { planVariantUpdate } from "./variant-update.ts";

export interface TableMatch extends TableRowPlan {
  /** The source to store with the item: the row's name and options, by which later imports recognize it. */
  readonly source: ItemSource | undefined;
}

/** Matches the rows of one file. */
export class TableMatcher {
  readonly #searchBuilder = new VariantSearchBuilder();
  readonly #matchedIds = new Set<number>();
  /** The `sourceKey` of each source that an earlier row has reserved. */
  readonly #reservedSources = new Set<string>();

  /**
   * Matches a row to an existing item, or plans a new item. Returns a finding if the row is ambiguous or contradicts
   * its sku. Returns "product row" if the row describes a whole product, and not one of its variants.
   */
  match(
    row: ItemFileRow,
    identity: OptionColumnsIdentity,
    candidates: CandidateItems,
  ): TableMatch | Finding | "product row" {
    const search = this.#searchBuilder.build(row, identity, candidates);
    const bySku = row.sku === undefined ? undefined : candidates.withSku(row.sku);
    const item = bySku ?? findVariant(search, this.#matchedIds);
    if (describesWholeProduct(search, item)) return "product row";
    if (item !== undefined) {
      // A *pool* is an item that only holds the stock which all variants of a product share. Pools are imported as
      // retired items. If the product has variants in the market, and its pool's row matches an item that is on sale,
      // the row may mean that ordinary item instead.
      if (row.isPool && search.marketVariants.length > 0 && !isRetired(item))
        return finding.ambiguousItem`The row is ambiguous: it may describe the item ${{ item: item.name }}, or a stock that the variants of that name share. Give the variants quantities, or delete their rows.`;
      this.#matchedIds.add(item.id);
    }
    const plan = item
      ? planVariantUpdate(search, item, { isMatchedBySku: bySku !== undefined })
      : planNewVariant(search);
    if (plan instanceof Finding) return plan;
    return { ...plan, source: plan.wantsSource ? this.#reserveSource(search) : undefined };
  }

  /**
   * Returns the row's source and marks it as used. A source must identify one item, so the result is `undefined` if
   * the market already stores this source with an item, or if an earlier row has reserved it.
   */
  #reserveSource({ identity: { source }, candidates }: VariantSearch): ItemSource | undefined {
    if (candidates.withSource(source) || this.#reservedSources.has(sourceKey(source))) return undefined;
    this.#reservedSources.add(sourceKey(source));
    return source;
  }
}

/** Whether the row only describes a product, like a row `Mug` without a size next to rows `Mug` with sizes. */
function describesWholeProduct(
  { identity, marketVariants }: VariantSearch,
  item: ItemRow | undefined,
): boolean {
  // `isProduct` is a guess from the file alone. The market disproves it if it has both the variants of `Mug` and a
  // separate item `Mug`.
  const hasSeparateItem = item !== undefined && marketVariants.length > 0 && !marketVariants.includes(item);
  return identity.possibleProductRow?.isProduct === true && !hasSeparateItem;
}
