/**
 * Validates and compares names.
 *
 * Comparison ignores the case of A–Z only. It uses no Unicode tables, because those differ between versions of Node.
 * The outcome of an order depends on the comparison, so every replica must get the same result, even when the log is
 * replayed years later. Searching changes no state, so it can ignore case in every script (search-text.ts).
 *
 * Every text in the log passes `textProblem`. Newly submitted texts are cleaned too, and must pass the stricter
 * `newTextProblem` and `newNameProblem`. Older texts may fail these stricter checks, and stay as they are.
 */

import { findInvisibleCharacter } from "./invisible-characters.ts";
import { requestLimits } from "./request-limits.ts";

const upperCasePattern = /[A-Z]/g;

/** Converts A–Z to lower case, which gives the form in which names are compared. */
export function foldName(name: string): string {
  return name.replace(upperCasePattern, (letter) => letter.toLowerCase());
}

/** Unicode white space, listed explicitly because `\s` and `trim` have changed between versions. */
const trimmableSpacePattern = /[\t-\r \u0085\u00A0\u1680\u2000-\u200A\u2028\u2029\u202F\u205F\u3000]/;
/**
 * Runs of spaces inside a name. Tabs and line breaks are not included, so that validation rejects them as control
 * characters.
 */
const innerSpacesPattern = /[ \u00A0\u1680\u2000-\u200A\u2028\u2029\u202F\u205F\u3000]+/g;

/** Printable ASCII without superfluous spaces. Most names match, and need no cleaning. */
const alreadyCleanNamePattern = /^[!-~]+(?: [!-~]+)*$/;

/** Removes white space at both ends, and replaces each run of spaces by a single one. */
export function cleanName(text: string): string {
  if (alreadyCleanNamePattern.test(text)) return text;
  let start = 0;
  let end = text.length;
  while (start < end && trimmableSpacePattern.test(text.charAt(start))) start++;
  while (start < end && trimmableSpacePattern.test(text.charAt(end - 1))) end--;
  return text.slice(start, end).replace(innerSpacesPattern, " ");
}

/**
 * Validates a displayed text, such as a title, topic, reference or customer. Returns the problem, or `undefined` if it
 * is valid.
 */
export function textProblem(text: string): string | undefined {
  if (text.length === 0) return "is empty";
  if (!text.isWellFormed()) return "has half of a surrogate pair";
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code < 0x20 || (code >= 0x7f && code < 0xa0)) return "has a control character";
  }
  if (exceedsNameLength(text)) return `is longer than ${requestLimits.nameCodePoints} code points`;
  return undefined;
}

/** Whether a name looks like an item's id. */
export const isOnlyDigits = (name: string): boolean => /^[0-9]+$/.test(name);

/** The end of an item's URL, for its name. Digits in a path are an id, unless the query says otherwise. */
export const itemNameInUrl = (name: string): string =>
  isOnlyDigits(name) ? `${name}?by=name` : encodeURIComponent(name);

/**
 * Validates a sku, and returns the problem if there is one. Unlike in names, white space is not normalised, because a
 * sku must match exactly what a barcode scanner reads.
 */
export function skuProblem(sku: string): string | undefined {
  const problem = textProblem(sku);
  if (problem !== undefined) return problem;
  const { skuCodePoints } = requestLimits;
  return [...sku].length > skuCodePoints ? `is longer than ${skuCodePoints} code points` : undefined;
}

/**
 * Returns an error message if a newly submitted text has an unnecessary invisible character. Call `cleanName` on the
 * text first. Texts that are already stored are exempt from this check.
 */
export function newTextProblem(text: string): string | undefined {
  if (exceedsNameLength(text)) return undefined;
  const character = findInvisibleCharacter(text);
  return character && `has the invisible character ${character}; delete it`;
}

/** Applies both checks that a newly submitted text must pass. */
export const submittedTextProblem = (text: string): string | undefined =>
  textProblem(text) ?? newTextProblem(text);

/** Rejects a new item's name if it is `.` or `..`, or has unnecessary invisible characters. */
export function newNameProblem(name: string): string | undefined {
  if (name === "." || name === "..") return "cannot be used in a URL path; choose a name other than . or ..";
  return newTextProblem(name);
}

/**
 * Whether a text has more code points than a name may have. For speed, it counts the code points only if the text's
 * UTF-16 length does not already decide the answer.
 */
export function exceedsNameLength(text: string): boolean {
  if (text.length <= requestLimits.nameCodePoints) return false;
  if (text.length > 2 * requestLimits.nameCodePoints) return true;
  let points = 0;
  for (const _ of text) points++;
  return points > requestLimits.nameCodePoints;
}
