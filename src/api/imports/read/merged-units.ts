/** Refuses a quantity that is merged over several rows. Reading it in each row could count its units several times. */

import { type Finding, finding } from "../findings/finding.ts";
import type { FoundTable } from "./found-table.ts";

export function mergedUnitsProblem(
  { sheet, header }: FoundTable,
  quantityIndexes: Iterable<number | undefined>,
): Finding | undefined {
  for (const columnIndex of quantityIndexes) {
    const line = sheet?.mergedColumns.get(columnIndex ?? -1) ?? 0;
    if (line <= header.line) continue;
    const heading = header.headings[columnIndex ?? -1] ?? "";
    return finding.malformedRow`A cell under ${{ heading }} is merged over several rows, so its units may be those of each row or of all. Unmerge it, and write each row's own units.`.at(
      line,
    );
  }
  return undefined;
}
