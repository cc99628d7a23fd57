/**
 * Decides which column of an imported table supplies each item field (`ItemField`), such as the price. The user's own
 * choices come first, then those of the shop that exported the file, and then the headings. If two headings fit a field
 * equally well and their cells differ, as `Qty` and `Stock` may, an error asks the user to choose.
 */

import { Finding, finding } from "../../findings/finding.ts";
import { quoteCellText } from "../../findings/quote-cell-text.ts";
import { byInterface, unworded } from "../../findings/remedies.ts";
import {
  classifyQuantityCells,
  findProductIdColumn,
  isSalePriceHeading,
  nonEmptyCells,
  rankCandidates,
  type TableSample,
} from "./column-candidates.ts";
import { allItemFields, canonicalHeading, type ItemField } from "./item-fields.ts";
import { rivalColumnsSentence, settleRivalColumns } from "./rival-columns.ts";
import {
  columnRemedy,
  columnRemedyAt,
  findHeadingIndexes,
  type UserColumnMapping,
} from "./user-column-mapping.ts";

/** Two columns that mean the same field, and agree in the first rows. */
interface DuplicateColumns {
  readonly columnIndexes: readonly [chosen: number, copy: number];
  /** The error to report if they differ in a later row. */
  readonly problem: Finding;
}

export interface ColumnChoice {
  /** Maps each item field that the table has to its column's index. */
  readonly columns: ReadonlyMap<ItemField, number>;
  /** The index of the `Product ID` column. Set only if another column, such as `Product Code/SKU`, has the sku. */
  readonly productIdColumnIndex?: number;
  /** Whether the quantity column may mean yes and no: it has only 0 and 1, under a heading such as `In stock`. */
  readonly quantityMayBeYesNo: boolean;
  readonly duplicateColumns: readonly DuplicateColumns[];
  /** Warnings about ignored headings that the user may have meant to import. */
  readonly warnings: readonly Finding[];
  /** The entry of `warnings` that says that another column may be the quantity, if there is one. */
  readonly quantityWarning: Finding | undefined;
}

/** For each field, the indexes of the columns in which a shop's export may have it. */
export type ShopColumns = ReadonlyMap<ItemField, readonly number[]>;

/**
 * Chooses a column for each item field. `sample` has the table's headings, the field that each heading seems to mean,
 * and the first rows. `userMapping` has the headings that the user chose, by field. Returns an error if such a heading
 * does not exist, or if the user must choose between two columns.
 */
