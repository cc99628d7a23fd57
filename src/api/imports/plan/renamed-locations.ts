/**
 * Notices when an imported file may call an existing location by another name, so that the same units count twice.
 * Say the market's only mugs are 5 at `north`, and the file adds the location `depot`:
 *
 *   the mug's row lists        omitted   doubtful   result
 *   5 at north                 -         -          fine
 *   5 at north, 5 at depot     -         depot      fine: the row lists both, so they are two locations
 *   5 at depot                 north     depot      10 mugs, so the user is asked whether `depot` is `north`
 *
 * A location is *omitted* if the item is stocked there and the row leaves it out. A location in the row is *doubtful*
 * if it is new to the market, or gets the item's first stock. Only a row with both kinds leads to a question.
 */

import { defaultLocation, onHand, stockAt, stockByLocation } from "../../../market/items/item-stock.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { askForLocation, newLocationRemedy, sameLocationRemedy } from "../findings/remedies.ts";
import { type ItemFileRow, lacksLocation, rowQuantities } from "../interpret/columns/item-row.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { StockChange } from "./stock-comparison.ts";

interface DoubtfulItem {
  readonly line: number;
  readonly name: string;
  readonly omittedLocations: string[];
  readonly doubtfulLocations: string[];
  /** The units on hand at all locations, before the import. */
  readonly before: number;
  /** The same total after the import. Undefined if the row changes no stock, or only lowers the stock at `default`. */
  readonly after: number | undefined;
}

const listedLocations = (row: ItemFileRow): string[] => rowQuantities(row).map(({ location }) => location);

/** Call `recordIfDoubtful` for each row of an existing item, and `openDoubts` after the last row. */
export class RenamedLocationDetector {
  readonly #doubtfulItems: DoubtfulItem[] = [];
  readonly #file: ItemFile;
  readonly #isAddedByFile: (location: string) => boolean;

  /** The list `addedLocations` grows while the file is read. */
  constructor(file: ItemFile, addedLocations: readonly { readonly name: string }[]) {
    this.#file = file;
    this.#isAddedByFile = (location) => addedLocations.some(({ name }) => name === location);
  }

