/** Decides additions, edits and restocks of items. */

import type { WriteSet } from "../../market/core/write-set.ts";
import type { ItemDefinition, RestockRule } from "../../market/definition/definition.ts";
import type { ProductRequest } from "../../market/items/item-links.ts";
import { defaultLocation } from "../../market/items/item-stock.ts";
import { isRetired, setName, setSku, setTitleAndTopic } from "../../market/items/item-table.ts";
import { applyTermsChange } from "../../market/items/item-terms.ts";
import { type Item, itemRowForApi, type Market } from "../../market/state/market.ts";
import type { OneOf } from "../../market/state/reply.ts";
import { recordChange, recordItemChange, type Transaction } from "../../market/state/transaction.ts";
import { createItem, maxStock, moveUnits } from "../../market/stock/ledger.ts";
import { changeLinks, joinProduct, setComponents } from "../../market/stock/link-items.ts";
import { findLocation } from "../../market/stock/locations.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { connectorsSince } from "../../market/versions.ts";
import { deleteCountsOfEmptyProduct } from "../customers/limit-counts.ts";
import {
  type additionRefusals,
  type editRefusals,
  itemAdded,
  itemChanged,
  itemRestocked,
} from "./changes.ts";
import type { ItemEdit } from "./edit-fields.ts";
import { itemDefaultsOf } from "./item-defaults.ts";
import { checkComponents, checkRoomInProduct } from "./link-refusals.ts";
import { changeStocks, checkStockChanges, type FindLocation, withReservedUnits } from "./stock-changes.ts";

/** Returns a refusal if the item cannot be added. `others` counts the items that will be added before it. */
export function checkNewItem(
  market: Market,
  definition: ItemDefinition,
  others = 0,
  find: FindLocation = (name) => findLocation(market, name),
): OneOf<typeof additionRefusals> | undefined {
  if (market.itemsByName.has(definition.name)) return { reason: "name-taken", name: definition.name };
  if (definition.sku !== undefined && market.itemsBySku.has(definition.sku))
    return { reason: "sku-taken", sku: definition.sku };
  if (market.items.length + others >= market.rules.itemsMax) return { reason: "out-of-range", what: "items" };
  const { quantity, stocks = [], product, uses } = definition;
  const unknown = stocks.find(({ location }) => find(location) === undefined);
  if (unknown !== undefined) return { reason: "location-not-found", location: unknown.location };
  if (stocks.reduce((sum, stock) => sum + stock.quantity, quantity) > maxStock(market))
    return { reason: "out-of-range", what: "quantity" };
  return (
    (product && checkRoomInProduct(market, undefined, product)) ??
    (uses && checkComponents(market, undefined, uses))
  );
}

/** Adds an item that has passed `checkNewItem`. */
export function addItem(transaction: Transaction, definition: ItemDefinition): ItemRow {
  const { requiresShipping, coversBundles = false } = itemDefaultsOf(transaction.market);
  const defaults = (requiresShipping || coversBundles) && {
    terms: { requiresShipping, coversBundles, ...definition.terms },
  };
  const item = itemRowForApi(transaction.market, createItem(transaction, { ...definition, ...defaults }));
  recordChange(transaction, itemAdded, { item });
  return item;
}

/** Returns a refusal if the edit cannot be applied to the item. */
export function checkItemEdit(
  market: Market,
  item: Item,
  { delta = 0, stocks = [], texts: { name, sku } = {}, product, uses }: ItemEdit,
  find?: FindLocation,
): OneOf<typeof editRefusals> | undefined {
  const refusal = checkStockChanges(market, item, [{ location: defaultLocation, delta }, ...stocks], find);
  if (refusal !== undefined) return withReservedUnits(market, item, refusal);
  if (name !== undefined && (market.itemsByName.get(name) ?? item) !== item)
    return { reason: "name-taken", name };
  if (sku !== undefined && (market.itemsBySku.get(sku) ?? item) !== item) return { reason: "sku-taken", sku };
  return (
    (product ? checkRoomInProduct(market, item, product) : undefined) ??
    (uses && checkComponents(market, item, uses))
  );
}