export function chooseColumns(
  sample: TableSample,
  userMapping: UserColumnMapping,
  shopColumns: ShopColumns = new Map(),
): ColumnChoice | Finding {
  const table = reinterpretProductColumn(sample, userMapping);
  const { headings } = table;
  const columns = findUserAndShopColumns(headings, userMapping, shopColumns);
  if (columns instanceof Finding) return columns;
  const productIdColumnIndex = findProductIdColumn(table);
  const taken = new Set([...columns.values(), productIdColumnIndex]);
  const unusedIndexes = [...headings.keys()].filter((i) => !taken.has(i));

  const warnings: Finding[] = [];
  const duplicateColumns: DuplicateColumns[] = [];
  let quantityWarning: Finding | undefined;
  for (const field of allItemFields) {
    if (userMapping.has(field) || shopColumns.has(field)) continue;
    // Options and product terms are read only if the table has a product column. `allItemFields` lists `product` before
    // these two fields, so the loop has already looked for that column.
    if ((field === "options" || field === "productTerms") && !columns.has("product")) continue;
    // `best` has the columns whose headings fit best, and equally well. `runnerUp` is a column that fits less well.
    const { best, runnerUp } = rankCandidates(field, unusedIndexes, table);
    // `otherFilled` are the other `best` columns that are not empty. A `rival` is one whose cells contradict `chosen`.
    const { chosen, rival, otherFilled } = settleTie(best, table);
    if (chosen === undefined) continue;
    const heading = headings[chosen] ?? "";
    const askToChoose = (other: number): Finding => rivalColumnsProblem(field, [chosen, other], headings);
    if (rival !== undefined) return askToChoose(rival);
    if ((field === "options" || field === "uses") && isFreeTextColumn(chosen, table)) {
      warnings.push(freeTextWarning(field, heading));
      continue;
    }
    columns.set(field, chosen);
    for (const other of otherFilled)
      duplicateColumns.push({ columnIndexes: [chosen, other], problem: askToChoose(other) });
    // The other tied columns are empty in the first rows. They may have cells in later rows, so the user is warned.
    if (best.length > 1 && otherFilled.length === 0)
      warnings.push(
        finding.unreadColumn`${{ heading }} was read as the ${canonicalHeading(field)}, because the first rows have nothing under ${{ headings: best.filter((i) => i !== chosen).map((i) => headings[i] ?? "") }}.`,
      );
    if (runnerUp !== undefined && (field === "price" || field === "quantity")) {
      const warning = finding.unreadColumn`${{ heading }} was read. ${askToChoose(runnerUp).words}`;
      warnings.push(warning);
      if (field === "quantity") quantityWarning = warning;
    }
  }

  // This check needs the original `sample`, because `table` may treat the `Product` column as a column of item names.
  const productWarning = userMapping.has("product") ? undefined : unreadProductWarning(sample, columns);
  if (productWarning !== undefined) warnings.push(productWarning);
  const quantityIndex = userMapping.has("quantity") ? undefined : columns.get("quantity");
  return {
    columns,
    warnings,
    quantityWarning,
    duplicateColumns,
    ...(productIdColumnIndex !== undefined && { productIdColumnIndex }),
    quantityMayBeYesNo:
      quantityIndex !== undefined && classifyQuantityCells(quantityIndex, table) === "quantities or yes/no",
  };
}

/**
 * Returns the columns that the user chose, and then those that the shop's format prescribes. A shop's column is skipped
 * if another field already uses it. The caller ensures that no field is in both `userMapping` and `shopColumns`.
 */
function findUserAndShopColumns(
  headings: readonly string[],
  userMapping: UserColumnMapping,
  shopColumns: ShopColumns,
): Map<ItemField, number> | Finding {
  const columns = new Map<ItemField, number>();
  for (const [field, heading] of userMapping) {
    const isTurnedOff = heading === "";
    if (isTurnedOff) continue;
    const columnIndex = findUserColumn(field, heading, headings);
    if (columnIndex instanceof Finding) return columnIndex;
    columns.set(field, columnIndex);
  }
  for (const [field, [columnIndex, rival]] of shopColumns) {
    if (columnIndex === undefined || [...columns.values()].includes(columnIndex)) continue;
    if (rival !== undefined) return rivalColumnsProblem(field, [columnIndex, rival], headings);
    columns.set(field, columnIndex);
  }
  return columns;
}

/** Finds the column that the user chose for a field, by its heading or its 1-based number. */
function findUserColumn(field: ItemField, heading: string, headings: readonly string[]): number | Finding {
  const [columnIndex, rival] = findHeadingIndexes(heading, headings);
  if (columnIndex !== undefined)
    return rival === undefined ? columnIndex : rivalColumnsProblem(field, [columnIndex, rival], headings);
  if (/^[1-9]\d*$/.test(heading) && Number(heading) <= headings.length) return Number(heading) - 1;
  // The command line quotes the user's choice as a flag, while the browser shows only the heading.
  const usersChoice = byInterface(columnRemedy(field, heading.slice(0, 100)).message, quoteCellText(heading));
  // The `unworded` remedy adds no text. It gives the browser a control for choosing another column.
  return finding.missingColumn`${usersChoice} names no column of the file. Choose one of ${{ headings }}.${unworded(columnRemedy(field))}`;
}

/**
 * Chooses among columns whose headings fit equally well. Normally an empty column loses to a filled one. The result has
 * the `chosen` column, the other columns with cells (`otherFilled`), and a `rival` if the user must choose.
 *
 * A filled `Sale price` may hold discounts, so it must not win merely because the regular price is empty. If it is
 * among the tied columns, the user must choose between the first two of them.
 */
