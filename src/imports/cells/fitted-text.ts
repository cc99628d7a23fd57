/** Makes the text of an imported cell fit an item's fields, which are short and have a single line. */
import { findInvisibleCharacter } from "../../market/values/invisible-characters.ts";
import { requestLimits } from "../../market/values/request-limits.ts";

/** Replaces line breaks and tabs with spaces. */
export function toSingleLine(text: string): string {
  return /[\t-\r\u0085]/.test(text) ? text.replace(/[\t-\r \u0085]+/g, " ").trim() : text;
}

export function removeInvisibleCharacters(text: string): string {
  if (findInvisibleCharacter(text) === undefined) return text;
  return text.replace(/[\p{Default_Ignorable_Code_Point}\u2800\uFFF9-\uFFFB]/gu, "");
}

/** Truncates the text to at most `codePoints` code points. A truncated text ends with an ellipsis. */
export function shortenText(text: string, codePoints: number = requestLimits.nameCodePoints): string {
  if (text.length <= codePoints) return text;
  // A code point has at most two UTF-16 units, so this slice shows whether the text is too long.
  const start = [...text.slice(0, 2 * codePoints + 1)];
  if (start.length <= codePoints) return text;
  // Truncating may have split an emoji sequence, and left an invisible joiner at the end.
  return `${removeInvisibleCharacters(start.slice(0, codePoints - 1).join("")).trimEnd()}…`;
}

const namedHtmlEntities = new Map(
  Object.entries({ amp: "&", lt: "<", gt: ">", quot: '"', apos: "'", nbsp: " " }),
);

function decodeHtmlEntity(entity: string, name: string): string {
  // A leading 0 turns `#38` and `#x26` into `038` and `0x26`, which `Number` reads as decimal and hexadecimal.
  const code = name.startsWith("#") ? Number(`0${name.slice(1)}`) : undefined;
  if (code === undefined) return namedHtmlEntities.get(name) ?? entity;
  return code <= 0x10ffff ? String.fromCodePoint(code).toWellFormed() : entity;
}

/**
 * Converts an HTML description, as shop platforms export it, to plain text. Styles and scripts are removed with their
 * contents. Inline tags such as `<b>` are removed without a trace, because they may stand inside a word. Every other
 * tag becomes a space. Rare named entities are left undecoded.
 */
export function htmlToPlainText(html: string): string {
  return html
    .replace(/<(style|script)\b.*?(?:<\/\1>|$)/gis, " ")
    .replace(/<\/?(?:a|b|em|i|span|strong|u)\b[^>]*>?/gi, "")
    .replace(/<[/!a-z][^>]*>?/gi, " ")
    .replace(/&(#\d+|#x[\da-f]+|[a-z]+);/gi, decodeHtmlEntity)
    .replace(/[\s\p{Cc}]+/gu, " ")
    .trim();
}
