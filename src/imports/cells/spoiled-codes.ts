/**
 * Detects codes, such as SKUs, that a spreadsheet has corrupted by converting them to numbers or dates: `4006381333931`
 * becomes `4.00638E+12`, `00423` becomes `423`, and `10` becomes `10.0`. The original cannot be recovered, but the
 * corrupted text can be matched against a known code.
 */

/** Matches `4.00638E+12`, and captures the decimals `00638`. */
const scientificPattern = /^\d(?:[.,](\d+))?E\+\d+$/i;

/** Whether the text is certainly a code that a spreadsheet has turned into a number, such as `4E+12` or `10,00`. */
export const isCorruptedCode = (text: string): boolean =>
  scientificPattern.test(text) || /^\d+[.,]0+$/.test(text);

/** Spreadsheets keep this many significant digits. */
const significantDigits = 15;

/** Turns `2.50` into `2.5`, and `10.0` into `10`. The integer `100` stays unchanged. */
const stripTrailingDecimalZeros = (number: string): string => number.replace(/[.,]0*$|([.,]\d*?)0+$/, "$1");

/**
 * Returns what a spreadsheet displays if it reads the code as a number: `423` for `00423`. Integer digits after the
 * 15th become zeros. Returns `undefined` if the code is not a plain decimal number.
 */
function asSpreadsheetNumber(code: string): string | undefined {
  const [, whole = "", decimals = ""] = /^\+?0*(\d+)([.,]\d+)?$/.exec(code) ?? [];
  if (whole === "") return undefined;
  return stripTrailingDecimalZeros(whole.slice(0, significantDigits).padEnd(whole.length, "0") + decimals);
}

/**
 * Returns the codes that a spreadsheet would turn into this integer by reading them as scientific notation. For
 * example, `12000` may have been `12E3`.
 */
export function scientificNotationCodes(text: string): readonly string[] {
  // Each trailing zero gives one code: `12000` gives `1200E1`, `120E2` and `12E3`. The limit of 20 bounds their number.
  const [, zeros = ""] = /^\d{0,20}[1-9](0{1,20})$/.exec(text) ?? [];
  return Array.from(zeros, (_, i) => `${text.slice(0, -i - 1)}E${i + 1}`);
}

/** Boolean values in several languages, as spreadsheets write them: in capitals. */
const booleanWordPattern = /^(?:TRUE|FALSE|WAHR|FALSCH|VRAI|FAUX|VERDADERO|FALSO|VERO|WAAR|ONWAAR)$/;

/** Whether a spreadsheet's automatic conversion may have turned `original` into `text`. */
export function mayBeConvertedFrom(text: string, original: string): boolean {
  // `true` becomes `TRUE`.
  if (booleanWordPattern.test(text)) return text === original.toUpperCase();
  // `00423` becomes `423`.
  if (stripTrailingDecimalZeros(text).replace(",", ".") === asSpreadsheetNumber(original)?.replace(",", "."))
    return true;
  // `12E3` becomes `12000`.
  const withoutLeadingZeros = original.replace(/^0+|(?<=E)0+/gi, "");
  if (scientificNotationCodes(text).includes(withoutLeadingZeros.toUpperCase())) return true;
  // `123456` becomes `1.23E+05`.
  const asNumber = /^\d+(?:E\d+)?$/i.test(original) ? Number(original) : Number.NaN;
  const [isScientific, decimals = ""] = scientificPattern.exec(text) ?? [];
  if (!isScientific || !Number.isFinite(asNumber)) return false;
  return Number(text.replace(",", ".")) === Number(asNumber.toExponential(decimals.length));
}

/** Matches a month's name or its abbreviation, in several languages. */
export const monthNamePattern =
  "(?:jan|ene|gen|feb|f[eé]v|mar|mär|mrz|mrt|apr|avr|abr|ma[iyg]|mei|maj|jun|juin|giu|jul|juil|lug|aug|ago|ao[uû]|sep|set|okt|oct|ott|out|nov|dec|dez|déc|dic|des)\\p{L}{0,7}\\.?";
/** Matches `12. Okt`, `Oct-12` and `12-Oct-2024`, but also a month's name alone. */
const dateWithMonthPattern = new RegExp(
  `^(?:\\d{1,4}[-./ ]+)?${monthNamePattern}(?:[-./ ]+\\d{1,4})?$`,
  "iu",
);
/** Matches three numbers with the same separator, such as `12.10.2024`. */
const numericDatePattern = /^\d{1,4}([-./])\d{1,2}\1\d{1,4}$/;
/** Matches a code that a spreadsheet may take for a date, such as `10-12`, `1/2/3` or `MAR1`. */
const dateLikeCodePattern = new RegExp(
  `^\\d{1,4}[-./]\\d{1,4}(?:[-./]\\d{1,4})?$|^${monthNamePattern}[-./ ]?\\d{1,4}$`,
  "iu",
);

/**
 * Whether `text` may be the result of a spreadsheet converting `original` into a date. For example, `12. Okt` may have
 * been `10-12`.
 */
export function isDateConvertedFrom(text: string, original: string): boolean {
  if (!dateLikeCodePattern.test(original)) return false;
  // A spreadsheet's conversion changes the format. If only the numbers differ, as in `10-12` and `10-13`, a person
  // has probably edited the code.
  const formatOf = (code: string): string => code.replace(/\d+/g, "0");
  if (formatOf(text) === formatOf(original)) return false;
  return (dateWithMonthPattern.test(text) && /\d/.test(text)) || numericDatePattern.test(text);
}

/**
 * Removes the decimals that a spreadsheet added to a numeric id, as in `10.0`, or in WooCommerce's reference to a
 * parent product, `id:10,00`. An id may have further lines, such as a variant's option values. Only the first line is
 * changed.
 */
export const stripIdDecimals = (id: string): string => id.replace(/^((?:id:)?\d+)[.,]00?(?=\n|$)/, "$1");
