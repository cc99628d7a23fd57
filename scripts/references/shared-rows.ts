/** Tables that describe each field, parameter or flag once. Later tables name it, and link to that description. */
import { type MarkdownBlocks, markdownTable } from "./blocks.ts";

/** The cells of a row. The first is a name. */
export type Row = readonly string[];

/** Formats `rows` for the section to which `link` leads. With `isComplete`, no row is left to another table. */
export type TableWriter = (link: string, rows: readonly Row[], isComplete?: boolean) => MarkdownBlocks;

/** The row without its field's `?`. */
const keyOf = (row: Row): string => row.join("|").replace("?`", "`");

const withoutParents = ([name = "", ...cells]: Row): Row => [
  name.replace(/^`[\w.[\]]+\./, "`").replace("?", ""),
  ...cells,
];

/** For each field name, its most frequent row, if that occurs at least `times` times. */
export function frequentRows(rows: readonly Row[], times: number): readonly Row[] {
  const rarestFirst = [...Map.groupBy(rows.map(withoutParents), keyOf).values()]
    .filter((copies) => copies.length >= times)
    .sort((a, b) => a.length - b.length);
  return [...new Map(rarestFirst.flat().map((row) => [row[0], row])).values()].sort();
}

/**
 * Returns a writer that remembers the rows of its earlier tables. Another table refers to a nested field only by its
 * whole path, or readers would take `locations[].name` for `name`.
 */
export function createTableWriter(headings: Row): TableWriter {
  const linksByRow = new Map<string, string>();
  return (link, rows, isComplete = false) => {
    const own = new Map<string, Row>();
    const shared: { readonly source: string; readonly row: Row }[] = [];
    for (const row of rows) {
      const key = keyOf(withoutParents(row));
      const earlier = linksByRow.get(key) ?? linksByRow.get(keyOf(row));
      if (own.has(key)) shared.push({ source: "above", row });
      else if (earlier !== undefined && !isComplete) shared.push({ source: `in ${earlier}`, row });
      else {
        own.set(key, row);
        linksByRow.set(keyOf(row), earlier ?? link);
      }
    }
    const references = [...Map.groupBy(shared, ({ source }) => source)].map(
      ([source, group]) => `As ${source}: ${group.map(({ row }) => row[0]).join(", ")}.`,
    );
    return [markdownTable(headings, [...own.values()]), references.join("\n")];
  };
}
