/** What an import's plan says about the rows of its file: how many have each outcome, and which changes they make. */

import { importLimits } from "../findings/limits.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { ItemDifference } from "./comparison.ts";
import { ChangePreview, type ListedChange, toListedChange } from "./listed-change.ts";

export class PlanReport {
  /** The numbers of rows by outcome. `keptStocks` counts the rows whose differing quantity was ignored. */
  readonly totals = { added: 0, changed: 0, unchanged: 0, skipped: 0, keptStocks: 0 };
  /** The rows that were skipped because they match no item. `count` counts them all, and `rows` has the first ones. */
  readonly skippedUnknown = { count: 0, rows: [] as Pick<ItemFileRow, "line" | "name" | "sku">[] };
  readonly listedChanges: ListedChange[] = [];
  readonly preview = new ChangePreview();

  addChange(line: number, difference: ItemDifference): void {
    if (this.listedChanges.length < importLimits.listLengthMax)
      this.listedChanges.push(toListedChange(line, difference));
    this.preview.add(line, difference);
  }

  addSkippedUnknown({ line, name, sku }: ItemFileRow): undefined {
    if (++this.skippedUnknown.count <= importLimits.listedUnknownRowsMax)
      this.skippedUnknown.rows.push({ line, ...(name && { name }), ...(sku && { sku }) });
    this.totals.skipped++;
  }
}
