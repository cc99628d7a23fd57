import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import * as fc from "fast-check";
import { someCommand } from "../../../lab/features/commands.test-support.ts";
import { goods, Shop } from "../../app/fixture.test-support.ts";
import { latestRules, schema } from "../../app/schema.ts";
import { byDepth, longTest } from "../../lib/depth.test-support.ts";
import { marketState, replaceMarketState } from "../../market/state/market.ts";
import { hashOfRows } from "../../market/state/state-checks.ts";
import { rowsIn } from "../../market/tables/table.ts";
import { copyWholeSnapshot } from "../store/copying.test-support.ts";
import { MemoryStore } from "../store/memory-store.ts";
import { appendEntryRange, sampleRows } from "../store/sample-entries.test-support.ts";
import { executeSql } from "./databases.test-support.ts";
import { loadState } from "./load-state.ts";
import { prepareQueries } from "./queries.ts";
import { createFilledDatabase, Scratch } from "./scratch.test-support.ts";
import { readSealedHash } from "./state-seal.ts";
import { createMemoryDatabase, entriesWriter } from "./write-entries.test-support.ts";

function openScratch(t: TestContext): Scratch {
  const scratch = new Scratch();
  scratch.begin();
  t.after(() => scratch.end());
  return scratch;
}

/** Returns a database with sample entries, and a function that writes one more. */
function sampleDatabase(t: TestContext) {
  const [database, entries] = [createMemoryDatabase(), sampleRows()];
  t.after(() => database.close());
  const write = (count = 1): void =>
    entriesWriter(database)(Array.from({ length: count }, () => entries.next().value));
  write(100);
  return { database, write };
}

test("after any commands and restarts, the seal is the hash of the rows in memory, and the database loads", async () => {
  const steps = fc.array(fc.tuple(fc.array(someCommand, { minLength: 1 }), fc.boolean()), { minLength: 5 });
  await fc.assert(
    fc.property(steps, (entries) => {
      const [shop, database] = [new Shop(), createMemoryDatabase()];
      const write = entriesWriter(database);
      write([
        shop.run([{ kind: "found", rules: latestRules, definition: goods }, { kind: "open-session" }]).rows,
      ]);
      for (const [commands, restarts] of entries) {
        write([shop.run(commands).rows]);
        loadState(database);
        assert.deepEqual(readSealedHash(database), hashOfRows(schema, marketState(shop.market)));
        if (restarts) replaceMarketState(shop.market, marketState(shop.market));
      }
      database.close();
    }),
    { numRuns: byDepth(3, 10, 200) },
  );
});

test("a state that differs from what the last transaction wrote is not loaded", (t) => {
  const { database } = sampleDatabase(t);
  for (const sql of [
    "UPDATE items SET quantity = quantity + 8 WHERE id = 1",
    "UPDATE session_answers SET tick = tick + 1",
    "UPDATE sessions SET below = below + 1",
    "UPDATE state SET log_index = log_index - 1",
    "UPDATE state SET time = time + 1",
    "UPDATE state SET rules = rules - 1",
    "UPDATE market SET definition = NULL",
    "UPDATE order_runs SET live = 0",
    "UPDATE answer_runs SET live = 0",
    "UPDATE journal_runs SET live = 0",
    "UPDATE state_seal SET rows_hash = 'none'",
    "PRAGMA user_version = 15",
  ]) {
    database.exec(`BEGIN; ${sql}`);
    assert.throws(() => loadState(database), /is damaged: the stored hash does not match/, sql);
    database.exec("ROLLBACK");
  }
  loadState(database);
});

test("a damaged definition is neither sealed by later transactions, nor given to another replica", (t) => {
  const { database, write } = sampleDatabase(t);
  database.exec("UPDATE market SET definition = json_set(definition, '$.name', 'other')");
  write();
  assert.throws(() => prepareQueries(database).openSnapshot(1_000), /does not match the market's definition/);
});

test("a file without a seal is loaded, and its next transaction seals it", (t) => {
  const { database, write } = sampleDatabase(t);
  database.exec("UPDATE state SET ticks = ticks + 1; DELETE FROM state_seal");
  assert.equal(readSealedHash(database), undefined);
  loadState(database);
  write();
  assert.notEqual(readSealedHash(database), undefined);
  loadState(database);
});

longTest("a start quarantines a database whose stock was altered", async (t) => {
  const scratch = openScratch(t);
  await createFilledDatabase(scratch, 20);
  executeSql(scratch.file, "UPDATE items SET quantity = quantity + 8 WHERE id = 1");
  const { setAside, market } = await scratch.openWithDetails();
  assert.match(setAside?.reason ?? "", /the stored hash does not match the items/);
  assert.equal(market.position, 0);
});

longTest("a database opens unverified during an interrupted copy, and verified after it", async (t) => {
  const [scratch, source] = [openScratch(t), new MemoryStore()];
  appendEntryRange(sampleRows(), 0, 40, [source]);
  const snapshot = await source.openSnapshot();
  await createFilledDatabase(scratch, 20);
  const reopen = async (isUnverified: boolean) => {
    const opened = await scratch.openWithDetails();
    assert.deepEqual([opened.setAside, opened.isUnverified], [undefined, isUnverified]);
    return opened.store;
  };
  let store = await reopen(false);
  const copy = await store.beginCopy();
  await copy.add("orders", await snapshot.rows("orders", copy.progress.orders, 1_000));
  await store.close();
  store = await reopen(true);
  await copyWholeSnapshot(snapshot, await store.beginCopy());
  await store.close();
  await reopen(false);
});

test("a start receives the rows of the state encoded, and not as objects", (t) => {
  const { state = {}, ranges } = prepareQueries(sampleDatabase(t).database).loadWithoutItems();
  for (const table of schema.tables) assert.deepEqual(rowsIn(state, table), []);
  assert.equal(ranges.size, schema.tables.length - 1);
});
