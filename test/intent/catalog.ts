/**
 * A reference model of the items and products as the shopkeeper intends them. Terms of sale (purchase limits and sale
 * dates) and membership in a sale stay with an item or product even if it is renamed.
 */
import type { ImportRow } from "../../src/features/imports/import-rows.ts";
import type { ItemEdit } from "../../src/features/items/edit-fields.ts";
import { present } from "../../src/lib/assert.ts";
import { type ItemId, itemId } from "../../src/lib/units.ts";
import type { ItemReference } from "../../src/market/items/item-reference.ts";
import type { TermsChange } from "../../src/market/items/item-terms.ts";

/** An item or a product. */
export interface ItemOrProduct {
  name: string;
  terms: TermsChange;
  /**
   * The log position at which this item or product first got a purchase limit per customer. Earlier purchases need not
   * count toward it.
   */
  limitedAt?: number;
  /**
   * Set if a variant has left this product since `limitedAt`. Purchases of that variant still count toward the
   * product's purchase limit (docs/build/stock.md#exact-rules).
   */
  hasLostVariant?: true;
  /**
   * The ids of the sales that this item or product has been part of. Edits can add to this set, but never remove from
   * it.
   */
  readonly sales: Set<number>;
}

export interface Item extends ItemOrProduct {
  readonly id: ItemId;
  priceMinor: number;
  onHand: number;
  product: ItemOrProduct | undefined;
  /**
   * The log position at which the item became a variant of its product. Undefined while the import that makes this
   * change is still running.
   */
  joinedAt: number | undefined;
  uses: readonly { readonly id: ItemId; readonly units: number }[];
}

export type Catalog = Item[];

export const isSameName = (a: string | undefined, b: string): boolean => a?.toLowerCase() === b.toLowerCase();

export const itemById = (catalog: Catalog, id: number): Item => present(catalog[id - 1], `item ${id}`);

export function resolveItemReference(catalog: Catalog, reference: ItemReference): Item {
  if (reference.kind === "id") return itemById(catalog, reference.id);
  return present(
    catalog.find(({ name }) => reference.kind === "name" && name === reference.name),
    "a named item",
  );
}

export const findProductByName = (catalog: Catalog, name: string): ItemOrProduct | undefined =>
  catalog.find(({ product }) => isSameName(product?.name, name))?.product;

export const itemAndItsProduct = (item: Item): readonly ItemOrProduct[] =>
  item.product ? [item, item.product] : [item];

/** Returns those components that impose their own sale dates and purchase limits on the bundle. */
export const limitingComponents = (catalog: Catalog, { uses }: Item): Item["uses"] =>
  uses.filter(({ id }) => itemAndItsProduct(itemById(catalog, id)).some(({ terms }) => terms.coversBundles));

/** Returns all items and products whose sale dates and purchase limits apply to the given item. */
export const limitingItemsAndProducts = (catalog: Catalog, item: Item): readonly ItemOrProduct[] =>
  [item, ...limitingComponents(catalog, item)].flatMap(({ id }) => itemAndItsProduct(itemById(catalog, id)));

const newItemOrProduct = (name: string): ItemOrProduct => ({ name, terms: {}, sales: new Set() });

/**
 * Propagates membership in sales: from a product to its variants, and from a component to the bundles that contain it.
 */
export function propagateSales(catalog: Catalog): void {
  for (const item of catalog)
    for (const { sales } of [item, ...item.uses.map(({ id }) => itemById(catalog, id))].flatMap(
      itemAndItsProduct,
    ))
      for (const sale of sales) item.sales.add(sale);
}

/**
 * Marks the item edits so far as effective from `position`: sets `joinedAt` and `limitedAt` where they are still unset.
 */
export function markEditsInForce(catalog: Catalog, position: number): void {
  for (const item of catalog) {
    item.joinedAt ??= position;
    for (const goods of itemAndItsProduct(item)) if (goods.terms.maxPerCustomer) goods.limitedAt ??= position;
  }
}

/**
 * Detects product renames. A product counts as renamed if the edits move all its variants to the same unused name. A
 * product is skipped if it has no terms of sale and is in no sale, because there is nothing to carry over.
 */
function renameProducts(catalog: Catalog, edits: ReadonlyMap<Item, ItemEdit>): void {
  const taken = catalog.map(({ product }) => product?.name);
  for (const [{ product }, { product: target }] of edits) {
    if (!product || !target || taken.some((name) => isSameName(name, target.name))) continue;
    if (product.sales.size === 0 && !product.limitedAt && !Object.values(product.terms).some(Boolean))
      continue;
    const variants = catalog.filter((item) => item.product === product);
    if (!variants.every((item) => isSameName(edits.get(item)?.product?.name, target.name))) continue;
    product.name = target.name;
    taken.push(target.name);
  }
}

/** Applies item edits to the model as one atomic step, so that their sequence does not matter. */
export function applyEdits(catalog: Catalog, edits: ReadonlyMap<Item, ItemEdit>): void {
  renameProducts(catalog, edits);
  const before = catalog.map((item) => ({ ...item }));
  for (const [item, { priceMinor, delta = 0, stocks = [], texts, terms, product, uses }] of edits) {
    item.name = texts?.name ?? item.name;
    item.priceMinor = priceMinor ?? item.priceMinor;
    item.onHand += stocks.reduce((sum, stock) => sum + stock.delta, delta);
    item.terms = { ...item.terms, ...terms };
    item.uses =
      uses?.map((use) => ({ id: resolveItemReference(before, use.item).id, units: use.units })) ?? item.uses;
    if (product === undefined) continue;
    const joined = product
      ? (findProductByName([...before, ...catalog], product.name) ?? newItemOrProduct(product.name))
      : undefined;
    if (joined === item.product) continue;
    if (item.product?.limitedAt) item.product.hasLostVariant = true;
    item.joinedAt = undefined;
    item.product = joined;
  }
  propagateSales(catalog);
}

export function applyImportRows(catalog: Catalog, rows: readonly ImportRow[]): void {
  const edits = new Map<Item, ItemEdit>();
  for (const row of rows) {
    if (row.kind === "edit-item")
      edits.set(resolveItemReference(catalog, row.item), {
        ...row,
        delta: (row.delta ?? 0) - (row.moved ?? 0),
      });
    if (row.kind !== "add-item") continue;
    const { name, quantity, stocks = [], ...edit } = row.item;
    const onHand = stocks.reduce((sum, stock) => sum + stock.quantity, quantity);
    const id = itemId(catalog.length + 1);
    catalog.push({
      ...newItemOrProduct(name),
      id,
      priceMinor: 0,
      onHand,
      product: undefined,
      joinedAt: undefined,
      uses: [],
    });
    edits.set(itemById(catalog, id), edit);
  }
  applyEdits(catalog, edits);
}
