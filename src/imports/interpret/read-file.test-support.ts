/** Reads an item import file into short strings that tests can compare at a glance. */

import { writePairs } from "../cells/pair-list.ts";
import { Finding } from "../findings/finding.ts";
import type { Job } from "../findings/job.ts";
import { unreadSheetWarnings } from "../read/found-table.ts";
import type { FileRow } from "./file-rows.ts";
import { type ItemFile, openItemFile } from "./item-file.ts";
import type { ItemFileOptions } from "./table-header.ts";

export interface FileSummary {
  readonly format?: string | undefined;
  readonly sheet?: string | undefined;
  /** Each row as text, such as `Air - 42 [A42] 9990 3 north:2 of Air (size=42)`, or an error with its line number. */
  readonly rows: readonly string[];
  readonly warnings: readonly string[];
}

export const testJob = (kind: Job["kind"] = "edit", answers: Record<string, string> = {}): Job => ({
  kind,
  answers: new Map(Object.entries(answers)),
});

export async function collectRows(file: ItemFile): Promise<FileRow[]> {
  const rows: FileRow[] = [];
  for await (const row of file.rows) rows.push(row);
  return rows;
}

/** Runs `work`, and counts how often it lets the event loop run meanwhile. */
export async function countTurns(work: () => Promise<unknown>): Promise<number> {
  let turns = 0;
  const countTurn = (): void => {
    turns++;
    timer = setImmediate(countTurn);
  };
  let timer = setImmediate(countTurn);
  await work().finally(() => clearImmediate(timer));
  return turns;
}

function formatRow(row: FileRow): readonly string[] {
  if ("isSkipped" in row) return [];
  if (row instanceof Finding) return [`${row.details.line ?? "file"}: ${row.words.message}`];
  const { name, sku, description, category, priceMinor, product, options = [], uses, terms } = row;
  const parts = [
    ...[name, sku && `[${sku}]`, priceMinor],
    ...(row.stocks ?? []).map(({ location, quantity }) =>
      location === "default" ? quantity : `${location}:${quantity}`,
    ),
    product && `of ${product} (${writePairs(options)})`,
    uses && `uses ${writePairs(uses)}`,
    ...[description && `"${description}"`, category && `in ${category}`],
    /^y/i.test(terms?.retired ?? "") ? "retired" : undefined,
  ];
  return [parts.filter((part) => part !== undefined).join(" ")];
}

export async function summarizeFile(
  file: string | Uint8Array,
  options: Partial<ItemFileOptions> = {},
): Promise<FileSummary> {
  const bytes = typeof file === "string" ? Buffer.from(file) : file;
  const opened = await openItemFile(bytes, { currency: "USD", decimals: 2, job: testJob(), ...options });
  if (Array.isArray(opened)) return { rows: opened.flatMap(formatRow), warnings: [] };
  const rows = (await collectRows(opened)).flatMap(formatRow);
  const notes = opened.rowWarnings
    .warnings()
    .map(({ details, words }) => `${details.line}: ${words.message}`);
  return {
    format: opened.shop?.name,
    sheet: opened.table.sheet?.name,
    rows,
    warnings: [...unreadSheetWarnings(opened.table).map(({ words }) => words.message), ...notes],
  };
}
