/**
 * Plans a delivery or a count. Several rows may be about one item, so they are collected by item and location, and each
 * item gets one change after the last row. Its reserved units are thus deducted once, and its limit holds for the sum.
 *
 * Rows of 3, 4 and 7 that count one item at one location may be three bins (14 units), two bins and their subtotal (7),
 * or recounts of one bin (7). They are added up if they can only be different bins. Otherwise the user is asked: first
 * for all items, and then for each that the answer does not fit.
 */

import { defaultLocation } from "../../market/items/item-stock.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { totalHintPattern } from "../cells/total-words.ts";
import { Finding, finding } from "../findings/finding.ts";
import { askForLocation } from "../findings/remedies.ts";
import { type ItemFileRow, rowQuantities } from "../interpret/columns/item-row.ts";
import { isSameName } from "../match/row-match.ts";
import { type Count, type Counts, countedDeltas, countsOf, requiresLocation } from "./counted-stock.ts";
import { changeOf, type ItemChange, type PlannedDeltas, stockEdit } from "./item-change.ts";
import type { PlanContext } from "./plan-context.ts";
import { describeStock, noOwnStockProblem, stockProblem } from "./stock-limits.ts";

interface TalliedItem {
  readonly line: number;
  readonly item: ItemRow;
  readonly counts: Count[];
  /** The rows that say "not stocked", or leave a bin's count blank. */
  readonly otherRows: ItemFileRow[];
}

const listedUnitsMax = 10;

const bundleWarning = finding.stockMeaning`Only the bundle's own stock rises, and not that of the items that it uses.`;

/** A cell with 0 is a count, and so is one that says "not stocked". A blank cell is not. */
export const hasCount = (row: ItemFileRow): boolean =>
  rowQuantities(row).length > 0 || row.locationsNotCarryingItem !== undefined;

interface StockTally {
  /** A blank bin needs its item too, because a count must not cover only some of an item's bins. */
  needsItem(row: ItemFileRow): boolean;
  add(row: ItemFileRow, item: ItemRow): void;
  /** Yields each item's change or problem, or undefined if it has none yet. */
  changes(): Iterable<ItemChange | Finding | undefined>;
}

export function createStockTally(context: PlanContext): StockTally {
  const items = new Map<number, TalliedItem>();
  /** The rows' units of measure that differ from those of their items. */
  const otherUnits = new Set<string>();

  return {
    needsItem(row) {
      if (!context.delivery) return hasCount(row) || hasBin(row);
      return rowQuantities(row).some(({ quantity }) => quantity > 0);
    },
    add(row, item) {
      const { line, unitOfMeasure: unit } = row;
      const counts = countsOf(row);
      const tallied = items.getOrInsert(item.id, { line, item, counts: [], otherRows: [] });
      tallied.counts.push(...counts);
      if (counts.length === 0 || row.locationsNotCarryingItem) tallied.otherRows.push(row);
      if (unit === undefined || !hasCount(row) || isSameName(unit, item.terms?.unit)) return;
      if (otherUnits.size < listedUnitsMax) otherUnits.add(unit);
      context.questions.ask("unit", row, { confirm: "Yes, read them as they are" }, () => {
        return finding.unknownUnit`The file has units that may not be single pieces: ${{ units: [...otherUnits] }}. If you sell their contents singly, write the single units in all such rows. Or are the quantities right as they are?`;
      });
    },
    *changes() {
      for (const tallied of items.values()) {
        const { line, item } = tallied;
        items.delete(item.id);
        const deltas = context.delivery ? receivedDeltas(tallied, context) : talliedDeltas(tallied, context);
        if (deltas instanceof Finding) yield deltas.at(deltas.details.line ?? line);
        else yield deltas && changeOf(line, item, stockEdit(item, deltas));
      }
    },
  };
}

const byLocation = (counts: Counts): Map<string, Count[]> => Map.groupBy(counts, ({ location }) => location);

