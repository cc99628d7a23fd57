/**
 * Validation and comparison of names.
 *
 * Comparison folds only A–Z and uses no Unicode tables. Orders depend on it, so every replica must compare alike,
 * even when the log is replayed years later. Replicas may run different versions of Node, whose Unicode tables
 * differ. A search decides nothing, so it folds every script (search-text.ts).
 *
 * `textProblem` and `nameProblem` hold for every text in the log. New texts are also cleaned and checked by
 * `newTextProblem` and `newNameProblem`. Older texts may fail these and stay as they are.
 */

import { invisibleCharacter } from "./invisible-characters.ts";
import { requestLimits } from "./request-limits.ts";

const upperCase = /[A-Z]/g;

/** The form in which names are compared. */
export function foldName(name: string): string {
  return name.replace(upperCase, (letter) => letter.toLowerCase());
}

/** Unicode white space, listed explicitly because `\s` and `trim` have changed between versions. */
const outerSpace = /[\t-\r \u0085\u00A0\u1680\u2000-\u200A\u2028\u2029\u202F\u205F\u3000]/;
/** This pattern excludes tabs and line breaks: within a name they are mistakes, not spaces. */
const innerSpaces = /[ \u00A0\u1680\u2000-\u200A\u2028\u2029\u202F\u205F\u3000]+/g;

/** Printable ASCII without superfluous spaces. Most names match, and need no cleaning. */
const plainName = /^[!-~]+(?: [!-~]+)*$/;

/** Remove white space at both ends, and replace each run of spaces by a single one. */
export function cleanName(text: string): string {
  if (plainName.test(text)) return text;
  let start = 0;
  let end = text.length;
  while (start < end && outerSpace.test(text.charAt(start))) start++;
  while (start < end && outerSpace.test(text.charAt(end - 1))) end--;
  return text.slice(start, end).replace(innerSpaces, " ");
}

/** What is wrong with a displayed text: a title, topic, reference or customer. `undefined` if it is valid. */
export function textProblem(text: string): string | undefined {
  if (text.length === 0) return "is empty";
  if (!text.isWellFormed()) return "has half of a surrogate pair";
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code < 0x20 || (code >= 0x7f && code < 0xa0)) return "has a control character";
  }
  if (tooManyCodePoints(text)) return `is longer than ${requestLimits.nameCodePoints} code points`;
  return undefined;
}

/**
 * What is wrong with `name` as an item's name. Slashes are allowed, since a URL can encode them as `%2F`. A name of
 * digits only is not, because a number in a URL is an item's id.
 */
export function nameProblem(name: string): string | undefined {
  const problem = textProblem(name);
  if (problem !== undefined) return problem;
  if (/^[0-9]+$/.test(name))
    return "is all digits, which would be an item's id; choose a name with another character";
  return undefined;
}

/** Validates a sku, and returns the problem if there is one. Skus are not cleaned: what a scanner reads must match. */
export function skuProblem(sku: string): string | undefined {
  const problem = textProblem(sku);
  if (problem !== undefined) return problem;
  const { skuCodePoints } = requestLimits;
  return [...sku].length > skuCodePoints ? `is longer than ${skuCodePoints} code points` : undefined;
}

/** Additional check for a new text that has been cleaned. */
export function newTextProblem(text: string): string | undefined {
  if (tooManyCodePoints(text)) return undefined;
  const character = invisibleCharacter(text);
  return character && `has the invisible character ${character}; delete it`;
}

/** Additional check for a new item's name. */
export function newNameProblem(name: string): string | undefined {
  if (name === "." || name === "..") return "cannot stand in a URL; choose a name with another character";
  return newTextProblem(name);
}

/**
 * Whether a text exceeds the limit for names. Counts code points only if the number of code units does not decide
 * it.
 */
export function tooManyCodePoints(text: string): boolean {
  if (text.length <= requestLimits.nameCodePoints) return false;
  if (text.length > 2 * requestLimits.nameCodePoints) return true;
  let points = 0;
  for (const _ of text) points++;
  return points > requestLimits.nameCodePoints;
}
