import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import * as fc from "fast-check";
import { apply, type Command, emptyMarket, latestRules, schema } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import { quarterHourMs } from "../../../lib/iso-time.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { itemId, logIndex, orderNumber, position, term } from "../../../lib/units.ts";
import { returnsIn } from "../../../market/changes/order-changes.ts";
import { zeroCashTotals } from "../../../market/revenue/cash-totals.ts";
import { toExactSum } from "../../../market/revenue/exact-sum.ts";
import type { PeriodBounds, RevenueReport } from "../../../market/revenue/revenue-report.ts";
import type { RowChanges } from "../../../market/state/state.ts";
import { StoredRowCache } from "../../../market/state/stored-rows.ts";
import { findAllChanges } from "../../store/all-pages.test-support.ts";
import { copyWholeSnapshot } from "../../store/copying.test-support.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import { sampleKey } from "../../store/sample-entries.test-support.ts";
import { checkDerivedTables } from "../check-derived-tables.ts";
import { memoryDatabase, openDatabase } from "../databases.test-support.ts";
import { writeZeroUnsigned } from "../file/unsigned-zero.ts";
import { indexWriter } from "../indexes/index-writer.ts";
import { failsWith, Scratch } from "../scratch.test-support.ts";
import { EntryGroup } from "../tables/entry-group.ts";
import { allTablesSql } from "../tables/sql-schema.ts";
import { appendOnlyWriters, groupWriter } from "../write-group.ts";
import { revenueQuery } from "./revenue-query.ts";
import { type RevenueWriter, revenueWriter } from "./revenue-writer.ts";

const firstQuarter = 2_000_000;
/**
 * The prices of the test's items. The first is free. The last is so expensive that the revenue of two orders exceeds
 * the safe integers.
 */
const itemPrices = [0, ...Array.from({ length: 13 }, (_, i) => 100 * (1 + (i % 5))), 999_999_999_999];

interface HistoryOptions {
  readonly entries: number;
  /**
   * The largest forward jump of the clock between two log entries, in units of 15 minutes. The clock may also jump back
   * half as far.
   */
  readonly quartersPerJump: number;
  readonly linesMax: number;
  /** Whether to generate taxes, refunds without returned goods, and reversals of refunds. */
  readonly hasTaxes?: boolean;
}

const taxAdjustments = [
  { kind: "tax", amountMinor: 19, label: "VAT" },
  { kind: "tax", amountMinor: 7, label: "VAT", line: 0, included: true },
  { kind: "tax", amountMinor: 5, of: "shipping" },
] as const;

/**
 * Generates the rows of log entries with random orders, returns and cancellations, by applying real commands to a
 * market.
 */
function randomEntries(
  seed: number,
  { entries, quartersPerJump, linesMax, hasTaxes }: HistoryOptions,
): RowChanges[] {
  const random = seededRandom(seed);
  const between = (least: number, most: number): number => integerBetween(random, least, most);
  const [market, stored] = [emptyMarket(), new StoredRowCache(schema)];
  let [at, keys] = [firstQuarter * quarterHourMs, 0];
  const applied = (commands: readonly Command[]): RowChanges => {
    const { rows } = apply(market, { at, commands }, stored);
    stored.remember(rows);
    return rows;
  };
  const command = (): Command => {
    const id = { kind: "client", key: sampleKey(keys++), earlier: [] } as const;
    const order = orderNumber(between(0, market.nextOrder));
    const chance = random();
    if (hasTaxes && chance > 0.85) return { kind: "refund", id, order, refundMinor: between(1, 200) };
    if (hasTaxes && chance > 0.7) return { kind: "reverse-refund", id, order, refundId: between(1, 2) };
    if (hasTaxes && chance > 0.62)
      return { kind: "correct-refund", id, order, refundId: 1, refundMinor: 9, freedPaidElsewhere: false };
    if (chance < 0.15) return { kind: "cancel", id, order, by: { note: `note ${keys}` } };
    if (chance < 0.45)
      return {
        kind: "return-units",
        id,
        order,
        lines: [{ line: between(0, 1), quantity: 1 }],
        restock: true,
      };
    const line = (item: number, quantity: number) => ({
      item: { kind: "id", id: itemId(item) } as const,
      quantity,
    });
    const lines =
      chance < 0.5
        ? [line(itemPrices.length, 8_999)]
        : Array.from({ length: between(1, linesMax) }, () =>
            line(between(1, itemPrices.length - 1), between(1, 3)),
          );
    if (hasTaxes)
      return { kind: "place", id, side: "buy", shape: "lines", lines, adjustments: taxAdjustments };
    return { kind: "place", id, side: random() < 0.85 ? "buy" : "sell", shape: "lines", lines };
  };
  const items = itemPrices.map((priceMinor, i) => ({ name: `item ${i + 1}`, priceMinor, quantity: 10 ** 9 }));
  const definition = {
    name: "shop",
    resource: "things",
    currency: "EUR",
    sides: ["buy", "sell"],
    items,
    maxQuantity: 10 ** 10,
  } as const;
  const all = [applied([{ kind: "found", rules: latestRules, definition }])];
  while (all.length < entries) {
    if (random() < 0.3) at += Math.round((1.5 * random() - 0.5) * quartersPerJump * quarterHourMs);
    all.push(applied(Array.from({ length: between(1, 6) }, command)));
  }
  return all;
}

