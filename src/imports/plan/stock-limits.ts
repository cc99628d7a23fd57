/** Refuses a stock that the market could not have. */

import { defaultLocation, ownQuantity, stockAt } from "../../market/items/item-stock.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { type Finding, finding, type Phrase, phrase } from "../findings/finding.ts";
import type { StockDelta } from "./item-change.ts";
import type { PlanContext } from "./plan-context.ts";

/** Names an item's stock in a message. The location is left out if the item has only `default`. */
export function describeStock(item: ItemRow, location: string): Phrase {
  const at = location === defaultLocation && !item.places ? "" : phrase` at ${{ location }}`;
  return phrase`${{ item: item.name }}${at}`;
}

export const noOwnStockProblem = ({ name }: ItemRow): Finding =>
  finding.noOwnStock`${{ item: name }} has no stock of its own. Empty its quantity, and change that of the items that it uses.`;

/** `item` is undefined if it is new. */
export function stockProblem(
  item: ItemRow | undefined,
  deltas: readonly StockDelta[],
  { maxStock, locations }: PlanContext,
): Finding | undefined {
  let addedForSale = 0;
  for (const { location, delta } of deltas) {
    if (!locations.notForSaleNames.has(location)) addedForSale += delta;
    if (item === undefined || delta === 0) continue;
    if (item.links?.hasNoStock) return noOwnStockProblem(item);
    const free = stockAt(item, location).quantity;
    if (free + delta < 0)
      return finding.stockLimit`The free stock of ${describeStock(item, location)} is ${free}, so ${-delta} cannot be removed.`;
  }
  const quantity = (item ? ownQuantity(item) : 0) + addedForSale;
  // Held units become free again if their holds end, so they must fit under the limit too.
  if (addedForSale <= 0 || quantity + (item?.held ?? 0) <= maxStock) return undefined;
  return finding.stockLimit`A stock of ${{ quantity }} is more than this market allows: ${{ maxStock }} at most.`;
}
