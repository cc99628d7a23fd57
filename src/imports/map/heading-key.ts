/** Reduces a column's heading to the forms in which headings are compared. */

/** Only this many characters of a heading are compared or shown. */
export const headingCharactersMax = 100;

/** Matches a bracketed remark in a heading, such as `(EUR)`. */
export const remarkPattern = /[([{](.*?)[)\]}]/g;

/** Normalizes a heading to lower-case words. For example, `In_Stock (pcs)` becomes `in stock pcs`. */
export function normalizeHeading(heading: string): string {
  return heading
    .slice(0, headingCharactersMax)
    .normalize("NFKC")
    .replace(/(?<=\p{Ll})(?=\p{Lu})/gu, " ")
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\p{M}]+/gu, " ")
    .trim();
}

/** A heading in lower case, without bracketed remarks, spaces or punctuation. */
export const headingKey = (heading: string): string =>
  normalizeHeading(heading.slice(0, headingCharactersMax).replace(remarkPattern, " ")).replaceAll(" ", "");
