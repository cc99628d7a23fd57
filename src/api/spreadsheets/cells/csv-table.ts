/** Writes CSV that people will edit or sum up in a spreadsheet. */
import { neutralizeFormulas } from "./formula-text.ts";

export type Cell = string | number | undefined;

/** Texts that need quotes. Some programs trim spaces at the ends of unquoted cells. */
const needsQuotes = /[",;\t\r\n]|^ | $/;

/**
 * Spreadsheets recognise UTF-8 by this byte order mark, so every CSV export that is meant for editing begins with it.
 */
export const byteOrderMark = "\ufeff";

/**
 * Formats one CSV row, as RFC 4180 defines it. In locales with a decimal comma, spreadsheets expect a semicolon as the
 * separator.
 */
export function formatCsvLine(cells: readonly Cell[], separator: "," | ";" = ","): string {
  const texts = cells.map((cell) => {
    if (typeof cell !== "string") return cell ?? "";
    const text = neutralizeFormulas(cell);
    const isNumber = separator === ";" && /^\d+,\d+$/.test(text);
    return needsQuotes.test(text) && !isNumber ? `"${text.replaceAll('"', '""')}"` : text;
  });
  return `${texts.join(separator)}\r\n`;
}
