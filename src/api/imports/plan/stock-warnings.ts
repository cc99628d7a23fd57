/**
 * Builds the errors and warnings for an import that would leave stock unchanged where the user probably expects it to
 * change.
 */

import type { FileProblem } from "../findings/file-problem.ts";
import { listHeadings } from "../interpret/columns/column-choice.ts";
import { isDeliveredHeading } from "../interpret/columns/delivery-columns.ts";
import { columnFlag } from "../interpret/columns/user-column-mapping.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { ImportPlan } from "./import-plan.ts";

const deliveryAdvice = "To add a delivery to the stock, use `bazaar receive`.";

function yesNoColumnWarning({ columns }: ItemFile): string {
  const heading = columns.get("quantity");
  return `The column ${JSON.stringify(heading)} has only 0 and 1, which may mean no and yes. If it counts units, use ${columnFlag("quantity", heading)}; if not, ${columnFlag("quantity", "")} leaves it out.`;
}

/**
 * Returns an error if the import option `setStock` cannot be used with this file, because the file has no column that
 * clearly counts units.
 */
export function setStockProblem(file: ItemFile): FileProblem | undefined {
  const { columns, stores, mayBeYesNo } = file;
  const ignoredColumns = file.ignoredColumns();
  if (mayBeYesNo) return { problem: yesNoColumnWarning(file) };
  if (columns.has("quantity") || stores.length > 0 || ignoredColumns.length === 0) return undefined;
  const delivered = ignoredColumns.filter(isDeliveredHeading);
  if (delivered.length > 0)
    return {
      problem: `The units under ${listHeadings(delivered)} were delivered, so they are not a count of the stock. ${deliveryAdvice}`,
    };
  return {
    problem: `Replacing the stock needs a quantity column, but none was recognised. These columns were ignored: ${listHeadings(ignoredColumns)}. ${deliveryAdvice} If a column counts all units in stock, and does not just say yes or no, name it with ${columnFlag("quantity")}. Otherwise import without --set-stock.`,
  };
}

/** Returns the stock warnings that concern the whole file. */
export function stockWarnings(file: ItemFile, plan: ImportPlan): readonly string[] {
  const warnings = [...plan.unasked, ...file.doubts, ...(file.mayBeYesNo ? [yesNoColumnWarning(file)] : [])];
  if (plan.count) warnings.unshift("A count replaces all of an item's bins at that location.");
  // A refused row may have a quantity.
  if (plan.replacesStock && !plan.hasQuantities && plan.problemCount === 0)
    warnings.push("No stock is replaced, because no row has a quantity.");
  if (plan.hasForeignRows && plan.changed > 0)
    warnings.push(
      "The file was exported from another market, or from this one before a restore. So it does not tell what you edited: all of its values replace those of the items with the same sku or name.",
    );
  const count = plan.addedWithoutQuantity;
  if (count === 0) return warnings;
  const items = count === 1 ? "1 new item starts" : `${count} new items start`;
  const advice =
    file.ignoredColumns().length === 0 ? "" : ` If it has one, name it with ${columnFlag("quantity")}.`;
  const why =
    file.columns.has("quantity") || file.stores.length > 0
      ? "the quantity is empty."
      : `no column of quantities was found in the file.${advice}`;
  return [...warnings, `${items} with a stock of 0, because ${why}`];
}
