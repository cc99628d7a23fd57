/**
 * Works out how many units to add at one location, so that an item's stock there matches a counted quantity.
 *
 * Say 10 mugs lie on the shelf: they are *on hand*. 3 of them are *reserved*: either `held` for a buyer, or `committed`
 * (sold and not yet shipped). The other 7 are *free*, and are the stock's `quantity`. What a count of 12 does depends
 * on the `QuantityMeaning` of its column:
 * - `onHand`: 12 lie on the shelf, so 2 are added.
 * - `available`: 12 can be bought, so 5 are added.
 * - `exported`: the heading is that of Bazaar's own export, which means the free units. But the user may have typed in
 *   the units on the shelf, so a number above 7 is refused as ambiguous.
 */

import { defaultLocation, type LocationStock, onHand } from "../../market/items/item-stock.ts";
import { type Finding, finding, type Phrase, phrase } from "../findings/finding.ts";
import type { QuantityMeaning } from "../interpret/columns/quantity-meaning.ts";

export interface CountedStock {
  readonly counted: number;
  readonly meaning: QuantityMeaning;
  /** The sold but unshipped units that the exporting shop has deducted from `counted`. */
  readonly deductedByShop: number;
  readonly current: LocationStock;
  /** Names the item and the location, for a message. */
  readonly itemAtLocation: Phrase;
}

/**
 * Returns the free units to add, which may be negative. Returns a finding if the count conflicts with reserved units.
 */
export function deltaToReachCount(stock: CountedStock): number | Finding {
  const { counted: quantity, meaning, deductedByShop, current, itemAtLocation } = stock;
  const { held, committed = 0, location } = current;
  const reserved = onHand(current) - current.quantity;
  if (meaning === "exported" && reserved > 0 && quantity > current.quantity)
    return finding.reservedUnits`For ${itemAtLocation}, ${{ reserved }} units are held or sold and not yet shipped, and an export's quantity leaves them out. If your ${{ quantity }} include them, replace "quantity" in the heading by "on hand", and otherwise by "available".`;
  if (meaning !== "onHand") return quantity - current.quantity;
  // The exporting shop may have deducted its committed units from the file's quantity. If the market has committed
  // those units too, they are added back here, or else they would be deducted twice. For example, the file says 7, the
  // shop has deducted 3, and the market has 2 committed. The units on hand are then taken to be 7 + 2.
  const counted = quantity + Math.min(deductedByShop, committed);
  if (counted >= reserved) return counted - onHand(current);
  // The count is too low. Holds get their own advice if they alone exceed it. That advice needs all held units to lie
  // here, which is not so if staff have moved some to another location: `reserved` then counts them at that location.
  const areHeldUnitsHere = held <= reserved;
  if (counted < held && areHeldUnitsHere)
    return finding.reservedUnits`For ${itemAtLocation}, ${{ held }} units are held for customers, so the counted quantity of ${{ counted }} is too low. Count again, or release holds first.`;
  return finding.reservedUnits`For ${itemAtLocation}, ${{ reserved }} units are held or sold and not yet shipped, so the counted quantity of ${{ counted }} is too low. Include those units in the count, record the parcels that have left, or return ${reserved - counted} of the unshipped units, or just enough bundles that contain them, with ${asMissingAt(location)}.`;
}

/**
 * With reserved units, it matters whether the user meant free units or units on hand. Misread free units would lower
 * the stock, and misread units on hand would put the reserved units on sale again. Returns a warning in these cases.
 */
export function meaningWarning({ meaning, current }: CountedStock, delta: number): Finding | undefined {
  const hasReservedUnits = onHand(current) > current.quantity;
  if (!hasReservedUnits) return undefined;
  if (meaning !== "onHand") return readAsAvailableWarning;
  return delta < 0 ? readAsOnHandWarning : undefined;
}

const readAsOnHandWarning = finding.stockMeaning`The quantity is read as the units on hand, so held and committed units are deducted. If it is what can be bought, name its column "available".`;
const readAsAvailableWarning = finding.stockMeaning`The quantity is read as what can be bought, besides the held and committed units. If it includes them, name its column "on hand".`;

/**
 * A phrase that tells the user how to record units as missing when returning an order's units. On the command line, it
 * names the fields of the return request. In the browser (`text`), it names the choice in the back office's form. That
 * choice is labeled "write them off" if the market has only one location.
 */
const asMissingAt = (location: string): Phrase => ({
  ...phrase`"restock": false and "missingAt": ${{ location }}`,
  text: `the choice “no: they are missing at ${location}”${location === defaultLocation ? " or, if there is none, “no: write them off”" : ""}`,
});
