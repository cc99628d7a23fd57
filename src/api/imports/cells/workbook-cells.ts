/**
 * Converts an imported Excel workbook's cells to CSV cells, so that one reader serves both formats. Each row stays on
 * one line. A numeric cell is always written with a decimal point, whichever decimal mark the sheet's text cells use.
 */
import { dayMs } from "../../../lib/iso-time.ts";

/**
 * Marks a cell that the workbook stores as a number, so that its decimal mark is certainly a point. XML forbids this
 * character, so no text cell contains it. A tag for the cell's display format may follow. With `|` for the marker, a
 * price is `2.5|€`, a date is `2024-05-01|date`, and the integer 17 that is displayed as a code is `A-017|#17`.
 */
const numberMarker = "\uffff";

/** The placeholder text for a formula cell whose value was not saved in the workbook. */
export const uncomputedFormula = "#FORMULA!";

/** Spreadsheets show this many significant digits. The others are noise: 0.1 + 0.2 is stored as 0.30000000000000004. */
const significantDigits = 15;

/**
 * Converts a number, as the workbook's XML stores it, to the text of a CSV cell. `currency` and `hasTwoDecimals`
 * describe the cell's display format. An integer without a currency needs no marker.
 */
export function numberCell(stored: string, currency = "", hasTwoDecimals = false): string {
  if (currency === "" && /^\d{1,15}$/.test(stored)) return stored;
  const number = Number(Number(stored).toPrecision(significantDigits));
  if (!Number.isFinite(number)) return stored;
  // A number with more than 15 digits, such as a long barcode, has lost digits. Writing it with an exponent lets the
  // import detect that.
  if (Math.abs(number) >= 10 ** significantDigits) return number.toExponential().toUpperCase();
  if (currency === "" && Number.isInteger(number)) return String(number);
  // If the format shows two decimals, the number 101.1 is written as 101.10, because the cell may be the sku `101.10`.
  // A number with more than two decimals keeps them all.
  return `${hasTwoDecimals ? String(number).replace(/\.\d$/, "$&0") : number}${numberMarker}${currency}`;
}

/** Converts a number that its format shows in scientific notation to the text of a CSV cell. */
export const scientificCell = (stored: string): string =>
  Number(stored).toExponential().toUpperCase() + numberMarker;

/**
 * Converts an integer that is shown as a code, such as `A-017`, to a CSV cell. A code that only adds leading zeros,
 * such as `017`, needs no marker. `R17` may be a code or 17 rand, so it keeps the currency too: `R17|#17R`.
 */
export const codeCell = (shown: string, integer: string, currency = ""): string =>
  shown === integer.padStart(shown.length, "0") ? shown : `${shown}${numberMarker}#${integer}${currency}`;

/** Returns the integer behind a code: `17` for `A-017|#17`. Any other cell is returned as it is. */
export const withoutCodeFormat = (cell: string): string => /\uffff#(\d+)\D{0,4}$/.exec(cell)?.[1] ?? cell;

/** Removes a cell's marker and tag. A cell whose currency tag has more than 4 characters is returned unchanged. */
export const withoutNumberMarker = (cell: string): string =>
  cell.includes(numberMarker) ? cell.replace(/\uffff(?:#\d+)?\D{0,4}$/, "") : cell;

/** Returns the currency that a cell's format shows, `date`, or an empty string. */
export const displayFormatOf = (cell: string): string =>
  cell.slice(withoutNumberMarker(cell).length + 1).replace(/^#\d+/, "");

export const isDateCell = (cell: string): boolean => displayFormatOf(cell) === "date";

/**
 * Converts a workbook's date, which is a number of days since an epoch, to Unix milliseconds, rounded to seconds.
 * `countsFrom1904` is the workbook's setting that selects the epoch.
 */
export function serialDaysToUnixMs(days: number, countsFrom1904: boolean): number {
  const epoch = countsFrom1904 ? Date.UTC(1904, 0, 1) : Date.UTC(1899, 11, 30);
  return epoch + Math.round((days * dayMs) / 1_000) * 1_000;
}

/** Converts a time to a CSV cell, marked as a date. The text has no time zone, because workbooks store none. */
export function dateCell(ms: number): string {
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) return "#VALUE!";
  const withoutMilliseconds = date.toISOString().slice(0, -".000Z".length);
  return `${withoutMilliseconds.replace("T00:00:00", "").replace("T", " ")}${numberMarker}date`;
}

/**
 * Quotes a CSV cell if necessary. Line breaks become vertical tabs, which count as white space but do not shift line
 * numbers.
 */
export const quoteCsvCell = (text: string): string =>
  /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""').replace(/[\r\n]/g, "\v")}"` : text;
