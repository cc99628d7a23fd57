/**
 * Interprets the number format of an .xlsx cell: date, scientific, code or currency (ECMA-376, part 1, 18.8.30
 * and 18.8.31).
 */
import { currenciesForSign } from "../../cells/numbers.ts";

export interface CellFormat {
  readonly isDate?: true;
  readonly isScientific?: true;
  /** The texts before, between and after the digits of a code. `"A-"000` has four, of which three are empty. */
  readonly codeTexts?: readonly string[];
  readonly hasTwoDecimals?: true;
  /** The currency symbol or code that is shown beside the number. */
  readonly currency?: string;
}

/** The id ranges of built-in date formats. Ids 27 to 36, and those from 50, are East Asian and Thai. */
const builtInDateFormatIds = [
  [14, 22],
  [27, 36],
  [45, 47],
  [50, 58],
  [71, 81],
] as const;

/** The codes of the other built-in formats that change how a cell is read. */
const builtInFormatCodes: Readonly<Record<number, string>> = { 2: "0.00", 11: "0.00E+00", 48: "##0.0E+0" };

/**
 * Interprets a number format, given its id and its format code. A built-in format has only an id. No currency is
 * returned for it, because the currency that it shows depends on the locale of whoever opens the file.
 */
export function parseCellFormat(id: number, code = builtInFormatCodes[id]): CellFormat {
  if (code === undefined)
    return builtInDateFormatIds.some(([from, to]) => id >= from && id <= to) ? { isDate: true } : {};
  if (/^#*0\.0+E\+0+$/i.test(code)) return { isScientific: true };
  if (code === "0.00") return { hasTwoDecimals: true };
  const symbols = code.replace(/"[^"]*"|[\\_*].|\[[^\]]*\]|(?<=s)[.,]0+/g, "");
  if (/[dmyhs]/i.test(symbols) && !/[0#?]|general|standard/i.test(symbols)) return { isDate: true };
  // Keep only the characters that are displayed. `[$¥-411]` displays ¥, while `[$-411]` only names a locale, and `_€`
  // is a space as wide as €. `PEN-000` is a code, although PEN is a currency.
  const shown = code.replace(/[_*].|\[(?:\$([^\]-]*))?[^\]]*\]|["\\]/g, "$1").normalize("NFKC");
  const currency = shown.match(/[\p{L}\p{Sc}]+(?:-0)?/gu)?.find((sign) => currenciesForSign(sign).length > 0);
  return currency === undefined ? parseCodeFormat(code) : { currency };
}

/**
 * Recognizes a format that shows an integer as a code: with leading zeros, as `00000` and `000\-00` do, or after a
 * prefix, as `"A-"0` does. A format that adds a unit, such as `00" pcs"`, shows an amount, which must stay a number.
 */
function parseCodeFormat(code: string): CellFormat {
  const texts = [""];
  for (const [token, quoted, escaped] of code.matchAll(/"([^"]*)"|\\(.)|[_*].|\[[^\]<=>]*\]|./g)) {
    // Only the first section is for positive numbers, unless it has a condition.
    if (token === ";") break;
    if (/^[[#?.,%@]$/.test(token)) return {};
    if (token === "0") texts.push("");
    else texts[texts.length - 1] += quoted ?? escaped ?? (token.length === 1 ? token : "");
  }
  const isCode = /^(?!.*0 \p{L})(?:00$|.*(?:0.?0.?0|\w-0))/u.test(texts.join("0"));
  return isCode && texts.length > 1 ? { codeTexts: texts } : {};
}

/** Shows an integer as a code. The format's first place takes all digits for which there is no other. */
export function formatCode(integer: string, texts: readonly string[]): string {
  const digits = [...integer.padStart(texts.length - 1, "0")];
  const places = [digits.splice(0, digits.length - texts.length + 2).join(""), ...digits, ""];
  return texts.map((text, i) => text + places[i]).join("");
}
