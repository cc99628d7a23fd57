/**
 * Decides how many units an imported stock count means if several rows count one item at one location. For example,
 * rows of 3, 4 and 7 may be three bins (14 units), two bins and their subtotal (7), or recounts of one bin (7). The
 * rows are added up if they can only be different bins. Otherwise the user is asked.
 *
 * A *bin* is a shelf within a location. A *group* is all rows that count one item at one location. The user can answer:
 * - `rows=RULE` applies one of the `rules` below to all ambiguous groups. One that it does not fit gets its own
 *   question.
 * - `rows=each` names no rule, so every ambiguous group gets its own question.
 * - `rows-12=RULE` applies a rule to the group that starts at line 12.
 * - `rows-12=12+14` adds up only the lines 12 and 14 of that group.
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

/** The rows of one item at one location, in the file's order. */
export interface CountedGroup {
  /** The group as a message names it, such as `"Mug" at "north"`. */
  readonly itemAtLocation: string;
  readonly rows: Rows;
}

/** The search for a subtotal tries at most this many sums. If there are more, the user is asked. */
const sumsMax = 4_096;
/** A question's sentence shows at most this many groups, and this many rows of each. */
const perSentenceMax = 8;

/** Whether a row names a bin, and not a total. */
export const hasBin = ({ bin = "" }: { readonly bin?: string }): boolean =>
  bin !== "" && !totalHintPattern.test(bin);
const sumOf = (rows: Rows): number => rows.reduce((sum, { quantity }) => sum + quantity, 0);
const lastOfEachBin = (rows: Rows): Rows => [...new Map(rows.map((row) => [row.bin, row])).values()];
/** The id of the question about all groups at once. */
const sharedQuestionId = "rows";
const questionId = (rows: Rows): string => `rows-${rows[0]?.line}`;

/** Whether a row with units may be the sum of one or more other rows. */
function mayHaveSubtotal(rows: Rows): boolean {
  const quantities = rows.map(({ quantity }) => quantity).filter((quantity) => quantity !== 0);
  quantities.sort((a, b) => a - b);
  // `sums` has the sum of every subset of the quantities that the loop has already passed.
  const sums = new Set([0]);
  for (const quantity of quantities) {
    if (sums.has(quantity) || sums.size > sumsMax) return true;
    for (const sum of [...sums]) sums.add(sum + quantity);
  }
  return false;
}

/** Whether the rows can be added up without asking. */
function hasOneMeaning(rows: Rows): boolean {
  if (rows.length === 1 || sumOf(rows) === 0) return true;
  const areAllDifferentBins = rows.every(hasBin) && new Set(rows.map(({ bin }) => bin)).size === rows.length;
  return areAllDifferentBins && !mayHaveSubtotal(rows);
}

/** Drops the totals: each row that equals the sum of all kept rows, or of those since the last subtotal. */
function withoutTotals(rows: Rows): Rows {
  let [sinceSubtotal, all] = [0, 0];
  return rows.filter(({ quantity }) => {
    const isTotal = quantity > 0 && (quantity === sinceSubtotal || quantity === all);
    sinceSubtotal = isTotal ? 0 : sinceSubtotal + quantity;
    if (!isTotal) all += quantity;
    return !isTotal;
  });
}

/** The ways to add up a group's rows. `unitsOf` returns undefined if the rule does not fit the group. */
const rules: readonly {
  name: string;
  label: string;
  unitsOf(rows: Rows, isForAllGroups: boolean): number | undefined;
}[] = [
  { name: "add", label: "Add all rows", unitsOf: sumOf },
  {
    name: "last",
    label: "A later row recounts the same bin",
    unitsOf(rows, isForAllGroups) {
      const latestRows = lastOfEachBin(rows);
      // The remaining rows may still include a subtotal. An answer for all groups is then not enough: the user must
      // choose this rule for this very group.
      if (isForAllGroups && !hasOneMeaning(latestRows)) return undefined;
      return latestRows.length < rows.length ? sumOf(latestRows) : undefined;
    },
  },
  {
    // Counts only the parts, without their total: rows of 3, 4 and 7 mean 7.
    name: "parts",
    label: "One row is the total of the others",
    unitsOf(rows, isForAllGroups) {
      const half = sumOf(rows) / 2;
      // A total of all other rows is half of the sum of all rows. But a real bin may hold exactly that much too. So a
      // row that names a bin is taken for the total only if the user has answered for this very group.
      const possibleTotals = isForAllGroups ? rows.filter((row) => !hasBin(row)) : rows;
      return possibleTotals.some(({ quantity }) => quantity === half) ? half : undefined;
    },
  },
];

