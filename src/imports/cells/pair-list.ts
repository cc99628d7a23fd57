/**
 * Reads and writes several named values in one cell, such as `size=42; color=red`. A backslash escapes `;`, `=` and
 * itself.
 */

export interface Pair {
  readonly name: string;
  /** The text after `=`. Empty if the pair has only a name. */
  readonly value: string;
}

const escapePairText = (text: string): string => text.replace(/[;=\\]/g, "\\$&");

export function writePairs(pairs: readonly Pair[]): string {
  return pairs.map(({ name, value }) => `${escapePairText(name)}=${escapePairText(value)}`).join("; ");
}

/** Captures a name and its value, in which a backslash may escape the next character. */
const pairPattern = /((?:\\[;=\\]|[^;=])*)(?:=((?:\\[;=\\]|[^;])*))?/g;
const unescapePairText = (text = ""): string => text.replace(/\\([;=\\])/g, "$1").trim();

/**
 * Parses a cell, and trims each name and value. Only the first `=` of a pair ends its name, so `a=b=c` has the value
 * `b=c`. Blank text between two semicolons is ignored.
 */
export function readPairs(cell: string): readonly Pair[] {
  return [...cell.matchAll(pairPattern)]
    .filter(([pair]) => pair.trim() !== "")
    .map(([, name, value]) => ({ name: unescapePairText(name), value: unescapePairText(value) }));
}
