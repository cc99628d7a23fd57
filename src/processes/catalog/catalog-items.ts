/**
 * How a catalog stores items in memory: it keeps the fields that queries search, and the remaining fields as plain
 * numbers. An item with texts of ordinary length takes about 300 bytes. Keeping its encoded row as well would double
 * that.
 */

import { DecodeError } from "../../lib/bytes.ts";
import type { ItemId } from "../../lib/units.ts";
import {
  addToItemTable,
  type ItemTable,
  type NamedItem,
  setLinks,
  setName,
  setSku,
  setTitleAndTopic,
} from "../../market/items/item-table.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { foldName } from "../../market/values/names.ts";

type NumericFields = Pick<ItemRow, "priceMinor" | "quantity" | "volume" | "supplied" | "changed">;

export type CatalogItem = NamedItem & { -readonly [Name in keyof NumericFields]: NumericFields[Name] } & {
  held: number | undefined;
  sellVolume: number | undefined;
  writtenOff: number | undefined;
  committed: number | undefined;
  places: ItemRow["places"];
};

export type CatalogItems = ItemTable<CatalogItem>;

/**
 * Treats a catalog item as a row of the items table, without copying it. The cast is safe because the row codecs treat
 * an undefined field like an absent one.
 */
export const catalogRow = (item: CatalogItem): ItemRow => item as ItemRow;

function addRow(table: CatalogItems, row: ItemRow): void {
  // Avoid spread syntax, so that V8 stores all fields inline in the object.
  addToItemTable(table, {
    id: row.id,
    name: row.name,
    title: row.title,
    topic: row.topic,
    sku: row.sku,
    terms: row.terms,
    links: row.links,
    priceMinor: row.priceMinor,
    quantity: row.quantity,
    held: row.held,
    volume: row.volume,
    sellVolume: row.sellVolume,
    supplied: row.supplied,
    writtenOff: row.writtenOff,
    committed: row.committed,
    changed: row.changed,
    places: row.places,
  });
}

/** Appends new items, faster than `upsertRows`. If it throws `DecodeError`, some of the items may already have been added. */
export function appendRows(table: CatalogItems, rows: readonly ItemRow[]): void {
  for (const row of rows) {
    const last = table.items.length;
    if (row.id !== last + 1)
      throw new DecodeError(`item ids must be consecutive, but item ${row.id} came after item ${last}`);
    if (table.itemsByName.has(row.name)) throw new DecodeError(`two items are named ${row.name}`);
    addRow(table, row);
  }
}

/**
 * Adds or updates items. Each row must have the id of an existing item, or the next unused id. Otherwise throws
 * `DecodeError` and leaves the table unchanged.
 */
export function upsertRows(table: CatalogItems, rows: readonly ItemRow[]): void {
  validateRowIdsAndNames(table, rows);
  for (const row of rows) {
    const { id, name, title, topic, sku, terms, priceMinor, quantity, held, volume, supplied, changed } = row;
    const { links, places } = row;
    const existing = table.items[id - 1];
    if (existing === undefined) {
      addRow(table, row);
      continue;
    }
    setName(table, existing, name);
    setTitleAndTopic(table, existing, { title, topic });
    setSku(table, existing, sku);
    setLinks(table, existing, links);
    existing.places = places;
    existing.priceMinor = priceMinor;
    existing.terms = terms;
    existing.quantity = quantity;
    existing.held = held;
    existing.volume = volume;
    existing.sellVolume = row.sellVolume;
    existing.supplied = supplied;
    existing.writtenOff = row.writtenOff;
    existing.committed = row.committed;
    existing.changed = changed;
  }
}

/** Checks that item names are unique after the update. An item may take a name that another item gives up in the same update. */
function validateRowIdsAndNames({ items, itemsByName }: CatalogItems, rows: readonly ItemRow[]): void {
  const newNames = new Map<string, ItemId>();
  const renamed = new Set<ItemId>();
  let next = items.length + 1;
  for (const { id, name } of rows) {
    const existing = items[id - 1];
    if (existing?.name === name) continue;
    if (existing !== undefined) renamed.add(id);
    else if (id !== next++)
      throw new DecodeError(`item ids must be consecutive, but item ${id} came after item ${next - 2}`);
    const folded = foldName(name);
    if (newNames.has(folded)) throw new DecodeError(`two items are named ${name}`);
    newNames.set(folded, id);
  }
  for (const [folded, id] of newNames) {
    const holder = itemsByName.get(folded);
    if (holder !== undefined && holder.id !== id && !renamed.has(holder.id))
      throw new DecodeError(`two items are named ${holder.name}`);
  }
}
