/** Counts the units that a sale has left. A component that several of its items share is counted once. */
import type { ItemId } from "../../lib/units.ts";
import { effectiveTerms, isOnSale } from "../../market/items/bundle-terms.ts";
import { stocksTakenPerUnit } from "../../market/items/item-stock.ts";
import { isHidden, variantsOf } from "../../market/items/item-table.ts";
import { type Item, itemWithId, type Market, tableIndexOf } from "../../market/state/market.ts";
import { holdsTable } from "../holds/tables.ts";
import { countSaleUnits, lineForItem } from "./sale-units.ts";
import type { SaleRow } from "./tables.ts";

export type SaleItemsAndProducts = Pick<SaleRow, "items" | "products">;

export function itemsOfSale(market: Market, { items, products }: SaleItemsAndProducts): readonly Item[] {
  const variants = products.flatMap((name) => variantsOf(market, name));
  return [...new Set([...items.map(({ id }) => itemWithId(market, id)), ...variants])];
}

/**
 * Returns the items that need the sale's ticket: its own items and the bundles that contain them, in no particular
 * order.
 */
export function itemsNeedingTicket(market: Market, sale: SaleItemsAndProducts): readonly Item[] {
  const ids = new Set(itemsOfSale(market, sale).flatMap(({ id }) => [id, ...(market.users.get(id) ?? [])]));
  return Array.from(ids, (id) => itemWithId(market, id));
}

/**
 * Returns the items that count as a sale's stock: those that need the sale's ticket and satisfy `isSold`.
 *
 * Items that use the fewest component units come first, so that the stock can be counted greedily. Finding the true
 * maximum would be a packing problem. The greedy count never exceeds what can be sold, and is 0 only if nothing is
 * left.
 */
function itemsCountedAsStock(
  market: Market,
  sale: SaleItemsAndProducts,
  isSold: (item: Item) => boolean,
): readonly Item[] {
  const shared = ({ links }: Item): number => links?.uses?.reduce((sum, { units }) => sum + units, 0) ?? 0;
  // Ignore hidden items, unless all the sale's items are hidden. In that case the sale must not look sold out: its
  // items are yet to be revealed, or the shop's server sells them.
  const sold = itemsNeedingTicket(market, sale).filter(isSold);
  return (sold.every(isHidden) ? sold : sold.filter((item) => !isHidden(item))).sort(
    (a, b) => shared(a) - shared(b) || a.id - b.id,
  );
}

/**
 * Counts how many units of these items can be bought in total. Bundles may share components, so the count is greedy:
 * each item in turn takes as much as is left. `unitsOf` returns the stock of an item or component.
 */
function countBuyableUnits(
  market: Market,
  items: readonly Item[],
  unitsOf: (stock: Item) => number,
  weightOf = (_: Item): number => 1,
): number {
  const left = new Map<ItemId, number>();
  const leftOf = (id: ItemId): number => left.get(id) ?? unitsOf(itemWithId(market, id));
  let sum = 0;
  for (const item of items) {
    const stocks = stocksTakenPerUnit(item);
    const taken = Math.min(...stocks.map(({ id, units }) => Math.floor(leftOf(id) / units)));
    for (const { id, units } of stocks) left.set(id, leftOf(id) - taken * units);
    sum += taken * weightOf(item);
  }
  return Math.min(sum, Number.MAX_SAFE_INTEGER);
}

const freeUnits = ({ quantity }: Item): number => quantity;

/**
 * Returns an item's free units plus its held units, which may come back. Units held for waiting-list offers are
 * excluded.
 */
const unsoldUnits = (market: Market, { id, quantity, held }: Item): number =>
  quantity + held - (tableIndexOf(market, holdsTable).offeredUnits.get(id) ?? 0);

/** Returns the sale's items and bundles that are on sale now, or will be at a later date. */
export const currentAndUpcomingItems = (market: Market, sale: SaleItemsAndProducts): readonly Item[] =>
  itemsCountedAsStock(market, sale, (item) => {
    const { availableFrom = 0 } = effectiveTerms(market.items, item);
    return isOnSale(market.items, item, Math.max(market.time, availableFrom));
  });

/**
 * Finds the item that would run out first if all buyers chose it. Also returns how many units they could buy, as
 * counted by `countSaleUnits`. That is the worst case over all choices of items.
 *
 * Sold-out items are skipped. An item whose last units are held counts as 0 units, which stops admissions. If those
 * units come back, they must go to the first buyer in line. Admitting that buyer now could let the admission expire
 * before then.
 */
export function findScarcestItem(
  market: Market,
  sale: SaleRow,
  items: readonly Item[],
): { readonly item: Item; readonly units: number } | undefined {
  let scarcest: ReturnType<typeof findScarcestItem>;
  for (const item of items) {
    if (countBuyableUnits(market, [item], (stock) => unsoldUnits(market, stock)) === 0) continue;
    const units =
      countBuyableUnits(market, [item], freeUnits) * countSaleUnits(market, sale, [lineForItem(item)]);
    if (scarcest === undefined || units < scarcest.units) scarcest = { item, units };
  }
  return scarcest;
}

/**
 * Counts the units that admitted buyers could take now. The count depends on which items buyers are assumed to choose:
 * - if the sale's `pacing` is `scarcest`, the item that would run out first;
 * - if the sale sets `unitsPerBuyer`, the items that take the most units.
 */
export function unitsForAdmittedBuyers(market: Market, sale: SaleRow): number {
  const items = itemsCountedAsStock(market, sale, (item) => isOnSale(market.items, item, market.time));
  if (sale.pacing === "scarcest") return findScarcestItem(market, sale, items)?.units ?? 0;
  if (sale.unitsPerBuyer === undefined) return countBuyableUnits(market, items, freeUnits);
  return countBuyableUnits(market, items.toReversed(), freeUnits, (item) =>
    countSaleUnits(market, sale, [lineForItem(item)]),
  );
}

/** Returns a sale's free and held units, including those of items that go on sale later. */
export function saleStockOf(
  market: Market,
  sale: SaleItemsAndProducts,
): { readonly available: number; readonly held: number } {
  const items = currentAndUpcomingItems(market, sale);
  const available = countBuyableUnits(market, items, freeUnits);
  const all = countBuyableUnits(market, items, (stock) => unsoldUnits(market, stock));
  return { available, held: Math.max(0, all - available) };
}

/**
 * A function that counts how many of a sale's free units would be offered to waiting lists, if the sale's queue did not
 * have priority over them.
 */
export type WaitingListDemand = (market: Market, sale: SaleItemsAndProducts) => number;
