/**
 * Finds out whether a comma or a point separates the decimals in an imported file. This pass runs before the rows are
 * parsed, because `1,234` alone may mean 1234 or 1.234.
 */

import {
  type DecimalMark,
  detectCellDecimalMark,
  readNumber,
  stripNumberFormatting,
} from "../cells/numbers.ts";
import { priceDecimalMark } from "../cells/price-decimal-mark.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { decimalRemedy } from "../findings/remedies.ts";
import type { TableRecord } from "../read/table-records.ts";
import { parseExportedCell } from "./columns/exported-item.ts";
import { isLineAmountHeading, isPriceHeading } from "./columns/stock-headings.ts";
import { numberColumns } from "./sheet-numbers.ts";
import type { TableHeader } from "./table-header.ts";

/**
 * What the numbers of a file show. A number is *ambiguous* if its comma or point may separate decimals or thousands.
 */
interface Evidence {
  /**
   * The strongest evidence. Bazaar's own export records each item's price in the column `as exported`. If that price is
   * 1234 and the price cell has the ambiguous `1,234`, the comma separates thousands, so the decimal mark is a point.
   */
  readonly exportedMarks: ReadonlySet<DecimalMark>;
  /** The marks of the numbers that have only one reading, such as `2,5`. */
  readonly certainMarks: ReadonlySet<DecimalMark>;
  /**
   * The weakest evidence: an ambiguous price has only one reading in its currency, such as `¥1,980`. If the import
   * reads no prices, as in a delivery, the unambiguous numbers in the ignored columns of prices and amounts serve
   * instead. Other ignored columns are no evidence, because `4.10` may be a date there.
   */
  readonly impliedMarks: ReadonlySet<DecimalMark>;
  /** The separators (comma or point) that occur in ambiguous prices such as `1,234`. */
  readonly priceSeparators: ReadonlySet<string | undefined>;
  /** The question about the first ambiguous number, if there is one. */
  readonly question: Finding | undefined;
}

/** The market's currency, and the number of decimal places in its prices. */
interface Money {
  readonly currency: string;
  readonly decimals: number;
}

/** Returns the file's decimal mark, or a finding that asks the user for it. */
export async function findDecimalMark(
  records: AsyncIterable<TableRecord>,
  header: TableHeader,
  money: Money,
): Promise<DecimalMark | Finding> {
  const evidence = await gatherEvidence(records, header, money);
  if (evidence === undefined) return finding.unreadableFile`There are no rows below the column names.`;
  const { exportedMarks, certainMarks, impliedMarks, priceSeparators, question } = evidence;
  const [exportedMark, secondExportedMark] = exportedMarks;
  if (exportedMark !== undefined && secondExportedMark === undefined) return exportedMark;
  const [mark = ".", secondMark] = certainMarks.size > 0 ? certainMarks : impliedMarks;
  // If no number is ambiguous, there is nothing to ask. A file without any evidence then gets the point.
  if (question === undefined) return mark;
  // In a currency with three decimals, the price `1.250` probably does not mean 1250. So the price stays ambiguous even
  // if other numbers, such as `2,5`, use a decimal comma.
  const isDoubtful = money.decimals === 3 && [...priceSeparators].some((separator) => separator !== mark);
  const hasNoEvidence = certainMarks.size + impliedMarks.size === 0;
  const isContradictory = secondMark !== undefined || secondExportedMark !== undefined;
  return hasNoEvidence || isContradictory || isDoubtful ? question : mark;
}

/** Returns `undefined` if the table has no rows. */
async function gatherEvidence(
  records: AsyncIterable<TableRecord>,
  header: TableHeader,
  { currency, decimals }: Money,
): Promise<Evidence | undefined> {
  const { columns, headings } = header;
  const exportedMarks = new Set<DecimalMark>();
  const certainMarks = new Set<DecimalMark>();
  const impliedMarks = new Set<DecimalMark>();
  const priceSeparators = new Set<string | undefined>();
  let question: Finding | undefined;
  /** Gives the mark that an ambiguous price implies in the currency. It is created for the first such price. */
  let impliedMarkOf: ReturnType<typeof priceDecimalMark> | undefined;
  const exportedIndex = columns.get("exported");
  const numberIndexes = numberColumns(header);
  const ignoredMoneyIndexes = (columns.has("price") ? [] : headings).flatMap((heading, columnIndex) =>
    isPriceHeading(heading) || isLineAmountHeading(heading) ? columnIndex : [],
  );
  let hasRows = false;
  for await (const { line, cells: shown, values } of records) {
    // A workbook's stored number says nothing about the decimal mark of its text cells.
    const cells = values ? shown.map((cell, i) => (values[i] ? "" : cell)) : shown;
    hasRows = true;
    for (const columnIndex of ignoredMoneyIndexes) {
      const found = detectCellDecimalMark(cells[columnIndex] ?? "");
      if (found === "," || found === ".") impliedMarks.add(found);
    }
    for (const columnIndex of numberIndexes) {
      const cell = cells[columnIndex] ?? "";
      const found = detectCellDecimalMark(cell);
      if (found === undefined) continue;
      if (found !== "either") {
        certainMarks.add(found);
        continue;
      }
      // The cell is ambiguous. `number` is its text without formatting such as a currency sign.
      const { number } = stripNumberFormatting(cell);
      question ??=
        finding.decimalMark`${{ cell }} may be ${number.replace(/[.,]/, "")} or ${number.replace(",", ".")}, and the file's other numbers do not show which. Say whether its decimal mark is a comma or a point. Use ${decimalRemedy("comma")} or ${decimalRemedy("point")}.`.at(
          line,
        );
      if (columnIndex !== columns.get("price")) continue;
      priceSeparators.add(/[.,]/.exec(number)?.[0]);
      impliedMarkOf ??= priceDecimalMark(currency, decimals);
      const implied = impliedMarkOf(cell);
      if (implied !== undefined) impliedMarks.add(implied);
      if (exportedIndex === undefined) continue;
      const exportedPrice = parseExportedCell(cells[exportedIndex] ?? "")?.priceMinor;
      if (!exportedPrice) continue;
      for (const mark of [",", "."] as const)
        if (readNumber(cell, { mark, decimals, currency }) === exportedPrice) exportedMarks.add(mark);
    }
  }
  return hasRows ? { exportedMarks, certainMarks, impliedMarks, priceSeparators, question } : undefined;
}
