/**
 * Works out how many units to add, so that an item's stock matches a count.
 *
 * Say 10 mugs are *on hand*. 3 of them are *reserved*: held for a buyer, or committed (sold and not yet shipped). The
 * other 7 are *free*, and are the stock's `quantity`. A count of 12 adds 2 units, or 5 if its heading means "available".
 */

import { defaultLocation, onHand, stockAt, stockByLocation } from "../../market/items/item-stock.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { Finding, finding, type Phrase, phrase } from "../findings/finding.ts";
import { askForLocation } from "../findings/remedies.ts";
import type { ItemFileRow, RowStock } from "../interpret/columns/item-row.ts";
import { isCountSheet } from "../interpret/columns/quantity-meaning.ts";
import type { PlannedDeltas, StockDelta } from "./item-change.ts";
import type { PlanContext } from "./plan-context.ts";
import { describeStock } from "./stock-limits.ts";

/** One quantity of a row. */
export interface Count extends RowStock {
  readonly line: number;
  /** A shelf within the location. Empty if the row names none. */
  readonly bin: string;
}

export type Counts = readonly Count[];

export const countsOf = ({ stocks = [], line, bin = "" }: ItemFileRow): Count[] =>
  stocks.map((stock) => ({ ...stock, line, bin }));

export const isOwnCountSheet = ({ file }: PlanContext): boolean =>
  file.columns.has("location") && isCountSheet(file.table.header.headings);

/** Beside a column such as `quantity @ north`, a plain `quantity` means the location `default`. */
export const requiresLocation = ({ location, file }: PlanContext): boolean =>
  location === undefined && file.perLocationColumns.length === 0;

/**
 * `counts` has at most one count for each location. `unstocked` are the locations of which the file says "not stocked",
 * and which lose only their free units.
 */
export function countedDeltas(
  item: ItemRow,
  counts: Counts,
  unstocked: readonly string[],
  context: PlanContext,
): PlannedDeltas {
  if (waitsForLocation(item, counts, context)) return undefined;
  const deltas = uncountedDeltas(item, counts, context);
  if (deltas instanceof Finding) return deltas;
  const current = counts.filter((one) => isCurrent(one, item, context));
  if (current.length === 0 && counts.length > 0) return undefined;
  for (const count of current) {
    const delta = deltaToReach(count, item, context);
    if (delta instanceof Finding) return delta;
    deltas.push({ location: count.location, delta });
  }
  for (const location of unstocked)
    if (!deltas.some((one) => one.location === location))
      deltas.push({ location, delta: -stockAt(item, location).quantity });
  return deltas;
}

const movedLabels = {
  skip: "Leave these rows out: I will count them again",
  counted: "I counted them after they had moved",
};

/** A count from before units left or arrived would undo that movement, also if several movements cancel out. */
function isCurrent(count: Count, item: ItemRow, { questions, skip, stockMovements }: PlanContext): boolean {
  const { line, location, quantity, atExport } = count;
  const stock = stockAt(item, location);
  const now = onHand(stock);
  if (atExport === undefined || quantity === now) return true;
  const before = atExport.onHand ?? now;
  const movedAt = stockMovements.lastSince(atExport.position, item, location);
  if (before === now && movedAt === undefined && atExport.position !== "unknown") return true;
  const row = { line, name: item.name, state: [item.id, now, stock.supplied, movedAt] };
  const answer = questions.ask("moved", row, movedLabels, () => {
    const subject = phrase`${{ item: item.name }} at ${{ location }}`;
    if (before !== now)
      return finding.movedStock`${subject} had ${{ before }} units on hand when the sheet was exported, and has ${{ now }} now. Was it counted after that change?`;
    return movedAt === undefined
      ? finding.movedStock`The sheet is from another market, or from before a restore, so units of ${subject} may have moved since. Was it counted after its last movement?`
      : finding.movedStock`Units of ${subject} have left or arrived since the sheet was exported, and ${{ now }} are on hand now. Was it counted after those changes?`;
  });
  if (answer === "skip") skip(count, "its stock has moved since the export");
  return answer === "counted";
}

/** A count without a location would go to `default`, although the market may have the same units elsewhere. */
function waitsForLocation(item: ItemRow, counts: Counts, context: PlanContext): boolean {
  const count = counts.find((one) => one.lacksLocation);
  if (count === undefined || !requiresLocation(context)) return false;
  const stocks = stockByLocation(item);
  const withUnits = stocks.filter((stock) => onHand(stock) > 0).map(({ location }) => location);
  // A sold-out item still belongs where it was stocked, and the next count there would double it.
  const former = stocks.map(({ location }) => location).filter((name) => name !== defaultLocation);
  const stocked = withUnits.length > 0 ? withUnits : former;
  for (const location of stocked) context.possibleLocations.add(location);
  const isElsewhere = stocked.some((name) => name !== defaultLocation);
  const refills = count.quantity > 0 && !withUnits.includes(defaultLocation);
  if (!isElsewhere || !(refills || (counts.length === 1 && withUnits.length > 0))) return false;
  context.questions.ask("location", { line: count.line, name: item.name }, {}, () => {
    const problem = phrase`${{ item: item.name }} is stocked at ${{ locations: stocked }}, and the row names no location.`;
    // People copy an example, and it applies to every row. So there is one only if it can inflate no item's stock.
    const [only, second] = context.possibleLocations;
    return only && !second
      ? finding.missingLocation`${problem} Say where you counted, ${askForLocation(only)}.`
      : finding.missingLocation`${problem} Give each location's count a row, with a column "location". Only if the whole file counts one location, name it ${askForLocation()}.`;
  });
  return true;
}

