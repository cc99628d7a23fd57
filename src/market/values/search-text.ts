/**
 * The normalised form in which texts are searched, ignoring case in every script. Search results affect no state,
 * so this form may depend on Node's Unicode tables. Names are compared by other rules (names.ts).
 */
import { cleanName } from "./names.ts";

/**
 * Characters that a search ignores. They include the combining dot of a decomposed `İ`, so that `İ`, `ı` and `i` all
 * match each other.
 */
const ignoredCharacters = /\p{Default_Ignorable_Code_Point}|(?<=I)\u0307/gu;
const plainAsciiPattern = /^[ -~]*$/;

/**
 * Normalises a text for searching, so that case, white space and invisible characters do not matter.
 *
 * The text is converted to lower case and then to upper case. The second step makes `ß` equal to `SS`, and unifies the
 * two forms of sigma. The first is needed for capitals such as `ẞ`, which the second step alone would leave unchanged.
 */
export function normalizeForSearch(text: string): string {
  const clean = cleanName(text);
  if (plainAsciiPattern.test(clean)) return clean.toUpperCase();
  return clean.toLowerCase().toUpperCase().replace(ignoredCharacters, "").normalize("NFC");
}
