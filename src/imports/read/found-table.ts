/** Finds the table in a text file, or in one sheet of a workbook. A sheet becomes CSV, so that both are read alike. */

import { setImmediate } from "node:timers/promises";
import { quoteCsvCell, withoutValues } from "../cells/sheet-cell.ts";
import { readRecords } from "../cells/table-records.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { Job } from "../findings/job.ts";
import { importLimits } from "../findings/limits.ts";
import { byInterface, chooseSheet, quoteArgument, without } from "../findings/remedies.ts";
import type { HeadingRow } from "./heading-row.ts";
import { chunkBytes, decodeText, encodingOf } from "./text-encoding.ts";
import { isWorkbook, readWorkbook } from "./xlsx/workbook.ts";
import type { SheetText } from "./xlsx/workbook-sheets.ts";

/** What the user has chosen. */
export interface TableOptions {
  readonly encoding?: string;
  readonly sheet?: string;
  readonly job: Job;
}

/** How to recognize one kind of table, such as items or parcels. A `Header` is its heading row, with what it means. */
export interface TableKind<Header> {
  /** Finds the heading row in `start`, which is the beginning of the text. */
  findHeader(start: string, isSheet: boolean): Header | Finding;
  /**
   * How likely a sheet with this header is the table. The sheet with the highest score is read. The scale is 0 for no
   * known column, 1 for a single one, 2 for an ordinary table, and 3 for a shop platform's export.
   */
  score(header: Header): number;
  /** The headings of columns that record the state at an export. They are read even if hidden columns are skipped. */
  readonly internalHeadings?: readonly string[];
}

/** A table as CSV text, with its heading row. */
export interface FoundTable<Header = HeadingRow> {
  readonly bytes: Uint8Array;
  /** A label of `TextDecoder`, such as `utf-8`. */
  readonly encoding: string;
  readonly header: Header;
  /** The sheet that was read, if the file is a workbook. `others` are the unread sheets that have any content. */
  readonly sheet?: SheetText & { readonly others: readonly SheetText[] };
}

export function unreadSheetWarnings({ sheet }: FoundTable): Finding[] {
  const sheets = sheet?.others.map(({ name }) => name) ?? [];
  return sheets.length > 0 ? [finding.unreadSheet`These sheets were not read: ${{ sheets }}.`] : [];
}

/** Finds the table. Hidden sheets, columns and rows are left out if the user has answered to skip them. */
export async function findTable<Header extends HeadingRow>(
  bytes: Uint8Array,
  kind: TableKind<Header>,
  options: TableOptions,
): Promise<FoundTable<Header> | Finding> {
  if (bytes.length === 0) return finding.unreadableFile`The file is empty.`;
  if (isWorkbook(bytes)) return await findSheet(bytes, kind, options);
  if (options.sheet !== undefined)
    return finding.whichSheet`The file is not a workbook, so it has no sheets. Leave out ${without("sheet")}.`;
  const encoding = await encodingOf(bytes, options.encoding);
  return encoding instanceof Finding ? encoding : findTableInText(bytes, encoding, kind, false);
}

function findTableInText<Header extends HeadingRow>(
  bytes: Uint8Array,
  encoding: string,
  kind: TableKind<Header>,
  isSheet: boolean,
): FoundTable<Header> | Finding {
  // `decodeText` yields the text in pieces. The heading row is searched for only in the first piece.
  const [start = ""] = decodeText(bytes, encoding);
  const header = kind.findHeader(isSheet ? withoutValues(start) : start, isSheet);
  const lines = start.split(/\r\n?|\n/);
  const isCut = bytes.length > chunkBytes;
  // A line that fills most of the piece, and goes on, may well be the row of headings that was not found.
  if (header instanceof Finding)
    return isCut && (lines.at(-1)?.length ?? 0) > start.length / 2 ? headingsTooLarge : header;
  const columnCount = header.headings.filter((heading) => heading !== "").length;
  const fits = columnCount <= importLimits.columnsMax && !(isCut && header.line === lines.length);
  return fits ? { bytes, encoding, header } : headingsTooLarge;
}

