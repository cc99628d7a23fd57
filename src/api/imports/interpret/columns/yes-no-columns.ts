/**
 * Detects the yes/no columns of an imported file by their cell values, so that the import can warn if it ignores one.
 * Such a column's heading, in whatever language, may mean "not for sale".
 */
import { cellText } from "../../cells/cell-text.ts";
import { saysNoPattern, saysYesPattern } from "../../cells/yes-no.ts";
import { readOnlyStockHeadings } from "./quantity-meaning.ts";

/**
 * Matches further ways to write yes and no. They only help to identify a yes/no column. The import never decides which
 * of the two they mean, because some mean yes in one language and no in another. Likewise, -1 marks a draft in
 * WooCommerce, but means true in Microsoft Access.
 */
const foreignYesNoPattern =
  /^(?:-1(?:[.,]0+)?|f|on|off|nee|waar|onwaar|nej|nei|sant|falskt|kyllä|ei|sì|sim|não|nao|verdadeiro|tak|nie|prawda|fałsz|ano|áno|ne|igen|nem|da|nu|evet|hayır|ya|tidak|có|không|да|нет|не|так|ні|истина|ложь|ναι|όχι|כן|לא|نعم|لا|是|否|はい|いいえ|예|아니요|[✓✔✗✘×○])$/iu;

/**
 * O, S and T abbreviate "yes" in some languages, but they may also be sizes. So a cell with such a letter is ignored:
 * it counts neither for nor against a yes/no column.
 */
const ambiguousYesLetters = /^[ost]$/i;

/** Matches the headings of shop platforms' yes/no columns that have no bearing on whether an item is for sale. */
const harmlessShopHeadings =
  /featured|review|at?tribut|tax|gift|image|position|sort|weight|grams|backorder|config|decimal|increments|google|ship|on sale|condition|alert|modifier|markdown/i;

export class YesNoColumnDetector {
  readonly #headings: readonly string[];
  readonly #isWrittenByProgram: boolean;
  /**
   * The columns that have contained only yes and no so far, by index. Each keeps up to two distinct values, which is
   * enough for `#isYesNoColumn` to tell whether all its cells are the same.
   */
  readonly #candidates = new Map<number, Set<string>>();

  /**
   * `restrictions` are the columns that are known to restrict an item's sale. They are skipped here, because they have
   * their own warnings. `isWrittenByProgram` is true for the file of a shop platform or of a program for shipping
   * labels. Such programs write many harmless yes/no columns.
   */
  constructor(
    headings: readonly string[],
    restrictions: readonly { readonly columnIndex: number }[],
    { isWrittenByProgram }: { readonly isWrittenByProgram: boolean },
  ) {
    this.#headings = headings;
    this.#isWrittenByProgram = isWrittenByProgram;
    for (const [columnIndex, heading] of headings.entries()) {
      // `readOnlyStockHeadings` are the stock columns of Bazaar's own export. Their 0 and 1 are numbers of units.
      const isHarmless = isWrittenByProgram
        ? harmlessShopHeadings.test(heading)
        : readOnlyStockHeadings.some((one) => one === heading);
      if (!isHarmless) this.#candidates.set(columnIndex, new Set());
    }
    for (const { columnIndex } of restrictions) this.#candidates.delete(columnIndex);
  }

  /** Inspects one row, and rules out each column in which it has a value other than yes or no. */
  prescan(record: readonly string[]): void {
    for (const [columnIndex, rawCell] of record.entries()) {
      const values = this.#candidates.get(columnIndex);
      if (values === undefined) continue;
      const cell = cellText(rawCell).replace(/^'/, "");
      if (cell === "" || ambiguousYesLetters.test(cell)) continue;
      if (!(saysYesPattern.test(cell) || saysNoPattern.test(cell) || foreignYesNoPattern.test(cell)))
        this.#candidates.delete(columnIndex);
      else if (values.size < 2) values.add(cell);
    }
  }

  #isYesNoColumn(columnIndex: number): boolean {
    const [first, second] = this.#candidates.get(columnIndex) ?? [];
    if (first === undefined) return false;
    // Shop platforms fill unused numeric columns with 0 or 1, so a column with only one such value is not a yes/no
    // column.
    const hasOnlyOneNumber = second === undefined && /^\d/.test(first);
    return !(this.#isWrittenByProgram && hasOnlyOneNumber);
  }

  /** Returns the headings of the yes/no columns that are ignored. */
  unread(isIgnored: (columnIndex: number) => boolean): readonly string[] {
    return this.#headings.filter((_, i) => this.#isYesNoColumn(i) && isIgnored(i));
  }
}