/** Applies an edit that has passed `checkItemEdit`. */
export function applyEdit(
  transaction: Transaction,
  item: Item,
  { priceMinor, delta = 0, stocks, texts = {}, terms, product, uses }: ItemEdit,
  isCount = false,
): ItemRow {
  const { market } = transaction;
  const { name, title = item.title, topic = item.topic, sku } = texts;
  moveUnits(transaction, item, "supply", "free", delta);
  const elsewhere = stocks && { stocks: changeStocks(transaction, item, stocks) };
  // Set the components before renaming the item, because they were validated against the names before this edit.
  if (uses !== undefined) setComponents(market, item, uses);
  if (product !== undefined) setItemProduct(transaction, item, product);
  const formerPriceMinor = item.priceMinor;
  if (priceMinor !== undefined) item.priceMinor = priceMinor;
  if (name !== undefined) setName(market, item, name);
  setTitleAndTopic(market, item, { title, topic });
  if (sku !== undefined) setSku(market, item, sku);
  if (terms !== undefined) item.terms = applyTermsChange(item.terms, terms, market.position);
  recordItemChange(transaction, item);
  const row = itemRowForApi(market, item);
  const recordsPrice = item.priceMinor !== formerPriceMinor && market.rules.version >= connectorsSince;
  recordChange(transaction, itemChanged, {
    item: row,
    delta,
    ...elsewhere,
    ...(isCount && { isCount }),
    ...(recordsPrice && { formerPriceMinor }),
  });
  return row;
}

function setItemProduct(transaction: Transaction, item: Item, product: ProductRequest | null): void {
  const before = item.links?.product;
  if (product === null) changeLinks(transaction.market, item, { product: undefined });
  else joinProduct(transaction.market, item, product);
  if (before !== undefined) deleteCountsOfEmptyProduct(transaction, before.name);
}

/** The market's restock rule, if it applies at this tick. */
function restockRuleAt(market: Market, tick: number): RestockRule | undefined {
  const rule = market.definition?.restock;
  return rule !== undefined && tick % rule.everyTicks === 0 ? rule : undefined;
}

/** Returns how many units the restock rule adds to the item, which is 0 unless its stock is low. */
function unitsToRestock(rule: RestockRule, item: Market["items"][number]): number {
  const existing = item.quantity + item.held;
  const units = rule.to - existing;
  if (existing > rule.when || units <= 0 || isRetired(item) || item.links?.hasNoStock) return 0;
  return item.supplied + units > Number.MAX_SAFE_INTEGER ? 0 : units;
}

/** If a tick may restock more items than this, all cached items are invalidated instead of individual ones. */
const individuallyInvalidatedRestocksMax = 1_000;

/**
 * Adds the items that a tick may restock to the write set. These are the items with low stock now, plus any that
 * unapplied log entries may change before the tick.
 */
export function addRestocksToWriteSet(writeSet: WriteSet): void {
  const rule = restockRuleAt(writeSet.market, writeSet.tick);
  if (rule === undefined) return;
  writeSet.addUnappliedItems();
  if (writeSet.all) return;
  const low = writeSet.market.items.filter((item) => unitsToRestock(rule, item) > 0);
  if (writeSet.items.size + low.length > individuallyInvalidatedRestocksMax) writeSet.all = true;
  else for (const { id } of low) writeSet.items.add(id);
}

/** Restocks the items that have run low, if the market's restock rule applies at this tick. */
export function restockItems(transaction: Transaction): void {
  const { market } = transaction;
  const rule = restockRuleAt(market, market.ticks);
  if (rule === undefined) return;
  for (const item of market.items) {
    const units = unitsToRestock(rule, item);
    if (units === 0) continue;
    moveUnits(transaction, item, "supply", "free", units);
    recordChange(transaction, itemRestocked, { item: item.id, units });
  }
}
