/**
 * When rows of an imported table match no item, looks for another column whose cells are skus of the market, whatever
 * its heading says. For example, a supplier's file may have its own codes under `SKU`, and ours under `Customer ref`.
 * The user is then asked whether to read that column as the sku.
 */
import { exceedsNameLength } from "../../../market/values/names.ts";
import { cellText } from "../cells/cell-text.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { importLimits } from "../findings/limits.ts";
import { columnRemedyAt } from "../interpret/columns/user-column-mapping.ts";
import { isExport, quantityColumnIndexes, type TableHeader } from "../interpret/table-header.ts";
import { detectTableLayout } from "../interpret/table-layout.ts";
import { dataRecords } from "../read/data-records.ts";
import type { FoundTable } from "../read/found-table.ts";
import type { MarketLookup } from "./market-lookup.ts";

/** Bounds the look-up: only this many columns of a table are searched. */
const columnsMax = 100;

/** The indexes of the columns that may have skus: those that are unused, or are read only as name or description. */
function searchableColumns(header: TableHeader): readonly number[] {
  const { columns: indexByField, headings } = header;
  const textColumns = [indexByField.get("name"), indexByField.get("description")];
  const usedColumns = [...indexByField.values(), ...quantityColumnIndexes(header)];
  const variantColumns = detectTableLayout(header).variantColumnIndexes;
  return [...headings.keys()]
    .filter((index) => textColumns.includes(index) || !usedColumns.includes(index))
    .filter((index) => !variantColumns.includes(index))
    .slice(0, columnsMax);
}

/**
 * Returns a question that offers the columns with skus, or `undefined` if no column has any. The column with the most
 * skus is offered first. `unmatchedLines` has the line numbers of the rows that match no item, and only those rows are
 * searched. It is `undefined` if the table has no column that names items. The table's first rows are then searched.
 */
export async function skuColumnQuestion(
  table: FoundTable<TableHeader>,
  unmatchedLines: ReadonlySet<number> | undefined,
  market: MarketLookup,
): Promise<Finding | undefined> {
  const { header } = table;
  // No search is needed if all rows have matched, or in an export by Bazaar or a shop, whose column of skus is known.
  if (unmatchedLines?.size === 0 || isExport(header)) return undefined;
  const { headings } = header;
  const columns = searchableColumns(header).map((index) => ({ index, count: 0 }));
  const batch: string[][] = [];
  const searchBatch = async (): Promise<void> => {
    const rows = batch.splice(0);
    const skus = [...new Set(rows.flat())].filter((text) => text !== "" && !exceedsNameLength(text));
    if (skus.length === 0) return;
    const marketSkus = new Set((await market.items({ ids: [], names: [], skus })).map(({ sku }) => sku));
    for (const [i, column] of columns.entries())
      column.count += rows.filter((row) => marketSkus.has(row[i])).length;
  };
  let rowsLeft = unmatchedLines?.size ?? importLimits.rowsSearchedForSkus;
  for await (const record of dataRecords(table)) {
    const hasMatchedItem = unmatchedLines !== undefined && !unmatchedLines.has(record.line);
    if (hasMatchedItem) continue;
    batch.push(columns.map(({ index }) => cellText(record.cells[index] ?? "")));
    if (--rowsLeft === 0) break;
    if (batch.length === importLimits.rowsPerBatch) await searchBatch();
  }
  await searchBatch();
  const [best, ...others] = columns.filter(({ count }) => count > 0).sort((a, b) => b.count - a.count);
  if (best === undefined) return undefined;
  const useAsSku = ({ index }: typeof best) => columnRemedyAt("sku", index, headings);
  const remedies = others.reduce(
    (earlier, column) => phrase`${earlier} or ${useAsSku(column)}`,
    useAsSku(best),
  );
  // Besides these remedies, the user may pick any of the headings, or decline.
  return finding.skuColumn`The column ${{ heading: headings[best.index] }} has your skus in ${{ count: best.count }} of the rows that match no item. To find the items by it, use ${remedies}.`
    .withHeadingsToChoose(headings)
    .with({ line: header.line, choices: [{ answer: "skus=none", label: "No, these are not our skus" }] });
}
