/** Warns when an imported row puts an item on sale, or changes its shipping, in a way that the user may not expect. */

import { onHand } from "../../market/items/item-stock.ts";
import { requiresShipping } from "../../market/items/item-table.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { byInterface } from "../findings/remedies.ts";
import type { ItemDifference } from "./comparison.ts";

/**
 * Returns the warnings for an imported row. The texts do not mention the item, so that equal warnings of many rows can
 * be reported once.
 */
export function rowSaleWarnings(change: ItemDifference): readonly Finding[] {
  if (change.kind === "added") {
    const { priceMinor, terms } = change.item;
    return priceMinor === 0 && !terms?.retired
      ? [finding.saleChange`The new item has the price 0, so it is given away.`]
      : [];
  }
  // `terms` are the item's settings for selling. In an edit, `null` removes a term. For example, `retired: null` means
  // that the item is no longer retired.
  const { priceMinor, terms = {} } = change.edit;
  return [
    priceMinor === 0 && finding.saleChange`The price falls to 0, so the item is given away.`,
    terms.retired === null && finding.saleChange`The item was retired, and goes on sale again.`,
    terms.hidden === null && finding.saleChange`The item was hidden, and becomes visible to buyers.`,
    terms.coversBundles === null &&
      finding.saleChange`The item's dates and limits no longer apply to the bundles that use it.`,
    terms.requiresShipping === null &&
      finding.saleChange`The item no longer requires shipping, so its later orders are not listed as orders to ship.`,
  ].filter((note) => note !== false);
}

/**
 * Warns if an imported row turns on `requiresShipping` for an item that already has orders, because the setting applies
 * only to new orders.
 */
export function unshippedOrdersWarning(change: ItemDifference): Finding | undefined {
  if (change.kind === "added" || !change.edit.terms?.requiresShipping) return undefined;
  const { item } = change;
  // `volume` (the units sold) omits units that were sold inside bundles. So also check whether fewer units are on hand
  // than were supplied.
  const wasSold = item.volume > 0 || item.supplied > onHand(item);
  if (!wasSold || requiresShipping(item)) return undefined;
  return finding.saleChange`${{ item: item.name }} now requires shipping, but its earlier orders are not listed as orders to ship. Find them ${byInterface(`with GET /orders?uses=${encodeURIComponent(item.name)}&shippingMissed=true`, "among the orders of this item")}.`;
}
