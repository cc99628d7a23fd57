/** Finds the table in an uploaded file, which is either the whole text file or one sheet of a workbook. */

import type { FileProblem } from "../findings/file-problem.ts";
import { listHeadings } from "../interpret/columns/column-choice.ts";
import type { HeadingRow } from "./heading-row.ts";
import { decodeText, detectEncoding, type TextEncoding } from "./text-encoding.ts";
import { isWorkbook, readWorkbook } from "./xlsx/workbook.ts";
import type { SheetText } from "./xlsx/workbook-sheets.ts";

/** The text encoding and sheet that the user has chosen. Whatever is not given is detected from the file. */
export interface TableOptions {
  readonly encoding?: string;
  readonly sheet?: string;
}

/** How to recognize one kind of table, such as items or parcels. */
export interface TableKind<Header> {
  /** `start` is the beginning of the table's text. */
  findHeader(start: string, isSheet: boolean): Header | FileProblem;
  /** How likely a sheet with this header is the table. A sheet with an error in a recognized heading row scores 2. */
  score(header: Header): number;
  /** The error if these sheets are equally likely. Without it, the first is read, and the others cause a warning. */
  severalSheetsProblem?(names: readonly string[]): string;
}

export interface FoundTable<Header = HeadingRow> {
  readonly bytes: Uint8Array;
  readonly encoding: TextEncoding;
  readonly header: Header;
  /** The sheet that was read, if the file is a workbook. `others` lists the unread sheets that have any content. */
  readonly sheet?: {
    readonly name: string;
    readonly others: readonly string[];
    readonly hiddenLines: ReadonlySet<number>;
  };
}

export const withoutHiddenRows = <Header extends HeadingRow>(
  table: FoundTable<Header>,
): FoundTable<Header> =>
  table.sheet ? { ...table, header: { ...table.header, omittedLines: table.sheet.hiddenLines } } : table;

export const unreadSheetWarnings = ({ sheet }: FoundTable): string[] =>
  sheet?.others.length ? [`These sheets were not read: ${listHeadings(sheet.others)}.`] : [];

export async function findTable<Header extends HeadingRow>(
  bytes: Uint8Array,
  kind: TableKind<Header>,
  options: TableOptions,
  pause: () => Promise<void>,
): Promise<FoundTable<Header> | FileProblem> {
  if (bytes.length === 0) return { problem: "The file is empty." };
  if (isWorkbook(bytes)) return await findSheet(bytes, kind, options, pause);
  if (options.sheet !== undefined)
    return { problem: "The file is not a workbook, so it has no sheets. Leave out --sheet." };
  const encoding = await detectEncoding(bytes, options.encoding, pause);
  return "problem" in encoding ? encoding : findTableInText(bytes, encoding, kind, false);
}

function findTableInText<Header extends HeadingRow>(
  bytes: Uint8Array,
  encoding: TextEncoding,
  kind: TableKind<Header>,
  isSheet: boolean,
): FoundTable<Header> | FileProblem {
  const [start = ""] = decodeText(bytes, encoding);
  const header = kind.findHeader(start, isSheet);
  return "problem" in header ? header : { bytes, encoding, header };
}

const utf8Encoding = { label: "utf-8", skipped: 0, isAssumed: false } as const;

async function findSheet<Header extends HeadingRow>(
  workbook: Uint8Array,
  kind: TableKind<Header>,
  options: TableOptions,
  pause: () => Promise<void>,
): Promise<FoundTable<Header> | FileProblem> {
  const score = (table: FoundTable<Header> | FileProblem): number =>
    "problem" in table ? (table.line === undefined ? 0 : 2) : kind.score(table.header);
  const all = await readWorkbook(workbook);
  if ("problem" in all) return all;
  const sheets = all.filter(({ bytes }) => bytes.length > 0);
  const names = sheets.map(({ name }) => name);
  const tables: (SheetText & { readonly table: FoundTable<Header> | FileProblem })[] = [];
  for (const { name, bytes, hiddenLines } of sheets) {
    if (options.sheet !== undefined && options.sheet.toLowerCase() !== name.toLowerCase()) continue;
    tables.push({ name, bytes, hiddenLines, table: findTableInText(bytes, utf8Encoding, kind, true) });
    await pause();
  }
  const most = Math.max(...tables.map(({ table }) => score(table)));
  const best = tables.filter(({ table }) => score(table) === most);
  const [first] = best;
  if (names.length === 0) return { problem: "The workbook is empty." };
  if (first === undefined)
    return { problem: `--sheet names no sheet that has content. Choose one of ${listHeadings(names)}.` };
  if (best.length > 1 && most > 0 && kind.severalSheetsProblem)
    return { problem: kind.severalSheetsProblem(best.map(({ name }) => name)) };
  const { name, table, hiddenLines } = first;
  const others = options.sheet === undefined ? names.filter((other) => other !== name) : [];
  return "problem" in table ? table : { ...table, sheet: { name, others, hiddenLines } };
}
