/**
 * Plans a delivery or a count. Several rows may be about one item, so they are collected by item and location, and each
 * item gets one change after the last row. Its reserved units are thus deducted once, and its limit holds for the sum.
 */

import { defaultLocation } from "../../market/items/item-stock.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { Finding, finding } from "../findings/finding.ts";
import { askForLocation } from "../findings/remedies.ts";
import { type ItemFileRow, rowQuantities } from "../interpret/columns/item-row.ts";
import { isSameName } from "../match/row-match.ts";
import { type Count, countedDeltas, countsOf, requiresLocation } from "./counted-stock.ts";
import { changeOf, type ItemChange, type StockDelta, stockEdit } from "./item-change.ts";
import type { PlanContext } from "./plan-context.ts";
import { countedUnits, hasBin, sumOf } from "./repeated-counts.ts";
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

export function createStockTally(context: PlanContext) {
  const items = new Map<number, TalliedItem>();
  /** The rows' units of measure that differ from those of their items. */
  const otherUnits = new Set<string>();

  /** A blank bin needs its item too, because a count must not cover only some of an item's bins. */
  function needsItem(row: ItemFileRow): boolean {
    if (!context.delivery) return hasCount(row) || hasBin(row);
    return rowQuantities(row).some(({ quantity }) => quantity > 0);
  }

  function add(row: ItemFileRow, item: ItemRow): void {
    const { line, unitOfMeasure: unit } = row;
    const counts = countsOf(row);
    const tallied = items.get(item.id) ?? { line, item, counts, otherRows: [] };
    if (items.has(item.id)) tallied.counts.push(...counts);
    else items.set(item.id, tallied);
    if (counts.length === 0 || row.locationsNotCarryingItem) tallied.otherRows.push(row);
    if (unit === undefined || !hasCount(row) || isSameName(unit, item.terms?.unit)) return;
    if (otherUnits.size < listedUnitsMax) otherUnits.add(unit);
    context.questions.ask("unit", line, { confirm: "Yes, read them as they are" }, () => {
      return finding.unknownUnit`The file has units that may not be single pieces: ${{ units: [...otherUnits] }}. If you sell their contents singly, write the single units in all such rows. Or are the quantities right as they are?`;
    });
  }

  /** Yields each item's change or problem, or undefined if it has none yet. */
  function* changes(): Iterable<ItemChange | Finding | undefined> {
    for (const tallied of items.values()) {
      const { line, item } = tallied;
      items.delete(item.id);
      const deltas = context.delivery ? receivedDeltas(tallied, context) : talliedDeltas(tallied, context);
      if (deltas instanceof Finding) yield deltas.at(deltas.details.line ?? line);
      else yield deltas && changeOf(line, item, stockEdit(item, deltas));
    }
  }

  return { needsItem, add, changes };
}

const byLocation = (counts: readonly Count[]) => Map.groupBy(counts, ({ location }) => location);

function receivedDeltas(
  { line, item, counts }: TalliedItem,
  { file, location, questions, delivery }: PlanContext,
): StockDelta[] | Finding | undefined {
  if (item.links?.hasNoStock) return noOwnStockProblem(item);
  if (item.links?.uses) file.rowWarnings.add(line, bundleWarning);
  const other = item.places?.find((place) => place.location !== defaultLocation && !place.isAside)?.location;
  const unplaced = counts.find(({ lacksLocation, quantity }) => lacksLocation && quantity > 0);
  if (other && unplaced && location === undefined && file.columns.has("quantity"))
    return questions.ask("location", unplaced.line, {}, () => {
      return finding.missingLocation`${{ item: item.name }} is stocked at ${{ location: other }}, and the row names no location. Say where its units arrived, ${askForLocation(other)}.`;
    });
  delivery?.receive(sumOf(counts));
  return Array.from(byLocation(counts), ([location, group]) => ({ location, delta: sumOf(group) }));
}

function talliedDeltas(
  { item, counts, otherRows }: TalliedItem,
  context: PlanContext,
): StockDelta[] | Finding | undefined {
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
function totalOf(group: readonly Count[], item: ItemRow, context: PlanContext): Count | undefined {
  const first = group.find(({ lacksLocation }) => lacksLocation) ?? (group[0] as Count);
  const quantity = countedUnits(group, () => describeStock(item, first.location), context);
  const onHandAtExport = group.find((one) => one.onHandAtExport !== undefined)?.onHandAtExport;
  return quantity === undefined ? undefined : { ...first, quantity, onHandAtExport };
}
