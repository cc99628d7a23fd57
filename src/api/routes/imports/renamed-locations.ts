/**
 * Detects a location that may have been renamed in the system that wrote the file. The import would add it under the
 * new name, and keep the units under the old name, so that they could be sold twice.
 */
import { quoteForShell } from "../../../lib/quote-for-shell.ts";
import { onHand, stockByLocation } from "../../../market/items/item-stock.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import type { FileProblem } from "../../spreadsheets/cells/file-problem.ts";
import { listHeadings } from "../../spreadsheets/columns/column-choice.ts";
import { quoteCellText } from "./quote-cell-text.ts";
import type { StockChange } from "./stock-comparison.ts";

export class RenamedLocationDetector {
  /** The market's locations that the file has named so far. */
  readonly named = new Set<string>();
  /** The items with units at other locations. A later row may still name those. */
  readonly #items: { line: number; name: string; others: string[]; before: number; after: number }[] = [];

  recordItem(line: number, item: ItemRow, { delta = 0, stocks = [] }: StockChange): void {
    const places = stockByLocation(item).filter((place) => onHand(place) > 0);
    const others = places.map(({ location }) => location).filter((name) => !this.named.has(name));
    const before = places.reduce((sum, place) => sum + onHand(place), 0);
    const after = stocks.reduce((sum, stock) => sum + stock.delta, before + delta);
    if (others.length > 0) this.#items.push({ line, name: item.name, others, before, after });
  }

  /** Returns a question for each added location, then the totals that change. Returns nothing if there is no doubt. */
  questions(added: readonly string[]): readonly FileProblem[] {
    if (added.length === 0) return [];
    const items = this.#items.filter(({ others }) => others.some((name) => !this.named.has(name)));
    const omitted = [...new Set(items.flatMap(({ others }) => others))].filter(
      (name) => !this.named.has(name),
    );
    if (omitted.length === 0) return [];
    const question = (name: string): FileProblem => ({
      problem: `The file adds the location ${quoteCellText(name)}, and does not name ${listHeadings(omitted)}, where its items have stock. If a location was renamed, its units count twice until the old one is emptied. Before importing, say --new-location ${quoteForShell(name)}, or which one it is, as in --same-location ${quoteForShell(`${name}=${omitted[0]}`)}.`,
    });
    const totals = items.flatMap(({ line, name, before, after }) =>
      before === after
        ? []
        : { line, problem: `The total of ${quoteCellText(name)} goes from ${before} to ${after}.` },
    );
    return [...added.map(question), ...totals];
  }
}
