/** Reads the numbers of a workbook's sheet, in the columns that the mapping says are prices, quantities or limits. */

import { unambiguousNumber } from "../cells/numbers.ts";
import { type Finding, finding } from "../findings/finding.ts";
import type { FoundTable } from "../read/found-table.ts";
import type { TableRecord } from "../read/table-records.ts";
import { numberFields } from "./columns/item-fields.ts";
import type { TableHeader } from "./table-header.ts";

/** The indexes of the columns of these fields, and of the quantities of single locations. */
export const numberColumns = (
  { columns, perLocationColumns }: TableHeader,
  fields: readonly (typeof numberFields)[number][] = numberFields,
): number[] => [
  ...fields.flatMap((field) => columns.get(field) ?? []),
  ...perLocationColumns.map(({ columnIndex }) => columnIndex),
];

/** Replaces each number cell's shown text by its stored number. A price keeps the currency of its format. */
export async function* withStoredNumbers(
  records: AsyncIterable<TableRecord>,
  header: TableHeader,
): AsyncIterable<TableRecord> {
  const [indexes, priceIndex] = [numberColumns(header), header.columns.get("price")];
  for await (const record of records) {
    const cells = [...record.cells];
    for (const i of indexes) {
      const { number, currency } = record.values?.[i] ?? {};
      if (number !== undefined) cells[i] = unambiguousNumber(number, i === priceIndex ? currency : undefined);
    }
    yield { ...record, cells };
  }
}

/** Refuses a quantity that is merged over several rows. Reading it in each row could count its units several times. */
export function mergedUnitsProblem({ sheet, header }: FoundTable<TableHeader>): Finding | undefined {
  for (const columnIndex of numberColumns(header, ["quantity"])) {
    const line = sheet?.mergedColumns.get(columnIndex) ?? 0;
    if (line > header.line)
      return finding.malformedRow`A cell under ${{ heading: header.headings[columnIndex] }} is merged over several rows, so its units may be those of each row or of all. Unmerge it, and write each row's own units.`.at(
        line,
      );
  }
  return undefined;
}
