/**
 * Works out how the quantities in an imported row change an item's stock.
 *
 * Say 10 mugs lie on the shelf. 3 of them are held for a buyer, or *committed* (sold and not yet shipped). The other 7
 * are *free*, and are the stock's `quantity`. A row that says 12 is treated in one of three modes:
 * - `replace`: The user asks to replace the stock. 12 now lie on the shelf, so 2 units are added.
 * - `edit`: The row is from Bazaar's own export, and the user has edited its 7 to 12. The difference of 5 is added.
 * - `ignore`: In any other row the 12 may be outdated, so the stock stays as it is.
 *
 * Each location is treated separately. Every market has the location `default`.
 */

import {
  defaultLocation,
  type LocationStock,
  netStockAdjustment,
  onHand,
  ownQuantity,
  stockAt,
} from "../../market/items/item-stock.ts";
import { requiresShipping } from "../../market/items/item-table.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { Finding, finding, type Phrase, phrase } from "../findings/finding.ts";
import type { Job } from "../findings/job.ts";
import { jobRemedy, without } from "../findings/remedies.ts";
import { nameKey, type StockAtExport } from "../interpret/columns/exported-item.ts";
import { type ItemFileRow, type LocationQuantity, rowQuantities } from "../interpret/columns/item-row.ts";
import type { QuantityMeaning } from "../interpret/columns/quantity-meaning.ts";
import { type CountedLocationOptions, type CountedLocations, countedLocations } from "./counted-locations.ts";
import { deltaToReachCount, meaningWarning } from "./counted-stock.ts";

export interface StockOptions extends CountedLocationOptions {
  readonly job: Job;
  /** Whether the row is the sum of one item's rows in a stock count (`job=count`). The sum is to replace the stock. */
  readonly isCountTotal?: boolean;
  /** Says whether the file's quantities at a location are all units on the shelf (the default), or the free ones. */
  readonly quantityMeaningAt?: (location: string) => QuantityMeaning;
  /** The maximum stock of one item in this market. */
  readonly maxStock: number;
  /** Whether the file is Bazaar's own count sheet, which gets no warning about how its quantities are read. */
  readonly isCountSheet?: boolean;
  /** The locations whose units cannot be bought. Their units do not count towards `maxStock`. */
  readonly notForSaleLocations?: ReadonlySet<string>;
}

export interface StockChange {
  /** The units to add at the location `default`. */
  readonly delta?: number;
  /** The units to add at other locations. */
  readonly stocks?: readonly {
    readonly location: string;
    readonly delta: number;
    /** A counter of the stock, as it was read. If it has changed by the time of the import, the market refuses. */
    readonly supplied: number;
  }[];
}

export interface StockComparison {
  readonly change: StockChange;
  /** Whether the file's quantity differs from the stock but is ignored, because it may be outdated. */
  readonly isQuantityIgnored: boolean;
  /** A warning that is worded identically for all rows with the same cause, so that it is reported once. */
  readonly sharedWarning?: Finding;
}

type Mode = "replace" | "edit" | "ignore";

/** The comparison of one row with its item, while `compareStocks` builds it. */
interface Draft {
  readonly row: ItemFileRow;
  readonly item: ItemRow;
  readonly options: StockOptions;
  readonly changes: { location: string; delta: number; supplied: number }[];
  /** The net change of the free units, summed over the locations whose units can be bought. */
  addedForSale: number;
  isQuantityIgnored: boolean;
  sharedWarning: Finding | undefined;
}

/** Returns how a row changes an item's stock, or a finding. The row's locations must be spelt as in the market. */
export function compareStocks(
  row: ItemFileRow,
  item: ItemRow,
  options: StockOptions,
): StockComparison | Finding {
  const stocks = rowQuantities(row);
  if (stocks.some(isTooLarge)) return quantityTooLarge;
  let mode: Mode = "ignore";
  if (row.exported) mode = "edit";
  else if (asksToReplace(options) && stocks.length > 0) mode = "replace";

  const toApply: CountedLocations | Finding =
    mode === "replace" ? countedLocations(row, item, options) : { stocks };
  if (toApply instanceof Finding) return toApply;
  const draft: Draft = {
    row,
    item,
    options,
    changes: [],
    addedForSale: 0,
    isQuantityIgnored: false,
    sharedWarning: toApply.warning,
  };
  for (const stock of toApply.stocks) {
    let problem: Finding | undefined;
    if (row.exported) problem = editStock(draft, stock, row.exported.stockAt(stock.location));
    else if (mode === "replace") problem = replaceStock(draft, stock);
    else draft.isQuantityIgnored ||= stock.quantity !== stockAt(item, stock.location).quantity;
    if (problem) return problem;
  }
  emptyUnstockedLocations(draft, toApply.stocks);
  const raiseProblem = draft.addedForSale > 0 ? checkRaisedStock(draft, mode) : undefined;
  if (raiseProblem) return raiseProblem;
  const surplus = mode === "edit" && asksToReplace(options) ? exportSurplusProblem(draft) : undefined;
  if (surplus) return surplus;

  const { changes, isQuantityIgnored, sharedWarning } = draft;
  return { change: toStockChange(changes), isQuantityIgnored, ...(sharedWarning && { sharedWarning }) };
}

