/**
 * Spreadsheets take codes made of digits for numbers: `4006381333931` becomes `4.00638E+12`, and `00423` becomes `423`.
 * The original cannot be recovered from the result, but a known code can be recognised in it.
 */

const scientificPattern = /^\d(?:[.,](\d+))?E\+\d+$/i;
const decimalPattern = /^(\d+)[.,]0+$/;

/** Whether the text is certainly a code that a spreadsheet has corrupted by reading it as a number. */
export function isSpoiledCode(text: string): boolean {
  return scientificPattern.test(text) || decimalPattern.test(text);
}

/** Spreadsheets keep this many significant digits. */
const significantDigits = 15;

const withoutNeedlessDecimals = (number: string): string => number.replace(/[.,]0*$|([.,]\d*?)0+$/, "$1");

/** How a spreadsheet displays the code if it reads the code as a number. */
function asSpreadsheetNumber(code: string): string | undefined {
  const [, whole = "", decimals = ""] = /^\+?0*(\d+)([.,]\d+)?$/.exec(code) ?? [];
  if (whole === "") return undefined;
  return withoutNeedlessDecimals(whole.slice(0, significantDigits).padEnd(whole.length, "0") + decimals);
}

/** The codes that a spreadsheet reads as this integer in scientific notation: `12000` may have been `12E3`. */
export function exponentCodes(text: string): readonly string[] {
  const [, zeros = ""] = /^\d{0,20}[1-9](0{1,20})$/.exec(text) ?? [];
  return Array.from(zeros, (_, i) => `${text.slice(0, -i - 1)}E${i + 1}`);
}

/** Spreadsheets write these words in capitals. */
const truthValues = /^(?:TRUE|FALSE|WAHR|FALSCH|VRAI|FAUX|VERDADERO|FALSO|VERO|WAAR|ONWAAR)$/;

/** Whether a spreadsheet's automatic conversion may have turned `code`, which can be any text, into `text`. */
export function mayBeConvertedFrom(text: string, code: string): boolean {
  if (truthValues.test(text)) return text === code.toUpperCase();
  if (withoutNeedlessDecimals(text).replace(",", ".") === asSpreadsheetNumber(code)?.replace(",", "."))
    return true;
  const asNumber = /^\d+(?:E\d+)?$/i.test(code) ? Number(code) : Number.NaN;
  if (exponentCodes(text).includes(code.replace(/^0+|(?<=E)0+/gi, "").toUpperCase())) return true;
  const [, decimals = ""] = scientificPattern.exec(text) ?? [];
  if (!Number.isFinite(asNumber) || !scientificPattern.test(text)) return false;
  return Number(text.replace(",", ".")) === Number(asNumber.toExponential(decimals.length));
}

const month =
  "(?:jan|ene|gen|feb|f[eé]v|mar|mär|mrz|mrt|apr|avr|abr|ma[iyg]|mei|maj|jun|juin|giu|jul|juil|lug|aug|ago|ao[uû]|sep|set|okt|oct|ott|out|nov|dec|dez|déc|dic|des)\\p{L}{0,7}\\.?";
const dateWithMonth = new RegExp(`^(?:\\d{1,4}[-./ ]+)?${month}(?:[-./ ]+\\d{1,4})?$`, "iu");
const dateOfNumbers = /^\d{1,4}([-./])\d{1,2}\1\d{1,4}$/;
const possibleDate = new RegExp(`^\\d{1,4}[-./]\\d{1,4}(?:[-./]\\d{1,4})?$|^${month}[-./ ]?\\d{1,4}$`, "iu");

/** Whether `text` is a date into which a spreadsheet may have turned `before`: `12. Okt` may have been `10-12`. */
export function isDateConvertedFrom(text: string, before: string): boolean {
  const format = (date: string): string => date.replace(/\d+/g, "0");
  // A person who edits a text usually keeps its form.
  if (!possibleDate.test(before) || format(text) === format(before)) return false;
  return (dateWithMonth.test(text) && /\d/.test(text)) || dateOfNumbers.test(text);
}

/** Removes the decimals that a spreadsheet gave to a numeric id, as in `10.0` or `id:10,00`. Further lines are kept. */
export const integerId = (id: string): string => id.replace(/^((?:id:)?\d+)[.,]00?(?=\n|$)/, "$1");
