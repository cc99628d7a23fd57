/** Finds sections of the manual. This code runs in the reader's browser; search-page.ts puts it into the page. */
import type MiniSearch from "minisearch";

/** A heading, and the text up to the next heading. All fields are plain text. */
export interface Passage {
  /** The passage's link target: the path of its page, `#`, and the heading's anchor. */
  readonly id: string;
  /** The title of the page that contains the passage. */
  readonly page: string;
  /** For a page's first passage, the page's description in the table of contents. Empty for the other passages. */
  readonly topics: string;
  readonly heading: string;
  readonly text: string;
  /** Set for reference and background passages, which rank below the guides. */
  readonly isBackground?: boolean;
}

export interface Hit extends Pick<Passage, "id" | "page" | "heading"> {
  /** An excerpt of the passage, split into pieces. The pieces at odd indexes are the words that matched the query. */
  readonly excerpt: readonly string[];
}

/**
 * Returns a search function, which finds the best 30 passages for the first 100 characters of a query. The source text
 * of `createSearch` is copied into the search page, so it must not refer to anything else in this module.
 */
export function createSearch(
  Index: typeof MiniSearch,
  passages: readonly Passage[],
): (query: string) => Hit[] {
  /** Splits text into words. An identifier such as `hold-changed` counts as one word. */
  const words = (text: string): string[] => text.match(/[\p{L}\p{N}]+(?:[-_][\p{L}\p{N}]+)*/gu) ?? [];
  const parts = (text: string): string[] => words(text.replace(/[-_]/g, " "));
  /** Matches the filler words of a question. In a heading, they would outweigh the words that name the subject. */
  const stopWord = /^(a|after|an|and|are|can|do|does|for|how|i|in|is|it|long|my|of|the|to|what|when|why)$/i;
  const index = new Index<Passage>({
    fields: ["page", "topics", "heading", "text"],
    storeFields: ["page", "heading", "text", "isBackground"],
    tokenize: (text) => words(text).flatMap((word) => (/[-_]/.test(word) ? [word, ...parts(word)] : word)),
    // Strip a final "s", so that a plural matches its singular. "https" is not a plural.
    processTerm: (word) => word.toLowerCase().replace(/(?<=\w{3})(?<!http)s$/, ""),
    searchOptions: {
      prefix: (term) => term.length > 1,
      boost: { page: 2, topics: 2, heading: 3 },
    },
  });
  index.addAll(passages);
  return (typed) => {
    const query = typed.slice(0, 100).toLowerCase();
    const subject =
      words(query)
        .filter((word) => !stopWord.test(word))
        .join(" ") || query;
    const exact = index.search(subject, { tokenize: words, combineWith: "AND" });
    const found = exact.length > 0 ? exact : index.search(subject, { tokenize: parts, combineWith: "OR" });
    for (const hit of found) {
      if (hit.isBackground) hit.score *= 0.4;
      // Boost passages that contain the query as an exact phrase, and more so if it is near the start, where a passage
      // names its subject.
      const at = `${hit.heading} ${hit.text}`.toLowerCase().indexOf(query);
      if (at >= 0) hit.score *= at < 80 ? 3 : 2;
    }
    return found
      .sort((a, b) => b.score - a.score)
      .slice(0, 30)
      .map(({ id, page, heading, text, queryTerms }) => {
        // The query terms need no escaping, because they contain no character that is special in a regular expression.
        const matched = new RegExp(`(?<![a-z])((?:${queryTerms.join("|")})[a-z]*)`, "i");
        const at = text.search(matched);
        const start = at < 60 ? 0 : text.indexOf(" ", at - 60) + 1;
        const shown = text.slice(start).replace(/^(.{180}\S*) .*/, "$1 …");
        return { id, page, heading, excerpt: `${start > 0 ? "… " : ""}${shown}`.split(matched) };
      });
  };
}