/** Returns the units that a group's rows mean, or undefined if the user must be asked. */
export function countedUnits(rows: Rows, answers: Answers): number | undefined {
  if (hasOneMeaning(rows)) return sumOf(rows);
  const groupAnswer = answers.get(questionId(rows));
  const lines = groupAnswer?.split("+").map(Number);
  const chosen = rows.filter(({ line }) => lines?.includes(line));
  const answerListsLines = chosen.length === lines?.length;
  if (answerListsLines) return sumOf(chosen);
  const isForAllGroups = groupAnswer === undefined;
  const ruleName = groupAnswer ?? answers.get(sharedQuestionId);
  return rules.find(({ name }) => name === ruleName)?.unitsOf(rows, isForAllGroups);
}

function joinFirstFew<T>(all: readonly T[], separator: string, show: (one: T) => string): string {
  const more = all.length > perSentenceMax ? [`and ${all.length - perSentenceMax} more`] : [];
  return [...all.slice(0, perSentenceMax).map(show), ...more].join(separator);
}

const describeGroup = ({ itemAtLocation, rows }: CountedGroup): string =>
  `${itemAtLocation} has ${joinFirstFew(rows, ", ", ({ line, quantity }) => `${quantity} in line ${line}`)}`;

/** Offers each rule that fits at least one group. The choice shows its units only if the rule fits all groups. */
function ruleChoices(id: string, groups: readonly CountedGroup[]): readonly Choice[] {
  const isForAllGroups = id === sharedQuestionId;
  return rules.flatMap(({ name, label, unitsOf }) => {
    const unitsPerGroup = groups.flatMap(({ rows }) => unitsOf(rows, isForAllGroups) ?? []);
    if (unitsPerGroup.length === 0) return [];
    const choice = { answer: `${id}=${name}`, label };
    return unitsPerGroup.length < groups.length
      ? choice
      : { ...choice, units: unitsPerGroup.reduce((a, b) => a + b) };
  });
}

/** Asks about one group. The choices are the rules that fit, the likely sets of rows, and each single row. */
function groupQuestion(group: CountedGroup): Finding {
  const { rows } = group;
  const id = questionId(rows);
  const binRows = rows.filter(hasBin);
  const nonTotalRows = withoutTotals(rows);
  const likelySubsets = [binRows, lastOfEachBin(binRows), nonTotalRows, lastOfEachBin(nonTotalRows)];
  // The rule `add` already offers all rows, and `singleRows` each row by itself.
  const offeredSubsets = likelySubsets.filter(
    ({ length }) => length > 1 && length < rows.length && length < importLimits.listLengthMax,
  );
  const singleRows = rows.slice(0, importLimits.listLengthMax).map((row) => [row]);
  const choices = new Map<string, Choice>();
  for (const subset of [...offeredSubsets, ...singleRows]) {
    const lines = subset.map(({ line }) => line).sort((a, b) => a - b);
    const label = `Only ${lines.length === 1 ? "line" : "lines"} ${lines.join(", ")}`;
    choices.set(label, { answer: `${id}=${lines.join("+")}`, label, units: sumOf(subset) });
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
  // Once the question about all groups has an answer, each group that is still open gets its own question.
  if (answers.has(sharedQuestionId))
    // If the file has a column for each location, several groups have the same lines. They get one question.
    for (const group of new Map(groups.map((one) => [questionId(one.rows), one])).values())
      yield groupQuestion(group);
  else if (groups.length > 0)
    yield finding.repeatedCount`Several rows count the same item, and may be bins, recounts or subtotals: ${joinFirstFew(groups, "; ", describeGroup)}. How do they add up?`.with(
      {
        choices: [
          ...ruleChoices(sharedQuestionId, groups),
          { answer: "rows=each", label: "Choose the rows of each item" },
        ],
      },
    );
}
