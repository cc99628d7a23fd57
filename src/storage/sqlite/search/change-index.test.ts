import assert from "node:assert/strict";
import type { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { testSeed } from "../../../../scripts/test-seed.ts";
import { schema } from "../../../app/schema.ts";
import { ByteReader } from "../../../lib/bytes.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { itemId, logIndex, orderNumber, position, term } from "../../../lib/units.ts";
import type { ChangeRow } from "../../../market/changes/change.ts";
import type { ChangesFilter } from "../../../market/state/changes-page.ts";
import type { RowChanges } from "../../../market/state/state.ts";
import { findAllChanges, findAllOrders } from "../../store/all-pages.test-support.ts";
import { copyWholeSnapshot } from "../../store/copying.test-support.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import type { Store } from "../../store/port.ts";
import { memoryDatabase, openDatabase } from "../databases.test-support.ts";
import { drawnShop, itemNames, soldOnceItem } from "../drawn-shop.test-support.ts";
import { indexWriter } from "../indexes/index-writer.ts";
import { hashOfItem } from "../indexes/order-hashes.ts";
import { runWriter } from "../indexes/run-writer.ts";
import { ascendingRunSearcher, liveRunsReader } from "../indexes/sorted-runs.ts";
import { prepareQueries, type ReaderQueries } from "../queries.ts";
import { revenueWriter } from "../revenue/revenue-writer.ts";
import { Scratch } from "../scratch.test-support.ts";
import { checkChangeIndex } from "../scrub/check-change-index.ts";
import { scrub } from "../scrub.ts";
import { EntryGroup } from "../tables/entry-group.ts";
import { allTablesSql } from "../tables/sql-schema.ts";
import { transactional } from "../tables/statements.ts";
import { createMemoryDatabase, entriesWriter, openSampleDatabase } from "../write-entries.test-support.ts";
import { groupWriter } from "../write-group.ts";
import { changeIndexWriter, hashOfPrice, hashOfUse } from "./change-index.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

type Reader = Pick<Store, "changes" | "orders">;

function withFile<T>(use: (database: DatabaseSync) => T): T {
  const database = openDatabase(scratch.file);
  try {
    return use(database);
  } finally {
    database.close();
  }
}

async function waitFor(isDone: () => boolean): Promise<void> {
  for (const deadlineMs = performance.now() + 60_000; !isDone(); await setTimeout(10))
    assert.ok(performance.now() < deadlineMs, `timed out: ${isDone}`);
}

function append<S extends Store>(store: S, entries: readonly RowChanges[]): S {
  for (const rows of entries) store.append(logIndex(rows.counters.position), term(1), rows);
  return store;
}

async function readAllPages(reader: Reader, first: ChangesFilter): Promise<readonly ChangeRow[]> {
  const found: ChangeRow[] = [];
  for (let filter = first; filter.after < filter.through;) {
    const { rows, next } = await reader.changes(filter);
    const bytes = new ByteReader(rows);
    for (let left = bytes.varint(); left > 0; left--) found.push(schema.changeRow.read(bytes));
    filter = filter.newestFirst
      ? { ...filter, through: position(Math.max(0, next - 1)) }
      : { ...filter, after: next };
  }
  return found;
}

const readerOf = (queries: ReaderQueries): Reader => ({
  changes: async (filter) => queries.changes(filter),
  orders: async (filter) => queries.orders(filter),
});

/** Selects from the whole feed. */
function scan(feed: readonly ChangeRow[], filter: ChangesFilter): readonly ChangeRow[] {
  const { after, through, item, prices, since = 0, until = Number.POSITIVE_INFINITY } = filter;
  const selected = feed
    .filter((row) => row.position > after && row.position <= through && row.at >= since && row.at < until)
    .map((row) => ({
      ...row,
      changes: row.changes.filter((change) => {
        const moves = schema.stockMovements(change).some(({ id }) => id === item);
        const reprices =
          "formerPriceMinor" in change && "item" in change && Reflect.get(Object(change.item), "id") === item;
        return (
          item === undefined || (prices === "only" ? reprices : moves || (prices === "include" && reprices))
        );
      }),
    }))
    .filter(({ changes }) => changes.length > 0);
  return filter.newestFirst
    ? selected.map((row) => ({ ...row, changes: row.changes.toReversed() })).reverse()
    : selected;
}

async function assertEqualsScan(
  reader: Reader,
  model: Store,
  { below, pick }: ReturnType<typeof drawnShop>,
  message: string,
): Promise<void> {
  const end = (await model.load()).state?.counters.position ?? assert.fail();
  const feed = await findAllChanges(model, { through: end, limit: 1_000_000 });
  const orders = await findAllOrders(model, { limit: 1_000_000 });
  for (let i = 0; i < 12; i++) {
    const [item, since] = [itemId(1 + below(itemNames.length)), pick(feed).at + below(3) - 1];
    const until = since + pick([1, 45 * 60_000, 86_400_000]);
    const filter: ChangesFilter = {
      after: position(below(2) * pick(feed).position),
      through: pick([end, end, pick(feed).position]),
      limit: pick([3, 1_000]),
      ...pick([{}, { item }, { item, prices: pick(["include", "only"] as const) }]),
      ...pick([{}, { since, until }, pick([{ since }, { until }])]),
      ...(below(3) === 0 && { newestFirst: true }),
    };
    assert.deepEqual(
      await readAllPages(reader, filter),
      scan(feed, filter),
      `${message}: ${JSON.stringify(filter)}`,
    );
    if (i % 4 > 0) continue;
    const number = () => orderNumber(pick(orders).order.number);
    const uses = {
      uses: item,
      limit: pick([3, 1_000]),
      ...pick([{}, { shippingMissed: true } as const]),
      ...pick([{}, { after: number() }, { before: number() }]),
    };
    assert.deepEqual(
      await findAllOrders(reader, uses),
      await findAllOrders(model, uses),
      `${message}: ${JSON.stringify(uses)}`,
    );
  }
}

test("an item's orders, and changes by item, by period and backward equal a scan, however far the index lags", async (t) => {
  for (let seed = testSeed; seed < testSeed + byDepth(2, 10, 60); seed++) {
    const [shop, model, database] = [drawnShop(seed), new MemoryStore(), createMemoryDatabase()];
    t.after(() => database.close());
    const queries = prepareQueries(database);
    const start = () => {
      const index = changeIndexWriter(database, { lagMax: 0, stepMs: shop.pick([0, 0, 1_000]) });
      // Without the last argument, the index finds nothing in memory.
      const told = shop.pick([index, index, undefined]);
      return {
        index,
        write: groupWriter(database, indexWriter(database), revenueWriter(database), undefined, told),
      };
    };
    let { index, write } = start();
    for (let round = 0; round < 8; round++) {
      const [entries, group] = [shop.draw(50), new EntryGroup()];
      for (const rows of entries) group.add(logIndex(rows.counters.position), term(1), rows);
      write(group.seal());
      append(model, entries);
      if (shop.below(3) === 0) ({ index, write } = start());
      for (let steps = shop.below(60); steps > 0; steps--) transactional(database, index.step)();
      await assertEqualsScan(readerOf(queries), model, shop, `BAZAAR_TEST_SEED=${seed}, round ${round}`);
    }
    assert.deepEqual(queries.digest().problems, []);
  }
});

test("an item's changes, its orders and a day's changes take as many statements after ten times the history", (t) => {
  let statements = 0;
  const database = memoryDatabase(allTablesSql, () => statements++);
  t.after(() => database.close());
  database.exec("INSERT INTO market VALUES (1, 'a', 1, NULL)");
  const [shop, write, { changes, orders }] = [
    drawnShop(1),
    entriesWriter(database),
    prepareQueries(database),
  ];
  const first = shop.draw(100);
  const since = first.flatMap(({ orders }) => orders)[0]?.at ?? assert.fail();
  const counts = [first, shop.draw(900)].map((entries) => {
    write(entries);
    const whole = { after: position(0), through: entries.at(-1)?.counters.position ?? assert.fail() };
    const filters = [
      { since, until: since + 1, limit: 1_000 },
      { item: soldOnceItem, limit: 1_000 },
      { item: soldOnceItem, limit: 1_000, newestFirst: true },
    ] as const;
    const reads = [
      ...filters.map((filter) => () => {
        const { rows, next } = changes({ ...whole, ...filter });
        assert.ok(new ByteReader(rows).varint() > 0);
        assert.equal(next, "newestFirst" in filter ? 0 : whole.through);
      }),
      () =>
        assert.partialDeepStrictEqual(orders({ uses: soldOnceItem, limit: 50 }), {
          numbers: [0],
          next: undefined,
        }),
      // Pots sell often, and have always required shipping.
      () => {
        const { numbers, next } = orders({ uses: 2, shippingMissed: true, limit: 50 });
        assert.deepEqual([numbers, next], [[], undefined]);
      },
    ];
    return reads.map((read) => {
      statements = 0;
      read();
      return statements;
    });
  });
  for (const [i, count] of (counts[1] ?? []).entries())
    assert.ok(count <= 2 * (counts[0]?.[i] ?? 0), `${counts}`);
});

test("a store builds the index by itself for a file that lacks it, and for a copied state", async () => {
  const [shop, model] = [drawnShop(testSeed), new MemoryStore()];
  const caughtUp = "SELECT 1 FROM change_mark, state WHERE change_mark.position >= state.position - 256";
  const isCaughtUp = (): boolean => withFile((database) => database.prepare(caughtUp).get()) !== undefined;
  async function assertCatchesUp(store: Store): Promise<void> {
    await assertEqualsScan(store, model, shop, "while the index lags");
    assert.ok(!isCaughtUp(), "indexing begins with the first write");
    const entries = shop.draw(5);
    append(model, entries);
    await append(store, entries).flush();
    await waitFor(isCaughtUp);
    await assertEqualsScan(store, model, shop, "with the index");
    assert.deepEqual((await store.digest()).problems, []);
  }
  append(model, shop.draw(300));
  const store = await scratch.open();
  await copyWholeSnapshot(await model.openSnapshot(), await store.beginCopy());
  await assertCatchesUp(store);
  await store.close();
  withFile((database) => {
    for (const table of ["runs", "blocks", "hours", "mark"]) database.exec(`DELETE FROM change_${table}`);
  });
  await assertCatchesUp(await scratch.open());
});

test("a step that meets a damaged block builds the index anew, and a scrub under way reports nothing", async (t) => {
  const [shop, model, database] = [drawnShop(testSeed), new MemoryStore(), createMemoryDatabase()];
  t.after(() => database.close());
  const [write, queries] = [entriesWriter(database), prepareQueries(database)];
  const entries = shop.draw(100);
  append(model, entries);
  // The eighth run begins a merge, which reads the blocks.
  write(entries.slice(0, 10));
  database.exec("UPDATE change_blocks SET checksum = checksum + 1");
  assert.notDeepEqual(queries.digest().problems, []);
  for (const rows of entries.slice(10)) write([rows]);
  assert.deepEqual(queries.digest().problems, []);
  assert.ok(database.prepare("SELECT 1 FROM change_mark JOIN state USING (position)").get());
  await assertEqualsScan(readerOf(queries), model, shop, `BAZAAR_TEST_SEED=${testSeed}`);

  const empty = (): void => void database.exec("DELETE FROM change_mark; DELETE FROM change_hours");
  assert.equal(checkChangeIndex(database, undefined as never, empty), undefined);
});

test("a store that cannot index a row warns and keeps writing, and leaves the verdict to a scrub", async () => {
  const shop = drawnShop(testSeed);
  const database = openSampleDatabase(scratch.file);
  entriesWriter(database)(shop.draw(300));
  for (const table of ["runs", "blocks", "hours", "mark"]) database.exec(`DELETE FROM change_${table}`);
  database.exec("UPDATE orders SET lines = '[' WHERE number = 0");
  database.close();
  const warnings: string[] = [];
  const store = await scratch.open({ warn: (message) => warnings.push(message) });
  await append(store, shop.draw(5)).flush();
  await waitFor(() => warnings.length + scratch.failures.length > 0);
  await append(store, shop.draw(5)).flush();
  assert.deepEqual(scratch.failures, []);
  assert.match(warnings.join("\n"), /^stopped indexing changes .*$/);
  assert.notDeepEqual(withFile(scrub).problems, []);
});

test("an ascending search finds a hash's numbers across blocks and runs", (t) => {
  const database = memoryDatabase(allTablesSql);
  t.after(() => database.close());
  const [{ below }, writer] = [drawnShop(testSeed), runWriter(database, "change")];
  const hashes = Array.from({ length: 9_000 }, () => 2 * below(3) + 1);
  for (const [number, hash] of hashes.entries()) {
    writer.put(hash, number);
    if (number % 1_000 === 999) writer.end();
  }
  const [runs, search] = [liveRunsReader(database, "change")(), ascendingRunSearcher(database, "change")];
  for (let i = 0; i < 100; i++) {
    const [hash, after, before] = [below(7), below(6_000) - 100, 3_000 + below(7_000)];
    assert.deepEqual(
      [...search(runs, hash, after, before)],
      [...hashes.keys()].filter((number) => hashes[number] === hash && number > after && number < before),
    );
  }
});

test("no two lists of the first 10,000 items share a hash, so a read skips no other item's changes", () => {
  const hashes = Array.from({ length: 10_000 }, (_, i) => i + 1).flatMap((item) => [
    hashOfItem(item),
    hashOfPrice(item),
    hashOfUse(item, false),
    hashOfUse(item, true),
  ]);
  assert.equal(new Set(hashes).size, hashes.length);
});
