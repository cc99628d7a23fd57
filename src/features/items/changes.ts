/** The replies, refusals and change-feed records of the item commands. */

import { constant, optional, signed, varint } from "../../lib/codec.ts";
import { change } from "../../market/changes/change.ts";
import type { Renderer } from "../../market/changes/renderer.ts";
import { itemForApi } from "../../market/changes/shown-item.ts";
import { defaultLocation, locationName, stockAt } from "../../market/items/item-stock.ts";
import { extendedRefusal, refusal, reply } from "../../market/state/reply.ts";
import { itemRefusalFields, unknownLocation } from "../../market/stock/stock-refusals.ts";
import { type ItemRow, itemsTable } from "../../market/tables/rows.ts";
import { existingItemId, itemName, text } from "../../market/values/field-codecs.ts";
import { linkRefusals } from "./link-refusals.ts";
import { stockChangeRefusals, stockChanges, toStockMovements } from "./stock-changes.ts";

const renderItemChange = ({ item }: { readonly item: ItemRow }, renderer: Renderer) => ({
  number: item.id,
  details: { item: itemForApi(item, renderer) },
});

export const itemAdded = change({
  kind: "item-added",
  code: 1,
  fields: { item: itemsTable.row },
  personal: undefined,
  stockMovements({ item }) {
    const elsewhere = (item.places ?? []).map(({ location, quantity: delta }) => ({ location, delta }));
    return [{ id: item.id, quantity: stockAt(item).quantity, held: 0 }, ...toStockMovements(item, elsewhere)];
  },
  show: renderItemChange,
});

export const itemChanged = change({
  kind: "item-changed",
  code: 2,
  fields: {
    item: itemsTable.row,
    /** Units added at the location `default`, or removed if negative. */
    delta: signed(1),
    stocks: optional(2, stockChanges),
    isCount: optional(4, constant(true)),
    /** Set if the edit changed the price, from rules version 13 on. */
    formerPriceMinor: optional(8, varint()),
  },
  personal: undefined,
  repricedItem: ({ item, formerPriceMinor }) => (formerPriceMinor === undefined ? undefined : item.id),
  stockMovements: ({ item, delta, stocks = [] }) =>
    toStockMovements(item, [{ location: defaultLocation, delta }, ...stocks]),
  show(changed, renderer) {
    const { number, details } = renderItemChange(changed, renderer);
    const { isCount, formerPriceMinor } = changed;
    return { number, details: { ...details, counted: isCount, formerPriceMinor } };
  },
});

export const itemRestocked = change({
  kind: "item-restocked",
  code: 3,
  fields: { item: existingItemId, units: varint() },
  personal: undefined,
  stockMovements: ({ item, units }) => [{ id: item, quantity: units, held: 0 }],
  show: ({ item }) => ({ number: item }),
});

export const itemAddedReply = reply({
  kind: "item-added",
  code: 2,
  fields: { item: itemsTable.row },
  remembered: "reply",
  describe: ({ item }) => `item ${item.id}`,
});

export const itemChangedReply = reply({
  kind: "item-changed",
  code: 10,
  fields: { item: itemsTable.row },
  remembered: "reply",
  describe: ({ item }) => `item ${item.id}, price ${item.priceMinor}, stock ${item.quantity}`,
});

export const additionRefusals = [
  refusal("name-taken", 7, { name: itemName }, ({ name }) => name),
  refusal("sku-taken", 10, { sku: text("a sku") }, ({ sku }) => sku),
  ...linkRefusals,
  unknownLocation,
] as const;

export const editRefusals = [...additionRefusals, ...stockChangeRefusals] as const;

/** The stock differs from what a stocktake or an import expected. */
export const stockChanged = extendedRefusal(
  refusal(
    "stock-changed",
    21,
    { ...itemRefusalFields, onHand: varint() },
    ({ onHand, name }) => `${onHand} ${name} on hand`,
  ),
  61,
  /** The location of the stocktake, if the item has several locations. */
  { location: optional(1, locationName) },
);
