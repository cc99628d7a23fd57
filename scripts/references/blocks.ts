/** Pieces of Markdown for the pages in docs/reference. */

/** A page's title, then its headings, paragraphs and tables. Empty ones are left out. */
export type Blocks = readonly string[];

export const code = (text: string): string => `\`${text}\``;

export const figure = (value: number): string => value.toLocaleString("en", { maximumFractionDigits: 10 });

/** Descriptions are plain text with `code`. Flags, addresses and variables in them become code too, and pages links. */
export function prose(text: string): string {
  const marked = (plain: string): string =>
    plain
      .replace(/[<*]/g, "\\$&")
      .replace(/(?<![\w-])--[a-z][\w-]*|\b\w+:\/\/(?:\S*[\w/])?|\bBAZAAR_\w+/g, code)
      .replace(/\bdocs\/([\w/-]+\.md)(#[\w-]+)?/g, "[$1](../$1$2)");
  return text
    .split("`")
    .map((part, i) => (i % 2 === 0 ? marked(part) : part))
    .join("`");
}

/** Columns that are empty in all rows are left out, and so is a table without rows. */
export function table(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => {
    const shown = cells.filter((_, column) => rows.some((row) => row[column] !== ""));
    return `| ${shown.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  };
  return rows.length === 0 ? "" : [headings, headings.map(() => "---"), ...rows].map(line).join("\n");
}
