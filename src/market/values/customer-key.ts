/**
 * The form in which customers are compared, by limits, filters and erasure. Two spellings are the same customer if they
 * differ only in white space, invisible characters or Unicode normal form. E-mail addresses may also differ in case; other
 * ids may not, because many are case-sensitive. Orders and holds keep the text as it was sent.
 *
 * The market's state depends on this form, so it must be the same under every version of Node, for ever. Therefore all
 * sets of characters are listed here, and Unicode's tables are used only for characters that were assigned long ago:
 * their normal forms and lower cases never change (Unicode's stability policies).
 */
import { cleanName, tooManyCodePoints } from "./names.ts";

/** Default_Ignorable_Code_Point as of Unicode 16, the blank Braille pattern, and the annotation characters. */
const invisiblePattern = anyOf(
  "\\u00AD\\u034F\\u061C\\u115F\\u1160\\u17B4\\u17B5\\u180B-\\u180F\\u200B-\\u200F\\u202A-\\u202E\\u2060-\\u206F\\u2800\\u3164" +
    "\\uFE00-\\uFE0F\\uFEFF\\uFFA0\\uFFF0-\\uFFFB\\u{1BCA0}-\\u{1BCA3}\\u{1D173}-\\u{1D17A}\\u{E0000}-\\u{E0FFF}",
);

/**
 * Latin, Greek, Cyrillic, Armenian, Hangul and kana, with their combining marks. Front-ends normalise all scripts, so
 * only characters that an invisible character separated remain to be composed here.
 */
const stableScriptsPattern = anyOf(
  "!-~\\u00A1-\\u0377\\u0384-\\u038A\\u038C\\u038E-\\u03A1\\u03A3-\\u052F\\u0531-\\u0556\\u0561-\\u0587\\u1100-\\u11FF" +
    "\\u1E00-\\u1EFF\\u3041-\\u3096\\u3099-\\u30FF\\uAC00-\\uD7A3",
);

/** Printable ASCII without spaces and capitals. Most customers match, and are their own key. */
const plainAsciiPattern = /^[!-@[-~]+$/;
const emailAddress = /^[^ @]+@[^ @]+\.[^ @]+$/;

function anyOf(characters: string): RegExp {
  return new RegExp(`[${characters}]+`, "gu");
}

/** `İ` would become two characters, and `Σ` depends on its place in the word. */
const lowerCase = (text: string): string => text.replaceAll("İ", "i").toLowerCase().replaceAll("ς", "σ");

/**
 * Returns the normalised customer. It is never empty, and within the length limit for names if `customer` is. The
 * function is idempotent.
 */
export function customerKey(customer: string): string {
  if (plainAsciiPattern.test(customer)) return customer;
  const cleaned = cleanName(customer.replace(invisiblePattern, ""));
  const ignoresCase = emailAddress.test(cleaned);
  const key = cleaned.replace(stableScriptsPattern, (run) => {
    const composed = run.normalize("NFC");
    return ignoresCase ? lowerCase(composed).normalize("NFC") : composed;
  });
  // A few characters have a longer normal form.
  return (tooManyCodePoints(key) ? cleaned : key) || " ";
}

export function isSameCustomer(a: string | undefined, b: string): boolean {
  return a !== undefined && (a === b || customerKey(a) === customerKey(b));
}
