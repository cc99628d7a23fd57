/** Works out what a workbook's cell shows, from its stored value, its type and its number format. */
import { dayMs } from "../../../lib/iso-time.ts";
import { isErrorValue, uncomputedFormula } from "../../cells/cell-text.ts";
import type { SheetCell } from "../../cells/sheet-cell.ts";
import { type CellFormat, formatCode } from "./cell-format.ts";
import { isTrue, type WorkbookContents } from "./workbook-contents.ts";

export interface StoredCell {
  /** `n` number, `s` shared string, `b` boolean, `d` ISO date or `e` error. Any other type is read as text. */
  readonly type: string;
  /** The index of the cell's number format in `WorkbookContents.formats`. */
  readonly style: number;
  isFormula: boolean;
}

export function shownCell(
  stored: string,
  { type, style, isFormula }: StoredCell,
  contents: WorkbookContents,
): SheetCell {
  // Programs that write formulas without computing them store an empty value or 0 as the result. A 0 may also be a
  // real result, so it counts as uncomputed only if the workbook says that it needs to be calculated.
  if (isFormula && (stored === "" ? type === "n" : Number(stored) === 0 && contents.needsCalculation))
    return { text: uncomputedFormula };
  if (stored === "") return { text: "" };
  if (type === "b") return { text: isTrue(stored) ? "TRUE" : "FALSE" };
  if (type === "e") return { text: isErrorValue(stored) ? stored : "#VALUE!" };
  // A stored time has no zone. The appended `Z` prevents it from being parsed as the server's local time.
  if (type === "d") return dateCell(Date.parse(stored.replace(/T[\d:.]+$/, "$&Z")));
  const format = contents.formats[style] ?? {};
  if (type !== "n") {
    const text = type === "s" ? (contents.strings[Number(stored)] ?? "#REF!") : stored;
    return { text: text && (format.aroundText?.join(text) ?? text) };
  }
  if (!format.isDate) return numberCell(stored, format);
  // A date is a number of days since the workbook's epoch. It is rounded to seconds.
  const epoch = contents.countsFrom1904 ? Date.UTC(1904, 0, 1) : Date.UTC(1899, 11, 30);
  return dateCell(epoch + Math.round((Number(stored) * dayMs) / 1_000) * 1_000);
}

/** Spreadsheets show this many significant digits. The others are noise: 0.1 + 0.2 is stored as 0.30000000000000004. */
const significantDigits = 15;

function numberCell(
  stored: string,
  { isScientific, codeTexts, hasTwoDecimals, currency }: CellFormat,
): SheetCell {
  // Writers spell one number in several ways: Google Sheets stores 424 as `424.0`.
  const exact = Number(/^\d{1,15}$/.test(stored) ? stored : Number(stored).toPrecision(significantDigits));
  if (!Number.isFinite(exact)) return { text: stored };
  const number = String(exact);
  // A number with more than 15 digits, such as a long barcode, has lost digits. An exponent lets the import detect that.
  if (Math.abs(exact) >= 10 ** significantDigits) return { text: exact.toExponential().toUpperCase() };
  let text = number;
  // Excel turns a sku such as `12E3` into 12000, and only the scientific format reveals that. A number with more than
  // six significant digits is a numeric code that has kept its digits.
  if (isScientific && /^\d{1,6}0+$/.test(number)) text = exact.toExponential().toUpperCase();
  else if (codeTexts && /^\d+$/.test(number)) text = formatCode(number, codeTexts);
  // The cell may be the sku `101.10`. A number with more than two decimals keeps them all.
  else if (hasTwoDecimals) text = number.replace(/\.\d$/, "$&0");
  const isPlainInteger = text === number && Number.isInteger(exact) && currency === undefined;
  return isPlainInteger ? { text } : { text, value: { number, ...(currency && { currency }) } };
}

/** The text has no time zone, because workbooks store none. */
function dateCell(ms: number): SheetCell {
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) return { text: "#VALUE!" };
  const withoutMilliseconds = date.toISOString().slice(0, -".000Z".length);
  return { text: withoutMilliseconds.replace("T00:00:00", "").replace("T", " "), value: { isDate: true } };
}
