/**
 * Detects a location that may have been renamed in the system that wrote the file. The import would add units under
 * the new name, and keep those under the old name, so that they could be sold twice.
 */
import { quoteForShell } from "../../../lib/quote-for-shell.ts";
import { onHand, stockAt, stockByLocation } from "../../../market/items/item-stock.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import type { FileProblem } from "../../spreadsheets/cells/file-problem.ts";
import { listHeadings } from "../../spreadsheets/columns/column-choice.ts";
import { quoteCellText } from "./quote-cell-text.ts";
import type { StockChange } from "./stock-comparison.ts";

export const emptyingAdvice = (location: string): string =>
  `empty it: import a separate count of these items, with 0 under ${JSON.stringify(`on hand @ ${location}`)}`;

export class RenamedLocationDetector {
  /** The market's locations that the file has named so far. */
  readonly named = new Set<string>();
  /** The items with units at other locations. A later row may still name those. */
  readonly #items: { others: string[]; firstStocked: string[]; total: FileProblem[] }[] = [];

  recordItem(line: number, item: ItemRow, { delta = 0, stocks = [] }: StockChange): void {
    const places = stockByLocation(item).filter((place) => onHand(place) > 0);
    const others = places.map(({ location }) => location).filter((name) => !this.named.has(name));
    const before = places.reduce((sum, place) => sum + onHand(place), 0);
    const after = stocks.reduce((sum, stock) => sum + stock.delta, before + delta);
    if (others.length === 0) return;
    const firstStocked = stocks
      .filter(({ location, supplied }) => supplied <= 0 && onHand(stockAt(item, location)) === 0)
      .map(({ location }) => location);
    const problem = `The total of ${quoteCellText(item.name)} goes from ${before} to ${after}.`;
    this.#items.push({ others, firstStocked, total: before === after ? [] : [{ line, problem }] });
  }

  /**
   * A location is doubtful if the file adds it, or gives an item its first stock there, while the item has stock at a
   * location that the file omits. Returns their names, and a question for each, followed by the totals that change.
   */
  doubts(added: readonly string[], isAnswered: (name: string) => boolean): [string[], FileProblem[]] {
    const items = this.#items.filter(({ others }) => others.some((name) => !this.named.has(name)));
    const candidates = new Set([...added, ...items.flatMap(({ firstStocked }) => firstStocked)]);
    const names = [...candidates].filter((name) => !isAnswered(name));
    const omitted = [...new Set(items.flatMap(({ others }) => others))].filter(
      (name) => !this.named.has(name),
    );
    if (omitted.length === 0 || names.length === 0) return [[], []];
    const question = (name: string): FileProblem => ({
      problem: `The file ${added.includes(name) ? "adds the location" : "gives items their first stock at"} ${quoteCellText(name)}, and does not name ${listHeadings(omitted)}, where its items have stock. If a location was renamed, its units count twice. Before importing, say --new-location ${quoteForShell(name)}, or which one it is, as in --same-location ${quoteForShell(`${name}=${omitted[0]}`)}. If the units are already at ${quoteCellText(name)} too, first ${emptyingAdvice(name)}.`,
    });
    return [names, [...names.map(question), ...items.flatMap(({ total }) => total)]];
  }
}
