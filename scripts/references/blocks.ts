/** Helpers that format Markdown for the generated pages in docs/reference. */

/**
 * A page as a list of Markdown blocks: its title, then its headings, paragraphs and tables. Empty blocks are omitted
 * from the page.
 */
export type MarkdownBlocks = readonly string[];

export const inlineCode = (text: string): string => `\`${text}\``;

export const formatNumber = (value: number): string =>
  value.toLocaleString("en", { maximumFractionDigits: 10 });

/** Converts a description to Markdown. Flags, URLs and environment variables become code, and paths of pages become links. */
export function toMarkdown(text: string): string {
  const addMarkup = (plain: string): string =>
    plain
      .replace(/[<*]/g, "\\$&")
      .replace(/(?<![\w-])--[a-z][\w-]*|\b\w+:\/\/(?:\S*[\w/])?|\bBAZAAR_\w+/g, inlineCode)
      .replace(/\bdocs\/([\w/-]+\.md)(#[\w-]+)?/g, "[$1](../$1$2)");
  return text
    .split("`")
    .map((part, i) => (i % 2 === 0 ? addMarkup(part) : part))
    .join("`");
}

/** Formats a Markdown table without its empty columns. If there are no rows, the result is empty. */
export function markdownTable(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => {
    const visibleCells = cells.filter((_, column) => rows.some((row) => row[column] !== ""));
    return `| ${visibleCells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  };
  const rule = line(headings.map(() => "---")).replaceAll(" ", "");
  return rows.length === 0 ? "" : [line(headings), rule, ...rows.map(line)].join("\n");
}
