/** The thread that turns the sheets of one workbook into text with commas. */
import { parentPort, workerData } from "node:worker_threads";
import readSheets from "read-excel-file/universal";
import type { ThreadData } from "../threads/start-thread.ts";
import { lowerThreadPriority } from "../threads/thread-priority.ts";
import { type FileProblem, saveAsCsv } from "./file-problem.ts";
import { checkedWorkbook } from "./workbook-archive.ts";
import { numberCell, rowLine } from "./workbook-cells.ts";
import { workbookLimits } from "./workbook-limits.ts";

export interface SheetText {
  readonly name: string;
  /** In UTF-8. Its lines are the sheet's rows. */
  readonly bytes: Uint8Array<ArrayBuffer>;
}

async function read(bytes: Uint8Array): Promise<readonly SheetText[] | FileProblem> {
  const archive = await checkedWorkbook(bytes);
  if (typeof archive === "string") return { problem: `${archive} ${saveAsCsv}` };
  const all = await readSheets(archive, { parseNumber: numberCell });
  // A sheet with only a chart has no data, whatever the library's types say.
  const sheets = all.filter(({ data }) => Array.isArray(data));
  // A workbook stores a repeated text once.
  let characters = 0;
  for (const { data } of sheets)
    for (const row of data) for (const cell of row) if (typeof cell === "string") characters += cell.length;
  if (characters > workbookLimits.unpackedBytes)
    return {
      problem: `The workbook has more than ${workbookLimits.unpackedBytes / 2 ** 20} MiB of text. Split it.`,
    };
  const encoder = new TextEncoder();
  return sheets.map(({ sheet, data }) => ({
    name: sheet,
    bytes: encoder.encode(data.map(rowLine).join("")),
  }));
}

lowerThreadPriority();
// The library parses in pieces, which it halves whenever one takes 7 ms, and copies all rows after each. With very many
// rows the copy alone takes that long, and it never ends. Nothing else in this thread reads the clock.
Date.now = () => 0;
const outcome = await read((workerData as ThreadData<Uint8Array>).data).catch((error: unknown) => ({
  problem: `The workbook cannot be read (${String(error instanceof Error ? error.message : error).slice(0, 200)}). ${saveAsCsv}`,
}));
parentPort?.postMessage(outcome, "problem" in outcome ? [] : outcome.map(({ bytes }) => bytes.buffer));
