/**
 * Lists the *candidates* in an imported delivery note or count sheet: the columns that could hold the quantity. The
 * user is later asked to pick one if their numbers differ. For example:
 *
 *     Name   Qty   Shipped   Price
 *     Mug    10    7         4
 *
 * The table's header has *guessed* `Qty` from the headings alone. `Shipped` is a further candidate, because it has
 * numbers and no other meaning. `Price` has numbers too, but its heading rules it out.
 *
 * A candidate is a list of column indexes. It has one column, except that all per-location columns, such as
 * `quantity @ north` and `quantity @ south`, together form one candidate.
 */

import type { Job } from "../findings/job.ts";
import { dataRecords } from "../read/data-records.ts";
import type { FoundTable } from "../read/found-table.ts";
import { createHeadingRecognizer } from "./columns/heading-meaning.ts";
import {
  isBinOrSiteHeading,
  isRuledOut,
  saysCounted,
  saysDelivered,
  saysStock,
  suggestsQuantity,
} from "./columns/stock-headings.ts";
import { unitsIn } from "./quantity-candidates.ts";
import { isItemRow } from "./stock-rows.ts";
import { isExport, quantityColumnIndexes, type TableHeader } from "./table-header.ts";
import { detectTableLayout } from "./table-layout.ts";

/** Returns the candidates, beginning with the header's guess. */
export async function findCandidateColumns(
  table: FoundTable<TableHeader>,
  { currency, job }: { readonly currency: string; readonly job: Job },
): Promise<(readonly number[])[]> {
  const { header } = table;
  const { headings } = header;
  const { filled, numeric } = await scanColumns(table);
  // In a count sheet, staff may have been meant to write their counts into any blank column. That is ruled out only if
  // the counts are in a column such as `Counted`.
  const isCountSheet = job.kind === "count" && !isExport(header);
  const blank = isCountSheet ? blankColumns(headings, filled) : new Set<number>();
  const hasCounts = [...numeric].some((i) => saysCounted(headings[i] ?? ""));
  // A column that is meant to be filled in is a candidate even without numbers. Otherwise a sheet with numbers under
  // `Expected` and none under `Count` would be imported without a question.
  const isMeantToBeFilledIn = (i: number): boolean =>
    saysCounted(headings[i] ?? "") || saysDelivered(headings[i] ?? "") || (blank.has(i) && !hasCounts);

  const taken = columnsWithMeaning(header);
  const isExcludedByHeading = createExclusionTest(headings, currency);
  const isCandidate = (i: number): boolean =>
    (numeric.has(i) || isMeantToBeFilledIn(i)) && !taken.has(i) && !isExcludedByHeading(headings[i] ?? "");
  // Only the first few candidates are compared later, so those with a heading such as `Qty` are listed first.
  const withQuantityHeading = headings.flatMap((heading, i) => (suggestsQuantity(heading) ? i : []));
  const likeliestFirst = new Set([...withQuantityHeading, ...numeric, ...blank]);
  const others = [...likeliestFirst].filter(isCandidate).map((i) => [i]);

  // The header may have guessed nothing. Or it may have guessed a blank `Qty`, while the counts are under `Counted`.
  const guess = quantityColumnIndexes(header);
  const isGuessUseful = guess.some((i) => !blank.has(i) || isMeantToBeFilledIn(i));
  return isGuessUseful ? [guess, ...others] : others;
}

/** The indexes of the columns in which some item's row has any text (`filled`), or a number of units (`numeric`). */
interface ColumnContents {
  readonly filled: ReadonlySet<number>;
  readonly numeric: ReadonlySet<number>;
}

async function scanColumns(table: FoundTable<TableHeader>): Promise<ColumnContents> {
  const [filled, numeric] = [new Set<number>(), new Set<number>()];
  for await (const { cells } of dataRecords(table)) {
    if (!isItemRow(cells, table.header)) continue;
    for (const [i, cell] of cells.entries()) {
      if (cell === "" || numeric.has(i)) continue;
      filled.add(i);
      if (/\p{N}/u.test(cell) && unitsIn(cell) !== undefined) numeric.add(i);
    }
  }
  return { filled, numeric };
}

/** The indexes of the columns that already have a meaning: as an item field, an option, or a shop platform's column. */
function columnsWithMeaning(header: TableHeader): ReadonlySet<number | undefined> {
  const { columns, shop } = header;
  const platformHeadings = [
    ...Object.values(shop?.format.columns ?? {}),
    // These columns have the units that are sold but not yet shipped.
    shop?.format.committedHeadings ?? [],
    // `Handle` has a product's key. A key may consist of digits, and must not be mistaken for a quantity.
    "Handle",
  ].flat();
  return new Set([
    ...quantityColumnIndexes(header),
    ...columns.values(),
    ...detectTableLayout(header).variantColumnIndexes,
    ...platformHeadings.map((one) => shop?.columnIndexOf(one)),
  ]);
}

/** The indexes of the columns that have a heading and nothing below it, except those such as `Shelf` or `Warehouse`. */
const blankColumns = (headings: readonly string[], filled: ReadonlySet<number>): ReadonlySet<number> =>
  new Set(headings.flatMap((one, i) => (one === "" || filled.has(i) || isBinOrSiteHeading(one) ? [] : i)));

/** Returns a test of whether a heading shows that its column is not the quantity, in a table with these `headings`. */
function createExclusionTest(headings: readonly string[], currency: string): (heading: string) => boolean {
  const meaningOf = createHeadingRecognizer(currency);
  // `Qty`, `Received` and `Counted` are clear. `Stock` is not, because it may show only the units that were expected.
  const hasClearQuantityHeading = headings.some(
    (one) => suggestsQuantity(one) && (!saysStock(one) || saysCounted(one)),
  );
  return (heading) => {
    // The heading names a price, a date, a code or the like.
    if (isRuledOut(heading)) return true;
    // Beside `Qty`, a column `Shelf` has shelf numbers. On its own, it may have the number of units on the shelf.
    if (hasClearQuantityHeading && isBinOrSiteHeading(heading)) return true;
    // The heading names another item field. `Unit` is allowed, because its column may count the pieces.
    const field = meaningOf(heading)?.field;
    return field !== undefined && field !== "quantity" && field !== "unit";
  };
}
