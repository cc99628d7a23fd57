/**
 * Decides how many units several rows of a count mean, if they are about one item at one location. They may be bins,
 * recounts or subtotals, so they are added up unasked only if they can be nothing but bins.
 */

import { totalHintPattern } from "../cells/total-words.ts";
import { type Choice, type Finding, finding } from "../findings/finding.ts";
import type { Answers } from "../findings/job.ts";
import { importLimits } from "../findings/limits.ts";

export interface CountedRow {
  readonly line: number;
  readonly quantity: number;
  /** Empty if the row names no bin. */
  readonly bin: string;
}

type Rows = readonly CountedRow[];

/** The rows of one item at one location, in the file's order. `about` names both, for a message. */
export interface CountedGroup {
  readonly about: string;
  readonly rows: Rows;
}

/** The search for a subtotal tries at most this many sums. If there are more, the user is asked. */
const sumsMax = 4_096;
/** A question's sentence shows at most this many groups, and this many rows of each. */
const shownMax = 8;

/** Whether a row names a bin, and not a total. */
export const namesBin = ({ bin = "" }: { readonly bin?: string }): boolean =>
  bin !== "" && !totalHintPattern.test(bin);
const sumOf = (rows: Rows): number => rows.reduce((sum, { quantity }) => sum + quantity, 0);
const lastOfEachBin = (rows: Rows): Rows => [...new Map(rows.map((row) => [row.bin, row])).values()];
const questionId = (rows: Rows): string => `rows-${rows[0]?.line}`;

/** Whether a row with units may be the sum of one or more other rows. */
function mayHaveSubtotal(rows: Rows): boolean {
  const quantities = rows.flatMap(({ quantity }) => quantity || []).sort((a, b) => a - b);
  const sums = new Set([0]);
  for (const quantity of quantities) {
    if (sums.has(quantity) || sums.size > sumsMax) return true;
    for (const sum of [...sums]) sums.add(sum + quantity);
  }
  return false;
}

const hasOneMeaning = (rows: Rows): boolean =>
  rows.length === 1 ||
  sumOf(rows) === 0 ||
  (lastOfEachBin(rows.filter(namesBin)).length === rows.length && !mayHaveSubtotal(rows));

/** Drops each row that is the sum of the rows above it: of all, or of those since the last such row. */
function withoutRunningTotals(rows: Rows): Rows {
  let [run, all] = [0, 0];
  return rows.filter(({ quantity }) => {
    const isTotal = quantity > 0 && (quantity === run || quantity === all);
    [run, all] = isTotal ? [0, all] : [run + quantity, all + quantity];
    return !isTotal;
  });
}

/**
 * `units` returns undefined for a group that the answer does not fit. An answer that all groups share (`isShared`) fits
 * only where it leaves no other doubt.
 */
const rules: readonly {
  value: string;
  label: string;
  units(rows: Rows, isShared: boolean): number | undefined;
}[] = [
  { value: "add", label: "Add all rows", units: sumOf },
  {
    value: "last",
    label: "A later row recounts the same bin",
    units(rows, isShared) {
      const last = lastOfEachBin(rows);
      return last.length < rows.length && (!isShared || hasOneMeaning(last)) ? sumOf(last) : undefined;
    },
  },
  {
    value: "parts",
    label: "One row is the total of the others",
    units(rows, isShared) {
      const half = sumOf(rows) / 2;
      // Among many items, some have a real bin that holds as much as their others.
      return rows.some((row) => row.quantity === half && !(isShared && namesBin(row))) ? half : undefined;
    },
  },
];

/** Returns the units that a group's rows mean, or undefined if the user must be asked. */
export function countedUnits(rows: Rows, answers: Answers): number | undefined {
  if (hasOneMeaning(rows)) return sumOf(rows);
  const own = answers.get(questionId(rows));
  const lines = own?.split("+").map(Number);
  const chosen = rows.filter(({ line }) => lines?.includes(line));
  if (chosen.length === lines?.length) return sumOf(chosen);
  return rules.find(({ value }) => value === (own ?? answers.get("rows")))?.units(rows, own === undefined);
}

function listSome<T>(all: readonly T[], separator: string, show: (one: T) => string): string {
  const more = all.length > shownMax ? [`and ${all.length - shownMax} more`] : [];
  return [...all.slice(0, shownMax).map(show), ...more].join(separator);
}

const describeGroup = ({ about, rows }: CountedGroup): string =>
  `${about} has ${listSome(rows, ", ", ({ line, quantity }) => `${quantity} in line ${line}`)}`;

/** Offers the rules that fit any group. A choice has a total only if it fits all. */
function ruleChoices(id: string, groups: readonly CountedGroup[]): readonly Choice[] {
  return rules.flatMap(({ value, label, units }) => {
    const fitting = groups.flatMap(({ rows }) => units(rows, id === "rows") ?? []);
    const total = fitting.length === groups.length && { units: fitting.reduce((a, b) => a + b) };
    return fitting.length === 0 ? [] : { answer: `${id}=${value}`, label, ...total };
  });
}

function groupQuestion(group: CountedGroup): Finding {
  const { rows } = group;
  const id = questionId(rows);
  const likely = [rows.filter(namesBin), withoutRunningTotals(rows)]
    .flatMap((some) => [some, lastOfEachBin(some)])
    .filter(({ length }) => length > 1 && length < Math.min(rows.length, importLimits.listed));
  const choices = new Map<string, Choice>();
  for (const some of [...likely, ...rows.slice(0, importLimits.listed).map((row) => [row])]) {
    const lines = some.map(({ line }) => line).sort((a, b) => a - b);
    const label = `Only ${lines.length === 1 ? "line" : "lines"} ${lines.join(", ")}`;
    choices.set(label, { answer: `${id}=${lines.join("+")}`, label, units: sumOf(some) });
  }
  const question =
    finding.repeatedCount`${describeGroup(group)}. Which rows add up to its stock? If no choice fits, empty the quantities of the subtotals and of the outdated counts.`.at(
      rows[0]?.line,
    );
  return question.with({ choices: [...ruleChoices(id, [group]), ...choices.values()] });
}

/** Asks about the groups that `countedUnits` left open: first about all at once, and then about each that remains. */
export function* repeatedCountQuestions(
  groups: readonly CountedGroup[],
  answers: Answers,
): Iterable<Finding> {
  // With a column for each location, several groups share their lines, and so their question.
  if (answers.has("rows"))
    for (const group of new Map(groups.map((one) => [questionId(one.rows), one])).values())
      yield groupQuestion(group);
  else if (groups.length > 0)
    yield finding.repeatedCount`Several rows count the same item, and may be bins, recounts or subtotals: ${listSome(groups, "; ", describeGroup)}. How do they add up?`.with(
      {
        choices: [
          ...ruleChoices("rows", groups),
          { answer: "rows=each", label: "Choose the rows of each item" },
        ],
      },
    );
}
