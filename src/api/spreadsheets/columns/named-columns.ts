/** Columns that the user names, as in `--column price="Regular price"`, when a file's headings are not enough. */
import { findColumnByName, foldHeading } from "./heading-meaning.ts";
import { type ItemColumn, itemColumns } from "./item-columns.ts";

/** For each column its heading, or its place from 1. Empty: the file has no such column, whatever its headings say. */
export type NamedColumns = ReadonlyMap<ItemColumn, string>;

/** The column's name as one word of a command line: `max-per-order`. */
export const columnKey = (column: ItemColumn): string => itemColumns[column][0].replaceAll(" ", "-");

/** What to type to name a column, for messages. Without `heading`, a placeholder stands for it. */
export function columnFlag(column: ItemColumn, heading = "HEADING"): string {
  return `--column ${columnKey(column)}=${JSON.stringify(heading)}`;
}

/** Reads texts such as `price=Regular price`. Otherwise says what is wrong, beginning with the word `column`. */
export function readNamedColumns(texts: readonly string[]): NamedColumns | string {
  const named = new Map<ItemColumn, string>();
  for (const text of texts) {
    const [, name = "", heading = ""] = /^([^=]*)=(.*)$/s.exec(text) ?? [];
    const column = findColumnByName(name);
    if (column === undefined) {
      const known = (Object.keys(itemColumns) as ItemColumn[]).map(columnKey).join(", ");
      return `column must be NAME=HEADING, such as price="Regular price", where NAME is one of ${known}; got ${JSON.stringify(text.slice(0, 60))}`;
    }
    if (named.has(column)) return `column names the ${itemColumns[column][0]} twice; name it once`;
    named.set(column, heading.trim());
  }
  return named;
}

/** The indexes of the headings that match exactly or, if none does, that differ only in case and punctuation. */
export function headingIndexesOf(heading: string, headings: readonly string[]): readonly number[] {
  const where = (form: (text: string) => string): readonly number[] => {
    const wanted = form(heading);
    return wanted === "" ? [] : headings.flatMap((one, i) => (form(one) === wanted ? [i] : []));
  };
  const exact = where((text) => text);
  return exact.length > 0 ? exact : where(foldHeading);
}
