/**
 * Adds up the rows of an imported stock count by item and location. An item may have one row for each *bin*, such as a
 * shelf, in which it lies. Only the item's total is compared with its stock, so that the units that are reserved for
 * buyers are deducted only once.
 *
 * Rows are *ambiguous* if it is unclear how they add up: 3, 4 and 7 may be three bins, or two bins and their subtotal.
 */

import { defaultLocation, onHand, stockAt } from "../../market/items/item-stock.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { Answers } from "../findings/job.ts";
import { quoteCellText } from "../findings/quote-cell-text.ts";
import {
  type ItemFileRow,
  type LocationQuantity,
  lacksLocation,
  rowQuantities,
  toRowStocks,
} from "../interpret/columns/item-row.ts";
import type { RowQuestions } from "../match/row-questions.ts";
import type { ItemDifference } from "./comparison.ts";
import { noLinksChange } from "./link-comparison.ts";
import { type CountedGroup, countedUnits, hasBin, repeatedCountQuestions } from "./repeated-counts.ts";
import { compareStocks, type StockOptions } from "./stock-comparison.ts";

interface CountedItem {
  readonly item: ItemRow;
  readonly rows: [ItemFileRow, ...ItemFileRow[]];
}

/** The change of one item's stock. `row` merges all rows of the item, and has their totals. */
interface CountedChange {
  readonly row: ItemFileRow;
  readonly difference: ItemDifference;
}

/**
 * Whether the row has a count. A cell with 0 is a count, and so is a cell that says "not stocked", which is read into
 * `locationsNotCarryingItem`. A blank cell is not a count.
 */
export const hasCount = (row: ItemFileRow): boolean =>
  rowQuantities(row).length > 0 || row.locationsNotCarryingItem !== undefined;

/**
 * Searches the rows of one item for a bin whose count is blank, at a location where other bins of the item are counted.
 * Returns the row of that bin.
 */
function findUncountedBin(rows: readonly ItemFileRow[]): ItemFileRow | undefined {
  const countedBins = new Map<string, Set<string>>();
  for (const row of rows)
    for (const { location } of rowQuantities(row))
      countedBins.set(location, (countedBins.get(location) ?? new Set<string>()).add(row.bin ?? ""));
  return rows.find((row) => {
    // A row without a count has no quantity that could name its location, so `binLocation` does.
    const bins = countedBins.get(row.binLocation ?? defaultLocation);
    return hasBin(row) && !hasCount(row) && bins !== undefined && !bins.has(row.bin ?? "");
  });
}

/** Builds the one row that stands for all rows of an item. `totals` has the item's counted units by location. */
function mergeRows(rows: CountedItem["rows"], totals: readonly LocationQuantity[]): ItemFileRow {
  const [{ line, sku }] = rows;
  const stocks = toRowStocks(totals);
  return {
    line,
    ...(sku && { sku }),
    ...stocks,
    ...(stocks.quantityAtDefault !== undefined &&
      !rows.some(lacksLocation) && { isDefaultLocationNamed: true }),
    unitsDeductedByShop: rows.flatMap((row) => row.unitsDeductedByShop ?? []),
    locationsNotCarryingItem: rows.flatMap(({ locationsNotCarryingItem = [] }) => locationsNotCarryingItem),
  };
}

const movedAnswers = {
  skip: "Leave these rows out: I will count them again",
  counted: "I counted them after they had moved",
};
const movedWarning = finding.skippedRow`The count is skipped, because the stock has moved since the export.`;

/**
 * Our count sheet records what was on hand. If units have left or arrived since, the count may be from before that,
 * and would undo it. A count that changes nothing is harmless.
 */
function movedSinceExport(
  item: ItemRow,
  rows: CountedItem["rows"],
  { location, quantity }: LocationQuantity,
) {
  const now = onHand(stockAt(item, location));
  const row = rows.find(
    (one) => (one.onHandAtExport ?? now) !== now && rowQuantities(one).some((at) => at.location === location),
  );
  if (row === undefined || quantity === now) return undefined;
  const question = (): Finding =>
    finding.movedStock`${{ item: item.name }} had ${{ before: row.onHandAtExport }} units on hand at ${{ location }} when the sheet was exported, and has ${{ now }} now. Was it counted after that change?`;
  return { line: row.line, location, question };
}

export class CountTally {
  readonly #answers: Answers;
  readonly #isLocationKnownForFile: boolean;
  readonly #items = new Map<number, CountedItem>();
  readonly #ambiguousGroups: CountedGroup[] = [];

