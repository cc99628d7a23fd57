/**
 * Items indexed by id, name and sku. The market uses this table, and so do processes that hold a copy of its items.
 */
import { assert } from "../../lib/assert.ts";
import type { ItemId } from "../../lib/units.ts";
import { cleanName, foldName } from "../values/names.ts";
import type { ItemLinks } from "./item-links.ts";
import type { ItemReference } from "./item-reference.ts";
import type { StoredTerms } from "./item-terms.ts";
import { NameIndex } from "./name-index.ts";
import { itemsPerBlock, type TextBlock } from "./text-block.ts";

/** The fields by which an item is found. */
export interface NamedItem {
  readonly id: ItemId;
  /**
   * The item's canonical name. To keep the indexes right, change `name` only with `setName`, `title` and `topic` only
   * with `setTitleAndTopic`, and `sku` only with `setSku`.
   */
  name: string;
  title: string | undefined;
  topic: string | undefined;
  sku: string | undefined;
  terms: StoredTerms | undefined;
  /** The item's product and components. To keep the indexes right, change them only with `setLinks`. */
  links: ItemLinks | undefined;
}

/** Whether the item or its product is marked as retired. */
export const isRetired = ({ terms, links }: Partial<NamedItem>): boolean =>
  (terms?.retired ?? links?.product?.terms?.retired) === true;

/** Whether the item or its product is marked as hidden. */
export const isHidden = ({ terms, links }: Partial<Pick<NamedItem, "terms" | "links">>): boolean =>
  (terms?.hidden ?? links?.product?.terms?.hidden) === true;

/** Whether the item or its product is marked as requiring shipping. */
export const requiresShipping = ({ terms, links }: Partial<Pick<NamedItem, "terms" | "links">>): boolean =>
  (terms?.requiresShipping ?? links?.product?.terms?.requiresShipping) === true;

/** The items and their indexes. Ids count from 1 without gaps, names are unique, and items are never removed. */
export interface ItemTable<I extends NamedItem> {
  /** The item with id `i` is at index `i - 1`. */
  readonly items: I[];
  readonly itemsByName: NameIndex<I>;
  readonly itemsBySku: Map<string, I>;
  /**
   * The variants of each product in order of id, keyed by the product's case-folded name. A product exists while it has
   * variants.
   */
  readonly variants: Map<string, I[]>;
  /** Maps each component's id to the ids of the bundles that use it, in no particular order. */
  readonly users: Map<ItemId, Set<ItemId>>;
  /**
   * The searchable texts of the items, in blocks of 32 items (item-search.ts). A block is built when it is first
   * searched, and again after one of its texts has changed. Changes of price or stock do not affect it.
   */
  readonly textBlocks: (TextBlock | undefined)[];
}

export function emptyItemTable<I extends NamedItem>(): ItemTable<I> {
  const items: I[] = [];
  return {
    items,
    itemsByName: new NameIndex(items),
    itemsBySku: new Map(),
    variants: new Map(),
    users: new Map(),
    textBlocks: [],
  };
}

/** Removes all items. `expected` is the number of items that will be added next, for sizing the name index. */
export function clearItemTable<I extends NamedItem>(table: ItemTable<I>, expected = 0): void {
  table.items.length = 0;
  table.itemsByName.clear(expected);
  table.itemsBySku.clear();
  table.variants.clear();
  table.users.clear();
  table.textBlocks.length = 0;
}

function invalidateTextBlock<I extends NamedItem>({ textBlocks }: ItemTable<I>, id: ItemId): void {
  textBlocks[Math.floor((id - 1) / itemsPerBlock)] = undefined;
}

/** Add an item with the next id. The caller must ensure that its name is free. */
export function addToItemTable<I extends NamedItem>(table: ItemTable<I>, item: I): void {
  assert(
    item.id === table.items.length + 1,
    () => `item ${item.id} does not follow the last of ${table.items.length} items`,
  );
  assert(!table.itemsByName.has(item.name), () => `the name of item ${item.id} is taken`);
  table.items.push(item);
  table.itemsByName.add(item);
  if (item.sku !== undefined) table.itemsBySku.set(item.sku, item);
  if (item.links !== undefined) indexLinks(table, item, undefined);
  invalidateTextBlock(table, item.id);
}

