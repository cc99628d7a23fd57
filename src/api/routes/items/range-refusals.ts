/** The messages of `out-of-range` refusals: each names the limit, and says what to do. */

import { latestRules, rulesOf } from "../../../app/schema.ts";
import { customerRules } from "../../../features/customers/limit-counts.ts";
import { importRules } from "../../../features/imports/rules.ts";
import type { OutOfRangeValue } from "../../../market/stock/stock-refusals.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";

const marketWithLatestRules = { rules: rulesOf(latestRules) };
const { itemsMax, stockMax } = marketWithLatestRules.rules;
const { purchaseCountsMax } = customerRules.of(marketWithLatestRules);
const { importBytesMax, importRemovalsMax, deliveriesMax } = importRules.of(marketWithLatestRules);
const { locationsMax, variantsPerProduct, partsPerOrder, linesPerOrder } = requestLimits;
const formatCount = (limit: number): string => limit.toLocaleString("en-US");
const safeIntegerText = formatCount(Number.MAX_SAFE_INTEGER);

const outOfRangeMessages: Readonly<Record<OutOfRangeValue, string>> = {
  total: `The total would be more than ${safeIntegerText} of the currency's smallest unit. Split the order into smaller ones.`,
  volume: `The item's volume would be more than ${safeIntegerText} units. Retire the item, and go on with a new one.`,
  supply: `The total number of units ever supplied for the item would be more than ${safeIntegerText}. Retire the item, and go on with a new one.`,
  quantity: `The item's stock would be more than the market allows: its maxQuantity, or else ${formatCount(stockMax)} units. Give it fewer units.`,
  items: `A market has at most ${formatCount(itemsMax)} items, retired ones included. Rename a retired item and use it again, or begin a new market.`,
  locations: `A market has at most ${locationsMax} locations. Use one that exists.`,
  variants: `A product has at most ${formatCount(variantsPerProduct)} variants. Split it into several products.`,
  parts: `An order or hold has at most ${formatCount(partsPerOrder)} parts, counting one for each combination of line, bundle component and location. Split it into smaller ones.`,
  lines: `A hold has at most ${linesPerOrder} lines, and units at another price take a line of their own. Make a second hold.`,
  returns: `The returns of one order have at most ${formatCount(requestLimits.returnedPartsPerOrder)} parts, counting one for each combination of line, bundle component and location. You can still return all remaining units at once.`,
  deliveries: `A market remembers at most ${formatCount(deliveriesMax)} deliveries, and forgets none. Add the units by raising the quantities in an export of the items.`,
  "the number of customers":
    `The market counts purchases for at most ${formatCount(purchaseCountsMax)} pairs of a customer and an item with maxPerCustomer. ` +
    "Its operator can retire the items of past sales, or remove their maxPerCustomer; new customers can buy a second later.",
  "the size of the import": `The changes of one import may take at most ${importBytesMax / 2 ** 20} MiB. Split the file.`,
  "the number of items whose stock one import lowers": `One import may lower the stock of at most ${formatCount(importRemovalsMax)} items, and of fewer if they are at many locations. Split the file.`,
};

export function outOfRangeMessage(what: OutOfRangeValue): string {
  // A replica of a newer version may name a limit that this front-end does not know.
  return outOfRangeMessages[what] ?? `${what} would be out of range.`;
}
