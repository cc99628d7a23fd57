/**
 * Stores each imported item's identity in the shop system that it came from, so that later imports find the item after
 * a rename.
 */
import { type CodecValue, list, optional, record, string, varint } from "../../lib/codec.ts";
import type { ItemId } from "../../lib/units.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import { variantsOf } from "../../market/items/item-table.ts";
import { type Market, rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { type TableIndex, table } from "../../market/tables/table.ts";
import { existingItemId, text } from "../../market/values/field-codecs.ts";
import { integritySince } from "../../market/versions.ts";

export const itemSource = record("an item's source", {
  system: text("a shop system"),
  /**
   * A digest of two values: the name of the shop system that the item was imported from, and the product's id (or
   * "handle") in that system.
   */
  handle: text("a handle"),
  /** A digest of the variant's option values, or of the item's own id in the source system. */
  variant: text("a variant"),
});
export type ItemSource = CodecValue<typeof itemSource>;

const sourceRow = record("an imported item", { item: existingItemId, source: itemSource });
type SourceRow = CodecValue<typeof sourceRow>;

class SourceIndex implements TableIndex<SourceRow> {
  readonly #rowsByHandle = new Map<string, readonly SourceRow[]>();
  /**
   * The ids of imported items, keyed by their variant digest. A digest usually has only one item, whose id is stored
   * directly instead of in a set.
   */
  readonly #itemsByVariant = new Map<string, ItemId | Set<ItemId>>();

  constructor(rows: readonly SourceRow[]) {
    for (const row of rows) this.replace(undefined, row);
  }

  /** Returns the rows with this handle, in no particular order. */
  get(handle: string): readonly SourceRow[] {
    return this.#rowsByHandle.get(handle) ?? [];
  }

  itemsWithVariant(variant: string): readonly ItemId[] {
    const items = this.#itemsByVariant.get(variant) ?? [];
    return typeof items === "number" ? [items] : [...items];
  }

  replace(before: SourceRow | undefined, after: SourceRow | undefined): void {
    if (before !== undefined) {
      const others = this.get(before.source.handle).filter(({ item }) => item !== before.item);
      if (others.length > 0) this.#rowsByHandle.set(before.source.handle, others);
      else this.#rowsByHandle.delete(before.source.handle);
      const items = this.#itemsByVariant.get(before.source.variant);
      if (items instanceof Set && items.size > 1) items.delete(before.item);
      else this.#itemsByVariant.delete(before.source.variant);
    }
    if (after === undefined) return;
    const { handle, variant } = after.source;
    this.#rowsByHandle.set(handle, this.get(handle).concat(after));
    const items = this.#itemsByVariant.get(variant);
    if (items instanceof Set) items.add(after.item);
    else this.#itemsByVariant.set(variant, items === undefined ? after.item : new Set([items, after.item]));
  }
}

/**
 * Stores each imported item's identity in the shop system that it came from. There is at most one row for each item.
 */
export const sourcesTable = table({
  name: "item_sources",
  since: integritySince,
  code: 170,
  row: sourceRow,
  key: ["item"],
  index: (rows) => new SourceIndex(rows),
});

/** Whether an item other than `owner` has this source. */
export const isSourceTaken = (market: Market, { handle, variant }: ItemSource, owner?: ItemId): boolean =>
  tableIndexOf(market, sourcesTable)
    .get(handle)
    .some(({ item, source }) => source.variant === variant && item !== owner);

export const foundSource = record("an item and its source", {
  item: varint(),
  source: optional(1, itemSource),
});
export type FoundSource = CodecValue<typeof foundSource>;

/**
 * Returns the import sources of the items in `ids`, of all items with one of the `handles`, and of the first variant of
 * each of the `products`.
 */
const sourcesQuery = query({
  kind: "item-sources",
  code: 170,
  fields: { ids: list(varint()), handles: list(string), products: list(string) },
  row: foundSource,
  run: (market, { ids, handles, products }): readonly FoundSource[] => [
    ...handles.flatMap((handle) => tableIndexOf(market, sourcesTable).get(handle)),
    ...[...ids, ...products.flatMap((name) => variantsOf(market, name)[0]?.id ?? [])].map(
      (item) => rowsOf(market, sourcesTable).get(item) ?? { item },
    ),
  ],
});

/**
 * Finds items that may match imported rows, and returns each one's source (its identity in the shop system that it was
 * imported from). It selects the items whose variant digest is in `variants`, and all variants of the `products`. The
 * query requires rules version 10 or later.
 */
const relatedItemsQuery = query({
  kind: "item-relatives",
  code: 237,
  fields: { variants: list(string), products: list(string) },
  row: foundSource,
  run: (market, { variants, products }): readonly FoundSource[] =>
    [
      ...variants.flatMap((variant) => tableIndexOf(market, sourcesTable).itemsWithVariant(variant)),
      ...products.flatMap((name) => variantsOf(market, name).map(({ id }) => id)),
    ].map((item) => rowsOf(market, sourcesTable).get(item) ?? { item }),
});

export const itemSources = {
  name: "item-sources",
  tables: [sourcesTable],
  commands: [],
  queries: [sourcesQuery, relatedItemsQuery],
} as const satisfies Feature;
