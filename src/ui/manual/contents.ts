/**
 * Parses the manual's table of contents from its indexes. docs/README.md lists a folder for each kind of reader, and
 * each folder's README.md lists its pages.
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

/** The pages that the index at `path` lists: one for each table row that begins with a link. */
function listedPages(path: string, markdown: string): readonly ContentsEntry[] {
  return (lexer(markdown) as MarkedToken[])
    .flatMap((token) => (token.type === "table" ? token.rows : []))
    .flatMap(([cell, about]) => {
      const link = cell?.tokens[0] as MarkedToken | undefined;
      if (link?.type !== "link") return [];
      return { path: resolveLinkPath(path, link.href), title: link.text, topics: about?.text };
    });
}

/** Returns a section for each folder. Its first entry is the folder's index. `read` returns the text at a path. */
export function parseContents(read: (path: string) => string): readonly Section[] {
  return listedPages(contentsPath, read(contentsPath)).map(({ path, title }) => ({
    title,
    entries: [{ path, title: `${title}: overview` }, ...listedPages(path, read(path))],
  }));
}
