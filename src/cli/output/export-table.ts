/**
 * Implements `export items|orders|movements`, which prints all items, orders or stock movements of the running market.
 */

import { once } from "node:events";
import {
  CommandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../lib/command-line/command-failure.ts";
import { errorMessageOf, requestAsOperator } from "../../processes/supervisor/control/running-market.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { parseTimeFlag } from "../arguments/time-flag.ts";

const apiPathByTable: ReadonlyMap<string, string> = new Map([
  ["items", "RESOURCE"],
  ["orders", "orders"],
  ["movements", "changes"],
]);

export function isExportableTable(name: string): boolean {
  return apiPathByTable.has(name);
}

export async function exportTable(flags: FlagsOf<"export">, name: string): Promise<ExitCode> {
  const { from, to, format = "csv", decimal, bom, raw, through, data } = flags;
  if (raw || through !== undefined)
    throw usageFailure(
      `--raw and --through apply only when you export the orders that one replica stores, as in \`export leader\`.`,
    );
  if (name === "items" && (from !== undefined || to !== undefined))
    throw usageFailure(
      "--from and --to apply only to orders and movements. Items are exported as they are now.",
    );
  if (name !== "items" && decimal !== undefined)
    throw usageFailure("--decimal applies only to `export items`.");
  const query = new URLSearchParams({
    format,
    ...(decimal !== undefined && { decimal }),
    ...(from !== undefined && { since: parseTimeFlag("from", from) }),
    ...(to !== undefined && { until: parseTimeFlag("to", to) }),
  });
  const response = await requestAsOperator(data, `${apiPathByTable.get(name)}?${query}`);
  if (!response.ok || response.body === null)
    throw new CommandFailure(exitCodes.failure, await errorMessageOf(response));
  const { stdout } = process;
  // Item exports already begin with a byte order mark.
  if (bom && name !== "items") stdout.write("\ufeff");
  try {
    for await (const chunk of response.body) if (!stdout.write(chunk)) await once(stdout, "drain");
  } catch {
    throw new CommandFailure(
      exitCodes.failure,
      "The market stopped answering, and the output is incomplete. Try again.",
    );
  }
  return exitCodes.ok;
}
