/**
 * Helps to read the rows of an imported delivery note or count sheet. It recognizes the rows that are totals or remarks
 * instead of items. It also reads a row's *stock details*, which later stages check: its *bin* (its shelf within a
 * location), its unit of measure, and its *labels* (every cell that names the item, such as the sku, name or barcode).
 */

import { foldName } from "../../market/values/names.ts";
import { cellText } from "../cells/cell-text.ts";
import { readInteger } from "../cells/numbers.ts";
import { totalWordPattern } from "../cells/total-words.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { createHeadingRecognizer } from "./columns/heading-meaning.ts";
import type { ItemFileRow } from "./columns/item-row.ts";
import { onHandAtExportHeading } from "./columns/quantity-meaning.ts";
import { textCharactersMax } from "./columns/row-texts.ts";
import { isCodeHeading, isSingleUnit, saysPacks } from "./columns/stock-headings.ts";
import { isExport, quantityColumnIndexes, type TableHeader } from "./table-header.ts";

type Cells = readonly string[];
export type StockDetailsReader = (
  cells: Cells,
) => Pick<ItemFileRow, "bin" | "binLocation" | "labels" | "onHandAtExport" | "unitOfMeasure">;
export type NonItemDetector = (cells: Cells) => { readonly skipReason: string } | Finding | undefined;

/** Maximum number of columns that are read for each kind of stock detail. This bounds the work for each row. */
const columnsMax = 8;

/** Returns the row's cell at this index, or an empty text if the file lacks the column or the row lacks the cell. */
const cellAt = (cells: Cells, columnIndex: number | undefined): string =>
  columnIndex === undefined ? "" : (cells[columnIndex] ?? "");

/** The text that names a row's item: its sku, or else its name, or else its product. */
export const itemText = (cells: Cells, { columns }: TableHeader): string =>
  cellAt(cells, columns.get("sku")) ||
  cellAt(cells, columns.get("name")) ||
  cellAt(cells, columns.get("product"));

/**
 * Whether a row is about an item. In a shop platform's export (`header.shop`), every row counts, because a variant's
 * row may have neither a name nor a sku.
 */
export function isItemRow(cells: Cells, header: TableHeader): boolean {
  const item = itemText(cells, header);
  return header.shop !== undefined || (item !== "" && !totalWordPattern.test(item));
}

/**
 * Returns a function that reads a row's stock details. The labels are in this order: sku, name, and then the others.
 * `location` is the location for rows that name none. The market's `currency` is needed only to recognize headings.
 */
export function createStockDetailsReader(
  header: TableHeader,
  { currency, location }: { readonly currency: string; readonly location?: string | undefined },
): StockDetailsReader {
  const { readableHeadings: headings, columns } = header;
  const meaningOf = createHeadingRecognizer(currency);
  const locationAndQuantityIndexes = [columns.get("location"), ...quantityColumnIndexes(header)];
  const findColumns = (test: (heading: string) => boolean): number[] =>
    headings
      .flatMap((heading, i) => (!locationAndQuantityIndexes.includes(i) && test(heading) ? i : []))
      .slice(0, columnsMax);
  const binIndexes = (header.mapping.byField.get("bin") ?? []).slice(0, columnsMax);
  // An export of Bazaar or a shop platform states the stock in the units in which it is sold, whatever they are.
  const unitOfMeasureIndexes = isExport(header) ? [] : (header.mapping.byField.get("unit") ?? []);
  const otherLabelIndexes = findColumns(
    (heading) => ["sku", "name", "description"].includes(meaningOf(heading) ?? "") || isCodeHeading(heading),
  );
  const onHandIndex = header.headings.indexOf(onHandAtExportHeading);
  const labelIndexes = [
    ...new Set([columns.get("sku") ?? [], columns.get("name") ?? [], otherLabelIndexes].flat()),
  ];
  return (cells) => {
    const text = (i: number | undefined): string => cellText(cellAt(cells, i).slice(0, textCharactersMax));
    const bin = foldName(binIndexes.map(text).join(" ")).trim();
    const binLocation = text(columns.get("location")) || location;
    // Only a unit of measure such as `kg` is kept. A unit such as `pcs` means single pieces, and needs no check.
    // A pack such as `box` is left to `unitsQuestion`, which asks the user about it.
    const unitOfMeasure = unitOfMeasureIndexes.map(text).find((one) => !isSingleUnit(one) && !saysPacks(one));
    // A shop platform's export gets no labels, because its titles name products and not their variants.
    const filledLabelIndexes = header.shop ? [] : labelIndexes.filter((i) => cells[i]);
    const onHandAtExport = onHandIndex < 0 ? undefined : readInteger(text(onHandIndex));
    return {
      ...(onHandAtExport !== undefined && { onHandAtExport }),
      ...(bin !== "" && { bin, ...(binLocation && { binLocation }) }),
      ...(unitOfMeasure && { unitOfMeasure }),
      labels: filledLabelIndexes.map((i) => ({ heading: headings[i] ?? "", text: text(i) })),
    };
  };
}

