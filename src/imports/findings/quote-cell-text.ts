/** Quotes and shortens the cells and headings of an imported file, for use in error messages and warnings. */

/** Quotes a text, shortened to at most 60 characters. */
export const quoteCellText = (text: string): string =>
  JSON.stringify(text.length > 60 ? `${text.slice(0, 59)}…` : text);

/** The maximum number of texts that a message lists. */
const listedTextsMax = 100;

/** Quotes the first 100 characters of each non-empty text, and joins the results with commas. */
export function quoteList(texts: readonly string[]): string {
  const shown = texts.filter((text) => text !== "").map((one) => JSON.stringify(one.slice(0, 100)));
  return shown.slice(0, listedTextsMax).join(", ") + (shown.length > listedTextsMax ? ", …" : "");
}
