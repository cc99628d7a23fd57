/**
 * `access`: shows or changes the running market's access mode (open, shop or private) and its rate and purchase limits,
 * through its API.
 */

import type { accessSubcommands } from "../../features/access/operation.ts";
import type { AccessRow } from "../../features/access/tables.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import type { FlagValues } from "../../lib/command-line/flags.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { type AccessKind, accessKinds } from "../../market/definition/definition.ts";
import { requestJsonAsOperator } from "../../processes/supervisor/control/running-market.ts";

const accessDescriptions: Readonly<Record<AccessKind, string>> = {
  open: "strangers may order and hold, and the limits do not apply",
  shop: "strangers may only read items",
  private: "strangers may do nothing",
};

/** Each limit's field in the API, and its flag. */
const limits = [
  ["requestsPerBuyer", "requests-per-buyer"],
  ["requestsPerAddress", "requests-per-address"],
  ["unitsPerBuyer", "units-per-buyer"],
  ["secondsPerItem", "seconds-per-item"],
] as const;

export async function run(
  flags: FlagValues<typeof accessSubcommands.access.flags>,
  [kind]: readonly string[],
): Promise<ExitCode> {
  if (kind !== undefined && !accessKinds.some((each) => each === kind))
    throw usageFailure(
      `The kind of access must be one of ${accessKinds.join(", ")}, not ${JSON.stringify(kind)}.`,
    );
  const figures = flags["sales-figures"];
  const body = {
    kind,
    hideSalesFigures: figures && figures === "hidden",
    ...Object.fromEntries(limits.map(([field, flag]) => [field, flags[flag]])),
  };
  const changes = Object.values(body).some((value) => value !== undefined);
  const access = await requestJsonAsOperator<AccessRow>(flags.data, {
    path: "-/access",
    ...(changes ? { method: "PATCH", body } : { method: "GET" }),
  });
  const lines = [
    `${access.kind}: ${accessDescriptions[access.kind]}`,
    ...limits.map(([field, flag]) => `--${flag} ${access[field] || "off"}`),
    `--sales-figures ${access.hideSalesFigures ? "hidden" : "shown"}`,
  ];
  process.stdout.write(`${flags.json ? JSON.stringify(access) : lines.join("\n")}\n`);
  if (kind !== undefined && kind !== "open" && !flags.json)
    process.stderr.write(
      `Holds and webhooks that were created without a key still exist. ${quoteCommand("webhook", "list")} shows the webhooks.\n`,
    );
  return exitCodes.ok;
}
