/** Reads the numbers of a workbook's sheet, in the columns that the mapping says are prices, quantities or limits. */

import { unambiguousNumber } from "../cells/numbers.ts";
import type { TableRecord } from "../cells/table-records.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { dataRecords } from "../read/data-records.ts";
import { numberFields } from "./columns/item-fields.ts";
import type { ItemTable, TableHeader } from "./table-header.ts";

/** The indexes of the columns of these fields, and of the quantities of single locations. */
export const numberColumns = (
  { columns, perLocationColumns }: TableHeader,
  fields: readonly (typeof numberFields)[number][] = numberFields,
): number[] => [
  ...fields.flatMap((field) => columns.get(field) ?? []),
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
  for (const columnIndex of numberColumns(header, ["quantity"])) {
    const line = sheet?.mergedColumns.get(columnIndex) ?? 0;
    if (line > header.line)
      return finding.malformedRow`A cell under ${{ heading: header.headings[columnIndex] }} is merged over several rows, so its units may be those of each row or of all. Unmerge it, and write each row's own units.`.at(
        line,
      );
  }
  return undefined;
}