/** Computes the expected report from every order, without sharing any arithmetic with the production code. */
function naiveReport(entries: readonly RowChanges[], bounds: PeriodBounds): RevenueReport {
  const cancelled = new Map(
    entries.flatMap((rows) => rows.cancellations.map(({ order, at }) => [order, at] as const)),
  );
  const returns = Map.groupBy(returnsIn(entries.flatMap(({ journal }) => journal)), ({ order }) => order);
  const periods = bounds
    .slice(1)
    .map(() => ({ revenueMinor: 0n, orders: 0n, units: 0n, returnedMinor: 0n, returnedUnits: 0n }));
  const items = itemPrices.map((_, i) => ({ id: i + 1, units: 0n, revenueMinor: 0n }));
  for (const { number, side, at, lines } of entries.flatMap(({ orders }) => orders)) {
    const period = periods[bounds.findLastIndex((bound) => bound * quarterHourMs <= at)];
    if (period === undefined || side !== "buy") continue;
    if (!cancelled.has(number)) period.orders++;
    const returned = (returns.get(number) ?? []).flatMap((row) => row.lines);
    for (const [i, { id, quantity, priceMinor }] of lines.entries()) {
      const back = BigInt(
        cancelled.has(number) ? quantity : returned.filter(({ line }) => line === i).length,
      );
      for (const sum of [period, present(items[id - 1], "an item")]) {
        sum.units += BigInt(quantity) - back;
        sum.revenueMinor += (BigInt(quantity) - back) * BigInt(priceMinor);
      }
      period.returnedUnits += back;
      period.returnedMinor += back * BigInt(priceMinor);
    }
  }
  const cash = periods.map(() => ({ ...zeroCashTotals(), refundedMinor: 0n }));
  const refund = (at: number, amount: number): void => {
    const period = cash[bounds.findLastIndex((bound) => bound * quarterHourMs <= at)];
    if (period !== undefined) period.refundedMinor += BigInt(amount);
  };
  for (const { number, side, lines, totalMinor } of entries.flatMap(({ orders }) => orders)) {
    let left = totalMinor;
    for (const row of returns.get(number) ?? []) {
      const { priceMinor } = present(lines[row.lines[0]?.line ?? -1], "the returned line");
      refund(row.at, priceMinor);
      left -= priceMinor;
    }
    if (side === "buy") refund(cancelled.get(number) ?? -1, left);
  }
  const exact = <T>(row: object): T =>
    Object.fromEntries(
      Object.entries(row).map(([name, value]) => [
        name,
        typeof value === "bigint" ? toExactSum(value) : value,
      ]),
    ) as T;
  return {
    position: present(entries.at(-1), "an entry").counters.position,
    periods: periods.map((period) => exact(period)),
    cash: cash.map((period) => exact(period)),
    taxes: [],
    bestSellers: items
      .filter(({ units }) => units > 0n)
      .sort((a, b) => Number(b.revenueMinor - a.revenueMinor) || Number(b.units - a.units))
      .slice(0, 10)
      .map((item) => exact({ ...item, name: `item ${item.id}` })),
  };
}

const noOpRevenueWriter: RevenueWriter = { add() {}, step() {}, isBehind: false };

test("a revenue report equals a plain sum over all orders, despite clock jumps, restarts and state copies", async () => {
  const check = (seed: number, quartersPerJump: number, stored: number): void => {
    const random = seededRandom(seed + 1);
    const entries = randomEntries(seed, { entries: 70, quartersPerJump, linesMax: 3 });
    const quarters = entries.flatMap(({ orders }) => orders.map(({ at }) => Math.floor(at / quarterHourMs)));
    const nearOrder = (): number =>
      present(quarters[integerBetween(random, 0, quarters.length - 1)], "an order") +
      integerBetween(random, -1, 1);
    const database = memoryDatabase(allTablesSql);
    const report = revenueQuery(database);
    const checkThrough = (count: number): void => {
      const some = [nearOrder(), nearOrder(), ...(random() < 0.3 ? [0, 2 * firstQuarter] : [])];
      const bounds = [...new Set(some)].sort((a, b) => a - b);
      assert.deepEqual(report(bounds), naiveReport(entries.slice(0, count), bounds));
    };
    const start = (revenue: RevenueWriter) => ({
      revenue,
      write: groupWriter(database, indexWriter(database), revenue),
    });
    const restart = () =>
      start(random() < 0.3 ? noOpRevenueWriter : revenueWriter(database, { stored, step: 2 * stored }));
    let program = restart();
    const own = entries.length - 10;
    for (const [i, rows] of entries.slice(0, own).entries()) {
      const group = new EntryGroup();
      group.add(logIndex(i + 1), term(1), rows);
      program.write(group.seal());
      if (random() < 0.5) program.revenue.step();
      if (random() < 0.05) {
        // Without their mark, the stored sums must be discarded.
        if (random() < 0.5) database.exec("DELETE FROM revenue_mark; DELETE FROM cash_totals");
        program = restart();
      }
      if (random() < 0.15) checkThrough(i + 1);
    }
    // Write the last ten entries as rows of an unfinished state copy. Reports must ignore them.
    const tables = appendOnlyWriters(database, indexWriter(database));
    for (const { orders, cancellations, journal } of entries.slice(own)) {
      for (const row of orders) tables.orders.add(row);
      for (const row of cancellations) tables.cancellations.add(row);
      for (const row of journal) tables.journal.add(row);
    }
    for (const writer of Object.values(tables)) writer.end();
    const last = revenueWriter(database, { stored: 0, step: 50 });
    do last.step();
    while (last.isBehind);
    // Everything is summed now, so reports must work without reading any order.
    database.exec("UPDATE orders SET lines = 'unread'");
    for (let i = 0; i < 5; i++) checkThrough(own);
    database.close();
  };
  const jumps = fc.constantFrom(0, 3, 50, 3_000);
  await fc.assert(fc.property(fc.nat(2 ** 30), jumps, fc.constantFrom(1, 5, 40), check), {
    numRuns: process.env.BAZAAR_TEST_DEPTH === "full" ? 1_000 : 10,
  });
});