function receivedDeltas({ line, item, counts }: TalliedItem, context: PlanContext): PlannedDeltas {
  const { file, location, questions, delivery } = context;
  if (item.links?.hasNoStock) return noOwnStockProblem(item);
  if (item.links?.uses) file.rowWarnings.add(line, bundleWarning);
  const other = item.places?.find((place) => place.location !== defaultLocation && !place.isAside)?.location;
  const unplaced = counts.find(({ lacksLocation, quantity }) => lacksLocation && quantity > 0);
  if (other && unplaced && location === undefined && file.columns.has("quantity"))
    return questions.ask("location", { line: unplaced.line, name: item.name }, {}, () => {
      return finding.missingLocation`${{ item: item.name }} is stocked at ${{ location: other }}, and the row names no location. Say where its units arrived, ${askForLocation(other)}.`;
    });
  if (delivery) delivery.receivedUnits += sumOf(counts);
  return Array.from(byLocation(counts), ([location, group]) => ({ location, delta: sumOf(group) }));
}

function talliedDeltas({ item, counts, otherRows }: TalliedItem, context: PlanContext): PlannedDeltas {
  if (counts.length === 0 && !otherRows.some(hasCount)) return undefined;
  const groups = byLocation(counts);
  const unplaced = counts.find(({ lacksLocation }) => lacksLocation);
  if (unplaced && groups.size > 1 && requiresLocation(context))
    return finding.missingLocation`The row names no location, unlike other rows of ${{ item: item.name }}. Fill in its location, or empty its quantity if it is their total.`.at(
      unplaced.line,
    );
  const countedBins = new Set(otherRows.length > 0 ? counts.map((one) => `${one.location}\n${one.bin}`) : []);
  for (const row of otherRows) {
    const { binLocation = defaultLocation, bin, line } = row;
    if (!hasCount(row) && groups.has(binLocation) && !countedBins.has(`${binLocation}\n${bin}`))
      return finding.uncountedBin`This bin of ${{ item: item.name }} has no count, so its other bins would replace its units too. Count it, or write 0 if it is empty.`.at(
        line,
      );
  }
  const totals = Array.from(groups.values(), (group) => totalOf(group, item, context));
  if (!totals.every((total) => total !== undefined)) return undefined;
  const unstocked = otherRows.flatMap((row) => row.locationsNotCarryingItem ?? []);
  const deltas = countedDeltas(item, totals, unstocked, context);
  return Array.isArray(deltas) ? (stockProblem(item, deltas, context) ?? deltas) : deltas;
}

/** Returns one count for all those of a location, or undefined if they wait for an answer. */
function totalOf(group: Counts, item: ItemRow, context: PlanContext): Count | undefined {
  const first = group.find(({ lacksLocation }) => lacksLocation) ?? (group[0] as Count);
  const quantity = countedUnits(group, item, context);
  const atExport = group.find((one) => one.atExport)?.atExport;
  return quantity === undefined ? undefined : { ...first, quantity, atExport };
}

/** The search for a subtotal tries at most this many sums. If there are more, the user is asked. */
const sumsMax = 4_096;
const listedCountsMax = 8;

/** Whether a row names a bin, and not a total. */
const hasBin = ({ bin = "" }: { readonly bin?: string }): boolean =>
  bin !== "" && !totalHintPattern.test(bin);

const sumOf = (counts: Counts): number => counts.reduce((sum, { quantity }) => sum + quantity, 0);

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

/** Returns undefined if the counts wait for the user's answer. */
function countedUnits(counts: Counts, item: ItemRow, { job, questions }: PlanContext): number | undefined {
  if (hasOneMeaning(counts)) return sumOf(counts);
  const { line, location } = counts[0] as Count;
  const row = { line, name: item.name };
  const word = () => {
    const listed = counts.slice(0, listedCountsMax).map((one) => `${one.quantity} in line ${one.line}`);
    return finding.repeatedCount`${describeStock(item, location)} has ${listed.join(", ")}${counts.length > listed.length ? " and more" : ""}, which may be bins, recounts or subtotals. How do they add up? If no choice fits, leave one row for each bin.`;
  };
  if (!job.answers.has(`rows-${line}`)) {
    const rule = questions.ask("rows", row, { ...ruleLabels, each: "Ask about each item" }, word);
    const units = unitsByRule(rule, counts, true);
    if (rule === undefined || units !== undefined) return units;
  }
  const labels = Object.entries(ruleLabels).flatMap(([rule, label]) => {
    const units = unitsByRule(rule, counts, false);
    return units === undefined ? [] : [[rule, { label, units }] as const];
  });
  return unitsByRule(questions.askAlone("rows", row, Object.fromEntries(labels), word), counts, false);
}
