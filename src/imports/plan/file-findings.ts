/**
 * Builds the findings (errors and warnings) that concern an imported file as a whole. Most of them say that the stock
 * would stay unchanged, or start at 0, against the user's expectation. finding-codes.ts says which stop the import.
 */

import { Finding, finding, phrase } from "../findings/finding.ts";
import { type Job, replacesStock } from "../findings/job.ts";
import { columnRemedy } from "../interpret/columns/user-column-mapping.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { PlanReport } from "./plan-report.ts";

const hasQuantityColumn = (file: ItemFile): boolean =>
  file.columns.has("quantity") || file.perLocationColumns.length > 0;

/** What the planner has learnt from the rows of a file. */
export interface RowSurvey {
  /** Whether any row has a quantity, or says that a location does not stock its item. */
  hasQuantities: boolean;
  /** Whether any row was exported from another market. The import cannot tell which cells of such a row were edited. */
  hasRowsOfOtherMarket: boolean;
  /** The number of new items that start with a stock of 0, because their rows have no quantity. */
  newWithoutQuantity: number;
  /** The new prices of existing items, in minor units such as cents. */
  readonly priceChanges: { readonly name: string; readonly from: number; readonly to: number }[];
}

/**
 * Returns the *questions* about the whole file: the findings that ask the user how to read the file. The question
 * `other-job` asks whether the file is really a delivery or a count. To that one, the function
 * adds a sentence about the selling prices that the import would change.
 *
 * `decimals` is the number of decimal places of the market's currency.
 */
export function fileQuestions(
  file: ItemFile,
  { priceChanges }: RowSurvey,
  hasExistingItems: boolean,
  decimals: number,
): Finding[] {
  return file.questions().flatMap((question) => {
    const { code, words, details } = question;
    if (code !== "other-job") return question;
    // If no row matches an existing item, the file can be neither a delivery nor a count, so the question is dropped.
    if (!hasExistingItems) return [];
    const [first] = priceChanges;
    const count = priceChanges.length;
    if (first === undefined) return question;
    const [from, to] = [first.from, first.to].map((minor) => (minor / 10 ** decimals).toFixed(decimals));
    const priceSentence = phrase` The import changes ${count === 1 ? "1 selling price:" : `${count} selling prices, such as`} ${{ item: first.name }} from ${from} to ${to}.`;
    return new Finding(code, phrase`${words}${priceSentence}`, details);
  });
}

/** Yields the warnings about the whole file. `problemCount` is the number of errors that were found so far. */
export function* fileWarnings(
  file: ItemFile,
  job: Job,
  survey: RowSurvey,
  totals: PlanReport["totals"],
  problemCount: number,
): Iterable<Finding> {
  yield* file.warnings();
  // This warning is given only if no row has an error, because a refused row may have had a quantity.
  if (replacesStock(job) && !survey.hasQuantities && problemCount === 0)
    yield finding.stockMeaning`No stock is replaced, because no row has a quantity.`;
  if (survey.hasRowsOfOtherMarket && totals.changed > 0)
    yield finding.foreignExport`The file was exported from another market, or from this one before a restore. So it does not tell what you edited: all of its values replace those of the items with the same sku or name.`;
  if (survey.newWithoutQuantity > 0) yield zeroStockWarning(file, survey.newWithoutQuantity);
}

function zeroStockWarning(file: ItemFile, count: number): Finding {
  const itemsStartEmpty = phrase`${{ count }} new ${count === 1 ? "item starts" : "items start"} with a stock of 0`;
  if (hasQuantityColumn(file))
    return finding.stockMeaning`${itemsStartEmpty}, because the quantity is empty.`;
  if (file.ignoredColumns().length === 0)
    return finding.stockMeaning`${itemsStartEmpty}, because no column of quantities was found in the file.`;
  return finding.stockMeaning`${itemsStartEmpty}, because no column of quantities was found in the file. If it has one, name it with ${columnRemedy("quantity")}.`;
}
