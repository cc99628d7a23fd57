/** Turns the sheets of a workbook into text with commas. It blocks for seconds, so it runs in a thread of its own. */
import readSheets from "read-excel-file/universal";
import { type FileProblem, saveAsCsv } from "../cells/file-problem.ts";
import { checkedWorkbook } from "./workbook-archive.ts";
import { numberCell, rowLine } from "./workbook-cells.ts";
import { workbookLimits } from "./workbook-limits.ts";

export interface SheetText {
  readonly name: string;
  /** In UTF-8. Its lines are the sheet's rows. */
  readonly bytes: Uint8Array<ArrayBuffer>;
}

export async function readSheetTexts(bytes: Uint8Array): Promise<readonly SheetText[] | FileProblem> {
  try {
    const archive = await checkedWorkbook(bytes);
    if (typeof archive === "string") return { problem: `${archive} ${saveAsCsv}` };
    return textsOf(await parseSheets(archive));
  } catch (error) {
    const cause = (error instanceof Error ? error.message : String(error)).slice(0, 200);
    return { problem: `The workbook cannot be read (${cause}). ${saveAsCsv}` };
  }
}

/** The names of the sheets, by their rows. */
type Sheets = ReadonlyMap<readonly (readonly unknown[])[], string>;

/**
 * Works around a fault of `read-excel-file` 9.3 (`parseXmlInChunks`), which has no option for it. The library halves the
 * size of its chunks of XML whenever one takes more than 7 ms by `Date.now`. On a busy machine, or after very many rows,
 * every chunk takes that long, and the parser never reaches the end. While the clock stands still, the chunks only grow.
 */
async function parseSheets(archive: Uint8Array): Promise<Sheets> {
  const { now } = Date;
  Date.now = () => 0;
  try {
    const all = await readSheets(archive, { parseNumber: numberCell });
    // A sheet with only a chart has no data, whatever the library's types say. Rows with several names are read once.
    return new Map(all.filter(({ data }) => Array.isArray(data)).map(({ sheet, data }) => [data, sheet]));
  } finally {
    Date.now = now;
  }
}

function textsOf(sheets: Sheets): readonly SheetText[] | FileProblem {
  // A workbook stores a repeated text once, so its size does not limit that of the texts.
  let characters = 0;
  for (const rows of sheets.keys())
    for (const row of rows) for (const cell of row) if (typeof cell === "string") characters += cell.length;
  if (characters > workbookLimits.unpackedBytes)
    return {
      problem: `The workbook has more than ${workbookLimits.unpackedBytes / 2 ** 20} MiB of text. Split it.`,
    };
  const encoder = new TextEncoder();
  return Array.from(sheets, ([rows, name]) => ({ name, bytes: encoder.encode(rows.map(rowLine).join("")) }));
}
