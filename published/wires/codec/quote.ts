/** Makes another program's text safe for a header or a terminal. */

const quotedLengthMax = 300;

/** Escapes all but printable ASCII, as JSON does. */
export const toAscii = (text: string): string =>
  text.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);

/** Returns the beginning of a text, as one line. */
export const quote = (text: string): string =>
  toAscii(text.slice(0, quotedLengthMax).replace(/\s+/g, " ").trim()) +
  (text.length > quotedLengthMax ? "..." : "");
