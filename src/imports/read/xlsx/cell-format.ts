/**
 * Interprets the number format of an .xlsx cell, so that an import reads a number as the spreadsheet shows it: as a
 * date, in scientific notation, with a currency, or as a *code*. A code is an identifier such as a sku: the format
 * `"A-"000` shows 7 as `A-007`. See ECMA-376, part 1, 18.8.30 and 18.8.31.
 */
import { currenciesForSymbol } from "../../cells/currency-signs.ts";

export interface CellFormat {
  readonly isDate?: true;
  readonly isScientific?: true;
  /**
   * The fixed texts of a code: one text before each digit of the format, and one after the last digit. The format
   * `"A-"000` has three digits, and so gives the four texts `["A-", "", "", ""]`.
   */
  readonly codeTexts?: readonly string[];
  /** The fixed texts around the text of a text cell: `["A-", ""]` for the format `"A-"@`. */
  readonly aroundText?: readonly string[];
  /** Set for the format `0.00`. A sku may have it, and must then be read as `101.10`, not as `101.1`. */
  readonly hasTwoDecimals?: true;
  /** The currency that is shown beside the number, such as `€` or `EUR`. */
  readonly currency?: string;
}

/** The ranges of ids that built-in date formats have. Ids 27 to 36, and those from 50, are East Asian and Thai. */
const builtInDateFormatIds = [
  [14, 22],
  [27, 36],
  [45, 47],
  [50, 58],
  [71, 81],
] as const;

/** The patterns of the other built-in formats that change how a cell is read. */
const builtInFormatPatterns: Readonly<Record<number, string>> = { 2: "0.00", 11: "0.00E+00", 48: "##0.0E+0" };

/**
 * Interprets a number format, given its id and its pattern. A file gives only the id of a built-in format. A built-in
 * format never yields a currency, because the currency that it shows depends on the locale of whoever opens the file.
 */
export function parseCellFormat(id: number, pattern = builtInFormatPatterns[id]): CellFormat {
  if (pattern === undefined)
    return builtInDateFormatIds.some(([from, to]) => id >= from && id <= to) ? { isDate: true } : {};
  if (/^#*0\.0+E\+0+$/i.test(pattern)) return { isScientific: true };
  if (pattern === "0.00") return { hasTwoDecimals: true };
  // Remove literal text (`"pcs"`, `\-`), padding (`_)`, `*-`), bracketed settings (`[Red]`) and fractions of a second
  // (the `.00` of `ss.00`). What remains are the placeholders, which stand for digits or for parts of a date.
  const placeholders = pattern.replace(/"[^"]*"|[\\_*].|\[[^\]]*\]|(?<=s)[.,]0+/g, "");
  const showsDateOrTime = /[dmyhs]/i.test(placeholders);
  const showsNumber = /[0#?]|general|standard/i.test(placeholders);
  if (showsDateOrTime && !showsNumber) return { isDate: true };
  const currency = findShownCurrency(pattern);
  return { ...parseCodeFormat(pattern), ...(currency && { currency }) };
}

function findShownCurrency(pattern: string): string | undefined {
  // Keep only the characters that are displayed. `[$¥-411]` displays ¥, while `[$-411]` only names a locale, and `_€`
  // is a space as wide as €.
  const shown = pattern.replace(/[_*].|\[(?:\$([^\]-]*))?[^\]]*\]|["\\]/g, "$1").normalize("NFKC");
  const words = shown.match(/[\p{L}\p{Sc}]+/gu);
  return words?.find((word) => currenciesForSymbol(word).length > 0);
}

/**
 * Recognizes a format that adds fixed texts or leading zeros to a value, as `00000`, `000\-00`, `"SKU"0` and `"A-"@` do.
 * A word after a space, as in `0" pcs"`, is a unit, and no part of a code.
 */
function parseCodeFormat(pattern: string): CellFormat {
  // Each placeholder starts a new text.
  const texts = [""];
  let isForText = false;
  // A token is a quoted text, an escaped character, padding (`_)`), a setting (`[Red]`), a placeholder with the optional
  // digits before it, or any other single character.
  const tokens = /"([^"]*)"|\\(.)|[_*].|\[[^\]<=>]*\]|(#*0|#+|General|@)|./gi;
  for (const [token, quoted, escaped, placeholder] of pattern.matchAll(tokens)) {
    // A semicolon ends the format for positive numbers. The formats for negative numbers and zero are ignored.
    if (token === ";") break;
    // A code has no condition (the `[` of `[>99]`), fraction, separator or percent sign.
    if (/^[[?.,%]$/.test(token)) return {};
    isForText ||= token === "@";
    if (placeholder !== undefined) texts.push("");
    else texts[texts.length - 1] += quoted ?? escaped ?? (token.length > 1 ? "" : token);
  }
  // This is how the format shows the number zero, such as `A-000` or `00 pcs`.
  const shown = texts.join("0").trim();
  if (texts.length === 1 || shown === "0" || /0 \p{L}/u.test(shown)) return {};
  return { codeTexts: texts, ...(isForText && { aroundText: texts }) };
}

/**
 * Shows an integer as a code, given the `codeTexts` of its format. The format `000\-00` shows 7 as `000-07`. If the
 * integer has more digits than the format, the first placeholder takes the surplus: 123456 is shown as `1234-56`.
 */
export function formatCode(integer: string, texts: readonly string[]): string {
  const placeholderCount = texts.length - 1;
  const digits = integer.padStart(placeholderCount, "0");
  const firstLength = digits.length - placeholderCount + 1;
  // No digit follows the last text.
  const digitsAfterText = [digits.slice(0, firstLength), ...digits.slice(firstLength), ""];
  return texts.map((text, i) => text + digitsAfterText[i]).join("");
}