/**
 * Returns a function that detects totals and remarks, and must be called for every row in order. That function returns
 * the reason for skipping the row, an error, or `undefined` for an ordinary row. A row that looks like a total is
 * skipped only if its units equal one of three sums of the rows above it: the sum of all rows, of the rows since the
 * last total, or of the last item's rows.
 */
export function createNonItemDetector(header: TableHeader, isDelivery: boolean): NonItemDetector {
  const quantityIndexes = quantityColumnIndexes(header);
  // These sums, `lastUnits` and `lastItem` cover only the ordinary rows that have been read so far.
  const sums = { all: 0, sinceLastTotal: 0, ofLastItem: 0 };
  let [lastUnits, lastItem] = [0, ""];
  return (cells) => {
    const item = itemText(cells, header);
    const hasItem = isItemRow(cells, header);
    if (!hasItem && !quantityIndexes.some((i) => /\p{N}/u.test(cells[i] ?? "")))
      return { skipReason: "it has neither an item nor a quantity" };
    const units = quantityIndexes.reduce((sum, i) => sum + (readInteger(cells[i] ?? "") ?? 0), 0);
    // The row `MUG-1, Total, 12` names an item and also says "Total". A delivery must treat it as a total, or else the
    // units would be added twice. A count sheet treats it as an ordinary row, because a later stage asks the user
    // about items that are counted twice.
    const saysTotal = (!hasItem || isDelivery) && cells.some((cell) => totalWordPattern.test(cell));
    const looksLikeTotal = (): boolean => {
      // `Total, 12` may stand anywhere, but `MUG-1, Total, 12` must follow the rows of MUG-1.
      if (saysTotal) return !hasItem || item === lastItem;
      // Spreadsheets name an item's subtotal as in `MUG-1 Total`. Removing the previous row's item leaves `Total`.
      if (totalWordPattern.test(item.replace(`${lastItem} `, ""))) return true;
      // A row with nothing but a quantity looks like a total. The exception is a quantity that equals the previous
      // row's, because such a row may be an ordinary one whose item is missing.
      return units !== lastUnits && cells.every((cell, i) => cell === "" || quantityIndexes.includes(i));
    };
    if (looksLikeTotal() && Object.values(sums).includes(units)) {
      sums.sinceLastTotal = 0;
      return { skipReason: "it is the sum of rows above" };
    }
    // An item's row with 0 units adds nothing, so there the word is harmless.
    if (saysTotal && (units > 0 || !hasItem))
      return finding.totalRow`This row looks like a total, but is not the sum of the rows above it. If it is a total, check those rows, and delete this one. Otherwise delete that word.`;
    sums.ofLastItem = item === lastItem ? sums.ofLastItem + units : units;
    sums.all += units;
    sums.sinceLastTotal += units;
    lastUnits = units;
    lastItem = item;
    return undefined;
  };
}
