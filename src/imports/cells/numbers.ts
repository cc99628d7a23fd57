/**
 * Parses numbers as people and spreadsheets write them: `1,234.50`, `1.234,50`, `1 234,50`, `1'234.50`, `$17.99`,
 * `1.8E+01`.
 *
 * Most numbers show by themselves whether their decimal mark is a comma or a point. But `1,234` may mean 1234 or 1.234.
 * The whole file decides such cases (number-columns.ts).
 */

import { dottedAbbreviation, isCurrencySymbol, mayMeanCurrency } from "./currency-signs.ts";
import { monthNamePattern } from "./spoiled-codes.ts";

export type DecimalMark = "," | ".";

/** These capture a possible currency of up to 12 characters: `Rs` in `Rs. 99`, and `EUR` in `99 EUR`. */
const currencyPrefix = /^([^\d.,+-][^\d+-]{0,11}?)\.?\s*(?=[\d+-])/;
const currencySuffix = /(?<=\d)\s*([^\d\s]\D{0,11}?)\.?$/;
/**
 * Matches a last letter that may be a currency or a multiplier: `5K` may be 5 kyats or 5000, and `5M` or `5 M` may be
 * 5 million. `5 K` does not match, because Myanmar writes prices that way.
 */
const multiplierSuffix = /\d(?:K|\s*M)\.?$/;

/** Unicode encodes each script's digits consecutively from 0 to 9, so counting the preceding digits gives the value. */
function toAsciiDigit(digit: string): string {
  const codePoint = digit.codePointAt(0) ?? 0;
  let precedingDigits = 0;
  while (/\p{Nd}/u.test(String.fromCodePoint(codePoint - precedingDigits - 1))) precedingDigits++;
  // Some sets of ten digits directly follow another set.
  return `${precedingDigits % 10}`;
}

/** Converts the digits, separators and spaces of all scripts to ASCII, and removes invisible control characters. */
const toAsciiNumber = (cell: string): string =>
  cell
    .normalize("NFKC")
    .replace(/\p{Cf}/gu, "")
    .replace(/(?!\d)\p{Nd}/gu, toAsciiDigit)
    .replace("\u2212", "-")
    // Arabic has its own thousands separator (U+066C) and decimal mark (U+066B). The decimal mark becomes a point, and
    // `E0` is appended. That exponent keeps the value, and prevents `1.250E0` from being read as 1250 later.
    .replaceAll("\u066c", " ")
    .replace(/\u066b(\d+)/, ".$1E0");

/**
 * Removes what only decorates a number: spaces and apostrophes between thousands, and a currency's symbol or code. What
 * remains has only plus or minus, digits, commas, points and an exponent.
 */
