/** Writes CSV that people will edit or sum up in a spreadsheet. Every export formats its cells here. */

import { neutralizeFormulas } from "../../../imports/cells/formula-text.ts";
import { isoTimeIn, type TimeZone } from "../../../lib/time-zone.ts";
import { formatMinorUnits } from "../../../market/values/money.ts";

/** A text, an integer, a time, an amount of money in the currency's minor unit, or nothing. */
export type Cell = string | number | Date | { readonly minor: number } | undefined;

export interface CsvStyle {
  /** With `comma`, semicolons separate the cells, as spreadsheets expect in locales with a decimal comma. */
  readonly decimal?: "comma" | "point" | undefined;
  /** The zone in which times are written. The default is UTC. */
  readonly timeZone?: TimeZone | undefined;
  /** If set, texts are exported exactly as clients wrote them, even if a spreadsheet would run them as formulas. */
  readonly raw?: boolean | undefined;
}

/** Formats one CSV row, as RFC 4180 defines it. */
export type CsvLineFormatter = (cells: readonly Cell[]) => string;

/** Texts that need quotes. Some programs trim spaces at the ends of unquoted cells. */
const needsQuotes = /[",;\t\r\n]|^ | $/;

/**
 * Spreadsheets recognise UTF-8 by this byte order mark, so every CSV export that is meant for editing begins with it.
 */
export const byteOrderMark = "\ufeff";

/** `decimals` is the number of decimal places of the market's amounts. */
export function csvLineFormatter(decimals: number, { decimal, timeZone, raw }: CsvStyle): CsvLineFormatter {
  const [separator, mark] = decimal === "comma" ? ([";", ","] as const) : ([",", "."] as const);
  const format = (cell: Cell = ""): string | number => {
    // With many locations most cells are empty, and searching them for formulas would take most of the time.
    if (cell === "" || typeof cell === "number") return cell;
    if (cell instanceof Date) return timeZone ? isoTimeIn(timeZone, cell.getTime()) : cell.toISOString();
    if (typeof cell === "object")
      return (
        (cell.minor < 0 ? "-" : "") + formatMinorUnits(Math.abs(cell.minor), decimals).replace(".", mark)
      );
    const text = raw ? cell : neutralizeFormulas(cell, separator);
    return needsQuotes.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
  };
  return (cells) => `${cells.map(format).join(separator)}\r\n`;
}
