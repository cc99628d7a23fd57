/**
 * Gives each column of a table a field, or none. A column has a field only if the user, a shop's format or its heading
 * says so, in that order. Its cells never give it one. They can only raise a *doubt*, which the user settles by naming
 * the column, or by naming another column for the doubt's field.
 */

import { cellText } from "../cells/cell-text.ts";
import { dataRecords } from "../read/data-records.ts";
import type { FoundTable } from "../read/found-table.ts";
import type { FieldList, NamedColumns } from "./column-answers.ts";

/** What a heading says. If several headings name one field, the lowest `rank` wins: `SKU` beats `Barcode`. */
export interface Meaning<Field extends string> {
  readonly field: Field;
  readonly rank: number;
}

/** What one job knows about columns. */
export interface Vocabulary<Field extends string> {
  readonly fields: FieldList<Field>;
  /** The job needs a column for one field of each list. */
  readonly required: readonly (readonly Field[])[];
  meaningOf(heading: string): Meaning<Field> | undefined;
}

/** Why a column is doubted. Each text completes a sentence whose subject is the column. */
export const doubtReasons = {
  rival: "is one of several with the same meaning",
  numbers: "has integers, which may be the units",
  units: "may say that the quantities are not single pieces",
  skus: "has skus of your items",
  locations: "may name locations",
  variants: "may tell variants apart, which a name alone does not",
  products: "may name the products of which the items are variants",
  heading: "has a heading that may mean cents, another currency or several units",
  differs: "differs between two rows of one parcel, and may say that its label is void",
  cells: "has cells that do not fit its heading",
} as const;

type RowTest = (cells: readonly string[]) => boolean;

export interface Doubt<Field extends string> {
  readonly index: number;
  readonly reason: keyof typeof doubtReasons;
  /** The field that the column may have. */
  readonly field: Field;
  /** The doubt holds only if some row passes each test of `when`, and no row passes `unless`. */
  readonly when?: readonly RowTest[];
  readonly unless?: RowTest;
}

export interface Mapping<Field extends string> {
  /** The column indexes of each field that has any. */
  readonly byField: ReadonlyMap<Field, readonly number[]>;
  readonly named: NamedColumns<Field>;
  /** Further columns with as good a claim to a field as the one in `byField`. */
  readonly rivals: readonly { readonly field: Field; readonly index: number; readonly first: number }[];
}

type TableStart = Readonly<{ headings: readonly string[]; firstCells: ReadonlyMap<number, string> }>;

/** `preset` has the columns that a shop's format prescribes. An empty list there turns the field off. */
export function mapColumns<Field extends string>(
  { headings, firstCells }: TableStart,
  { fields, meaningOf }: Vocabulary<Field>,
  named: NamedColumns<Field>,
  preset: ReadonlyMap<Field, readonly number[]> = new Map(),
): Mapping<Field> {
  const byField = new Map(named.byField);
  const taken = new Set([...named.ignored, ...[...byField.values()].flat()]);
  const rivals: Mapping<Field>["rivals"][number][] = [];
  const assign = (field: Field, candidates: readonly number[]): void => {
    const free = candidates.filter((i) => !taken.has(i));
    // An empty column does not contradict a filled one, so a filled one comes first.
    const isFilled = (i: number): number => Number(firstCells.has(i));
    const [first = -1, ...others] = free.toSorted((a, b) => isFilled(b) - isFilled(a));
    if (fields.repeatable.includes(field)) {
      // Naming one column of such a field adds it to those that the headings give.
      const given = byField.get(field);
      if (given?.length !== 0) byField.set(field, [...free, ...(given ?? [])]);
    } else if (byField.has(field)) return;
    else {
      byField.set(field, free.length > 0 ? [first] : []);
      rivals.push(...others.map((index) => ({ field, index, first })));
    }
    for (const i of byField.get(field) ?? []) taken.add(i);
  };
  for (const [field, candidates] of preset) if (fields.all.includes(field)) assign(field, candidates);
  const meanings = headings.map((heading, i) => (taken.has(i) ? undefined : meaningOf(heading)));
  for (const field of fields.all) {
    const candidates = meanings.flatMap((one, i) => (one?.field === field ? { i, rank: one.rank } : []));
    const bestRank = candidates.reduce((best, { rank }) => Math.min(best, rank), Number.POSITIVE_INFINITY);
    const best = candidates.filter(({ rank }) => rank === bestRank).map(({ i }) => i);
    assign(field, best);
  }
  return { byField: new Map([...byField].filter(([, indexes]) => indexes.length > 0)), named, rivals };
}

/** A rival is in doubt only if reading it instead would make a difference. */
export const rivalDoubts = <Field extends string>({ rivals }: Mapping<Field>): Doubt<Field>[] =>
  rivals.map(({ field, index, first }) => {
    const contradicts: RowTest = (cells) =>
      !!cells[index] && cellText(cells[index]) !== cellText(cells[first] ?? "");
    return { index, field, reason: "rival", when: [contradicts] };
  });

/** Whether the user has said what the column is, or which column has the field. */
export const isSettled = <Field extends string>(
  { byField, ignored }: NamedColumns<Field>,
  { index, field }: Pick<Doubt<Field>, "index" | "field">,
): boolean =>
  byField.has(field) || ignored.has(index) || [...byField.values()].some((all) => all.includes(index));

/** Returns the doubts that are not settled, and that the table's rows bear out. */
export async function confirmDoubts<Field extends string>(
  table: FoundTable,
  { named }: Mapping<Field>,
  possible: readonly Doubt<Field>[],
): Promise<Doubt<Field>[]> {
  const unsettled = possible.filter((doubt) => !isSettled(named, doubt));
  /** The open doubts, each with the tests that no row has passed yet. */
  const open = new Map(unsettled.map((doubt) => [doubt, new Set(doubt.when)]));
  for await (const { cells } of dataRecords(table)) {
    let isDecided = true;
    for (const [doubt, tests] of open) {
      for (const test of tests) if (test(cells)) tests.delete(test);
      if (doubt.unless?.(cells)) open.delete(doubt);
      else if (tests.size > 0 || doubt.unless) isDecided = false;
    }
    if (isDecided) break;
  }
  return unsettled.filter((doubt) => open.get(doubt)?.size === 0);
}
