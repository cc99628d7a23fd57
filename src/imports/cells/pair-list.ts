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

/** Matches one token: an escaped character (which it captures), a run of ordinary text, or a single `;`, `=` or `\`. */
const tokenPattern = /\\([;=\\])|[^;=\\]+|./gs;

/**
 * Parses a cell, and trims each name and value. Only the first `=` of a pair ends its name, so `a=b=c` has the value
 * `b=c`. Blank text between two semicolons is ignored.
 */
export function readPairs(cell: string): readonly Pair[] {
  const pairs: Pair[] = [];
  // The name of the current pair. It is `undefined` until the pair's first `=` has been read.
  let name: string | undefined;
  // The name or value that is being read.
  let text = "";
  // The extra token ends the last pair, which need not have a semicolon of its own.
  const tokens = [...cell.matchAll(tokenPattern), [";"]];
  for (const [token, escapedCharacter] of tokens) {
    if (token === ";") {
      if (name !== undefined) pairs.push({ name: name.trim(), value: text.trim() });
      else if (text.trim() !== "") pairs.push({ name: text.trim(), value: "" });
      name = undefined;
      text = "";
    } else if (token === "=" && name === undefined) {
      name = text;
      text = "";
    } else text += escapedCharacter ?? token;
  }
  return pairs;
}
