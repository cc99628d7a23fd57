/**
 * What the user says about a table's columns, with the parameter `column`:
 *
 *     price=Regular price     the column with this heading has the price
 *     price=4                 the fourth column has the price
 *     price=                  no column has the price
 *     ignore=Weight           this column is not read
 */

import { Finding, finding, type Phrase, quoteCellText } from "../findings/finding.ts";
import { byInterface, quoteArgument, remedy, unworded } from "../findings/remedies.ts";
import { headingCharactersMax, normalizeHeading } from "./heading-key.ts";

/** The *fields* of one kind of table: what its columns can hold, such as the price. */
export interface FieldList<Field extends string> {
  readonly all: readonly Field[];
  /** The fields that may have several columns. */
  readonly repeatable: readonly Field[];
  /** The field's name in the parameter `column`, such as `max-per-order`. */
  nameOf(field: Field): string;
  find(name: string): Field | undefined;
}

/** The headings or numbers that the user has given for each field. An empty list says that no column has the field. */
export type ColumnAnswers<Field extends string> = ReadonlyMap<Field | "ignore", readonly string[]>;

/** Parses the values of `column`. An error is a message that begins with that word, so that `--` can precede it. */
export function parseColumnAnswers<Field extends string>(
  texts: readonly string[],
  fields: FieldList<Field>,
): ColumnAnswers<Field> | string {
  const answers = new Map<Field | "ignore", string[]>();
  for (const text of texts) {
    const [, name = "", column = ""] = /^([^=]*)=(.*)$/s.exec(text) ?? [];
    const field = name === "ignore" ? name : fields.find(name);
    if (field === undefined)
      return `column must be NAME=HEADING, where NAME is one of ${fields.all.map(fields.nameOf).join(", ")}, ignore; got ${quoteCellText(text)}`;
    if (field !== "ignore" && answers.has(field) && !fields.repeatable.includes(field))
      return `column names the ${fields.nameOf(field)} twice; name it once`;
    answers.set(field, [...(answers.get(field) ?? []), column.trim()].filter(Boolean));
  }
  return answers;
}

/** The indexes of the headings that equal `heading`, or else of those that differ only in case and punctuation. */
export function findHeadingIndexes(heading: string, headings: readonly string[]): readonly number[] {
  const findEqual = (normalize: (text: string) => string): readonly number[] => {
    const wanted = normalize(heading);
    return wanted === "" ? [] : headings.flatMap((one, i) => (normalize(one) === wanted ? [i] : []));
  };
  const exact = findEqual((text) => text);
  return exact.length > 0 ? exact : findEqual(normalizeHeading);
}

/** The user's answers as column indexes. */
export interface NamedColumns<Field extends string> {
  readonly byField: ReadonlyMap<Field, readonly number[]>;
  readonly ignored: ReadonlySet<number>;
}

/** Finds the columns that the answers name. Returns a refusal if an answer names none, or several. */
export function findNamedColumns<Field extends string>(
  answers: ColumnAnswers<Field>,
  headings: readonly string[],
  fields: FieldList<Field>,
): NamedColumns<Field> | Finding {
  const [byField, ignored] = [new Map<Field, readonly number[]>(), new Set<number>()];
  for (const [field, columns] of answers) {
    const indexes = field === "ignore" ? ignored : new Set<number>();
    for (const column of columns) {
      const found = findColumn(field === "ignore" ? field : fields.nameOf(field), column, headings);
      if (found instanceof Finding) return found.withHeadingsToChoose(headings);
      indexes.add(found);
    }
    if (field !== "ignore") byField.set(field, [...indexes]);
  }
  // The answers of several rounds add up, so a column that was ignored may be named later.
  for (const i of [...byField.values()].flat()) ignored.delete(i);
  return { byField, ignored };
}

/** A number always counts the columns, even if a heading has the same digits. */
function findColumn(name: string, column: string, headings: readonly string[]): number | Finding {
  if (/^[1-9]\d*$/.test(column) && Number(column) <= headings.length) return Number(column) - 1;
  const [first, second] = findHeadingIndexes(column, headings);
  const flag = answerRemedy(name, column.slice(0, headingCharactersMax)).message;
  const answer = byInterface(flag, quoteCellText(column));
  if (first === undefined)
    return finding.missingColumn`${answer} names no column of the file. Choose one of ${{ headings }}, or a number from 1 to ${headings.length}.${unworded(answerRemedy(name))}`;
  if (second === undefined) return first;
  return finding.missingColumn`${answer} names several columns. Choose with ${answerRemedy(name, first + 1)} or ${answerRemedy(name, second + 1)}.`;
}

/**
 * Proposes an answer for the field with this `name`, or for "ignore". `column` is a heading or a number, or "" to read
 * no column. Without `column`, the user chooses one: by its number, unless the table `hasHeadings`.
 */
export function answerRemedy(name: string, column?: string | number, hasHeadings = true): Phrase {
  const placeholder = hasHeadings ? '"HEADING"' : "NUMBER";
  const flag = `--column ${name}=${typeof column === "string" ? quoteArgument(column) : (column ?? placeholder)}`;
  const control = { parameter: "column", value: `${name}=${column ?? ""}`, label: labelOf(name, column) };
  return remedy(flag, column === undefined ? { ...control, input: "heading" } : control);
}

function labelOf(name: string, column: string | number | undefined): string {
  const field = name.replaceAll("-", " ");
  if (column === undefined) return `Choose the ${field} column`;
  if (column === "") return `Read no ${field}`;
  const shown = typeof column === "number" ? `column ${column}` : column;
  return name === "ignore" ? `Ignore ${shown}` : `Read ${shown} as the ${field}`;
}

/** How an answer names the column at this index: by its heading if that is unique and easy to type, or by its number. */
export function columnReference(index: number, headings: readonly string[]): string | number {
  const heading = headings[index] ?? "";
  const isUsable =
    /^(?=.*\p{L})\P{C}{1,100}$/u.test(heading) && findHeadingIndexes(heading, headings).length === 1;
  return isUsable ? heading : index + 1;
}
