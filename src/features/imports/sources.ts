/** What each imported item is in the shop system that it came from. Later files find it by that, whatever it is called. */
import { type Described, list, optional, record, string, varint } from "../../lib/codec.ts";
import type { ItemId } from "../../lib/units.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import { variantsOf } from "../../market/items/item-table.ts";
import { indexOf, type Market, rowsOf } from "../../market/state/market.ts";
import { type TableIndex, table } from "../../market/tables/table.ts";
import { existingItemId, text } from "../../market/values/field-codecs.ts";
import { integritySince } from "../../market/versions.ts";

export const itemSource = record("an item's source", {
  system: text("a shop system"),
  /** A digest of the system and of the product's handle or id there. */
  handle: text("a handle"),
  /** A digest of the values of the options, or of the item's own id. */
  variant: text("a variant"),
});
export type ItemSource = Described<typeof itemSource>;

const sourceRow = record("an imported item", { item: existingItemId, source: itemSource });
type SourceRow = Described<typeof sourceRow>;

class HandleIndex implements TableIndex<SourceRow> {
  readonly #rows = new Map<string, readonly SourceRow[]>();

  constructor(rows: readonly SourceRow[]) {
    for (const row of rows) this.replace(undefined, row);
  }

  /** In no particular order. */
  get(handle: string): readonly SourceRow[] {
    return this.#rows.get(handle) ?? [];
  }

  replace(before: SourceRow | undefined, after: SourceRow | undefined): void {
    if (before !== undefined) {
      const others = this.get(before.source.handle).filter(({ item }) => item !== before.item);
      if (others.length > 0) this.#rows.set(before.source.handle, others);
      else this.#rows.delete(before.source.handle);
    }
    if (after !== undefined) this.#rows.set(after.source.handle, this.get(after.source.handle).concat(after));
  }
}

/** At most one row for each item. */
export const sourcesTable = table({
  name: "item_sources",
  since: integritySince,
  code: 170,
  row: sourceRow,
  key: ["item"],
  index: (rows) => new HandleIndex(rows),
});

/** Whether an item other than `owner` has this source. */
export const isSourceTaken = (market: Market, { handle, variant }: ItemSource, owner?: ItemId): boolean =>
  indexOf(market, sourcesTable)
    .get(handle)
    .some(({ item, source }) => source.variant === variant && item !== owner);

export const foundSource = record("an item and its source", {
  item: varint(),
  source: optional(1, itemSource),
});
export type FoundSource = Described<typeof foundSource>;

/** The sources of these items, of all items with these handles, and of the first variant of each of these products. */
const sourcesQuery = query({
  kind: "item-sources",
  code: 170,
  fields: { ids: list(varint()), handles: list(string), products: list(string) },
  row: foundSource,
  run: (market, { ids, handles, products }): readonly FoundSource[] => [
    ...handles.flatMap((handle) => indexOf(market, sourcesTable).get(handle)),
    ...[...ids, ...products.flatMap((name) => variantsOf(market, name)[0]?.id ?? [])].map(
      (item) => rowsOf(market, sourcesTable).get(item) ?? { item },
    ),
  ],
});

export const itemSources = {
  name: "item-sources",
  tables: [sourcesTable],
  commands: [],
  queries: [sourcesQuery],
} as const satisfies Feature;