/** Returns the product's variants. The look-up ignores the case of A–Z. */
export const variantsOf = <I extends NamedItem>({ variants }: ItemTable<I>, product: string): readonly I[] =>
  variants.get(foldName(product)) ?? [];

export function setLinks<I extends NamedItem>(
  table: ItemTable<I>,
  item: I,
  links: ItemLinks | undefined,
): void {
  const before = item.links;
  item.links = links;
  if (before !== links) indexLinks(table, item, before);
}

function indexLinks<I extends NamedItem>(
  { variants, users }: ItemTable<I>,
  item: I,
  before: ItemLinks | undefined,
): void {
  for (const { id } of before?.uses ?? []) {
    const others = users.get(id);
    if (others?.delete(item.id) && others.size === 0) users.delete(id);
  }
  for (const { id } of item.links?.uses ?? [])
    users.set(id, (users.get(id) ?? new Set<ItemId>()).add(item.id));
  const [left, joined] = [before, item.links].map((links) => links?.product && foldName(links.product.name));
  if (left === joined) return;
  if (left !== undefined) {
    const others = variants.get(left)?.filter((each) => each !== item) ?? [];
    if (others.length > 0) variants.set(left, others);
    else variants.delete(left);
  }
  if (joined === undefined) return;
  const siblings = variants.getOrInsert(joined, []);
  siblings.splice(siblings.findLastIndex(({ id }) => id < item.id) + 1, 0, item);
}

/** Rename the item. The caller must ensure that no other item keeps this name. */
export function setName<I extends NamedItem>(table: ItemTable<I>, item: I, name: string): void {
  if (item.name === name) return;
  table.itemsByName.delete(item);
  item.name = name;
  table.itemsByName.add(item);
  invalidateTextBlock(table, item.id);
}

/** Set the item's title and topic. */
export function setTitleAndTopic<I extends NamedItem>(
  table: ItemTable<I>,
  item: I,
  { title, topic }: Pick<NamedItem, "title" | "topic">,
): void {
  if (item.title === title && item.topic === topic) return;
  item.title = title;
  item.topic = topic;
  invalidateTextBlock(table, item.id);
}

/** Set the item's sku. The caller must ensure that no other item keeps it. */
export function setSku<I extends NamedItem>(table: ItemTable<I>, item: I, sku: string | undefined): void {
  if (item.sku === sku) return;
  // Remove the old sku from the index only if it still points to this item. When several changes are applied in a row,
  // another item may already have taken it.
  if (item.sku !== undefined && table.itemsBySku.get(item.sku) === item) table.itemsBySku.delete(item.sku);
  item.sku = sku;
  invalidateTextBlock(table, item.id);
  if (sku !== undefined) table.itemsBySku.set(sku, item);
}

/**
 * Finds an item by id, SKU or name, ignoring the case of A–Z. Replaying old orders depends on this function, so its
 * results must never change.
 */
export function lookUpItem<I extends NamedItem>(
  table: ItemTable<I>,
  reference: ItemReference,
): I | undefined {
  if (reference.kind === "id") return table.items[reference.id - 1];
  if (reference.kind === "sku") return table.itemsBySku.get(reference.sku);
  return table.itemsByName.get(reference.name);
}

/**
 * Finds an item like `lookUpItem`, and otherwise tries the name without superfluous white space. The exact name comes
 * first, because items from earlier releases may have such white space in their names.
 */
export function lookUpByCleanName<I extends NamedItem>(
  table: ItemTable<I>,
  reference: ItemReference,
): I | undefined {
  const item = lookUpItem(table, reference);
  if (item !== undefined || reference.kind !== "name") return item;
  const name = cleanName(reference.name);
  return name === reference.name ? undefined : lookUpItem(table, { kind: "name", name });
}
