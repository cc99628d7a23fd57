/** Writes tables that people edit in a spreadsheet, or sum up there. */
import { neutralizeFormulas } from "./formula-text.ts";

export type Cell = string | number | undefined;

/** Texts that need quotes. Some programs trim spaces at the ends of unquoted cells. */
const needsQuotes = /[",;\t\r\n]|^ | $/;

/** Spreadsheets recognise UTF-8 by this mark, so it begins every table that is made to be edited in one. */
export const byteOrderMark = "\ufeff";

/** A row of cells, as RFC 4180 defines it. Where decimals have a comma, spreadsheets expect a semicolon between cells. */
export function csvLine(cells: readonly Cell[], separator: "," | ";" = ","): string {
  const texts = cells.map((cell) => {
    if (typeof cell !== "string") return cell ?? "";
    const text = neutralizeFormulas(cell);
    const isNumber = separator === ";" && /^\d+,\d+$/.test(text);
    return needsQuotes.test(text) && !isNumber ? `"${text.replaceAll('"', '""')}"` : text;
  });
  return `${texts.join(separator)}\r\n`;
}
