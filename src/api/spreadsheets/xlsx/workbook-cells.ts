/**
 * The cells of a workbook as those of a text file, so that one reader serves both. A row stays one line, and a number
 * keeps its point, whatever mark the texts around it have.
 */
import { dayMs } from "../../../lib/iso-time.ts";

/**
 * Follows a number whose decimal mark is certainly a point. After it stands what the number is shown as: nothing, a
 * currency, or `date`. No text has this character, because XML forbids it.
 */
const numberSign = "\uffff";

/** Stands for a formula whose value was not saved. */
export const uncomputed = "#FORMULA!";

/** Spreadsheets show so many digits. The others are noise: 0.1 + 0.2 is stored as 0.30000000000000004. */
const digitsKept = 15;

/** `stored`: a number as the workbook has it. */
export function numberCell(stored: string, currency = ""): string {
  if (currency === "" && /^\d{1,15}$/.test(stored)) return stored;
  const number = Number(Number(stored).toPrecision(digitsKept));
  if (!Number.isFinite(number)) return stored;
  // A code of this length has lost digits, which its reader sees by the exponent.
  if (Math.abs(number) >= 10 ** digitsKept) return number.toExponential().toUpperCase();
  return currency === "" && Number.isInteger(number) ? String(number) : `${number}${numberSign}${currency}`;
}

export const scientificCell = (stored: string): string =>
  Number(stored).toExponential().toUpperCase() + numberSign;

export const withoutNumberSign = (cell: string): string =>
  cell.includes(numberSign) ? cell.replace(/\uffff.{0,4}$/, "") : cell;

/** A currency's sign, `date`, or nothing. */
export const shownAs = (cell: string): string => cell.slice(withoutNumberSign(cell).length + 1);

/** Workbooks count days. Returns Unix milliseconds, rounded to seconds. */
export function serialTime(days: number, countsFrom1904: boolean): number {
  const epoch = countsFrom1904 ? Date.UTC(1904, 0, 1) : Date.UTC(1899, 11, 30);
  return epoch + Math.round((days * dayMs) / 1_000) * 1_000;
}

/** A workbook's times have no zone. */
export function dateCell(ms: number): string {
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) return "#VALUE!";
  return `${date.toISOString().slice(0, -5).replace("T00:00:00", "").replace("T", " ")}${numberSign}date`;
}

/** A vertical tab is white space like a line break, but does not count as a line. */
export const csvCell = (text: string): string =>
  /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""').replace(/[\r\n]/g, "\v")}"` : text;
