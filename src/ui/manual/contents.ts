/**
 * Parses the manual's table of contents from docs/README.md, which has a heading for each kind of reader, and a table
 * of pages under each heading.
 */
import { posix } from "node:path";
import { lexer, type MarkedToken } from "marked";

/**
 * The path of the table of contents. Manual paths are relative to the program's folder, so that the same links also
 * work in the repository.
 */
export const contentsPath = "docs/README.md";

export interface ContentsEntry {
  readonly path: string;
  readonly title: string;
  /** The page's description in the table of contents. */
  readonly topics?: string | undefined;
}

export interface Section {
  readonly title: string;
  readonly entries: readonly ContentsEntry[];
}

/** Resolves the relative link `target` in the page at path `from`. */
export const resolveLinkPath = (from: string, target: string): string =>
  posix.join(posix.dirname(from), target);

/**
 * Parses the table of contents. Each second-level heading starts a section, and each table row that begins with a link
 * lists a page.
 */
export function parseContents(markdown: string): readonly Section[] {
  const sections: { readonly title: string; readonly entries: ContentsEntry[] }[] = [];
  for (const token of lexer(markdown) as MarkedToken[]) {
    if (token.type === "heading" && token.depth === 2) sections.push({ title: token.text, entries: [] });
    if (token.type !== "table") continue;
    for (const [cell, about] of token.rows) {
      const link = cell?.tokens[0] as MarkedToken | undefined;
      if (link?.type === "link")
        sections.at(-1)?.entries.push({
          path: resolveLinkPath(contentsPath, link.href),
          title: link.text,
          topics: about?.text,
        });
    }
  }
  return sections;
}
