/**
 * `import FILE`: adds and updates items of the running market from a file. Either all rows are imported, or none.
 * `receive` and `count` send their files and print their results in the same way.
 */

import { readFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import type { Choice } from "../../api/imports/findings/file-problem.ts";
import { parseUserColumnMapping } from "../../api/imports/interpret/columns/user-column-mapping.ts";
import type { fileFlags, importSubcommands } from "../../features/imports/operation.ts";
import {
  CommandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../lib/command-line/command-failure.ts";
import type { FlagValues } from "../../lib/command-line/flags.ts";
import { withAccessTo } from "../../lib/command-line/root-access.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { termKindOf } from "../../market/items/term-declarations.ts";
import { errorMessageOf, requestAsOperator } from "../../processes/supervisor/control/running-market.ts";

interface Problem {
  readonly line?: number | undefined;
  readonly problem: string;
  readonly choices?: readonly Choice[];
}

interface DeliveryResult {
  readonly name: string;
  readonly units: number;
  readonly skippedUnits: number;
  readonly alreadyAddedAt?: string;
}

/** What `POST /<resource>/import` answers. */
interface ImportResult {
  readonly added: number;
  readonly changed: number;
  readonly unchanged: number;
  readonly keptStocks: number;
  readonly problemCount: number;
  readonly problems: readonly Problem[];
  /** The optional fields, starting with this one, are absent if the market runs an older version of Bazaar. */
  readonly format?: string;
  readonly sheet?: string;
  readonly delivery?: DeliveryResult;
  readonly skipped?: number;
  readonly addedLocations?: readonly { readonly name: string; readonly sells: boolean }[];
  readonly unknownCount?: number;
  readonly unknownItems?: readonly { readonly line: number; readonly name?: string; readonly sku?: string }[];
  readonly warningCount?: number;
  readonly warnings?: readonly { readonly line?: number; readonly warning: string }[];
  readonly columns?: Readonly<Record<string, string>>;
  readonly changes: readonly {
    readonly line: number;
    readonly name: string;
    readonly kind: string;
    readonly values: { readonly terms?: object };
  }[];
  readonly encoding: string;
  readonly example?: string;
  readonly ignoredColumns: readonly string[];
}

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

const formatChoice = ({ answer, label, units }: Choice): string =>
  `  --answer ${quoteForShell(answer)}  ${label}${units === undefined ? "" : `: ${units} units`}`;

function formatProblems(problems: readonly Problem[], count: number): readonly string[] {
  const lines = problems.flatMap(({ line, problem, choices = [] }) => [
    `${line === undefined ? "" : `line ${line}: `}${problem}`,
    ...choices.map(formatChoice),
  ]);
  return count > problems.length ? [...lines, `and ${count - problems.length} more`] : lines;
}

/** Formats a field and its new value. `null` means that the field is removed. */
function formatFieldChange([field, value]: readonly [string, unknown]): string {
  const isTime = typeof value === "number" && termKindOf(field) === "time";
  return `${field} ${isTime ? new Date(value).toISOString() : (value ?? "removed")}`;
}

function formatDelivery(
  { name, units, skippedUnits, alreadyAddedAt }: DeliveryResult,
  dryRun: boolean,
): string {
  const effect = alreadyAddedAt
    ? `already added ${units} units at ${alreadyAddedAt}, so nothing is added now`
    : `${dryRun ? "would add" : "added"} ${units} units`;
  const rest = `; to add the ${skippedUnits} skipped units, receive only their rows under another name`;
  return `the delivery ${JSON.stringify(name)} ${effect}${skippedUnits > 0 ? rest : ""}`;
}

function formatResult(outcome: ImportResult, dryRun: boolean): string {
  const { added, changed, unchanged, keptStocks, changes, encoding, example, ignoredColumns } = outcome;
  const { warnings = [], warningCount = 0, columns = {} } = outcome;
  const { format = "table", sheet, skipped = 0, addedLocations = [], unknownItems = [] } = outcome;
  const lines = changes.map(({ line, name, kind, values: { terms, ...values } }) => {
    const all = Object.entries({ ...values, ...terms }).filter(
      ([field, value]) => field !== "name" || value !== name,
    );
    return `line ${line}: ${kind} ${name}: ${all.map(formatFieldChange).join(", ")}`;
  });
  const shown = dryRun ? lines : [];
  if (dryRun && added + changed > lines.length) shown.push(`and ${added + changed - lines.length} more`);
  const unknown = unknownItems.map(({ line, name, sku }) => ({ line, problem: JSON.stringify(sku ?? name) }));
  shown.push(
    ...formatProblems(unknown, outcome.unknownCount ?? 0).map((line) => `unknown item: ${line}`),
    `${added} added, ${changed} changed, ${unchanged} unchanged${skipped > 0 ? `, ${skipped} skipped` : ""}${dryRun ? ": a dry run, nothing was imported" : ""}`,
  );
  if (outcome.delivery && outcome.problemCount === 0) shown.push(formatDelivery(outcome.delivery, dryRun));
  if (format !== "table" && format !== "bazaar") shown.push(`recognised as ${format}`);
  if (sheet !== undefined) shown.push(`read from the sheet ${JSON.stringify(sheet)}`);
  const locations = addedLocations.map(
    ({ name, sells }) => JSON.stringify(name) + (sells ? "" : " (does not sell)"),
  );
  if (locations.length > 0) shown.push(`new locations: ${locations.join(", ")}`);
  if (keptStocks > 0)
    shown.push(
      `the stock of ${keptStocks} items was kept, because orders may have changed it; \`bazaar receive\` adds a delivery to it, and \`bazaar count\` replaces it`,
    );
  if (example !== undefined)
    shown.push(`read as ${encoding}, such as ${JSON.stringify(example)}; if that is wrong, set --encoding`);
  const read = Object.entries(columns)
    .filter(
      ([column, heading]) => !heading.includes("@") && column !== heading.toLowerCase().replaceAll(" ", "-"),
    )
    .map(([column, heading]) => `${column}=${JSON.stringify(heading)}`);
  if (read.length > 0) shown.push(`columns read as ${read.join(", ")}`);
  if (ignoredColumns.length > 0) shown.push(`ignored columns: ${ignoredColumns.join(", ")}`);
  const warned = warnings.map(({ line, warning }) => ({ line, problem: warning }));
  shown.push(...formatProblems(warned, warningCount).map((line) => `warning: ${line}`));
  return `${shown.join("\n")}\n`;
}

/** Says what became of the file, and lists its problems and questions. */
function fileFailure(
  code: ExitCode,
  outcome: string,
  problems: readonly Problem[],
  count: number,
): CommandFailure {
  const advice = problems.some(({ choices }) => choices)
    ? " Repeat the command, and add one --answer for each question."
    : "";
  return new CommandFailure(code, outcome + advice, formatProblems(problems, count));
}

/** Sends the file to the market, and prints the result. `own` has the query parameters that `flags` do not cover. */
export async function importFile(
  path: string,
  flags: FlagValues<typeof fileFlags>,
  own: Readonly<Record<string, string | boolean | readonly string[] | undefined>>,
): Promise<ExitCode> {
  const { column, decimal, encoding, location, sheet } = flags;
  const named = parseUserColumnMapping(column);
  if (typeof named === "string") throw usageFailure(`--${named}.`);
  const parameters = {
    dryRun: flags["dry-run"],
    skipUnknown: flags["skip-unknown"],
    newLocation: flags["new-location"],
    sameLocation: flags["same-location"],
    ...{ column, decimal, encoding, location, sheet },
    ...own,
  };
  const query = new URLSearchParams();
  for (const [name, values] of Object.entries(parameters))
    for (const value of [values ?? []].flat()) if (value !== false) query.append(name, String(value));
  const response = await requestAsOperator(flags.data, `RESOURCE/import?${query}`, {
    method: "POST",
    body: await readImportFile(path),
  });
  if (!response.ok) {
    const reply = (await response
      .clone()
      .json()
      .catch(() => ({}))) as { error?: Partial<ImportResult> };
    const { problems = [], problemCount = 0 } = reply.error ?? {};
    if (problems.length === 0) throw new CommandFailure(exitCodes.failure, await errorMessageOf(response));
    throw fileFailure(exitCodes.failure, "Nothing was imported.", problems, problemCount);
  }
  const { data: outcome } = (await response.json()) as { data: ImportResult };
  process.stdout.write(flags.json ? `${JSON.stringify(outcome)}\n` : formatResult(outcome, flags["dry-run"]));
  const { problems, problemCount } = outcome;
  if (problemCount === 0) return exitCodes.ok;
  throw fileFailure(exitCodes.verification, "The file cannot be imported.", problems, problemCount);
}

export async function run(
  flags: FlagValues<typeof importSubcommands.import.flags>,
  [path = ""]: readonly string[],
): Promise<ExitCode> {
  const { "set-stock": setStock, delivery, similar } = flags;
  return await importFile(path, flags, { setStock, delivery, similar });
}
