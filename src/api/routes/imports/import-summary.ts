/** Builds the reply to an import: how the file was read, what changed, and the warnings and problems. */

import { columnOptionName } from "../../../imports/interpret/columns/item-fields.ts";
import { isOwnExport } from "../../../imports/interpret/table-header.ts";
import type { DeliveryNote } from "../../../imports/plan/delivery-note.ts";
import { findingToProblemJson, findingToWarningJson } from "./finding-replies.ts";
import { previewIdOf } from "./outdated-preview.ts";
import type { PlannedImport } from "./plan-import.ts";

/** A repeated delivery has the name, units and time of its first import. */
function deliverySummary({ earlier, deliveryToStore, listedUnits: unitsInFile }: DeliveryNote): object {
  const { name, units } = earlier ?? deliveryToStore;
  const repeated = earlier && { alreadyAddedAt: new Date(earlier.addedAt).toISOString() };
  return { name, units, skippedUnits: unitsInFile - units, ...repeated };
}

/** `importSummarySchema` in api.ts describes each field of the result. */
export function buildImportSummary(planned: PlannedImport): object {
  const { file, plan, locations, delivery } = planned;
  const { totals, findings, preview, skippedUnknown: unknown } = plan;
  const doubtfulLocations = [...locations.unknownNames];
  const { encoding, sheet } = file.table;
  const columns = Object.fromEntries([
    ...Array.from(file.columns, ([column, heading]) => [columnOptionName(column), heading] as const),
    ...file.perLocationColumns.map(({ name, heading }) => [`quantity @ ${name}`, heading] as const),
  ]);
  return {
    ...totals,
    changes: preview.changes,
    preview: preview.largest(),
    previewCount: preview.count,
    previewId: previewIdOf(planned),
    problemCount: findings.problemCount,
    problems: findings.problems.map(findingToProblemJson),
    warningCount: findings.warningCount,
    warnings: findings.warnings.map(findingToWarningJson),
    ...(unknown.count > 0 && { unknownCount: unknown.count, unknownItems: unknown.rows }),
    ...(doubtfulLocations.length > 0 && { doubtfulLocations }),
    ...(delivery && { delivery: deliverySummary(delivery) }),
    addedLocations: delivery?.earlier ? [] : locations.added,
    format: file.shop?.name ?? (isOwnExport(file.table.header) ? "bazaar" : "table"),
    sheet: sheet?.name,
    encoding,
    columns,
    columnTable: file.columnTable,
    ignoredColumns: file.ignoredColumns(),
  };
}