function settleTie(
  tied: readonly number[],
  { headings, rows }: TableSample,
): ReturnType<typeof settleRivalColumns> {
  const settled = settleRivalColumns(tied, rows);
  const hasSalePrice = tied.some((i) => isSalePriceHeading(headings[i]) && nonEmptyCells(i, rows).length > 0);
  return hasSalePrice ? { ...settled, chosen: tied[0], rival: tied[1] } : settled;
}

/**
 * Returns the index of the column that the user chose for `options`, if its cells are bare values such as `XL` instead
 * of `name=value` pairs. Returns `undefined` if the user also chose a `product` column, because the options are then
 * read as pairs, as in Bazaar's own export.
 */
export function findBareOptionColumn(
  { headings, rows }: TableSample,
  userMapping: UserColumnMapping,
): number | undefined {
  const columnIndex = findUserColumn("options", userMapping.get("options") ?? "", headings);
  if (columnIndex instanceof Finding || userMapping.get("product")) return undefined;
  const cells = nonEmptyCells(columnIndex, rows);
  return cells.length > 0 && !cells.some((cell) => cell.includes("=")) ? columnIndex : undefined;
}

/**
 * Decides what a `Product` column means. If the file also has columns for options or for a product's terms of sale, it
 * names the product that groups the variants. Otherwise it holds the item names.
 */
function reinterpretProductColumn(table: TableSample, userMapping: UserColumnMapping): TableSample {
  const hasVariants = table.meanings.some(
    (meaning, i) =>
      meaning?.field === "productTerms" || (meaning?.field === "options" && !isFreeTextColumn(i, table)),
  );
  if (hasVariants || userMapping.has("options") || isBazaarExport(table)) return table;
  const asAliasOfName = { field: "name", match: "alias" } as const;
  return {
    ...table,
    meanings: table.meanings.map((one) => (one?.field === "product" ? asAliasOfName : one)),
  };
}

/** Whether the table has the column `as exported`, which only Bazaar writes. */
const isBazaarExport = ({ meanings }: TableSample): boolean =>
  meanings.some((one) => one?.field === "exported");

/**
 * Whether a column that should have `name=value` pairs has free text instead. For example, a column `Uses` may describe
 * what an item is good for, instead of listing a bundle's components.
 */
function isFreeTextColumn(columnIndex: number, table: TableSample): boolean {
  const pairPattern = table.meanings[columnIndex]?.field === "uses" ? /=\s*\d+\s*(?:;|$)/ : /=/;
  const cells = nonEmptyCells(columnIndex, table.rows);
  return !isBazaarExport(table) && cells.length > 0 && !cells.some((cell) => pairPattern.test(cell));
}

function freeTextWarning(field: "options" | "uses", heading: string): Finding {
  const example = field === "uses" ? "Hall=4; Ribbon=1" : "size=42; color=red";
  return finding.unreadColumn`${{ heading }} was not read, because its cells are not like "${example}". To read it, use ${columnRemedy(field, heading)}.`;
}

/** Returns a warning if the table has a `Product` column that was not chosen for any field. */
function unreadProductWarning(
  { headings, meanings }: TableSample,
  columns: ColumnChoice["columns"],
): Finding | undefined {
  const columnIndex = meanings.findIndex((meaning) => meaning?.field === "product");
  if (columnIndex < 0 || [...columns.values()].includes(columnIndex)) return undefined;
  const heading = headings[columnIndex];
  return finding.unreadColumn`${{ heading }} was not read, because the file has no options. If the items are variants of these products, use ${columnRemedy("product", heading)}.`;
}

function rivalColumnsProblem(
  field: ItemField,
  columnIndexes: readonly [number, number],
  headings: readonly string[],
): Finding {
  const [first, second] = columnIndexes.map((columnIndex) => columnRemedyAt(field, columnIndex, headings));
  return finding.rivalColumns`${rivalColumnsSentence(canonicalHeading(field), columnIndexes, headings)} Choose with ${first} or ${second}, or delete the other.`;
}
