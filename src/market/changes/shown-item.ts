/** Builds an item as the API shows it. Undefined fields are omitted. */

import { withInheritedTerms } from "../items/bundle-terms.ts";
import {
  type LocationStock,
  onHand,
  ownQuantity,
  physicalStockByLocation,
  unitsSold,
} from "../items/item-stock.ts";
import { requiresShipping } from "../items/item-table.ts";
import { type StoredTerms, stricterTerms } from "../items/item-terms.ts";
import { termKindOf } from "../items/term-declarations.ts";
import type { ItemRow } from "../tables/rows.ts";
import { type Audience, type Presentation, priceForApi, visibleComponents } from "./presentation.ts";

/**
 * Converts an item's terms of sale to the API's form: dates become ISO strings, and the internal `countedSince` is
 * omitted.
 */
export function termsForApi({ countedSince: _, ...terms }: StoredTerms = {}): object {
  const shown = Object.entries(terms).map(([name, value]) => [
    name,
    termKindOf(name) === "time" ? new Date(value as number).toISOString() : value,
  ]);
  return Object.fromEntries(shown);
}

/**
 * Returns an item's optional JSON fields, such as its limits, components and locations. Those that are undefined are
 * not serialised.
 */
function itemDetails(item: ItemRow, audience: Audience, maxPerOrder: number | undefined) {
  const terms = withInheritedTerms(item, (use) => use.terms);
  const { product, uses, hasNoStock } = item.links ?? {};
  const showsShelf =
    audience !== "public-without-figures" &&
    !hasNoStock &&
    (requiresShipping(item) || item.committed !== undefined);
  const shelf = (stock: ItemRow | LocationStock) =>
    showsShelf ? { committed: stock.committed ?? 0, onHand: onHand(stock) } : {};
  return {
    ...termsForApi(maxPerOrder && terms.maxPerOrder ? stricterTerms(terms, { maxPerOrder }) : terms),
    product: product?.name,
    options: product && Object.fromEntries(product.options.map(({ name, value }) => [name, value])),
    productTerms: product?.terms && termsForApi(product.terms),
    uses: visibleComponents(uses, audience)?.map(({ id, name, units }) => ({ id, name, units })),
    ownQuantity: uses === undefined || hasNoStock ? undefined : ownQuantity(item),
    ...shelf(item),
    locations:
      item.places &&
      physicalStockByLocation(item).map((place) => ({
        ...{ name: place.location, quantity: place.quantity, held: place.held },
        ...shelf(place),
        ...(place.isAside && { sells: false }),
      })),
  };
}

/** Whether the item has none of the fields of `itemDetails`. */
const isPlainItem = (item: ItemRow): boolean =>
  (item.terms ?? item.links ?? item.places ?? item.committed) === undefined;

export function itemForApi(item: ItemRow, { currency, digits, audience, maxPerOrder }: Presentation) {
  const { id, name, title, topic, sku, priceMinor, quantity, held = 0, volume, sellVolume } = item;
  return {
    id,
    name,
    title,
    topic,
    sku,
    price: priceForApi(priceMinor, digits),
    priceMinor,
    currency,
    ...(!isPlainItem(item) && itemDetails(item, audience, maxPerOrder)),
    quantity,
    held,
    ...(audience !== "public-without-figures" && { volume, sellVolume, unitsSold: unitsSold(item) }),
  };
}
