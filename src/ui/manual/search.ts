/** Finds sections of the manual. This code runs in the reader's browser; search-page.ts puts it into the page. */
import type MiniSearch from "minisearch";

/** A heading, and the text up to the next heading. All fields are plain text. */
export interface Passage {
  /** The path of its page, `#`, and its anchor. */
  readonly id: string;
  /** The title of its page. */
  readonly page: string;
  /** In a page's first passage, what the manual's contents say about the page. Otherwise empty. */
  readonly topics: string;
  readonly heading: string;
  readonly text: string;
}

export interface Hit extends Pick<Passage, "id" | "page" | "heading"> {
  /** A part of the text. The pieces at odd indexes are the words that matched. */
  readonly excerpt: readonly string[];
}

/**
 * Returns a function that gives the best 30 passages for the first 100 characters of a query. The page contains the
 * source text of `createSearch`, so it must use nothing else from this module.
 */
export function createSearch(
  Index: typeof MiniSearch,
  passages: readonly Passage[],
): (query: string) => Hit[] {
  /** An identifier such as `hold-changed` is one word. */
  const words = (text: string): string[] => text.match(/[\p{L}\p{N}]+(?:[-_][\p{L}\p{N}]+)*/gu) ?? [];
  const parts = (text: string): string[] => words(text.replace(/[-_]/g, " "));
  /** Pages that rank below the guides. */
  const background = /^(CHANGELOG|CONTRIBUTING|ARCHITECTURE|docs\/(reference|design|course|published))/;
  const index = new Index<Passage>({
    fields: ["page", "topics", "heading", "text"],
    storeFields: ["page", "heading", "text"],
    tokenize: (text) => words(text).flatMap((word) => (/[-_]/.test(word) ? [word, ...parts(word)] : word)),
    // A plural and its singular are one term.
    processTerm: (word) => word.toLowerCase().replace(/(?<=\w{3})s$/, ""),
    searchOptions: {
      prefix: (term) => term.length > 1,
      boost: { page: 2, topics: 2, heading: 3 },
    },
  });
  index.addAll(passages);
  return (typed) => {
    const query = typed.slice(0, 100).toLowerCase();
    const exact = index.search(query, { tokenize: words, combineWith: "AND" });
    const found = exact.length > 0 ? exact : index.search(query, { tokenize: parts, combineWith: "OR" });
    for (const hit of found) {
      if (background.test(hit.id)) hit.score *= 0.4;
      // The query's words in sequence count more, and most at a passage's start, which names its subject.
      const at = `${hit.heading} ${hit.text}`.toLowerCase().indexOf(query);
      if (at >= 0) hit.score *= at < 80 ? 3 : 2;
    }
    return found
      .sort((a, b) => b.score - a.score)
      .slice(0, 30)
      .map(({ id, page, heading, text, queryTerms }) => {
        // Terms contain no character that is special in a pattern.
        const matched = new RegExp(`(?<![a-z])((?:${queryTerms.join("|")})[a-z]*)`, "i");
        const at = text.search(matched);
        const start = at < 60 ? 0 : text.indexOf(" ", at - 60) + 1;
        const shown = text.slice(start).replace(/^(.{180}\S*) .*/, "$1 …");
        return { id, page, heading, excerpt: `${start > 0 ? "… " : ""}${shown}`.split(matched) };
      });
  };
}
