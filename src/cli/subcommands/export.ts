/**
 * `export NAME`: prints all orders of one replica as CSV. It reads a snapshot of the replica's database file
 * directly. So the replica need not run, does no work if it does, and memory does not grow with the number of orders.
 */
import { once } from "node:events";
import { createOrderCsvFormatter, csvHeader } from "../../api/routes/orders/exports/orders-csv.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { parseTimeZoneFlag } from "../../lib/command-line/time-flag.ts";
import { position } from "../../lib/units.ts";
import { marketDecimals } from "../../market/definition/currency.ts";
import { openDatabaseAtPosition, resolveReplicaName } from "../../processes/inspection/replica-files.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { exportTable, isExportableTable } from "../output/export-table.ts";

/** CSV output is collected until it has this many characters, and then written at once. */
const chunkCharacters = 64 * 1024;

export async function run(flags: FlagsOf<"export">, operands: readonly string[]): Promise<ExitCode> {
  const { data, raw, bom, decimal } = flags;
  const { stdout } = process;
  const [given = ""] = operands;
  if (isExportableTable(given)) return await exportTable(flags, given);
  if ((flags.from ?? flags.to ?? flags.format) !== undefined)
    throw usageFailure("--from, --to and --format apply only to the market's tables, as in `export orders`.");
  const timeZone = parseTimeZoneFlag(flags["time-zone"]);
  using database = await openDatabaseAtPosition(data, await resolveReplicaName(data, given), flags.through);
  const { definition, skus, hasReturns, hasLocations } = database;
  const through = flags.through === undefined ? database.position : position(flags.through);
  const rows = createOrderCsvFormatter(definition.currency, {
    raw,
    decimal,
    timeZone,
    skus,
    hasReturns,
    hasLocations,
    decimals: marketDecimals(definition),
  });
  let orders = 0;
  let chunk = `${bom ? "\ufeff" : ""}${csvHeader({ hasSkus: skus.size > 0, hasReturns, hasLocations, decimal })}`;
  for (const order of database.orders(through)) {
    chunk += rows(order);
    orders++;
    if (chunk.length < chunkCharacters) continue;
    if (!stdout.write(chunk)) await once(stdout, "drain");
    chunk = "";
  }
  stdout.write(chunk);
  process.stderr.write(
    `${orders} orders, as of position ${through}; --through ${through} gives the same output on every replica\n`,
  );
  return exitCodes.ok;
}
