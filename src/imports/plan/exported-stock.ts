/** Applies the edited quantities of Bazaar's own export as differences, so that the sales since the export are kept. */

import { netStockAdjustment, onHand, stockAt } from "../../market/items/item-stock.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { replacesStock } from "../findings/job.ts";
import { jobRemedy, without } from "../findings/remedies.ts";
import type { ExportedItem } from "../interpret/columns/exported-item.ts";
import { type ItemFileRow, rowQuantities } from "../interpret/columns/item-row.ts";
import type { StockDelta } from "./item-change.ts";
import type { PlanContext } from "./plan-context.ts";
import { describeStock } from "./stock-limits.ts";

const appliedWarning = finding.stockMeaning`The edited quantity is not applied, because the stock has already been changed by the same amount since the export.`;
const committedWarning = finding.stockMeaning`The quantity of an export is what can be bought. It must leave out the committed units on the shelf.`;

export function editedDeltas(
  row: ItemFileRow,
  exported: ExportedItem,
  item: ItemRow,
  { job, file }: PlanContext,
): StockDelta[] | Finding {
  const deltas: StockDelta[] = [];
  for (const { location, quantity } of rowQuantities(row)) {
    const [atExport, stock] = [exported.stockAt(location), stockAt(item, location)];
    const edited = quantity - atExport.quantity;
    // An adjustment is a restock, an edit or a transfer. One that equals the edit is this file, imported before.
    const since = edited === 0 ? 0 : netStockAdjustment(item, location) - atExport.netAdjustment;
    if (since !== 0 && since !== edited)
      return finding.outdatedExport`The stock of ${describeStock(item, location)} was changed since this file was exported: it was adjusted by ${{ since }}, not counting orders. Export again, and repeat the edit.`;
    const delta = edited - since;
    if (since !== 0) file.rowWarnings.add(row.line, appliedWarning);
    if (delta > 0 && item.committed !== undefined) file.rowWarnings.add(row.line, committedWarning);
    // A user who replaces the stock may have typed in the whole shelf. An unedited cell still has the free units.
    const after = (edited === 0 ? stock.quantity : onHand(stock)) + delta;
    if (replacesStock(job) && after > quantity)
      return finding.countSurplus`${{ item: item.name }} ends with ${{ after }} units where the file has ${{ quantity }}, because only the edits of an export are applied, as differences. If you counted the shelf, empty the quantities that you did not count, and use ${jobRemedy("count")}. Otherwise import without ${without("setStock")}.`;
    deltas.push({ location, delta });
  }
  return deltas;
}
