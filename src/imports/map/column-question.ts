/** The one question about a table's columns. It shows every column, so that one round of answers settles them all. */

import { cellText } from "../cells/cell-text.ts";
import { type Finding, finding, type Phrase, phrase, quoteCellText } from "../findings/finding.ts";
import { importLimits } from "../findings/limits.ts";
import { dataRecords } from "../read/data-records.ts";
import type { FoundTable } from "../read/found-table.ts";
import { answerRemedy, columnReference } from "./column-answers.ts";
import { headingCharactersMax } from "./heading-key.ts";
import type { Headings } from "./heading-search.ts";
import { type Doubt, doubtReasons, type Mapping, type Vocabulary } from "./mapping.ts";

export interface ShownColumn {
  /** Counts from 1. */
  readonly number: number;
  readonly heading: string;
  /** The first filled cells, shortened. */
  readonly cells: readonly string[];
  /**
   * What the column is read as. It is absent if the column is ignored or doubted. It is one of the `fields`, or else a
   * meaning that only a heading can give, such as `quantity @ north`.
   */
  readonly field?: string;
  readonly doubt?: Doubt<string>["reason"];
  /** The field that a doubted column may have. */
  readonly mayBe?: string;
}

/** How a table's columns are read. These are the facts of the finding `which-columns`. */
export interface ColumnTable {
  readonly columns: readonly ShownColumn[];
  /** The names that the parameter `column` takes in this job, besides `ignore`. */
  readonly fields: readonly string[];
  /** The fields that still need a column. `sku` also stands for `name`, because either finds an item. */
  readonly missing: readonly string[];
}

const shown = { cells: 3, cellCharacters: 40, rowsSearched: 20, doubtsWorded: 10 } as const;

/** `otherMeanings` has, by index, the columns that are read although the mapping gives them no field. */
export async function describeColumns<Field extends string>(
  table: FoundTable,
  { fields, required }: Vocabulary<Field>,
  { byField, rivals }: Mapping<Field>,
  doubts: readonly Doubt<Field>[],
  otherMeanings: ReadonlyMap<number, string> = new Map(),
): Promise<ColumnTable> {
  const rows: (readonly string[])[] = [];
  for await (const { cells } of dataRecords(table)) if (rows.push(cells) === shown.rowsSearched) break;
  const doubtAt = new Map(doubts.map((doubt) => [doubt.index, doubt]));
  // Neither of two rivals is preferred, so the first is doubted too.
  for (const { field, index, first } of rivals)
    if (doubtAt.get(index)?.reason === "rival") doubtAt.set(first, { index: first, field, reason: "rival" });
  const fieldAt = new Map(otherMeanings);
  for (const [field, indexes] of byField) for (const i of indexes) fieldAt.set(i, fields.nameOf(field));
  const columns = table.header.headings.slice(0, importLimits.columnsMax).map((heading, i): ShownColumn => {
    const [doubt, field] = [doubtAt.get(i), fieldAt.get(i)];
    const cells = rows.flatMap((row) => row[i] || []).slice(0, shown.cells);
    return {
      number: i + 1,
      heading: heading.slice(0, headingCharactersMax),
      cells: cells.map((cell) => cellText(cell.slice(0, shown.cellCharacters))),
      ...(doubt ? { doubt: doubt.reason, mayBe: fields.nameOf(doubt.field) } : field && { field }),
    };
  });
  // `quantity @ north` supplies the quantity too.
  const hasColumn = (field: Field): boolean =>
    columns.some((one) => one.field?.split(" ")[0] === fields.nameOf(field));
  const missing = required.flatMap((choices) => (choices.some(hasColumn) ? [] : choices.slice(0, 1)));
  return { columns, fields: fields.all.map(fields.nameOf), missing: missing.map(fields.nameOf) };
}

/** Returns `undefined` if nothing is missing or doubted. */
export function columnQuestion({ header }: FoundTable<Headings>, facts: ColumnTable): Finding | undefined {
  const doubted = facts.columns.filter(({ doubt }) => doubt);
  if (doubted.length + facts.missing.length === 0) return undefined;
  const referenceOf = ({ number }: ShownColumn) => columnReference(number - 1, header.headings);
  const aboutDoubt = (column: ShownColumn): Phrase => {
    const { number, heading, doubt = "rival", mayBe = "" } = column;
    return phrase` Column ${number}, ${quoteCellText(heading)}, ${doubtReasons[doubt]}. If it is the ${mayBe}, use ${answerRemedy(mayBe, referenceOf(column))}, and otherwise ${answerRemedy("ignore", referenceOf(column))}.`;
  };
  // Naming a field's column, or none, settles all doubts about that field.
  const aboutSeveral = Array.from(Map.groupBy(doubted, ({ mayBe = "" }) => mayBe)).flatMap(
    ([name, columns]) => {
      const [read, second] = facts.columns.filter(({ field }) => field?.split(" ")[0] === name);
      const isOpen = columns.some(({ doubt }) => doubt === "rival") || facts.missing.includes(name);
      if (columns.length < 2 || isOpen || second || (read && read.field !== name)) return [];
      return phrase` If none of these ${columns.length} columns is the ${name}, ${answerRemedy(name, read ? referenceOf(read) : "")} says so at once.`;
    },
  );
  const choose = (name: string): Phrase => answerRemedy(name, undefined, header.isKnown);
  const aboutMissing = facts.missing
    .filter((name) => !doubted.some(({ mayBe, doubt }) => mayBe === name && doubt !== "numbers"))
    .map((name) =>
      name === "sku"
        ? phrase` No column is known to name the items: use ${choose("sku")} or ${choose("name")}.`
        : phrase` No column is known to have the ${name}: use ${choose(name)}.`,
    );
  const sentences = [
    ...aboutMissing,
    ...doubted.slice(0, shown.doubtsWorded).map(aboutDoubt),
    ...aboutSeveral,
  ];
  const words = { ...sentences.reduce((all, one) => phrase`${all}${one}`), facts: { ...facts } };
  const question = finding.whichColumns`Say what the columns are.${words}`;
  return question.at(header.line || undefined).withHeadingsToChoose(header.headings);
}
