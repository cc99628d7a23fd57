/**
 * Verifies the stored revenue sums (revenue-tables.ts), by summing all orders and refunds again up to the stored mark.
 *
 * The sums of every item and period may not fit into memory. So each side is folded into a *fingerprint*: the total of
 * all amounts, each multiplied by a hash of what it counts. It is the same however the amounts are split into pieces.
 */
import type { DatabaseSync } from "node:sqlite";
import { fnv1a } from "../../../lib/fnv.ts";
import type { ExactSum } from "../../../market/revenue/exact-sum.ts";
import { RevenueByItem } from "../../../market/revenue/item-sums.ts";
import type { RevenueSums } from "../../../market/revenue/revenue-sums.ts";
import type { TaxEntry } from "../../../market/revenue/tax-totals.ts";
import {
  type RevenueWatermark,
  spanFanOut,
  storedRevenueReader,
  topSpanLevel,
} from "../revenue/revenue-tables.ts";
import { createRevenueSummer, emptySumsFrom } from "../revenue/unsummed-revenue.ts";
import { prepareArrays, transactional } from "../tables/statements.ts";
import type { Check } from "./check.ts";

/** About how many order lines are summed in one transaction. */
const linesPerTransaction = 2_000;

export const checkRevenue: Check = (database, _, pace) => {
  const [stored, computed] = [new Fingerprint(), new Fingerprint()];
  const end = transactional(database, addStoredSums)(database, stored);
  // Without a mark, reports ignore the stored sums, and the writer replaces them.
  if (end === undefined) return undefined;
  const sumNextRows = transactional(database, createRevenueSummer(database, end));
  for (let step = emptySumsFrom(), isDone = false; !isDone; step = emptySumsFrom(step.mark)) {
    pace();
    isDone = sumNextRows(step, linesPerTransaction);
    addComputedSums(step.sums, computed);
  }
  return stored.value === computed.value
    ? undefined
    : "the stored revenue sums differ from the orders and refunds";
};

function addStoredSums(database: DatabaseSync, to: Fingerprint): RevenueWatermark | undefined {
  const stored = storedRevenueReader(database);
  const mark = stored.mark();
  if (mark === undefined) return undefined;
  const allTime = [Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER] as const;
  for (const [quarter, totals] of stored.totals(...allTime)) to.add(`sales ${quarter}`, totals);
  for (const [quarter, totals] of stored.cash(...allTime)) to.add(`cash ${quarter}`, totals);
  to.addTaxes(stored.taxes(...allTime));
  const pieces = prepareArrays<[], [number, number, Uint8Array]>(
    database,
    "SELECT level, span, sums FROM item_sales",
  );
  for (const piece of pieces.iterate()) to.addItems(...piece);
  return mark;
}

function addComputedSums({ quarters, cash, taxes }: RevenueSums, to: Fingerprint): void {
  for (const [quarter, { totals, items }] of quarters) {
    to.add(`sales ${quarter}`, totals);
    for (let level = 0; level <= topSpanLevel; level++)
      to.addItems(level, Math.floor(quarter / spanFanOut ** level), items.peek());
  }
  for (const [quarter, totals] of cash) to.add(`cash ${quarter}`, totals);
  to.addTaxes(taxes.entries());
}

class Fingerprint {
  value = 0n;
  readonly #items = new RevenueByItem();

  add<Name extends string>(key: string, amounts: Readonly<Record<Name, ExactSum>>): void {
    const seed = fnv1a(key);
    for (const name in amounts) this.value += BigInt((fnv1a(name, seed) >>> 0) + 1) * BigInt(amounts[name]);
  }

  addTaxes(taxes: Iterable<TaxEntry>): void {
    for (const [quarter, { included, label = "" }, totals] of taxes)
      this.add(`tax ${quarter} ${included} ${label}`, totals);
  }

  addItems(level: number, span: number, piece: Uint8Array): void {
    this.#items.add(piece);
    this.#items.drain((id, units, revenueMinor) =>
      this.add(`item ${level} ${span} ${id}`, { units, revenueMinor }),
    );
  }
}
