/** Finds the table of items in an uploaded file, which is either the whole text file or one sheet of a workbook. */

import type { FileProblem } from "./cells/file-problem.ts";
import { decodeText, detectEncoding, type TextEncoding } from "./cells/text-encoding.ts";
import { listHeadings } from "./columns/column-choice.ts";
import type { UserColumnMapping } from "./columns/user-column-mapping.ts";
import { findHeader, type TableHeader } from "./table-header.ts";
import { isWorkbook, readWorkbook } from "./xlsx/workbook.ts";

export interface TableOptions {
  /** The market's currency. */
  readonly currency: string;
  /** The text encoding, sheet and columns that the user has chosen. Whatever is not given is detected from the file. */
  readonly encoding?: string;
  readonly sheet?: string;
  readonly namedColumns?: UserColumnMapping;
}

export interface FoundTable {
  readonly bytes: Uint8Array;
  readonly encoding: TextEncoding;
  readonly header: TableHeader;
  /** The sheet that was read, if the file is a workbook. `others` lists the unread sheets that have any content. */
  readonly sheet?: { readonly name: string; readonly others: readonly string[] };
}

export async function findTable(
  bytes: Uint8Array,
  options: TableOptions,
  pause: () => Promise<void>,
): Promise<FoundTable | FileProblem> {
  if (bytes.length === 0) return { problem: "The file is empty." };
  if (isWorkbook(bytes)) return await findSheet(bytes, options, pause);
  if (options.sheet !== undefined)
    return { problem: "The file is not a workbook, so it has no sheets. Leave out --sheet." };
  const encoding = await detectEncoding(bytes, options.encoding, pause);
  return "problem" in encoding ? encoding : findTableInText(bytes, encoding, options);
}

function findTableInText(
  bytes: Uint8Array,
  encoding: TextEncoding,
  { currency, namedColumns = new Map() }: TableOptions,
  separator?: string,
): FoundTable | FileProblem {
  const [start = ""] = decodeText(bytes, encoding);
  const header = findHeader(start, currency, namedColumns, separator);
  return "problem" in header ? header : { bytes, encoding, header };
}

const utf8Encoding = { label: "utf-8", skipped: 0, isAssumed: false } as const;

/**
 * Scores how likely a sheet is to contain the items. A shop platform's export scores 3. A table with several known
 * columns, or with an error in a recognised heading row, scores 2. Category lists and instructions score less.
 */
function itemSheetScore(table: FoundTable | FileProblem): number {
  if ("problem" in table) return table.line === undefined ? 0 : 2;
  const { shop, columns, stores } = table.header;
  return shop === undefined ? Math.min(2, columns.size + stores.length) : 3;
}

async function findSheet(
  workbook: Uint8Array,
  options: TableOptions,
  pause: () => Promise<void>,
): Promise<FoundTable | FileProblem> {
  const all = await readWorkbook(workbook);
  if ("problem" in all) return all;
  const sheets = all.filter(({ bytes }) => bytes.length > 0);
  const names = sheets.map(({ name }) => name);
  const tables: { readonly name: string; readonly table: FoundTable | FileProblem }[] = [];
  for (const { name, bytes } of sheets) {
    if (options.sheet !== undefined && options.sheet.toLowerCase() !== name.toLowerCase()) continue;
    tables.push({ name, table: findTableInText(bytes, utf8Encoding, options, ",") });
    await pause();
  }
  const most = Math.max(...tables.map(({ table }) => itemSheetScore(table)));
  const best = tables.filter(({ table }) => itemSheetScore(table) === most);
  const [first] = best;
  if (names.length === 0) return { problem: "The workbook is empty." };
  if (first === undefined)
    return { problem: `--sheet names no sheet that has content. Choose one of ${listHeadings(names)}.` };
  if (best.length > 1 && most > 0)
    return {
      problem: `Several sheets may have the items: ${listHeadings(best.map(({ name }) => name))}. Choose one, as in --sheet ${JSON.stringify(first.name)}.`,
    };
  const { name, table } = first;
  const others = options.sheet === undefined ? names.filter((other) => other !== name) : [];
  return "problem" in table ? table : { ...table, sheet: { name, others } };
}
