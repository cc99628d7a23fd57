/** Refuses an imported file with more items than a market can have, before any of its rows is kept in memory. */
import { requestLimits } from "../../market/values/request-limits.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { dataRecords } from "../read/data-records.ts";
import type { FoundTable } from "../read/found-table.ts";
import type { TableHeader } from "./table-header.ts";

const { itemsMax } = requestLimits;
/** Line feed and carriage return. A file may end its lines with either or both, so each is counted separately. */
const lineEndBytes = [0x0a, 0x0d];

/** Whether the byte `lineEnd` occurs at least `itemsMax` times. Most files have fewer lines, and need no parsing. */
function hasTooManyLines(lineEnd: number, bytes: Uint8Array): boolean {
  let count = 0;
  for (let at = bytes.indexOf(lineEnd); at >= 0 && count < itemsMax; at = bytes.indexOf(lineEnd, at + 1))
    count++;
  return count === itemsMax;
}

/**
 * Returns an error if the file has too many items. Each row counts as an item, unless the file has a location column.
 * An item may then have a row for each location, so rows with the same sku, name and product count as one item.
 */
export async function rowLimitProblem(table: FoundTable<TableHeader>): Promise<Finding | undefined> {
  const { columns } = table.header;
  if (!lineEndBytes.some((byte) => hasTooManyLines(byte, table.bytes))) return undefined;
  const keyIndexes = (["sku", "name", "product"] as const).flatMap((column) => columns.get(column) ?? []);
  const itemKeys = new Set<string>();
  let count = 0;
  for await (const record of dataRecords(table)) {
    if (columns.has("location")) {
      itemKeys.add(keyIndexes.map((i) => record.cells[i]).join("\n"));
      count = itemKeys.size;
    } else count++;
    if (count > itemsMax)
      return finding.tooLarge`The file has more than ${itemsMax} rows, which is the maximum number of items in a market. Delete the rows that you do not need, or split the file if many of them are not items.`;
  }
  return undefined;
}