test("the revenue report's tax totals are correct even after the stored sums have lost their mark", async () => {
  const entries = randomEntries(1, { entries: 120, quartersPerJump: 3, linesMax: 3, hasTaxes: true });
  const bounds = [0, firstQuarter + 3, firstQuarter + 9, 2 * firstQuarter];
  const [model, database] = [new MemoryStore(), writeZeroUnsigned(memoryDatabase(allTablesSql))];
  const [write, report] = [
    groupWriter(database, indexWriter(database), noOpRevenueWriter),
    revenueQuery(database),
  ];
  for (const [i, rows] of entries.entries()) {
    const group = new EntryGroup();
    group.add(logIndex(i + 1), term(1), rows);
    write(group.seal());
    model.append(logIndex(i + 1), term(1), rows);
    if (i % 10 !== 9) continue;
    if (i === 29) database.exec("DELETE FROM revenue_mark; DELETE FROM tax_sums");
    if (i === 59) database.exec("DELETE FROM revenue_mark; UPDATE tax_sums SET refunded_minor = 1");
    revenueWriter(database, { stored: 0, step: 400 }).step();
    await model.flush();
    assert.deepEqual(report(bounds), await model.revenue(bounds));
    assert.deepEqual(report(bounds), await model.revenue(bounds), "a report leaves the kept sums unchanged");
  }
  assert.equal(report(bounds)?.taxes?.length, 3);
  assert.ok(database.prepare("SELECT 1 FROM refunds WHERE refund_minor < 0").get());
  // The history reverses a refund of nothing, which the scrub must be able to recompute too.
  assert.equal(
    checkDerivedTables(database, present(entries.at(-1), "an entry").counters, () => {}),
    undefined,
  );
  assert.ok(
    entries.some(({ journal }) => journal.some((row) => row.entries.some((each) => "freed" in each))),
  );
  database.close();
});

test("after a store copies another store's state, its revenue reports are unavailable until it has added up the copied orders", async (t) => {
  const scratch = new Scratch();
  scratch.begin();
  t.after(() => scratch.end());
  const entries = randomEntries(1, { entries: 400, quartersPerJump: 20, linesMax: 100 });
  const model = new MemoryStore();
  for (const [i, rows] of entries.slice(0, -1).entries()) model.append(logIndex(i + 1), term(1), rows);
  const store = await scratch.open();
  await copyWholeSnapshot(await model.openSnapshot(), await store.beginCopy(), 1 << 20);
  const bounds = [0, firstQuarter + 100, firstQuarter + 333, 2 * firstQuarter];
  await assert.rejects(store.revenue(bounds), failsWith("unavailable", /still being summed/));

  for (const each of [store, model])
    each.append(logIndex(entries.length), term(1), present(entries.at(-1), "an entry"));
  await store.flush();
  const file = openDatabase(scratch.file, { readOnly: true });
  // Wait until the background summing reaches the cancellations, which it does last.
  const hasSteps = file.prepare("SELECT 1 FROM revenue_mark WHERE cancellations > 0");
  while (hasSteps.get() === undefined) await setTimeout(10);
  file.close();
  for (const each of [store, model])
    assert.deepEqual(await each.revenue(bounds), naiveReport(entries, bounds));

  const through = position(present(entries.at(-1), "an entry").counters.position - 100);
  const feed = await findAllChanges(model, { through, limit: 1_000 });
  for (let order = orderNumber(0); order < 10; order++) {
    const expected = feed.filter(({ changes }) =>
      changes.some(
        (change) => "order" in change && [change.order, Object(change.order).number].includes(order),
      ),
    );
    assert.notEqual(expected.length, 0);
    for (const each of [store, model])
      assert.deepEqual(await findAllChanges(each, { order, through, limit: 1 }), expected);
  }
});