  /** `change` is what the row does to the item's stock: `delta` at the location `default`, and `stocks` elsewhere. */
  recordIfDoubtful(row: ItemFileRow, item: ItemRow, change: StockChange): void {
    const omittedLocations = this.#omittedLocations(row, item);
    if (omittedLocations.length === 0) return;
    const { delta: deltaAtDefault = 0, stocks: changesElsewhere = [] } = change;
    const changedLocations = changesElsewhere.map(({ location }) => location);
    // `default` counts as changed only if it gains units, because removed units cannot be counted twice.
    if (deltaAtDefault > 0) changedLocations.push(defaultLocation);
    const isDoubtful = (location: string) =>
      this.#isAddedByFile(location) ||
      (changedLocations.includes(location) && this.#isFirstStock(location, row, item));
    const doubtfulLocations = listedLocations(row).filter(isDoubtful);
    if (doubtfulLocations.length === 0) return;
    const before = stockByLocation(item).reduce((sum, stock) => sum + onHand(stock), 0);
    const totalDelta = changesElsewhere.reduce((sum, { delta }) => sum + delta, deltaAtDefault);
    const after = changedLocations.length > 0 ? before + totalDelta : undefined;
    const { line } = row;
    this.#doubtfulItems.push({ line, name: item.name, omittedLocations, doubtfulLocations, before, after });
  }

  /**
   * Returns the doubtful locations that the user has not confirmed. The findings are a question about each of them,
   * and then notes such as "The total of Mug goes from 5 to 10."
   */
  openDoubts(isConfirmed: (location: string) => boolean): { locations: string[]; findings: Finding[] } {
    const allLocations = new Set(this.#doubtfulItems.flatMap((item) => item.doubtfulLocations));
    const locations = [...allLocations].filter((location) => !isConfirmed(location));
    const items = this.#doubtfulItems.filter((item) => !item.doubtfulLocations.every(isConfirmed));
    // A question suggests an omitted location of its first item. Sold-out items (`before` is 0) are sorted last,
    // because a location with units is the better suggestion.
    const stockedFirst = items.toSorted((a, b) => Math.sign(b.before) - Math.sign(a.before));
    const questions = locations.map((location) => this.#question(location, stockedFirst));
    const totals = items.flatMap(({ line, name: item, before, after }) =>
      after === undefined
        ? []
        : finding.renamedLocation`The total of ${{ item }} goes from ${{ before }} to ${{ after }}.`.at(line),
    );
    return { locations, findings: [...questions, ...totals] };
  }

  #omittedLocations(row: ItemFileRow, item: ItemRow): string[] {
    const mentioned = new Set([...listedLocations(row), ...(row.locationsNotCarryingItem ?? [])]);
    // Some shops' exports list all of the shop's units. Such a file replaces the units at `default` without naming it.
    if (this.#file.shop?.listsAllLocations) mentioned.add(defaultLocation);
    return this.#stockedLocations(row, item).filter((location) => !mentioned.has(location));
  }

  /** Returns the locations at which the row is expected to list the item: normally, those that have units. */
  #stockedLocations(row: ItemFileRow, item: ItemRow): string[] {
    const stocks = stockByLocation(item);
    const stocksWithUnits = stocks.filter((stock) => onHand(stock) > 0);
    if (stocksWithUnits.length > 0) return stocksWithUnits.map(({ location }) => location);
    // The item is sold out. If it was kept only at `north`, the row `Mug, 5` may be meant to refill `north`.
    // `supplied` is the net number of units ever put into stock at a location.
    const mayMeanRefill = this.#fallsBackToDefault(row) && stockAt(item, defaultLocation).supplied === 0;
    return mayMeanRefill ? stocks.map(({ location }) => location) : [];
  }

  /** Whether units that the row puts at `location` count as the item's first stock there. */
  #isFirstStock(location: string, row: ItemFileRow, item: ItemRow): boolean {
    const stock = stockAt(item, location);
    if (onHand(stock) !== 0) return false;
    // The user has not chosen this location, so it does not matter whether the item was stocked there in the past.
    if (location === defaultLocation && this.#fallsBackToDefault(row)) return true;
    const isRefill = stock.supplied > 0;
    return !isRefill;
  }

  /**
   * Whether the row's units go to `default` only because the file does not say where they are. Beside a column such as
   * `quantity @ north`, a plain `Qty` column does say so: it means `default`.
   */
  #fallsBackToDefault(row: ItemFileRow): boolean {
    return lacksLocation(row) && this.#file.perLocationColumns.length === 0;
  }

  /** Builds the finding that asks whether the doubtful `location` is really new, or is one of the omitted locations. */
  #question(location: string, items: readonly DoubtfulItem[]): Finding {
    const affectedItems = items.filter((item) => item.doubtfulLocations.includes(location));
    const omitted = [...new Set(affectedItems.flatMap((item) => item.omittedLocations))];
    const [example = ""] = omitted;
    const isAdded = this.#isAddedByFile(location);
    const situation = phrase`The file ${isAdded ? "adds the location" : "gives items their first stock at"} ${{ location }}, and does not name ${{ omitted }} for items that are stocked there. If these are the same units, they count twice.`;
    const asNewLocation = newLocationRemedy(location, isAdded);
    // The sentence names only the example, but `remedies` lets the user choose any of the omitted locations.
    const asSameLocation = {
      ...sameLocationRemedy(location, example),
      remedies: omitted.flatMap((existing) => sameLocationRemedy(location, existing).remedies),
    };
    const request =
      location === defaultLocation
        ? phrase`Say ${asNewLocation}, or where the units are: in the file, or for rows without a location ${askForLocation(example)}.`
        : phrase`Say ${asNewLocation}, or which one it is, as in ${asSameLocation}.`;
    return finding.renamedLocation`${situation} ${request}`;
  }
}
