/**
 * Checks a row of an import against the market and the earlier rows, so that applying it cannot fail. The check ignores
 * capacity that an earlier row would free, for example by removing a variant from a product.
 */
import type { ComponentsRequest, ProductRequest } from "../../market/items/item-links.ts";
import { referenceText } from "../../market/items/item-reference.ts";
import { onHand, stockAt } from "../../market/items/item-stock.ts";
import { type Item, type Market, tableIndexOf } from "../../market/state/market.ts";
import { type OneOf, refusal } from "../../market/state/reply.ts";
import { findLocation } from "../../market/stock/locations.ts";
import { itemName } from "../../market/values/field-codecs.ts";
import { foldName } from "../../market/values/names.ts";
import { checkNewLocation, locationRefusals } from "../items/add-location.ts";
import { editRefusals, stockChanged } from "../items/changes.ts";
import { checkComponents, checkRoomInProduct } from "../items/link-refusals.ts";
import { checkItemEdit, checkNewItem } from "../items/rules.ts";
import type { FindLocation } from "../items/stock-changes.ts";
import { importInProgress } from "./import-lock.ts";
import {
  editWithoutStockReductions,
  type ImportRow,
  nameAndSkuOf,
  stockChangesOfRow,
} from "./import-rows.ts";
import { withMovedUnits } from "./moved-units.ts";
import { digestOfOverwritten } from "./overwritten-values.ts";
import { isSourceTaken } from "./sources.ts";
import { stagedPartsTable } from "./tables.ts";

/** Somebody has edited a value that the row would overwrite, after the import was planned. */
const itemEdited = refusal("item-edited", 32, { name: itemName }, ({ name }) => name);

export const rowRefusals = [
  ...editRefusals,
  ...locationRefusals,
  stockChanged,
  itemEdited,
  importInProgress,
] as const;
type Refusal = OneOf<typeof rowRefusals>;

export function checkImportRow(market: Market, row: ImportRow): Refusal | undefined {
  const {
    names,
    skus,
    addedItemCount: additions,
    locations,
  } = tableIndexOf(market, stagedPartsTable).reserved;
  if (row.kind === "add-location")
    return locations.has(foldName(row.name))
      ? { reason: "location-taken", location: row.name }
      : checkNewLocation(market, row.name, locations.size);
  const { name, sku } = nameAndSkuOf(row);
  if (sku !== undefined && skus.has(sku)) return { reason: "sku-taken", sku };
  if (name !== undefined && names.has(foldName(name))) return { reason: "name-taken", name };
  const owner = row.kind === "edit-item" ? row.item.id : undefined;
  if (row.source !== undefined && isSourceTaken(market, row.source, owner))
    return { reason: "import-in-progress" };
  const find: FindLocation = (given) => findLocation(market, given) ?? locations.get(foldName(given));
  if (row.kind === "add-item") {
    const { product, uses, ...item } = row.item;
    return checkNewItem(market, item, additions, find) ?? checkRowLinks(market, undefined, product, uses);
  }
  const item = market.items[row.item.id - 1];
  if (item === undefined) return { reason: "item-not-found", item: referenceText(row.item) };
  if (row.overwrites !== undefined && row.overwrites !== digestOfOverwritten(item, row))
    return { reason: "item-edited", name: item.name };
  // The row carries the value of `supplied` that the import expects. Orders and holds do not change that value, so a
  // mismatch means that somebody has edited the stock meanwhile.
  for (const { location, supplied } of stockChangesOfRow(row)) {
    const stock = stockAt(item, find(location)?.name ?? location);
    if (supplied !== stock.supplied)
      return { reason: "stock-changed", id: item.id, name: item.name, onHand: onHand(stock) };
  }
  const { product, uses, ...edit } = withMovedUnits(item, editWithoutStockReductions(row), row.moved);
  return checkItemEdit(market, item, edit, find) ?? checkRowLinks(market, item, product ?? undefined, uses);
}

/**
 * Checks the product and the components that an import row gives to an item. A component is named by its id, or by its
 * name if an earlier row adds it.
 */
function checkRowLinks(
  market: Market,
  item: Item | undefined,
  product?: ProductRequest,
  uses: ComponentsRequest = [],
): Refusal | undefined {
  const {
    joiningVariants: joining,
    possibleComponents: usable,
    newBundles: users,
    newComponents: used,
  } = tableIndexOf(market, stagedPartsTable).reserved;
  const key = foldName(product?.name ?? "");
  const given = joining.get(key) ?? [];
  const isNew = (id: number): boolean => foldName(market.items[id - 1]?.links?.product?.name ?? "") !== key;
  // Check that the product has room for another variant. The first call is cheap, but may count existing variants
  // twice. The exact, slower call runs only if the first one finds no room.
  const full =
    product &&
    checkRoomInProduct(market, item, product, given.length) &&
    checkRoomInProduct(market, item, product, given.filter(isNew).length);
  if (full !== undefined) return full;
  if (item !== undefined && uses.length > 0 && used.has(item.id))
    return { reason: "uses-nested", name: item.name };
  const added = new Set<string>();
  for (const { item: reference } of uses) {
    const name =
      reference.kind === "id" ? (market.items[reference.id - 1]?.name ?? "") : referenceText(reference);
    if (reference.kind === "id") {
      if (users.has(reference.id)) return { reason: "uses-nested", name };
    } else if (reference.kind === "sku" || !usable.has(name)) return { reason: "item-not-found", item: name };
    else if (added.has(name)) return { reason: "uses-repeated", name };
    else added.add(name);
  }
  return checkComponents(
    market,
    item,
    uses.filter((use) => use.item.kind === "id"),
  );
}
