/**
 * Interprets the number format of an .xlsx cell: date, scientific, zero-padded or currency (ECMA-376, part 1, 18.8.30
 * and 18.8.31).
 */
import { currenciesForSign } from "../../cells/numbers.ts";

export interface CellFormat {
  readonly isDate?: true;
  readonly isScientific?: true;
  /** The width to which an integer is padded with leading zeros. */
  readonly digits?: number;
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

const builtInScientificFormatId = 11;

/**
 * Interprets a number format, given its id and its format code. A built-in format has only an id. No currency is
 * returned for it, because the currency that it shows depends on the locale of whoever opens the file.
 */
export function parseCellFormat(id: number, code: string | undefined): CellFormat {
  if (code === undefined ? id === builtInScientificFormatId : /^0\.0+E\+0+$/i.test(code))
    return { isScientific: true };
  if (code === undefined)
    return builtInDateFormatIds.some(([from, to]) => id >= from && id <= to) ? { isDate: true } : {};
  if (/^0{2,15}$/.test(code)) return { digits: code.length };
  const symbols = code.replace(/"[^"]*"|[\\_*].|\[[^\]]*\]|(?<=s)[.,]0+/g, "");
  if (/[dmyhs]/i.test(symbols) && !/[0#?]|general|standard/i.test(symbols)) return { isDate: true };
  // Keep only the characters that are displayed. `[$¥-411]` displays ¥, while `[$-411]` only names a locale, and `_€`
  // is a space as wide as €.
  const shown = code.replace(/[_*].|\[(?:\$([^\]-]*))?[^\]]*\]|["\\]/g, "$1").normalize("NFKC");
  const currency = shown.match(/[\p{L}\p{Sc}]+/gu)?.find((sign) => currenciesForSign(sign).length > 0);
  return currency === undefined ? {} : { currency };
}