const headingsTooLarge = finding.tooLarge`The headings must end within the first ${chunkBytes / 1024} KiB of the table, and name at most ${importLimits.columnsMax} columns. Delete the columns that you do not need.`;

/** Reads the sheet that the user has chosen, or else the one with the highest score. */
async function findSheet<Header extends HeadingRow>(
  workbook: Uint8Array,
  kind: TableKind<Header>,
  options: TableOptions,
): Promise<FoundTable<Header> | Finding> {
  const score = (table: FoundTable<Header> | Finding): number => {
    if (!(table instanceof Finding)) return kind.score(table.header);
    // An error has a line only if a heading row was found. Such a sheet ties with an ordinary table.
    return table.details.line === undefined ? 0 : 2;
  };
  const allSheets = await readWorkbook(workbook);
  if ("problem" in allSheets) return finding.unreadableFile`${allSheets.problem}`;
  const skips = (question: string): boolean => options.job.answers.get(question) === "skip";
  const sheets = allSheets.filter((one) => one.bytes.length > 0 && !(one.isHidden && skips("hidden-sheet")));
  if (sheets.length === 0) return finding.unreadableFile`The workbook is empty.`;
  const tables: { readonly sheet: SheetText; readonly table: FoundTable<Header> | Finding }[] = [];
  for (const sheet of sheets) {
    if (options.sheet !== undefined && options.sheet.toLowerCase() !== sheet.name.toLowerCase()) continue;
    const bytes = skips("hidden-columns") ? await visibleColumns(sheet, kind.internalHeadings) : sheet.bytes;
    tables.push({ sheet, table: findTableInText(bytes, "utf-8", kind, true) });
    await setImmediate();
  }
  const bestScore = Math.max(...tables.map(({ table }) => score(table)));
  const best = tables.filter(({ table }) => score(table) === bestScore);
  // `tables` is empty only if the user has chosen a name that none of the `sheets` has.
  if (best[0] === undefined) {
    const names = sheets.map(({ name }) => name);
    return finding.whichSheet`${byInterface("--sheet names", "The chosen name fits")} no sheet that has content. Choose one of ${{ sheets: names }}.${chooseSheet("", names)}`;
  }
  const { sheet, table } = best[0];
  if (best.length > 1 && bestScore > 0) {
    const names = best.map((one) => one.sheet.name);
    // People copy an example, and a hidden sheet that they name is read without a question.
    const example = best.find((one) => !one.sheet.isHidden)?.sheet ?? sheet;
    const commandLineExample = `, as in --sheet ${quoteArgument(example.name)}`;
    return finding.whichSheet`Several sheets may have the table: ${{ sheets: names }}. Choose one${chooseSheet(commandLineExample, names)}.`;
  }
  if (table instanceof Finding) return table;
  const isChosen = options.sheet !== undefined;
  const others = isChosen ? [] : sheets.filter((other) => other !== sheet);
  const header = skips("hidden") ? { ...table.header, omittedLines: sheet.hiddenLines } : table.header;
  // A hidden sheet that the user has chosen by name does not count as hidden.
  return { ...table, header, sheet: { ...sheet, others, isHidden: sheet.isHidden && !isChosen } };
}

/** Empties the cells of the hidden columns, so that the other columns keep their indexes. */
async function visibleColumns(
  { bytes, hiddenColumns }: SheetText,
  keptHeadings: readonly string[] = [],
): Promise<Uint8Array> {
  const emptied = new Set(hiddenColumns);
  const lines: string[] = [];
  for (const { cells } of readRecords(decodeText(bytes, "utf-8"), ",")) {
    for (const heading of keptHeadings) emptied.delete(cells.indexOf(heading));
    const shown = cells.map((cell, i) => (emptied.has(i) ? "" : quoteCsvCell(cell)));
    lines.push(shown.join());
    if (lines.length % importLimits.rowsPerBatch === 0) await setImmediate();
  }
  return Buffer.from(lines.join("\n"));
}
