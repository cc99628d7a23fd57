/** Builds the reply to an import: how the file was read, what changed, and the warnings and problems. */

import { importLimits } from "../../imports/findings/limits.ts";
import { columnOptionName } from "../../imports/interpret/columns/user-column-mapping.ts";
import type { ItemFile } from "../../imports/interpret/item-file.ts";
import type { DeliveryTally } from "../../imports/plan/delivery-tally.ts";
import type { ImportPlan } from "../../imports/plan/import-plan.ts";
import { stockWarnings } from "../../imports/plan/stock-warnings.ts";

const dryRunInterruptedWarning = {
  warning:
    "Items were edited or imported during this dry run, so it could not check the market's limits and sales. Repeat it for those checks.",
};

function deliverySummary({ earlier, record, listedUnits }: DeliveryTally): object {
  const { name, units } = earlier ?? record;
  const repeated = earlier && { alreadyAddedAt: new Date(earlier.addedAt).toISOString() };
  return { name, units, skippedUnits: listedUnits - units, ...repeated };
}

export function buildImportSummary(
  file: ItemFile,
  plan: ImportPlan,
  isInterrupted: boolean,
  tally?: DeliveryTally,
): object {
  const { added, changed, unchanged, skipped, keptStocks, changes, problemCount, problems } = plan;
  const { encoding, example, sheet } = file;
  const columns = Object.fromEntries([
    ...Array.from(file.columns, ([column, heading]) => [columnOptionName(column), heading] as const),
    ...file.stores.map(({ name, heading }) => [`quantity @ ${name}`, heading] as const),
  ]);
  const general = [
    ...(isInterrupted ? [dryRunInterruptedWarning] : []),
    ...stockWarnings(file, plan).map((warning) => ({ warning })),
    ...file.notes.warnings(),
  ];
  const warnings = [...general, ...plan.warnings].slice(0, importLimits.listed);
  return {
    ...{ added, changed, unchanged, skipped, keptStocks, problemCount, problems, changes },
    ...{ warningCount: general.length + plan.warningCount, warnings },
    ...(plan.unknownCount > 0 && { unknownCount: plan.unknownCount, unknownItems: plan.unknownItems }),
    ...(plan.doubtfulLocations.length > 0 && { doubtfulLocations: plan.doubtfulLocations }),
    ...(tally && { delivery: deliverySummary(tally) }),
    format: file.shop?.name ?? (file.columns.has("exported") ? "bazaar" : "table"),
    ...{ sheet, encoding, example, columns, ignoredColumns: file.ignoredColumns() },
  };
}
