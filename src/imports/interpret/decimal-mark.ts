/** Finds out whether a file's decimal mark is a comma or a point, because `1,234` alone may mean 1234 or 1.234. */

import { isCurrency } from "../../market/definition/currency.ts";
import {
  type DecimalMark,
  detectCellDecimalMark,
  readNumber,
  stripNumberFormatting,
} from "../cells/numbers.ts";
import type { TableRecord } from "../cells/table-records.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { decimalRemedy } from "../findings/remedies.ts";
import { parseExportedCell } from "./columns/exported-item.ts";
import { isLineAmountHeading, isPriceHeading } from "./columns/stock-headings.ts";
import type { ItemFileOptions } from "./item-file-options.ts";
import { numberColumns } from "./sheet-numbers.ts";
import type { TableHeader } from "./table-header.ts";

/** Pass every record to `add`. `result` then gives the mark, or the question about the first ambiguous number. */
export function surveyDecimalMarks(header: TableHeader, { currency, decimals }: ItemFileOptions) {
  const { columns, headings } = header;
  // The evidence, strongest first: the prices that `as exported` records, the numbers with one reading such as `2,5`,
  // and the marks that are only implied, by a currency without decimals or by a delivery's unread prices.
  const [exported, certain, implied] = [
    new Set<DecimalMark>(),
    new Set<DecimalMark>(),
    new Set<DecimalMark>(),
  ];
  const marksInAmbiguousPrices = new Set<DecimalMark>();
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
    add({ line, cells, values }: TableRecord): void {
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
    result(): DecimalMark | Finding {
      const evidence = [exported, certain, implied].find(({ size }) => size > 0);
      const [mark = "."] = evidence ?? [];
      // With three decimals, `1.250` hardly means 1250, even if other numbers have a decimal comma.
      const isDoubtful =
        decimals === 3 && evidence !== exported && marksInAmbiguousPrices.has(mark === "." ? "," : ".");
      return question && (evidence?.size !== 1 || isDoubtful) ? question : mark;
    },
  };
}