/** In the job `count`, single rows replace nothing. Only their sum for each item does. */
const asksToReplace = ({ isCountTotal, job }: StockOptions): boolean =>
  isCountTotal || job.kind === "edit-and-set-stock";

/** Sets the stock at one location to the file's quantity. */
function replaceStock(draft: Draft, { location, quantity }: LocationQuantity): Finding | undefined {
  const { row, item, options } = draft;
  const current = stockAt(item, location);
  const itemAtLocation = describeStock(item, location);
  const meaning = options.quantityMeaningAt?.(location) ?? "onHand";
  const deducted = row.unitsDeductedByShop?.find((at) => nameKey(at.location) === nameKey(location));
  const stock = {
    counted: quantity,
    meaning,
    deductedByShop: deducted?.quantity ?? 0,
    current,
    itemAtLocation,
  };
  const delta = deltaToReachCount(stock);
  if (delta instanceof Finding) return delta;
  if (delta === 0) return undefined;
  if (!options.isCountSheet) draft.sharedWarning ??= meaningWarning(stock, delta);
  return addChange(draft, location, current, delta, itemAtLocation);
}

/**
 * Changes the stock at one location by the amount of the user's edit, so that sales since the export are kept. An
 * *adjustment* is any restock, edit or transfer. The export has recorded the sum of all adjustments until then.
 */
function editStock(
  draft: Draft,
  { location, quantity }: LocationQuantity,
  atExport: StockAtExport,
): Finding | undefined {
  const { item } = draft;
  const delta = quantity - atExport.quantity;
  if (delta === 0) return undefined;
  const adjustedSinceExport = netStockAdjustment(item, location) - atExport.netAdjustment;
  // The same file has probably been imported before.
  if (adjustedSinceExport === delta) {
    draft.sharedWarning = finding.stockMeaning`The edited quantity is not applied, because the stock has already been changed by the same amount since the export.`;
    return undefined;
  }
  const itemAtLocation = describeStock(item, location);
  if (adjustedSinceExport !== 0)
    return finding.outdatedExport`The stock of ${itemAtLocation} was changed since this file was exported: it was adjusted by ${{ since: adjustedSinceExport }}, not counting orders. Export again, and repeat the edit.`;
  return addChange(draft, location, stockAt(item, location), delta, itemAtLocation);
}

/**
 * Refuses to replace the stock from an export, if an item would keep more units than its cell says. For example, the
 * export had 5 units, and the stock has since risen to 6. A cell edited to 7 then leaves 6 + 2 = 8 units.
 */
function exportSurplusProblem({ row, item, changes }: Draft): Finding | undefined {
  for (const { location, quantity } of rowQuantities(row)) {
    const stock = stockAt(item, location);
    // An unedited cell still holds the available units. In an edited one, the user may have counted the whole shelf.
    const isEdited = quantity !== row.exported?.stockAt(location).quantity;
    const delta = changes.find((one) => one.location === location)?.delta ?? 0;
    const after = (isEdited ? onHand(stock) : stock.quantity) + delta;
    if (after > quantity)
      return finding.countSurplus`${{ item: item.name }} ends with ${{ after }} units where the file has ${{ quantity }}, because only the edits of an export are applied, as differences. ${countedExportAdvice} Otherwise import without ${setStockParameter}.`;
  }
  return undefined;
}

/** Names the item and the location for a message. The location is left out if the item has only `default`. */
function describeStock(item: ItemRow, location: string): Phrase {
  const at = location === defaultLocation && !item.places ? "" : phrase` at ${{ location }}`;
  return phrase`${{ item: item.name }}${at}`;
}

