/** Finds out whether a comma or a point separates the decimals of a file's numbers. */

import {
  type DecimalMark,
  detectCellDecimalMark,
  readNumber,
  stripNumberFormatting,
} from "../cells/numbers.ts";
import { priceDecimalMark } from "../cells/price-decimal-mark.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { useDecimal } from "../findings/remedies.ts";
import { type PausableIterable, visitRecords } from "../read/data-records.ts";
import type { TableRecord } from "../read/table-records.ts";
import { parseExportedCell } from "./columns/exported-item.ts";
import { numberColumns } from "./columns/item-columns.ts";
import { isAmountHeading, isPriceHeading } from "./columns/stock-headings.ts";
import type { TableHeader } from "./table-header.ts";

/**
 * Finds out whether the file's numbers use a decimal point or a decimal comma. Returns an error if that stays
 * ambiguous.
 *
 * A number such as `2,5` decides it for the whole file; `1,234` does not. In a file that Bazaar exported, an ambiguous
 * price can decide it too, if one reading equals the price that was exported. If nothing else decides, a price that
 * has only one reading in its currency does. If no prices are read, as in a delivery, the unread columns of money
 * decide last. Other unread columns never do, because `4.10` may be a date.
 */
export async function findDecimalMark(
  records: PausableIterable<TableRecord>,
  { columns, stores, headings }: TableHeader,
  { currency, decimals }: { readonly currency: string; readonly decimals: number },
): Promise<DecimalMark | Finding> {
  const marks = new Set<DecimalMark>();
  const exportedMarks = new Set<DecimalMark>();
  let ambiguous: Finding | undefined;
  /** The separators (comma or point) that occur in ambiguous prices such as `1,234`. */
  const priceMarks = new Set<string | undefined>();
  const impliedMarks = new Set<DecimalMark>();
  let impliedMarkOf: ReturnType<typeof priceDecimalMark> | undefined;
  const places = [
    ...numberColumns.flatMap((column) => columns.get(column) ?? []),
    ...stores.map(({ place }) => place),
  ];
  const unreadMoneyPlaces = (columns.has("price") ? [] : headings).flatMap((heading, place) =>
    isPriceHeading(heading) || isAmountHeading(heading) ? place : [],
  );
  const rows = await visitRecords(records, ({ line, cells }) => {
    for (const place of unreadMoneyPlaces) {
      const found = detectCellDecimalMark(cells[place] ?? "");
      if (found === "," || found === ".") impliedMarks.add(found);
    }
    for (const place of places) {
      const cell = cells[place] ?? "";
      const found = detectCellDecimalMark(cell);
      if (found !== "either") {
        if (found !== undefined) marks.add(found);
        continue;
      }
      const { number } = stripNumberFormatting(cell);
      ambiguous ??=
        finding.decimalMark`${{ cell }} may be ${number.replace(/[.,]/, "")} or ${number.replace(",", ".")}, and the file's other numbers do not show which. Say whether its decimal mark is a comma or a point. Use ${useDecimal("comma")} or ${useDecimal("point")}.`.at(
          line,
        );
      if (place !== columns.get("price")) continue;
      priceMarks.add(/[.,]/.exec(number)?.[0]);
      impliedMarkOf ??= priceDecimalMark(currency, decimals);
      const implied = impliedMarkOf(cell);
      if (implied !== undefined) impliedMarks.add(implied);
      const before = parseExportedCell(cells[columns.get("exported") ?? -1] ?? "")?.priceMinor;
      for (const mark of [",", "."] as const)
        if (before && readNumber(cell, { mark, decimals, currency }) === before) exportedMarks.add(mark);
    }
  });
  if (rows === 0) return finding.unreadableFile`There are no rows below the column names.`;
  const [exportedMark, otherExported] = exportedMarks;
  if (exportedMark !== undefined && otherExported === undefined) return exportedMark;
  const [mark = ".", other] = marks.size > 0 ? marks : impliedMarks;
  // In a currency with three decimals, the price `1.250` probably does not mean 1250. So it stays ambiguous even if
  // other numbers, such as `2,5`, use a decimal comma.
  const isDoubtful = decimals === 3 && [...priceMarks].some((found) => found !== mark);
  const isOpen =
    marks.size + impliedMarks.size === 0 || other !== undefined || otherExported !== undefined || isDoubtful;
  return ambiguous !== undefined && isOpen ? ambiguous : mark;
}
