/** Formats the texts of a file for use in a message. */

export const quoteCellText = (text: string): string =>
  JSON.stringify(text.length > 60 ? `${text.slice(0, 59)}…` : text);

/** The maximum number of headings that a message lists. */
const listedHeadingsMax = 100;

export function listHeadings(headings: readonly string[]): string {
  const shown = headings.filter((heading) => heading !== "").map((one) => JSON.stringify(one.slice(0, 100)));
  return shown.slice(0, listedHeadingsMax).join(", ") + (shown.length > listedHeadingsMax ? ", …" : "");
}