export function stripNumberFormatting(cell: string): { number: string; currency?: string | undefined } {
  // No number has 100 characters, and the steps below are slow on a huge text.
  if (/^[\d.,]*$/.test(cell) || cell.length > 100) return { number: cell };
  const isAscii = /^[\x20-\x7e]*$/.test(cell);
  // Leave a cell with superscript digits unchanged. They may be cents or a footnote, and the normalisation below would
  // turn them into ordinary digits.
  if (!isAscii && /\p{No}/u.test(cell)) return { number: cell };
  const text = (isAscii ? cell : toAsciiNumber(cell))
    .trim()
    // On price tags, `12,-` means `12,00`, and `12€50` means `12,50€`.
    .replace(/(?<=\d[.,])[-–—]{1,2}(?!\d)/, "00")
    .replace(/(?<=\d)([€$])(\d\d)$/, ",$2$1")
    // Cape Verde's escudo has `$` as its decimal mark: `12$50 CVE` means `12,50 CVE`.
    .replace(/\$(?=\d\d CVE$)/, ",");
  if (multiplierSuffix.test(text)) return { number: text };
  // In `Rs. 99`, the symbol is `Rs`, and the affix is all of `Rs. `.
  const [affix, symbol = ""] = currencyPrefix.exec(text) ?? currencySuffix.exec(text) ?? [];
  const currency = symbol.replaceAll(" ", "");
  const hasCurrency = affix !== undefined && isCurrencySymbol(currency);
  // The point in `$.99` is a decimal point and must stay, but the one in `Rs.99` ends an abbreviation.
  const isDecimalPoint = /^\.\d[\dE]*$/.test(text.slice(symbol.length)) && !dottedAbbreviation.test(symbol);
  const numberText = hasCurrency ? text.replace(isDecimalPoint ? symbol : affix, "") : text;
  const number = numberText.replace(/(?<=\d)[ '’](?=\d{3}(?!\d))/g, "");
  return hasCurrency ? { number, currency } : { number };
}

/** Captures the plus or minus sign, the body (digits, commas and points) and the exponent. */
const numberPattern = /^([+-]?)(\d[\d.,]*|[.,]\d+)(?:E([+-]?\d{1,3}))?$/i;

/**
 * Detects a cell's decimal mark. Returns `either` if the mark could separate decimals or thousands, and `undefined` if
 * the cell has no mark or is no number.
 */
export function detectCellDecimalMark(cell: string): DecimalMark | "either" | undefined {
  const [, , body = "", exponent] = numberPattern.exec(stripNumberFormatting(cell).number) ?? [];
  return detectDecimalMark(body, exponent);
}

function detectDecimalMark(body: string, exponent: string | undefined): DecimalMark | "either" | undefined {
  const marks = body.replace(/\d/g, "");
  if (marks === "") return undefined;
  const last = marks.at(-1) as DecimalMark;
  const [first] = marks;
  // Of two different marks, as in `1.234,5`, the last is the decimal mark.
  if (first !== last) return isNumberWithMark(body, last) ? last : undefined;
  // A repeated mark, as in `1.234.567`, separates thousands. So the other mark is the decimal mark.
  const other = last === "," ? "." : ",";
  if (marks.length > 1) return isNumberWithMark(body, other) ? other : undefined;
  const [whole = "", fraction = ""] = body.split(last);
  const mayBeThousands = fraction.length === 3 && /^[1-9]\d{0,2}$/.test(whole) && exponent === undefined;
  return mayBeThousands ? "either" : last;
}

/**
 * Matches a valid integer part, for each decimal mark. Digit groups have three digits, or two in South Asia:
 * `1,00,000`.
 */
const integerPartPatterns = {
  ",": /^(?:\d*|[1-9]\d{0,2}(?:\.\d{3})+)$/,
  ".": /^(?:\d*|[1-9]\d{0,2}(?:,\d{3})+|[1-9]\d?(?:,\d{2})+,\d{3})$/,
} as const;

/** Whether `body`, which has only digits, commas and points, is a valid number if `mark` is its decimal mark. */
function isNumberWithMark(body: string, mark: DecimalMark): boolean {
  const [whole = "", fraction = "", ...more] = body.split(mark);
  return more.length === 0 && /^\d*$/.test(fraction) && integerPartPatterns[mark].test(whole);
}

/**
 * Writes a number that has a decimal point so that `readNumber` reads it alike with either decimal mark: `1.234` becomes
 * `1.2340`.
 */
export function unambiguousNumber(number: string, currency?: string): string {
  const digits = detectCellDecimalMark(number) === "either" ? `${number}0` : number;
  return currency ? `${digits} ${currency}` : digits;
}

export interface NumberFormat {
  /** The decimal mark to assume for ambiguous numbers. */
  readonly mark: DecimalMark;
  /** The maximum number of decimal places. Trailing zeros beyond that are allowed. */
  readonly decimals: number;
  /** For amounts of money, the code of the only accepted currency. Absent for other numbers. */
  readonly currency?: string;
  /** Whether the number may be negative. */
  readonly isSigned?: boolean | undefined;
}

/**
 * Parses a cell as an exact number, scaled by 10^decimals: `17.99` with 2 decimals gives 1799. On error it returns a
 * phrase such as "is negative", which the caller appends to the cell's text.
 */
export function readNumber(cell: string, format: NumberFormat): number | string {
  const { mark, decimals, isSigned } = format;
  // Most cells are small integers, which need none of the steps below. 9 digits and 6 decimals fit a safe integer.
  if (/^\d{1,9}$/.test(cell) && decimals <= 6) return Number(cell) * 10 ** decimals;
  const { number, currency: given } = stripNumberFormatting(cell);
  const [, plusOrMinus, body = "", exponent] = numberPattern.exec(number) ?? [];
  const detectedMark = detectDecimalMark(body, exponent) ?? mark;
  const decimalMark = detectedMark === "either" ? mark : detectedMark;
  if (body === "" || !isNumberWithMark(body, decimalMark)) return explainNotANumber(number);
  const problem = given === undefined ? undefined : currencyProblem(given, format.currency);
  if (problem !== undefined) return problem;
  const parts = body.split(decimalMark).map((part) => part.replace(/\D/g, ""));
  const [whole = "", fraction = ""] = withoutFloatError(parts);
  const digits = whole + fraction;
  // Scaling appends zeros or cuts off digits, which avoids floating-point errors. `shift` is the number of zeros to
  // append. With 2 decimals, `17.9` has the shift 1, and `17.990` has the shift -1.
  const shift = decimals - fraction.length + Number(exponent ?? 0);
  const kept = shift >= 0 ? digits.padEnd(digits.length + shift, "0") : digits.slice(0, shift);
  if (shift < 0 && /[1-9]/.test(digits.slice(shift)))
    return decimals === 0 ? "is not an integer" : `has more than ${decimals} decimals`;
  const value = Number(kept);
  if (!Number.isSafeInteger(value)) return "is too large";
  if (plusOrMinus !== "-" || value === 0) return value;
  return isSigned ? -value : "is negative";
}

/**
 * Parses an integer without knowing the decimal mark. It tries both marks, and discards a result that is no integer. So
 * `1,017` gives 1017, because 1.017 is discarded. `17.000` gives `undefined`, because it may be 17 or 17000.
 */
export function readInteger(cell: string): number | undefined {
  const readings = ([".", ","] as const).map((mark) => readNumber(cell, { mark, decimals: 0 }));
  const [value, differentValue] = new Set(readings.filter((reading) => typeof reading === "number"));
  if (value === undefined || differentValue !== undefined) return undefined;
  // A cell such as `1.2E+05` is rejected. It spells out only two of its six digits, so the others may have been lost.
  const digitsWritten = cell.replace(/e.*|\P{Nd}/giu, "").length;
  return `${value}`.length <= digitsWritten ? value : undefined;
}

/** Checks the currency symbol in a cell (`given`). `expected` is undefined if the cell must not be money. */
function currencyProblem(given: string, expected: string | undefined): string | undefined {
  // A single letter, such as the `R` of the rand, need not mean money where none is expected.
  if (expected === undefined && /^\p{L}$/u.test(given)) return "is not a number";
  if (expected === undefined) return "is an amount of money, not a number of units";
  if (given === "¢") return `is in cents; write it in ${expected}, such as 0.99`;
  return mayMeanCurrency(given, expected) ? undefined : `is not in ${expected}, the market's currency`;
}

/**
 * Rounds away floating-point noise, as in `2.6100000000000003`, by keeping 13 digits. `parts` and the result are the
 * digits before and after the decimal mark. These numbers are left unchanged:
 * - those with fewer than 15 digits, because noise begins at about the 15th digit;
 * - those with fewer than 10 decimals, because such a short fraction is taken to be intended;
 * - those with more than 9 digits before the mark, because their noise cannot be told from real decimals.
 */
function withoutFloatError(parts: readonly string[]): readonly string[] {
  const [whole = "", fraction = ""] = parts;
  if (whole.length + fraction.length < 15 || fraction.length < 10 || whole.length > 9) return parts;
  return Number(`${whole}.${fraction}`)
    .toFixed(13 - whole.length)
    .split(".");
}

/** Matches dates such as `12.03.2027`, `12. Okt` and `Oct-12`. */
const datePattern = new RegExp(
  String.raw`^\d{1,4}[-./]\s*(?:\d{1,2}|\p{L}{3,})(?:[-./]\s*\d{0,4})?$|^${monthNamePattern}[-. ]+(?:\d{1,2}|(?:19|20)\d\d)$`,
  "iu",
);

function explainNotANumber(text: string): string {
  if (text.startsWith("#")) return "is a spreadsheet's error, not a number; fix the formula";
  if (multiplierSuffix.test(text)) return "is not a number, as K and M may multiply it; write only digits";
  if (datePattern.test(text))
    return "looks like a date, probably because a spreadsheet converted the number; enter it again";
  return "is not a number";
}
