/** `import FILE` adds and updates items. `receive` and `count` send their files and print their results alike. */

import { readFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import type { components } from "../../client/api.generated.ts";
import type { fileFlags, importSubcommands } from "../../features/imports/operation.ts";
import { quoteCellText } from "../../imports/findings/finding.ts";
import { itemColumnFields } from "../../imports/interpret/columns/item-fields.ts";
import { parseColumnAnswers } from "../../imports/map/column-answers.ts";
import {
  CommandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../lib/command-line/command-failure.ts";
import type { FlagValues } from "../../lib/command-line/flags.ts";
import { withAccessTo } from "../../lib/command-line/root-access.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { termKindOf } from "../../market/items/term-declarations.ts";
import { errorMessageOf, requestAsOperator } from "../../processes/supervisor/control/running-market.ts";
import {
  answersOf,
  type ColumnTable,
  columnTableOf,
  type Finding,
  type Remedy,
} from "../../ui/model/file-choices.ts";

type Imported = components["schemas"]["Imported"];

async function readImportFile(path: string): Promise<Uint8Array<ArrayBuffer>> {
  if (path === "-") return new Uint8Array(await buffer(process.stdin));
  try {
    const file = await withAccessTo(path, () => readFile(path));
    if (file.length > 0) return file;
  } catch {
    throw usageFailure(`${path} cannot be read. Check its path and permissions.`);
  }
  throw usageFailure(`${path} is empty.`);
}

const formatAnswer = ({ value = "", label, units }: Remedy): string =>
  `  --answer ${quoteForShell(value)}  ${label}${units === undefined ? "" : `: ${units} units`}`;

/** Lists every column with its number, heading, field and first cells. A `?` marks a column that is in doubt. */
function formatColumns(table: ColumnTable | undefined): readonly string[] {
  if (table === undefined) return [];
  const rows = [
    ["", "heading", "read as", "first cells"],
    ...table.columns.map(({ number, heading, field = "ignored", doubt, cells }) => [
      `${number}`,
      quoteCellText(heading),
      doubt ? "?" : field,
      cells.map((cell) => quoteCellText(cell)).join(", "),
    ]),
  ];
  const widths = [0, 1, 2].map((i) => Math.max(...rows.map((row) => row[i]?.length ?? 0)));
  return [
    ...rows.map((row) => `  ${row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join("  ")}`.trimEnd()),
    `  In --column NAME=HEADING, a number can replace the heading. NAME is one of: ${table.fields.join(", ")}, ignore.`,
  ];
}

/** Lists the findings with their answers, and says how many of the `total` the reply has left out. */
function formatFindings(findings: readonly Finding[], total: number, prefix = ""): string[] {
  const lines = findings.flatMap((finding) => [
    `${prefix}${finding.line === undefined ? "" : `line ${finding.line}: `}${finding.problem ?? finding.warning}`,
    ...formatColumns(columnTableOf(finding)),
    ...answersOf(finding).map(formatAnswer),
  ]);
  return total > findings.length ? [...lines, `${prefix}and ${total - findings.length} more`] : lines;
}

const formatValue = (field: string, value: unknown): unknown =>
  typeof value === "number" && termKindOf(field) === "time"
    ? new Date(value).toISOString()
    : (value ?? "none");

/** Lists each changed value of an existing item, and then the new items. */
function formatChanges({ preview, previewCount, changes, added }: Imported): string[] {
  const valueLines = preview.map(({ line, name, field, location, before, after }) => {
    const [from, to] = [before, after].map((value) => formatValue(field, value));
    return `line ${line}: changed ${name}: ${field}${location === undefined ? "" : ` at ${location}`} ${from} -> ${to}`;
  });
  const itemLines = changes
    .filter(({ kind }) => kind === "added")
    .map(({ line, name, values: { terms, name: _name, ...others } }) => {
      const fields = Object.entries({ ...others, ...(terms as object | undefined) });
      return `line ${line}: added ${name}: ${fields.map(([field, value]) => `${field} ${formatValue(field, value)}`).join(", ")}`;
    });
  const lines = [...valueLines, ...itemLines];
  const omitted = added + previewCount - lines.length;
  return omitted > 0 ? [...lines, `and ${omitted} more`] : lines;
}

function formatDelivery(
  { name, units, skippedUnits, alreadyAddedAt }: NonNullable<Imported["delivery"]>,
  dryRun: boolean,
): string {
  const effect = alreadyAddedAt
    ? `already added ${units} units at ${alreadyAddedAt}, so nothing is added now`
    : `${dryRun ? "would add" : "added"} ${units} units`;
  const skippedAdvice = `; to add the ${skippedUnits} skipped units, receive only their rows under another name`;
  return `the delivery ${JSON.stringify(name)} ${effect}${skippedUnits > 0 ? skippedAdvice : ""}`;
}

function formatResult(result: Imported, dryRun: boolean): string {
  const { added, changed, unchanged, keptStocks, ignoredColumns, warnings, warningCount, columns } = result;
  const { format, sheet, skipped, addedLocations, unknownItems = [] } = result;
  const shown = dryRun ? formatChanges(result) : [];
  // Each skipped unknown item is given the shape of a warning, so that `formatFindings` can list it.
  const unknown = unknownItems.map(({ line, name, sku }) => ({ line, warning: JSON.stringify(sku ?? name) }));
  shown.push(
    ...formatFindings(unknown, result.unknownCount ?? 0, "unknown item: "),
    `${added} added, ${changed} changed, ${unchanged} unchanged${skipped > 0 ? `, ${skipped} skipped` : ""}${dryRun ? ": a dry run, nothing was imported" : ""}`,
  );
  if (result.delivery && result.problemCount === 0) shown.push(formatDelivery(result.delivery, dryRun));
  const isShopExport = format !== "table" && format !== "bazaar";
  if (isShopExport) shown.push(`recognised as ${format}`);
  if (sheet !== undefined) shown.push(`read from the sheet ${JSON.stringify(sheet)}`);
  const locations = addedLocations.map(
    ({ name, sells }) => JSON.stringify(name) + (sells ? "" : " (does not sell)"),
  );
  if (locations.length > 0) shown.push(`new locations: ${locations.join(", ")}`);
  if (keptStocks > 0)
    shown.push(
      `the stock of ${keptStocks} items was kept, because orders may have changed it; ${quoteCommand("receive")} adds a delivery to it, and ${quoteCommand("count")} replaces it`,
    );
  // A heading in Bazaar's own form, such as `sku` or `quantity @ north`, needs no explanation.
  const mappings = Object.entries(columns)
    .filter(
      ([column, heading]) => !heading.includes("@") && column !== heading.toLowerCase().replaceAll(" ", "-"),
    )
    .map(([column, heading]) => `${column}=${JSON.stringify(heading)}`);
  if (mappings.length > 0) shown.push(`columns read as ${mappings.join(", ")}`);
  if (ignoredColumns.length > 0) shown.push(`ignored columns: ${ignoredColumns.join(", ")}`);
  shown.push(...formatFindings(warnings, warningCount, "warning: "));
  if (dryRun && result.problemCount === 0 && added + changed > 0)
    shown.push(`to import exactly these changes, replace --dry-run with --preview ${result.previewId}`);
  return `${shown.join("\n")}\n`;
}

/** Says in `verdict` what became of the file, and lists its problems and questions. */
function fileFailure(
  code: ExitCode,
  verdict: string,
  { problems = [], problemCount = 0 }: Partial<Imported>,
) {
  const isAsked = problems.some((problem) => answersOf(problem).length > 0);
  const advice = isAsked ? " Repeat the command, and add one --answer for each question." : "";
  return new CommandFailure(code, verdict + advice, formatFindings(problems, problemCount));
}

/** Sends the file to the market, and prints the result. `extraParameters` say what the file is for. */
export async function importFile(
  path: string,
  flags: FlagValues<typeof fileFlags>,
  extraParameters: Readonly<Record<string, string | boolean | readonly string[] | undefined>>,
): Promise<ExitCode> {
  const { column, decimal, encoding, location, preview, sheet } = flags;
  const mappingOrError = parseColumnAnswers(column, itemColumnFields);
  // The error begins with the name of the parameter, `column`, which the dashes turn into the flag.
  if (typeof mappingOrError === "string") throw usageFailure(`--${mappingOrError}.`);
  const parameters = {
    dryRun: flags["dry-run"],
    skipUnknown: flags["skip-unknown"],
    newLocation: flags["new-location"],
    sameLocation: flags["same-location"],
    ...{ column, decimal, encoding, location, preview, sheet },
    ...extraParameters,
  };
  // A list repeats its parameter for each value. A parameter that is undefined or false is left out.
  const query = new URLSearchParams();
  for (const [name, values] of Object.entries(parameters))
    for (const value of [values ?? []].flat()) if (value !== false) query.append(name, String(value));
  const body = await readImportFile(path);
  // `requestAsOperator` replaces `RESOURCE` with the market's name for its items, such as `stocks`.
  const response = await requestAsOperator(flags.data, `RESOURCE/import?${query}`, { method: "POST", body });
  if (!response.ok) {
    const copy = response.clone();
    const { error } = (await copy.json().catch(() => ({}))) as { error?: Partial<Imported> };
    if (error?.problems?.length) throw fileFailure(exitCodes.failure, "Nothing was imported.", error);
    throw new CommandFailure(exitCodes.failure, await errorMessageOf(response));
  }
  const { data: result } = (await response.json()) as { data: Imported };
  process.stdout.write(flags.json ? `${JSON.stringify(result)}\n` : formatResult(result, flags["dry-run"]));
  // Only a dry run gets a successful reply that has problems. Finding problems is the purpose of a dry run, so they
  // give the exit code `verification` instead of `failure`.
  if (result.problemCount === 0) return exitCodes.ok;
  throw fileFailure(exitCodes.verification, "The file cannot be imported.", result);
}

export async function run(
  flags: FlagValues<typeof importSubcommands.import.flags>,
  [path = ""]: readonly string[],
): Promise<ExitCode> {
  const { "set-stock": setStock, delivery, similar, answer } = flags;
  return await importFile(path, flags, { answer, setStock, delivery, similar });
}