/** Empties `default` if a shop lists the item's entire stock by store. Warns of any other units that the count omits. */
function uncountedDeltas(item: ItemRow, counts: Counts, { file }: PlanContext): StockDelta[] | Finding {
  const [first] = counts;
  if (first === undefined) return [];
  const warn = (warning: Finding): void => file.rowWarnings.add(first.line, warning);
  const atDefault = stockAt(item, defaultLocation);
  if (counts.some(({ location }) => location === defaultLocation)) {
    if (counts.length === 1 && onHand(item) > onHand(atDefault)) warn(keptElsewhereWarning);
    return [];
  }
  if (onHand(atDefault) === 0) return [];
  warn(file.shop?.listsAllLocations ? replacedDefaultWarning : keptAtDefaultWarning);
  if (!file.shop?.listsAllLocations) return [];
  const reserved = atDefault.held + (atDefault.committed ?? 0) + Math.max(atDefault.displaced ?? 0, 0);
  if (reserved === 0) return [{ location: defaultLocation, delta: -atDefault.quantity }];
  return finding.reservedUnits`For ${{ item: item.name }}, ${{ reserved }} units are held or committed at "default", and the stores' quantities would count them again. Import the file when these holds have ended, and these orders are shipped.`;
}

function deltaToReach(count: Count, item: ItemRow, context: PlanContext): number | Finding {
  const { file, locations, job } = context;
  const { line, location, quantity } = count;
  const stock = stockAt(item, location);
  const reserved = onHand(stock) - stock.quantity;
  // The exporting shop may have deducted units that this market has committed too. They must not be deducted twice.
  const counted = quantity + Math.min(count.deductedByShop ?? 0, stock.committed ?? 0);
  if (reserved === 0 && counted === quantity) return quantity - stock.quantity;
  const spelling = file.perLocationColumns.find(({ name }) => locations.find(name)?.name === location)?.name;
  const meaning = file.quantityMeaningAt(spelling ?? location);
  const subject = phrase`For ${describeStock(item, location)}, ${{ reserved }} units are held or sold and not yet shipped`;
  if (meaning === "onHand" || (meaning === "exported" && job.kind === "count")) {
    if (counted < onHand(stock) && !isOwnCountSheet(context)) file.rowWarnings.add(line, onHandWarning);
    if (counted >= reserved) return counted - onHand(stock);
    const advice = item.committed
      ? phrase`release holds, record the parcels that have left, or return ${reserved - counted} of the unshipped units, or just enough bundles that contain them, with ${asMissingAt(location)}`
      : "or release holds first";
    return finding.reservedUnits`${subject}, so the counted quantity of ${{ counted }} is too low. Include those units in the count, ${advice}.`;
  }
  // The heading of Bazaar's export means the free units, but the user may have typed in those on the shelf.
  if (meaning === "exported" && quantity > stock.quantity)
    return finding.reservedUnits`${subject}, and an export's quantity leaves them out. If your ${{ quantity }} include them, replace "quantity" in the heading by "on hand", and otherwise by "available".`;
  if (quantity !== stock.quantity) file.rowWarnings.add(line, availableWarning);
  return quantity - stock.quantity;
}

/** The back office's choice has another label if the market has only one location. */
const asMissingAt = (location: string): Phrase => ({
  ...phrase`"restock": false and "missingAt": ${{ location }}`,
  text: `the choice “no: they are missing at ${location}”${location === defaultLocation ? " or, if there is none, “no: write them off”" : ""}`,
});

const keptElsewhereWarning = finding.stockMeaning`The quantity replaces only the stock at "default". The item keeps its units at other locations.`;
const keptAtDefaultWarning = finding.stockMeaning`The item also keeps its units at "default", for which the file has no quantity.`;
const replacedDefaultWarning = finding.stockMeaning`The stores' quantities replace the units that the item had at "default".`;
const onHandWarning = finding.stockMeaning`The quantity is read as the units on hand, so held and committed units are deducted. If it is what can be bought, name its column "available".`;
const availableWarning = finding.stockMeaning`The quantity is read as what can be bought, besides the held and committed units. If it includes them, name its column "on hand".`;