/** Records that `delta` free units are added at a location, or returns why that is impossible. */
function addChange(
  draft: Draft,
  location: string,
  current: LocationStock,
  delta: number,
  itemAtLocation: Phrase,
): Finding | undefined {
  const { item, options } = draft;
  if (item.links?.hasNoStock)
    return finding.noOwnStock`${{ item: item.name }} has no stock of its own. Empty its quantity, and change that of the items that it uses.`;
  if (current.quantity + delta < 0)
    return finding.stockLimit`The free stock of ${itemAtLocation} is ${current.quantity}, so ${-delta} cannot be removed.`;
  draft.changes.push({ location, delta, supplied: current.supplied });
  if (!options.notForSaleLocations?.has(location)) draft.addedForSale += delta;
  return undefined;
}

/** Removes the free units where the row says "not stocked", provided that the user asks to replace the stock. */
function emptyUnstockedLocations(draft: Draft, alreadyHandled: readonly LocationQuantity[]): void {
  const { row, item, options } = draft;
  for (const location of new Set(row.locationsNotCarryingItem)) {
    const { quantity, supplied } = stockAt(item, location);
    if (quantity <= 0 || alreadyHandled.some((stock) => stock.location === location)) continue;
    if (!asksToReplace(options)) {
      draft.isQuantityIgnored = true;
      continue;
    }
    draft.sharedWarning ??= finding.stockMeaning`The item's free units are removed from the locations that no longer stock it.`;
    draft.changes.push({ location, delta: -quantity, supplied });
    if (!options.notForSaleLocations?.has(location)) draft.addedForSale -= quantity;
  }
}

/** Checks a row that puts more units on sale. The danger is that units which are already sold are sold again. */
function checkRaisedStock(draft: Draft, mode: Mode): Finding | undefined {
  const { item, options } = draft;
  if (mode === "replace" && requiresShipping(item))
    draft.sharedWarning ??= finding.stockMeaning`The count raises the stock. If parcels have left since the count, their units would be sold again.`;
  if (mode === "edit" && item.committed !== undefined) {
    // A user who asks to replace the stock has probably counted the shelf, including the committed units.
    if (asksToReplace(options))
      return finding.reservedUnits`For ${{ item: item.name }}, ${item.committed} units are sold and not yet shipped, and an export's quantity leaves them out. ${countedExportAdvice} To add units, import without ${setStockParameter}.`;
    draft.sharedWarning ??= finding.stockMeaning`The quantity of an export is what can be bought. It must leave out the committed units on the shelf.`;
  }
  const freeUnitsAfter = ownQuantity(item) + draft.addedForSale;
  // Held units become free again if their holds end, so they must fit under the limit too.
  const exceedsLimit = freeUnitsAfter + (item.held ?? 0) > options.maxStock;
  return exceedsLimit ? stockLimitProblem(freeUnitsAfter, options.maxStock) : undefined;
}

const stockLimitProblem = (quantity: number, maxStock: number): Finding =>
  finding.stockLimit`A stock of ${{ quantity }} is more than this market allows: ${{ maxStock }} at most.`;

/**
 * Advice for a user who may have typed a stock count into Bazaar's export. The quantities that were not edited are free
 * units. A count would read them as units on hand, and would deduct the reserved units a second time.
 */
const countedExportAdvice = phrase`If you counted the shelf, empty the quantities that you did not count, and use ${jobRemedy("count")}.`;

/** Names the parameter `setStock` in a message, and attaches the remedy of importing without that parameter. */
export const setStockParameter = without("setStock");

const quantityTooLarge = finding.stockLimit`The quantity is too large.`;
const isTooLarge = ({ quantity }: LocationQuantity): boolean => quantity > requestLimits.stockMax;

/** Refuses the row of a new item if its quantities exceed the market's limits. */
export function newStockProblem(
  row: ItemFileRow,
  { maxStock, notForSaleLocations }: StockOptions,
): Finding | undefined {
  const stocks = rowQuantities(row);
  if (stocks.some(isTooLarge)) return quantityTooLarge;
  const sum = stocks.reduce(
    (sum, { location, quantity }) => sum + (notForSaleLocations?.has(location) ? 0 : quantity),
    0,
  );
  return sum > maxStock ? stockLimitProblem(sum, maxStock) : undefined;
}

/** Separates the change at `default` from those at other locations, as the market's command expects. */
export function toStockChange(changes: NonNullable<StockChange["stocks"]>): StockChange {
  const delta = changes.find(({ location }) => location === defaultLocation)?.delta;
  const others = changes.filter(({ location }) => location !== defaultLocation);
  return { ...(delta !== undefined && { delta }), ...(others.length > 0 && { stocks: others }) };
}

/** The reverse of `toStockChange`: lists the units to add at each location, beginning with `default`. */
export const deltasByLocation = ({ delta = 0, stocks = [] }: StockChange) => [
  { location: defaultLocation, delta },
  ...stocks,
];
