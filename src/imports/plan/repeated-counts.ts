/**
 * Decides how many units several rows mean that count one item at one location. Rows of 3, 4 and 7 may be three bins
 * (14 units), two bins and their subtotal (7), or recounts of one bin (7). They are added up if they can only be
 * different bins. Otherwise the user is asked: first for all items, and then for each that the answer does not fit.
 */

import { totalHintPattern } from "../cells/total-words.ts";
import { finding, type Phrase } from "../findings/finding.ts";
import type { Count } from "./counted-stock.ts";
import type { PlanContext } from "./plan-context.ts";

type Counts = readonly Count[];

/** The search for a subtotal tries at most this many sums. If there are more, the user is asked. */
const sumsMax = 4_096;
const listedCountsMax = 8;

/** Whether a row names a bin, and not a total. */
export const hasBin = ({ bin = "" }: { readonly bin?: string }): boolean =>
  bin !== "" && !totalHintPattern.test(bin);

export const sumOf = (counts: Counts): number => counts.reduce((sum, { quantity }) => sum + quantity, 0);

/** Whether a count with units is the sum of one or more others. */
function mayHaveSubtotal(counts: Counts): boolean {
  const quantities = counts.map(({ quantity }) => quantity).filter((quantity) => quantity !== 0);
  const sums = new Set([0]);
  for (const quantity of quantities.sort((a, b) => a - b)) {
    if (sums.has(quantity) || sums.size > sumsMax) return true;
    for (const sum of [...sums]) sums.add(sum + quantity);
  }
  return false;
}

function hasOneMeaning(counts: Counts): boolean {
  if (counts.length === 1 || sumOf(counts) === 0) return true;
  const bins = new Set(counts.filter(hasBin).map(({ bin }) => bin));
  return bins.size === counts.length && !mayHaveSubtotal(counts);
}

const ruleLabels = {
  add: "Add all rows",
  last: "A later row recounts the same bin",
  parts: "One row is the total of the others",
};

/** Returns undefined if the rule does not fit. An answer for all items must leave no further doubt. */
function unitsByRule(rule: string | undefined, counts: Counts, isForAll: boolean): number | undefined {
  if (rule === "add") return sumOf(counts);
  const latest = [...new Map(counts.map((count) => [count.bin, count])).values()];
  if (rule === "last" && latest.length < counts.length && (!isForAll || hasOneMeaning(latest)))
    return sumOf(latest);
  // A real bin may hold as much as all others together.
  const totals = isForAll ? counts.filter((count) => !hasBin(count)) : counts;
  const half = sumOf(counts) / 2;
  return rule === "parts" && totals.some(({ quantity }) => quantity === half) ? half : undefined;
}

/** Returns undefined if the counts wait for the user's answer. `stock` names their item and location. */
export function countedUnits(counts: Counts, stock: () => Phrase, context: PlanContext): number | undefined {
  if (hasOneMeaning(counts)) return sumOf(counts);
  const line = counts[0]?.line ?? 0;
  const word = () => {
    const listed = counts.slice(0, listedCountsMax).map((one) => `${one.quantity} in line ${one.line}`);
    return finding.repeatedCount`${stock()} has ${listed.join(", ")}${counts.length > listed.length ? " and more" : ""}, which may be bins, recounts or subtotals. How do they add up? If no choice fits, leave one row for each bin.`;
  };
  const id = `rows-${line}`;
  if (!context.job.answers.has(id)) {
    const rule = context.questions.ask("rows", line, { ...ruleLabels, each: "Ask about each item" }, word);
    const units = unitsByRule(rule, counts, true);
    if (rule === undefined || units !== undefined) return units;
  }
  const labels = Object.entries(ruleLabels).flatMap(([rule, label]) => {
    const units = unitsByRule(rule, counts, false);
    return units === undefined ? [] : [[rule, { label, units }] as const];
  });
  return unitsByRule(context.questions.ask(id, line, Object.fromEntries(labels), word), counts, false);
}