  /**
   * `answers` are the user's answers to questions, and say how ambiguous rows add up. `isLocationKnownForFile` is true
   * if the request or the file's headings say where the quantities belong, so that rows need not name a location.
   */
  constructor(answers: Answers, isLocationKnownForFile: boolean) {
    this.#answers = answers;
    this.#isLocationKnownForFile = isLocationKnownForFile;
  }

  /**
   * Whether the row must be matched with an item of the market. This includes a row with a bin and a blank count,
   * because the count is refused if it covers only some of an item's bins.
   */
  needsMatching(row: ItemFileRow): boolean {
    return hasCount(row) || hasBin(row);
  }

  /**
   * Stores a row, whose locations must be spelled as in the market. `DeliveryTally` has the same method, which may
   * return an error. A count accepts every row here, and so always returns `undefined`.
   */
  addMatchedRow(row: ItemFileRow, item: ItemRow): undefined {
    const entry = this.#items.get(item.id);
    if (entry !== undefined) entry.rows.push(row);
    else this.#items.set(item.id, { item, rows: [row] });
  }

  /**
   * Yields each item's change or problem, and then the questions about ambiguous rows. For an item with ambiguous rows,
   * it yields the placeholder `waits`, so that the caller can give the event loop a turn after any item.
   */
  *changes(options: StockOptions, questions: RowQuestions): Iterable<CountedChange | Finding | "waits"> {
    for (const entry of this.#items.values())
      if (entry.rows.some(hasCount)) yield this.#compare(entry, options, questions);
    yield* repeatedCountQuestions(this.#ambiguousGroups, this.#answers);
  }

  #compare(
    { item, rows }: CountedItem,
    options: StockOptions,
    questions: RowQuestions,
  ): CountedChange | Finding | "waits" {
    const rowWithoutLocation = rows.find(lacksLocation);
    if (
      rowWithoutLocation &&
      !this.#isLocationKnownForFile &&
      rows.some(({ stocksElsewhere }) => stocksElsewhere)
    )
      return finding.missingLocation`The row names no location, unlike other rows of ${{ item: item.name }}. Fill in its location, or empty its quantity if it is their total.`.at(
        rowWithoutLocation.line,
      );
    const uncountedBinRow = findUncountedBin(rows);
    if (uncountedBinRow)
      return finding.uncountedBin`This bin of ${{ item: item.name }} has no count, so its other bins would replace its units too. Count it, or write 0 if it is empty.`.at(
        uncountedBinRow.line,
      );
    const counted = rows.flatMap((row) =>
      rowQuantities(row).map((stock) => ({ ...stock, line: row.line, bin: row.bin ?? "" })),
    );
    const countsByLocation = Map.groupBy(counted, ({ location }) => location);
    const totals = [...countsByLocation].flatMap(([location, group]) => {
      const quantity = countedUnits(group, this.#answers);
      if (quantity !== undefined) return { location, quantity };
      const itemAtLocation =
        location === defaultLocation
          ? quoteCellText(item.name)
          : `${quoteCellText(item.name)} at ${quoteCellText(location)}`;
      this.#ambiguousGroups.push({ itemAtLocation, rows: group });
      return [];
    });
    const hasAmbiguousLocation = totals.length < countsByLocation.size;
    if (hasAmbiguousLocation) return "waits";
    const moved = totals.flatMap((total) => movedSinceExport(item, rows, total) ?? []);
    const [answer] = moved.map((one) => questions.ask("moved", one.line, movedAnswers, one.question));
    if (moved.length > 0 && answer === undefined) return "waits";
    const skipped = answer === "skip" ? moved.map(({ location }) => location) : [];
    const row = mergeRows(
      rows,
      totals.filter(({ location }) => !skipped.includes(location)),
    );
    // A counted number means the units on hand, including those reserved for buyers. Only a column with a heading such
    // as `Available` leaves the reserved units out.
    const quantityMeaningAt = (location: string) =>
      options.quantityMeaningAt?.(location) === "available" ? "available" : "onHand";
    const compared = compareStocks(row, item, { ...options, quantityMeaningAt, isCountTotal: true });
    if (compared instanceof Finding) return compared.at(row.line);
    const { change: edit, ...rest } = compared;
    const kind = Object.keys(edit).length > 0 ? "changed" : "unchanged";
    const warning = skipped.length > 0 && { sharedWarning: movedWarning };
    return { row, difference: { kind, item, edit, links: noLinksChange, ...rest, ...warning } };
  }
}
