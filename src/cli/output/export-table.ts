/** `export items|orders|movements`: prints a whole table of the running market. */

import { once } from "node:events";
import {
  CommandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../lib/command-line/command-failure.ts";
import { messageOf, requestAsOperator } from "../../processes/supervisor/control/running-market.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { timeOf } from "../arguments/time-flag.ts";

const paths: ReadonlyMap<string, string> = new Map([
  ["items", "RESOURCE"],
  ["orders", "orders"],
  ["movements", "changes"],
]);

export function isTable(name: string): boolean {
  return paths.has(name);
}

export async function exportTable(flags: FlagsOf<"export">, name: string): Promise<ExitCode> {
  const { from, to, format = "csv", decimal, bom, raw, through, data } = flags;
  if (raw || through !== undefined)
    throw usageFailure(`--raw and --through are for the orders of one replica, such as \`export leader\`.`);
  if (name === "items" && (from !== undefined || to !== undefined))
    throw usageFailure("--from and --to are for orders and movements. Items are exported as they are now.");
  if (name !== "items" && decimal !== undefined) throw usageFailure("--decimal is for items.");
  const query = new URLSearchParams({
    format,
    ...(decimal !== undefined && { decimal }),
    ...(from !== undefined && { since: timeOf("from", from) }),
    ...(to !== undefined && { until: timeOf("to", to) }),
  });
  const response = await requestAsOperator(data, `${paths.get(name)}?${query}`);
  if (!response.ok || response.body === null)
    throw new CommandFailure(exitCodes.failure, await messageOf(response));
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
