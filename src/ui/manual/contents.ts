/** The manual's contents, which docs/README.md lists: a heading for each kind of reader, and below it a table of pages. */
import { posix } from "node:path";
import { lexer, type MarkedToken } from "marked";

/** Paths in the manual are those in the program's folder, so that the same links work in the repository. */
export const contentsPath = "docs/README.md";

export interface Entry {
  readonly path: string;
  readonly title: string;
  /** What the page is for. */
  readonly topics?: string | undefined;
}

export interface Section {
  readonly title: string;
  readonly entries: readonly Entry[];
}

/** The path that a relative link in the page at `from` leads to. */
export const linkedPath = (from: string, target: string): string => posix.join(posix.dirname(from), target);

/** A page is listed by a link at the start of a table's row. */
export function parseContents(markdown: string): readonly Section[] {
  const sections: { readonly title: string; readonly entries: Entry[] }[] = [];
  for (const token of lexer(markdown) as MarkedToken[]) {
    if (token.type === "heading" && token.depth === 2) sections.push({ title: token.text, entries: [] });
    if (token.type !== "table") continue;
    for (const [cell, about] of token.rows) {
      const link = cell?.tokens[0] as MarkedToken | undefined;
      if (link?.type === "link")
        sections.at(-1)?.entries.push({
          path: linkedPath(contentsPath, link.href),
          title: link.text,
          topics: about?.text,
        });
    }
  }
  return sections;
}
