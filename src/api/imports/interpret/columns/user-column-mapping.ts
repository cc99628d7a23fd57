/**
 * The user's own mapping of headings to item fields, as in `--column price="Regular price"`, for files whose headings
 * are not recognised.
 */
import { findColumnByName, normalizeHeading } from "./heading-meaning.ts";
import { type ItemColumn, itemColumns } from "./item-columns.ts";

/**
 * Maps an item field to the heading, or the 1-based column number, that the user chose for it. An empty string means
 * that the field is not imported, whatever the headings say.
 */
export type UserColumnMapping = ReadonlyMap<ItemColumn, string>;

/** Returns the column's name as it is typed on the command line, such as `max-per-order`. */
export const columnOptionName = (column: ItemColumn): string => itemColumns[column][0].replaceAll(" ", "-");

/**
 * Formats the `--column` option that maps a heading to this column, for use in messages. Without `heading`, it shows a
 * placeholder.
 */
export function columnFlag(column: ItemColumn, heading = "HEADING"): string {
  return `--column ${columnOptionName(column)}=${JSON.stringify(heading)}`;
}

/**
 * Parses the values of `--column`, such as `price=Regular price`. On error it returns a message that begins with the
 * word `column`.
 */
export function parseUserColumnMapping(texts: readonly string[]): UserColumnMapping | string {
  const named = new Map<ItemColumn, string>();
  for (const text of texts) {
    const [, name = "", heading = ""] = /^([^=]*)=(.*)$/s.exec(text) ?? [];
    const column = findColumnByName(name);
    if (column === undefined) {
      const known = (Object.keys(itemColumns) as ItemColumn[]).map(columnOptionName).join(", ");
      return `column must be NAME=HEADING, such as price="Regular price", where NAME is one of ${known}; got ${JSON.stringify(text.slice(0, 60))}`;
    }
    if (named.has(column)) return `column names the ${itemColumns[column][0]} twice; name it once`;
    named.set(column, heading.trim());
  }
  return named;
}

/**
 * Returns the indexes of the headings that equal `heading`. If there are none, it tries again, ignoring case and
 * punctuation.
 */
export function findHeadingIndexes(heading: string, headings: readonly string[]): readonly number[] {
  const where = (form: (text: string) => string): readonly number[] => {
    const wanted = form(heading);
    return wanted === "" ? [] : headings.flatMap((one, i) => (form(one) === wanted ? [i] : []));
  };
  const exact = where((text) => text);
  return exact.length > 0 ? exact : where(normalizeHeading);
}
