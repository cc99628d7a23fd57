/** Warns when a row puts an item on sale, or changes its shipping, in a way that the user may not expect. */

import { onHand } from "../../market/items/item-stock.ts";
import { requiresShipping } from "../../market/items/item-table.ts";
import { finding } from "../findings/finding.ts";
import { byInterface } from "../findings/remedies.ts";
import type { ItemChange } from "./item-change.ts";
import type { PlanContext } from "./plan-context.ts";

/** These do not mention the item, so that equal warnings of many rows are reported once. */
const removedTermWarnings = [
  ["retired", "The item was retired, and goes on sale again."],
  ["hidden", "The item was hidden, and becomes visible to buyers."],
  ["coversBundles", "The item's dates and limits no longer apply to the bundles that use it."],
  [
    "requiresShipping",
    "The item no longer requires shipping, so its later orders are not listed as orders to ship.",
  ],
] as const;

export function warnOfSaleChanges(change: ItemChange, { file, findings }: PlanContext): void {
  const warn = (text: string): void => file.rowWarnings.add(change.line, finding.saleChange`${text}`);
  if (change.kind === "added") {
    const { priceMinor, terms } = change.item;
    if (priceMinor === 0 && !terms?.retired) warn("The new item has the price 0, so it is given away.");
    return;
  }
  const { item, edit, line } = change;
  if (edit.priceMinor === 0) warn("The price falls to 0, so the item is given away.");
  for (const [term, text] of removedTermWarnings) if (edit.terms?.[term] === null) warn(text);
  if (edit.terms?.retired === null && item.terms?.hidden && edit.terms.hidden !== null)
    warn('The item stays hidden from buyers. To show it, import "no" in a column "hidden".');
  // `volume` omits the units that were sold inside bundles.
  const wasSold = item.volume > 0 || item.supplied > onHand(item);
  if (!edit.terms?.requiresShipping || !wasSold || requiresShipping(item)) return;
  const request = `with GET /orders?uses=${encodeURIComponent(item.name)}&shippingMissed=true`;
  const warning = finding.saleChange`${{ item: item.name }} now requires shipping, but its earlier orders are not listed as orders to ship. Find them ${byInterface(request, "among the orders of this item")}.`;
  findings.add(warning.at(line));
}
