/**
 * Reads the columns that the mapping says are prices, quantities or limits. A workbook has their stored numbers. For
 * texts, the whole file decides whether the decimal mark is a comma or a point, because `1,234` may mean 1234 or 1.234.
 */

import { isCurrency } from "../../market/definition/currency.ts";
import {
  type DecimalMark,
  detectCellDecimalMark,
  readNumber,
  stripNumberFormatting,
  unambiguousNumber,
} from "../cells/numbers.ts";
import type { TableRecord } from "../cells/table-records.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { decimalRemedy } from "../findings/remedies.ts";
import { dataRecords } from "../read/data-records.ts";
import { parseExportedCell } from "./columns/exported-item.ts";
import { numberFields } from "./columns/item-fields.ts";
import { isLineAmountHeading, isPriceHeading } from "./columns/stock-headings.ts";
import {
  type ItemFileOptions,
  type ItemTable,
  quantityColumnIndexes,
  type TableHeader,
} from "./table-header.ts";

/** Includes the quantities of single locations. */
const numberColumns = ({ columns, perLocationColumns }: TableHeader): number[] => [
  ...numberFields.flatMap((field) => columns.get(field) ?? []),
  ...perLocationColumns.map(({ columnIndex }) => columnIndex),
];

/** Starts a pass over the rows of a table of items. */
export const itemRecords = (table: ItemTable): AsyncIterable<TableRecord> =>
  table.header.isSheet ? withStoredNumbers(table) : dataRecords(table);

/** Replaces each number cell's shown text by its stored number. A price keeps the currency of its format. */
async function* withStoredNumbers(table: ItemTable): AsyncIterable<TableRecord> {
  const [indexes, priceIndex] = [numberColumns(table.header), table.header.columns.get("price")];
  for await (const record of dataRecords(table)) {
    const cells = [...record.cells];
    for (const i of indexes) {
      const { number, currency } = record.values?.[i] ?? {};
      if (number !== undefined) cells[i] = unambiguousNumber(number, i === priceIndex ? currency : undefined);
    }
    yield { ...record, cells };
  }
}

/** Refuses a quantity that is merged over several rows. Reading it in each row could count its units several times. */
export function mergedUnitsProblem({ sheet, header }: ItemTable): Finding | undefined {
  for (const columnIndex of quantityColumnIndexes(header)) {
    const line = sheet?.mergedColumns.get(columnIndex) ?? 0;
    if (line > header.line)
      return finding.malformedRow`A cell under ${{ heading: header.headings[columnIndex] }} is merged over several rows, so its units may be those of each row or of all. Unmerge it, and write each row's own units.`.at(
        line,
      );
  }
  return undefined;
}

/** Pass every record to `add`. `result` then gives the mark, or the question about the first ambiguous number. */
interface MarkSurvey {
  add(record: TableRecord): void;
  result(): DecimalMark | Finding;
}

export function surveyDecimalMarks(header: TableHeader, { currency, decimals }: ItemFileOptions): MarkSurvey {
  const { columns, headings } = header;
  // The evidence, strongest first: the prices that `as exported` records, the numbers with one reading such as `2,5`,
  // and the marks that are only implied, by a currency without decimals or by a delivery's unread prices.
  const markSet = () => new Set<DecimalMark>();
  const [exported, certain, implied] = [markSet(), markSet(), markSet()];
  const marksInAmbiguousPrices = markSet();
  const indexes = numberColumns(header);
  const unreadIndexes = (columns.has("price") ? [] : headings).flatMap((heading, i) =>
    isPriceHeading(heading) || isLineAmountHeading(heading) ? i : [],
  );
  const isWrittenWhole =
    decimals === 0 ||
    (isCurrency(currency) &&
      !new Intl.NumberFormat("en", { style: "currency", currency }).format(1).includes("."));
  let question: Finding | undefined;
  return {
    add({ line, cells, values }) {
      // A workbook's stored number says nothing about the decimal mark of its text cells.
      const textAt = (i: number): string => (values?.[i] ? "" : (cells[i] ?? ""));
      for (const mark of unreadIndexes.map((i) => detectCellDecimalMark(textAt(i))))
        if (mark && mark !== "either") implied.add(mark);
      for (const i of indexes) {
        const [cell, found] = [textAt(i), detectCellDecimalMark(textAt(i))];
        if (found && found !== "either") certain.add(found);
        if (found !== "either") continue;
        const { number, currency: sign } = stripNumberFormatting(cell);
        question ??=
          finding.decimalMark`${{ cell }} may be ${number.replace(/[.,]/, "")} or ${number.replace(",", ".")}, and the file's other numbers do not show which. Say whether its decimal mark is a comma or a point. Use ${decimalRemedy("comma")} or ${decimalRemedy("point")}.`.at(
            line,
          );
        if (i !== columns.get("price")) continue;
        marksInAmbiguousPrices.add(number.includes(",") ? "," : ".");
        // `¥1,980` and `Rp 12.000` have no decimals. But a database may write 980 yen as `980.000`.
        if (sign ? isWrittenWhole : decimals === 0 && !number.endsWith("000"))
          implied.add(number.includes(",") ? "." : ",");
        const priceMinor = parseExportedCell(textAt(columns.get("exported") ?? -1))?.priceMinor;
        for (const mark of [",", "."] as const)
          if (readNumber(cell, { mark, decimals, currency }) === priceMinor) exported.add(mark);
      }
    },
    result() {
      const evidence = [exported, certain, implied].find(({ size }) => size > 0);
      const [mark = "."] = evidence ?? [];
      // With three decimals, `1.250` hardly means 1250, even if other numbers have a decimal comma.
      const isDoubtful =
        decimals === 3 && evidence !== exported && marksInAmbiguousPrices.has(mark === "." ? "," : ".");
      return question && (evidence?.size !== 1 || isDoubtful) ? question : mark;
    },
  };
}
