/**
 * Collects the rows of a count by item and location. Each item is then compared with its stock once, so that its held
 * and committed units are deducted once, however many bins it lies in.
 */

import { defaultLocation } from "../../../market/items/item-stock.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { Answers } from "../findings/job.ts";
import { quoteCellText } from "../findings/quote-cell-text.ts";
import { type ItemFileRow, rowQuantities } from "../interpret/columns/item-row.ts";
import type { ItemDifference } from "./item-comparison.ts";
import { type CountedGroup, countedUnits, namesBin, repeatedCountQuestions } from "./repeated-counts.ts";
import { compareStocks, type StockOptions } from "./stock-comparison.ts";

interface CountedItem {
  readonly item: ItemRow;
  readonly rows: [ItemFileRow, ...ItemFileRow[]];
}

/** `row` stands for all rows of the item, and has its totals. */
interface CountedChange {
  readonly row: ItemFileRow;
  readonly change: ItemDifference;
}

/** Whether the row counts anything. A zero does, and a blank does not. */
export const hasCount = (row: ItemFileRow): boolean =>
  rowQuantities(row).length > 0 || row.notStockedAt !== undefined;

const lacksLocation = (row: ItemFileRow): boolean => row.quantity !== undefined && !row.namesDefault;

export class CountTally {
  readonly #answers: Answers;
  readonly #hasLocation: boolean;
  readonly #items = new Map<number, CountedItem>();
  readonly #doubtful: CountedGroup[] = [];

  /** `hasLocation`: whether the user or a heading has said where the rows without a location were counted. */
  constructor(answers: Answers, hasLocation: boolean) {
    this.#answers = answers;
    this.#hasLocation = hasLocation;
  }

  /** Returns whether the row matters. A blank one does only as an uncounted bin of an item that other rows count. */
  list(row: ItemFileRow): boolean {
    return hasCount(row) || namesBin(row);
  }

  /** Gives a row to its item. The locations must be spelt as in the market. */
  receive(row: ItemFileRow, item: ItemRow): undefined {
    const entry = this.#items.get(item.id);
    if (entry !== undefined) entry.rows.push(row);
    else this.#items.set(item.id, { item, rows: [row] });
  }

  /** Yields each item's change, its problem, or undefined if its rows are in doubt. The questions about those follow. */
  *changes(options: StockOptions): Iterable<CountedChange | Finding | undefined> {
    for (const entry of this.#items.values())
      if (entry.rows.some(hasCount)) yield this.#compare(entry, options);
    yield* repeatedCountQuestions(this.#doubtful, this.#answers);
  }

  #compare({ item, rows }: CountedItem, options: StockOptions): CountedChange | Finding | undefined {
    const name = { item: item.name };
    const unplaced = rows.find(lacksLocation);
    if (unplaced && !this.#hasLocation && rows.some(({ stocks }) => stocks))
      return finding.missingLocation`The row names no location, unlike other rows of ${name}. Fill in its location, or empty its quantity if it is their total.`.at(
        unplaced.line,
      );
    const counted = rows.flatMap((row) =>
      rowQuantities(row).map((at) => ({ ...at, line: row.line, bin: row.bin ?? "" })),
    );
    const groups = Map.groupBy(counted, ({ location }) => location);
    const bins = new Set(counted.map(({ location, bin }) => `${location}\n${bin}`));
    const uncounted = rows.find((row) => {
      const { bin, binLocation = defaultLocation } = row;
      return (
        namesBin(row) && !hasCount(row) && groups.has(binLocation) && !bins.has(`${binLocation}\n${bin}`)
      );
    });
    if (uncounted)
      return finding.uncountedBin`This bin of ${name} has no count, so its other bins would replace its units too. Count it, or write 0 if it is empty.`.at(
        uncounted.line,
      );
    const totals = [...groups].flatMap(([location, group]) => {
      const quantity = countedUnits(group, this.#answers);
      if (quantity !== undefined) return { location, quantity };
      const about =
        location === defaultLocation
          ? quoteCellText(item.name)
          : `${quoteCellText(item.name)} at ${quoteCellText(location)}`;
      this.#doubtful.push({ about, rows: group });
      return [];
    });
    if (totals.length < groups.size) return undefined;
    const atDefault = totals.find(({ location }) => location === defaultLocation);
    const stocks = totals.filter((at) => at !== atDefault);
    const [{ line, sku }] = rows;
    const row: ItemFileRow = {
      line,
      ...(sku && { sku }),
      ...(atDefault && { quantity: atDefault.quantity, ...(!unplaced && { namesDefault: true }) }),
      ...(stocks.length > 0 && { stocks }),
      committed: rows.flatMap(({ committed = [] }) => committed),
      notStockedAt: rows.flatMap(({ notStockedAt = [] }) => notStockedAt),
    };
    // The user has said that the shelf was counted, even if the numbers were typed into an export.
    const meaningAt = (location: string) =>
      options.meaningAt?.(location) === "available" ? "available" : "onHand";
    const compared = compareStocks(row, item, { ...options, meaningAt }, true);
    if (compared instanceof Finding) return compared.at(line);
    const { change: edit, ...remarks } = compared;
    const kind = Object.keys(edit).length > 0 ? "changed" : "unchanged";
    return { row, change: { kind, item, edit, links: {}, ...remarks } };
  }
}
