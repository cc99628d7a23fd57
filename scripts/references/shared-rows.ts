/** Tables that describe each field, parameter or flag once. Later tables name it, and link to that description. */
import { type MarkdownBlocks, markdownTable } from "./blocks.ts";

/** The cells of a row. The first is a name. */
export type Row = readonly string[];

/**
 * Formats `rows` for the section to which `link` leads. `subject` names what has the rows, such as "The body".
 * With `isComplete`, no row is left to another table.
 */
export type TableWriter = (
  link: string,
  subject: string,
  rows: readonly Row[],
  isComplete?: boolean,
) => MarkdownBlocks;

/** The row without its field's `?`. */
const keyOf = (row: Row): string => row.join("|").replace("?`", "`");

const withoutParents = ([name = "", ...cells]: Row): Row => [
  name.replace(/^`[\w.[\]]+\./, "`").replace("?", ""),
  ...cells,
];

/** The object that contains a nested field, such as `total` for `total.units`. */
const parentOf = (name: string): string | undefined => name.match(/^`[\w.[\]]+(?=\.)/)?.[0].concat("`");

/** Completes a sentence such as "The body has the field" with `names`, and says where they are described. */
function describeShared(start: string, names: readonly string[], source: string): string {
  const list = new Intl.ListFormat("en-GB").format(names);
  return names.length === 1
    ? `${start} ${list}, which is described ${source}.`
    : `${start}s ${list}, which are described ${source}.`;
}

/** A field that means the same as `original`, which is an earlier row of its own table. */
interface Repeat {
  readonly name: string;
  readonly original: string;
}

/** Writes one sentence for all the fields that one nested object shares with another. */
function describeRepeats(subject: string, repeats: readonly Repeat[]): readonly string[] {
  return [...Map.groupBy(repeats, ({ name }) => parentOf(name))].flatMap(([owner, fields]) =>
    [...Map.groupBy(fields, ({ original }) => parentOf(original))].map(([source, group]) =>
      describeShared(
        `${owner ?? subject} has the field`,
        group.map(({ name }) => name.replace(/^`.+\./, "`")),
        source === undefined ? "in the table above" : `above for ${source}`,
      ),
    ),
  );
}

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
 * A field that differs only in its limits shares the description too, and is followed by its own type.
 */
export function createTableWriter(headings: Row): TableWriter {
  const linksByRow = new Map<string, string>();
  const linksByMeaning = new Map<string, string>();
  const typeColumn = headings.indexOf("type");
  // A type that lists values stays in the key, because they would read as further fields.
  const meaningKeyOf = (row: Row): string =>
    keyOf(row.filter((cell, column) => column !== typeColumn || cell.includes("`")));
  return (link, subject, rows, isComplete = false) => {
    const own = new Map<string, Row>();
    const shared: { readonly source: string; readonly name: string }[] = [];
    const repeats: Repeat[] = [];
    for (const row of rows) {
      const [name = ""] = row;
      const key = keyOf(withoutParents(row));
      const earlier = linksByRow.get(key) ?? linksByRow.get(keyOf(row));
      const similar = linksByMeaning.get(meaningKeyOf(withoutParents(row)));
      const original = own.get(key)?.[0];
      if (original !== undefined) repeats.push({ name, original });
      else if (earlier !== undefined && !isComplete) shared.push({ source: `under ${earlier}`, name });
      else if (similar !== undefined && !isComplete)
        shared.push({ source: `under ${similar}`, name: `${name} (${row[typeColumn]})` });
      else {
        own.set(key, row);
        linksByRow.set(keyOf(row), earlier ?? link);
        linksByMeaning.set(meaningKeyOf(row), similar ?? link);
      }
    }
    const references = [...Map.groupBy(shared, ({ source }) => source)].map(([source, group], i) =>
      describeShared(
        `${subject} ${own.size + i > 0 ? "also has" : "has"} the ${headings[0]}`,
        group.map(({ name }) => name),
        source,
      ),
    );
    return [
      markdownTable(headings, [...own.values()]),
      [...references, ...describeRepeats(subject, repeats)].join("\n"),
    ];
  };
}
