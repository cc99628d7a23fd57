/** Implements `export items|count-sheet|orders|payments|taxes|cash-book|movements`, which prints a whole table of the running market. */

import { once } from "node:events";
import {
  commandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../lib/command-line/command-failure.ts";
import { parseTimeFlag, parseTimeZoneFlag } from "../../lib/command-line/time-flag.ts";
import { errorMessageOf, requestAsOperator } from "../../processes/supervisor/control/running-market.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

/** The start of each table's URL, to which further parameters are appended. */
const apiPathByTable: ReadonlyMap<string, string> = new Map([
  ["items", "RESOURCE?"],
  ["count-sheet", "RESOURCE?countSheet=true&"],
  ["orders", "orders?"],
  ["payments", "orders?payments=true&breakdown=parts&"],
  ["taxes", "orders?payments=true&breakdown=taxes&"],
  ["cash-book", "-/reports/cash-book?"],
  ["movements", "changes?"],
]);

export function isExportableTable(name: string): boolean {
  return apiPathByTable.has(name);
}

export async function exportTable(flags: FlagsOf<"export">, name: string): Promise<ExitCode> {
  const { from, to, format = "csv", decimal, bom, raw, through, data, "time-zone": timeZone } = flags;
  if (through !== undefined)
    throw usageFailure(
      `--through applies only when you export the orders that one replica stores, as in \`export leader\`.`,
    );
  const isOfItems = name === "items" || name === "count-sheet";
  if (isOfItems && (raw || (from ?? to ?? timeZone) !== undefined))
    throw usageFailure(
      "--from, --to, --time-zone and --raw do not apply to items and count sheets, which are exported as they are now, for a later import.",
    );
  if (format !== "csv" && (["payments", "taxes", "count-sheet"].includes(name) || timeZone !== undefined))
    throw usageFailure("Payments, taxes, count sheets and --time-zone need CSV. Leave out --format.");
  const zone = parseTimeZoneFlag(timeZone);
  const since = from === undefined ? undefined : parseTimeFlag("from", from, zone);
  const until = to === undefined ? undefined : parseTimeFlag("to", to, zone);
  if (since && until && since >= until)
    process.stderr.write(
      `Warning: --from ${from} is not before --to ${to}, so the export has no rows. Check both dates.\n`,
    );
  const query = new URLSearchParams({
    format,
    ...(decimal !== undefined && { decimal }),
    ...(timeZone !== undefined && { timeZone }),
    ...(raw && { raw: "true" }),
    ...(since && { since }),
    ...(until && { until }),
  });
  const response = await requestAsOperator(data, `${apiPathByTable.get(name)}${query}`);
  if (!response.ok || response.body === null) throw commandFailure(await errorMessageOf(response));
  const { stdout } = process;
  // Item exports already begin with a byte order mark.
  if (bom && !isOfItems) stdout.write("\ufeff");
  try {
    for await (const chunk of response.body) if (!stdout.write(chunk)) await once(stdout, "drain");
  } catch {
    throw commandFailure("The market stopped answering, and the output is incomplete. Try again.");
  }
  return exitCodes.ok;
}
