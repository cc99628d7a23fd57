/** The database of every release, in any state, is rebuilt with the same content. Until then it is only read. */
import assert from "node:assert/strict";
import { chmodSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { apply, type Command } from "../../src/app/schema.ts";
import { listSetAsideData } from "../../src/cli/diagnosis/set-aside-data.ts";
import { present } from "../../src/lib/assert.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { logIndex, position } from "../../src/lib/units.ts";
import { checkStore } from "../../src/storage/sqlite/check-store.ts";
import { executeSql, openDatabase } from "../../src/storage/sqlite/databases.test-support.ts";
import { newStoreFile } from "../../src/storage/sqlite/file/damage.ts";
import { openFromOtherProcess } from "../../src/storage/sqlite/file/database.ts";
import { readStoredIndex } from "../../src/storage/sqlite/file/stored-index.ts";
import { openFileSnapshot } from "../../src/storage/sqlite/file-snapshot.ts";
import { openSqliteStore } from "../../src/storage/sqlite/open-sqlite-store.ts";
import { openReadOnlyView } from "../../src/storage/sqlite/read-only-view.ts";
import { fileFormat } from "../../src/storage/sqlite/tables/sql-schema.ts";
import { prepareColumn, selectValue } from "../../src/storage/sqlite/tables/statements.ts";
import { readRowsFrom } from "../../src/storage/sqlite/tables/tables.ts";
import { copyWholeSnapshot } from "../../src/storage/store/copying.test-support.ts";
import { loadRowsForEntries } from "../../src/storage/store/entry-input.ts";
import {
  assertRebuilt,
  commonRows,
  formatOf,
  identityOf,
  newFilesBeside,
  rebuild,
  releasedFolders,
  unpackDatabase,
  unpackDatabases,
} from "./older-files.test-support.ts";

/** Everything that a backup, an export or a recovery reads from another process. */
async function readFromOtherProcess(file: string) {
  const snapshot = openFileSnapshot(dirname(file), identityOf(file));
  const ranges = [];
  for (const table of ["orders", "cancellations", "journal", "answers"] as const)
    ranges.push(await snapshot.rows(table, 0, 2 ** 30));
  snapshot[Symbol.dispose]();
  const {
    close,
    [Symbol.dispose]: _dispose,
    changes,
    orders,
    orderFrom: _,
    timeAt,
    ...view
  } = present(openReadOnlyView(dirname(file)), "a view");
  const feed: Uint8Array[] = [];
  for (let after = position(0); after < view.position;) {
    const page = await changes({ after, through: view.position, limit: 1e6 });
    feed.push(page.rows);
    after = page.next;
  }
  const states = [...orders(view.position)];
  const times = states.slice(0, 20).map(({ order }) => timeAt(order.position));
  close();
  return { state: snapshot.state, ranges, view, feed, states, times, index: readStoredIndex(dirname(file)) };
}

for (const folder of releasedFolders)
  test(`the databases of ${folder} are read alike before and after their rebuild`, async (t) => {
    // Stop the clock, because a page of the feed also ends when its time is up.
    t.mock.method(performance, "now", () => 0);
    for (const file of unpackDatabases(t, folder).slice(byDepth(-1, -1, 0))) {
      const [rows, format, read] = [commonRows(file), formatOf(file), await readFromOtherProcess(file)];
      const options = { dir: dirname(file), identity: identityOf(file), onFatal: assert.fail };
      assert.deepEqual((await checkStore(options, true))?.problems, []);
      assert.equal(formatOf(file), format, "reading rebuilds nothing");
      assert.match(rebuild(file).join("\n"), /^rebuilds .* of about 1 MiB\nhas rebuilt its database/);
      assertRebuilt(file, rows);
      assert.deepEqual(await readFromOtherProcess(file), read);
      assert.deepEqual(rebuild(file), [], "a file is rebuilt once");
    }
  });

async function open(t: TestContext, file: string) {
  const opened = await openSqliteStore({
    dir: dirname(file),
    identity: identityOf(file),
    create: false,
    onFatal: assert.fail,
  });
  t.after(() => opened.store.close());
  assert.deepEqual([opened.setAside, formatOf(file)], [undefined, fileFormat]);
  return opened;
}

for (const [folder, isUnverified] of [
  ["format-9", true],
  ["format-14", false],
] as const)
  test(`the rebuilt ${folder} has a seal only if the old file had one, and keeps its mode`, async (t) => {
    const file = unpackDatabase(t, folder);
    chmodSync(file, 0o640);
    assert.equal((await open(t, file)).isUnverified, isUnverified);
    assert.equal(statSync(file).mode & 0o777, 0o640);
  });

test("a rebuilt file has all its revenue sums and search texts at once", (t) => {
  const file = unpackDatabase(t, "format-2");
  rebuild(file);
  using database = openDatabase(file);
  const lag = (sql: string) => Number(selectValue(database, `SELECT ${sql}`));
  assert.equal(lag("(SELECT max(last) FROM journal) - (SELECT position FROM search_mark)"), 0);
  assert.ok(lag("(SELECT next_order FROM state) - (SELECT max(next) FROM order_texts)") < 256);
});

const emptySql = `UPDATE market SET definition = NULL; DELETE FROM items; DELETE FROM orders; DELETE FROM cancellations;
  DELETE FROM answers; DELETE FROM sessions; DELETE FROM session_answers;`;
const zeroHash = "0".repeat(32);
const beginCopySql = `INSERT INTO copying VALUES (1, '${zeroHash}');`;

for (const [what, sql, index, copying] of [
  ["only its identity", `${emptySql} DELETE FROM state`, 0, false],
  [
    "log entries but no market",
    `${emptySql} UPDATE state SET log_index = 4, position = 0, ticks = 0, next_order = 0, next_item = 1, hash = '${zeroHash}', hashes = '[]'`,
    4,
    false,
  ],
  [
    "only an unfinished copy",
    `${beginCopySql} UPDATE market SET definition = NULL; DELETE FROM state`,
    0,
    true,
  ],
] as const)
  test(`an older file with ${what} is rebuilt`, async (t) => {
    const file = unpackDatabase(t, "format-1");
    executeSql(file, sql);
    const { stored, market, store } = await open(t, file);
    assert.deepEqual([stored.index, stored.copying, market.position], [index, copying, 0]);
    assert.equal((await store.beginCopy()).progress.orders, 0);
  });

test("an older file with an unfinished copy keeps its own state, drops the copied rows, and can finish a copy", async (t) => {
  const [file = "", , peer = ""] = unpackDatabases(t, "format-14-crashed");
  const rows = commonRows(file);
  executeSql(
    file,
    `ATTACH '${peer}' AS peer; ${beginCopySql}
    ${["orders", "order_details", "journal", "answers"].map((table) => `INSERT OR IGNORE INTO ${table} SELECT * FROM peer.${table};`).join("")}`,
  );
  assert.notDeepEqual(commonRows(file), rows);
  const { stored, store } = await open(t, file);
  assert.deepEqual([stored.copying, commonRows(file)], [true, rows]);
  const { store: source } = await open(t, peer);
  await copyWholeSnapshot(await source.openSnapshot(), await store.beginCopy());
  assert.deepEqual(await store.digest(), await source.digest());
});

test("what an interrupted rebuild has left is listed as a copy of the data, and deleted even beside a file of today's format", async (t) => {
  const file = unpackDatabase(t, "format-14");
  rebuild(file);
  for (const suffix of ["", "-wal", "-journal"]) writeFileSync(newStoreFile(dirname(file)) + suffix, "Ann");
  const listed = await listSetAsideData(join(file, "../.."));
  assert.partialDeepStrictEqual(listed, [{ paths: [newStoreFile(dirname(file))], doubt: "rebuilding" }]);
  rebuild(file);
  assert.deepEqual(newFilesBeside(file), []);
});

/** The most frequent customer, with the orders and the changes that name them. */
function findCustomer(file: string) {
  using database = openFromOtherProcess(file);
  const sql =
    "SELECT customer FROM orders WHERE customer NOTNULL GROUP BY 1 ORDER BY count(*) DESC, count(details) DESC";
  const customer = String(selectValue(database, sql));
  const orders = prepareColumn(database, "SELECT number FROM orders WHERE customer = ?").all(customer);
  const journal = [...readRowsFrom(database, "journal", 0)];
  const changes = journal.filter((row) => JSON.stringify(row).includes(customer)).map((row) => row.position);
  return { customer, orders, changes };
}

for (const folder of ["format-6", "format-14"])
  test(`after the rebuild of ${folder}, an erasure leaves the customer's name in no database file`, async (t) => {
    const file = unpackDatabase(t, folder);
    const erasure = findCustomer(file);
    const filesWithName = () =>
      readdirSync(dirname(file)).filter(
        (name) =>
          name.startsWith("orders") && readFileSync(join(dirname(file), name)).includes(erasure.customer),
      );
    const opened = await open(t, file);
    const { store, stored, market } = opened;
    assert.deepEqual(filesWithName(), ["orders.sqlite"]);
    const batch = { at: Date.now(), commands: [{ kind: "forget-customer", ...erasure } as Command] };
    const { rows } = apply(market, batch, await loadRowsForEntries(opened, [{ batch }]));
    store.append(logIndex(stored.index + 1), stored.term, rows);
    await store.flush();
    assert.deepEqual((await store.digest()).problems, []);
    await store.close();
    assert.deepEqual(filesWithName(), []);
  });

test("texts that an older release has left in free pages are not copied", (t) => {
  const file = unpackDatabase(t, "format-1");
  executeSql(file, "PRAGMA secure_delete = OFF; CREATE TABLE old AS SELECT 'Ann Erased'; DROP TABLE old");
  assert.ok(readFileSync(file).includes("Ann Erased"));
  rebuild(file);
  assert.ok(!readFileSync(file).includes("Ann Erased"));
});
