/**
 * Finds item titles that differ from a given one only in spelling, such as `Cermaic mug` and `Ceramic mug`. An import
 * uses this to notice that a new row may be an existing item.
 *
 * It uses the sorted neighbourhood method: titles are sorted by their beginnings and by their endings, and only the
 * nearest ones in each order are compared.
 */
import { setImmediate } from "node:timers/promises";
import { firstIndexWhere } from "../../../lib/binary-search.ts";
import { importLimits } from "../findings/limits.ts";
import { isSameName } from "./item-likeness.ts";

/** In each of the two sorted lists, a title is compared with this many neighbours on each side. */
const neighboursCompared = 4;

/** In a short word, a size (`xxxl`) or a number, one different character usually means another item, not a typo. */
const isShortOrSizeOrNumber = (word: string): boolean => word.length < 4 || /^\d|^x+[sl]$/.test(word);

/** Splits a title into words and numbers, without case, accents and punctuation. */
const splitIntoWords = (title: string): readonly string[] =>
  title
    .normalize("NFKD")
    .replace(/[\u0300-\u036f]/g, "")
    .toLowerCase()
    .match(/\d+|[\p{L}\p{M}\p{So}]+/gu) ?? [];

/**
 * Whether two different words differ only by a typo. A swap of two adjacent characters is always a typo. One replaced,
 * added or missing character is a typo too, unless both words are short words, sizes or numbers.
 */
function isTypo(a: string, b: string): boolean {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  const endsAlike = (skippedInA: number, skippedInB: number): boolean =>
    a.slice(at + skippedInA) === b.slice(at + skippedInB);
  const isSwap = a[at] === b[at + 1] && a[at + 1] === b[at] && endsAlike(2, 2);
  if (isSwap) return true;
  if (isShortOrSizeOrNumber(a) && isShortOrSizeOrNumber(b)) return false;
  return endsAlike(1, 1) || endsAlike(1, 0) || endsAlike(0, 1);
}

/** A title, prepared for comparison. */
interface Spelling {
  readonly title: string;
  readonly words: readonly string[];
  /** The title's numbers. Titles with different numbers are never similar. */
  readonly numbers: string;
  /** The sort key by beginning: the numbers, and then all words joined. For `Mug 12` it is `12 mug12`. */
  readonly forward: string;
  /** The sort key by ending: the numbers, and then the joined words reversed. For `Mug 12` it is `12 21gum`. */
  readonly backward: string;
}

function analyzeSpelling(title: string): Spelling {
  const words = splitIntoWords(title);
  const numbers = words.filter((word) => /^\d/.test(word)).join();
  const text = words.join("");
  const reversed = [...text].reverse().join("");
  return { title, words, numbers, forward: `${numbers} ${text}`, backward: `${numbers} ${reversed}` };
}

function areSimilar(a: Spelling, b: Spelling): boolean {
  // `T-shirt` and `Tshirt` are similar. `Mug` and `MUG` are not, because an import treats them as one name anyway.
  if (a.forward === b.forward) return !isSameName(a.title, b.title);
  if (a.numbers !== b.numbers || a.words.length !== b.words.length) return false;
  return a.words.every((word, i) => word === b.words[i] || isTypo(word, b.words[i] ?? ""));
}

/** Whether one title may be a correction of the other's spelling. */
export const isSimilarSpelling = (a: string, b: string): boolean =>
  areSimilar(analyzeSpelling(a), analyzeSpelling(b));

/**
 * Matches a *model mark*, a part of an upper-cased title that may tell two models of a product apart: a two-letter
 * word, a Roman numeral, `+`, `#`, or a Chinese or Korean character.
 */
const modelMarkPattern = /(?<!\p{L})(?:\p{Lu}{2}|[IVX]{2,})(?!\p{L})|[+#\p{Script=Han}\p{Script=Hangul}]/gu;

const joinedModelMarks = (title: string): string =>
  title.normalize("NFKC").toUpperCase().match(modelMarkPattern)?.join() ?? "";

/**
 * Whether two similar titles have different model marks, as `AB` and `BA`, `VII` and `VIII`, or `A+` and `A` have.
 * The result is false for titles with different numbers of words, such as `Go kart` and `Gokart`.
 */
export const differInModelMark = (a: string, b: string): boolean =>
  splitIntoWords(a).length === splitIntoWords(b).length && joinedModelMarks(a) !== joinedModelMarks(b);

/** Finds a differently spelt version of a title, never the title itself. */
export type FindSimilarName = (title: string) => string | undefined;

/** Indexes distinct titles, and yields to the event loop meanwhile. */
export async function buildSpellingIndex(titles: Iterable<string>): Promise<FindSimilarName> {
  const spellings: Spelling[] = [];
  for (const title of titles) {
    spellings.push(analyzeSpelling(title));
    if (spellings.length % importLimits.rowsPerBatch === 0) await setImmediate();
  }
  const sortedLists = (["forward", "backward"] as const).map(
    (key) => [key, spellings.toSorted((a, b) => (a[key] < b[key] ? -1 : 1))] as const,
  );
  return (title) => {
    const wanted = analyzeSpelling(title);
    return sortedLists
      .flatMap(([key, sorted]) => {
        const at = firstIndexWhere(0, sorted.length, (i) => (sorted[i]?.[key] ?? "") >= wanted[key]);
        return sorted.slice(Math.max(0, at - neighboursCompared), at + neighboursCompared);
      })
      .find((spelling) => areSimilar(wanted, spelling))?.title;
  };
}
