/** Compares the quantities of a row with an item's stock at each location. */

import { defaultLocation, ownQuantity, type Place, stockAt } from "../../../market/item-stock.ts";
import { requestLimits } from "../../../market/request-limits.ts";
import type { ItemRow } from "../../../market/rows.ts";
import type { FileStock, ItemFileRow } from "../../../spreadsheet/item-row.ts";
import { quoted } from "./quoted.ts";

export interface StockOptions {
  /** Whether a quantity without the column `as exported` replaces the stock of an existing item. */
  readonly setStock: boolean;
  /** The most units that the market allows of one item. */
  readonly maxStock: number;
  /** The file's stores have all units of the shop, also those that another of its files has put at `default`. */
  readonly listsAllStores?: boolean;
  /** The locations that do not sell. */
  readonly aside?: ReadonlySet<string>;
}

export interface StockChange {
  /** The units to add at `default`. */
  readonly delta?: number;
  readonly stocks?: readonly {
    readonly location: string;
    readonly delta: number;
    readonly supplied: number;
  }[];
}

export interface StockComparison {
  readonly change: StockChange;
  /** A quantity of the file is another, but may be that of an earlier day. It was ignored. */
  readonly keptStock: boolean;
  /** A sentence that is the same for all rows with its cause. */
  readonly note?: string;
}

/** The row's quantities, with that at `default`. */
export function quantitiesOf({ quantity, stocks = [] }: ItemFileRow): readonly FileStock[] {
  return quantity === undefined ? stocks : [{ location: defaultLocation, quantity }, ...stocks];
}

const tooMany = (quantity: number, maxStock: number): string =>
  `A stock of ${quantity} is more than this market allows: ${maxStock} at most.`;

const tooLarge = "The quantity is too large.";
const isTooLarge = ({ quantity }: FileStock): boolean => quantity > requestLimits.stockMax;

/** What is wrong with the quantities of a new item, as a sentence. */
export function newStockProblem(row: ItemFileRow, { maxStock, aside }: StockOptions): string | undefined {
  const stocks = quantitiesOf(row);
  if (stocks.some(isTooLarge)) return tooLarge;
  const sum = stocks.reduce((sum, { location, quantity }) => sum + (aside?.has(location) ? 0 : quantity), 0);
  return sum > maxStock ? tooMany(sum, maxStock) : undefined;
}

/** Otherwise what is wrong, as sentences. The row's locations must be spelt as in the market. */
export function compareStocks(
  row: ItemFileRow,
  item: ItemRow,
  options: StockOptions,
): StockComparison | string {
  const { setStock, maxStock, aside } = options;
  const given = quantitiesOf(row);
  if (given.some(isTooLarge)) return tooLarge;
  const isCount = setStock && row.exported === undefined && given.length > 0;
  const first = stockAt(item);
  const isSplit =
    isCount && options.listsAllStores && row.quantity === undefined && !item.places && first.quantity > 0;
  const stocks = isSplit ? [{ location: defaultLocation, quantity: first.held }, ...given] : given;
  const changes: { location: string; delta: number; supplied: number }[] = [];
  let keptStock = false;
  let added = 0;
  for (const { location, quantity } of stocks) {
    const place = stockAt(item, location);
    const about =
      quoted(item.name) + (location === defaultLocation && !item.places ? "" : ` at ${quoted(location)}`);
    const delta = stockChange(row, quantity, place, about, setStock);
    if (typeof delta === "string") return delta;
    keptStock ||= delta === undefined;
    if (!delta) continue;
    if (item.links?.hasNoStock)
      return `${quoted(item.name)} has no stock of its own. Empty its quantity, and change that of the items that it uses.`;
    if (place.quantity + delta < 0)
      return `Of ${about} there are only ${place.quantity} units, of which ${-delta} cannot be removed.`;
    changes.push({ location, delta, supplied: place.supplied });
    if (!aside?.has(location)) added += delta;
  }
  const stock = ownQuantity(item) + added;
  if (added > 0 && stock + (item.held ?? 0) > maxStock) return tooMany(stock, maxStock);
  const delta = changes.find(({ location }) => location === defaultLocation)?.delta;
  const others = changes.filter(({ location }) => location !== defaultLocation);
  const hasMore = isCount && row.stocks === undefined && ownQuantity(item) > first.quantity;
  const note = isSplit
    ? `The stores' quantities replace the units that the item had at "${defaultLocation}".`
    : hasMore
      ? `The quantity replaces only the stock at "${defaultLocation}". The item keeps its units at other locations.`
      : undefined;
  return {
    change: { ...(delta !== undefined && { delta }), ...(others.length > 0 && { stocks: others }) },
    keptStock,
    ...(note !== undefined && { note }),
  };
}

/**
 * The units to add. A quantity that was edited in an exported file means the difference, so that sales since the export
 * are kept. If the same difference is in the item's supply already, the file was imported before. Any other quantity
 * that replaces the stock was counted, and held units are still on the shelf. Returns `undefined` if the quantity is
 * ignored, and a sentence if it is unclear.
 */
function stockChange(
  { exported }: ItemFileRow,
  quantity: number,
  place: Place,
  about: string,
  setStock: boolean,
): number | undefined | string {
  if (exported === undefined) {
    if (!setStock) return quantity === place.quantity ? 0 : undefined;
    const { held } = place;
    if (quantity < held)
      return `Of ${about}, ${held} units are held for customers, so there cannot be only ${quantity}. Count again, or release holds first.`;
    return quantity - held - place.quantity;
  }
  const before = exported.stockAt(place.location);
  const difference = quantity - before.quantity;
  const since = place.supplied - before.supplied;
  if (difference === 0 || since === difference) return 0;
  if (since === 0) return difference;
  return `The stock of ${about} was changed since this file was exported, besides by orders (by ${since}). Export again, and repeat the edit.`;
}
