/** Finds columns of yes and no by their cells, because a heading in any language may mean "not for sale". */
import { no, yes } from "../cells/yes-no.ts";
import { listHeadings } from "./column-choice.ts";
import { shelfHeadings } from "./quantity-meaning.ts";
import type { Restriction } from "./restrictions.ts";

/** These words mark a column, but no import reads them: some are yes in one language and no in another. */
const otherWords =
  /^(?:f|on|off|nee|waar|onwaar|nej|nei|sant|falskt|kyllä|ei|sì|sim|não|nao|verdadeiro|tak|nie|prawda|fałsz|ano|áno|ne|igen|nem|da|nu|evet|hayır|ya|tidak|có|không|да|нет|не|так|ні|истина|ложь|ναι|όχι|כן|לא|نعم|لا|是|否|はい|いいえ|예|아니요|[✓✔✗✘×○])$/iu;

/** These letters mean yes beside `N` or `F`, but alone they may be sizes. */
const initials = /^[ost]$/i;

export class YesNoColumns {
  readonly #headings: readonly string[];
  /** The places of the columns that have had nothing but yes and no, and whether each has had a value. */
  readonly #candidates = new Map<number, boolean>();

  /** Columns that are known as restrictions have warnings of their own. */
  constructor(headings: readonly string[], restrictions: readonly Restriction[]) {
    this.#headings = headings;
    for (const [place, heading] of headings.entries())
      if (!shelfHeadings.some((one) => one === heading)) this.#candidates.set(place, false);
    for (const { place } of restrictions) this.#candidates.delete(place);
  }

  survey(record: readonly string[]): void {
    for (const [place, cell] of record.entries()) {
      if (cell === "" || !this.#candidates.has(place)) continue;
      if (initials.test(cell)) continue;
      if (yes.test(cell) || no.test(cell) || otherWords.test(cell)) this.#candidates.set(place, true);
      else this.#candidates.delete(place);
    }
  }

  warnings(isIgnored: (place: number) => boolean): readonly string[] {
    const unread = this.#headings.filter((_, place) => this.#candidates.get(place) && isIgnored(place));
    if (unread.length === 0) return [];
    return [
      `These columns say yes or no, and were not read: ${listHeadings(unread)}. If one says which items are for sale, name it "active", and write yes or no in it.`,
    ];
  }
}
