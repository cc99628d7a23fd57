import assert from "node:assert/strict";
import { test } from "node:test";
import { memoryDatabase } from "../databases.test-support.ts";
import { StoreDamage } from "../file/damage.ts";
import { isDiskFull, toStoreFailure } from "../file/file-failure.ts";
import { prepare, prepareColumn, selectValue, transactional } from "./statements.ts";

test("texts and blobs come back unchanged, in ordinary objects", () => {
  using database = memoryDatabase("");
  const select = prepare(database, "SELECT ? AS value");
  for (const value of ["", "a\0b", "\ufeff\u{1f600}", new Uint8Array(0), Uint8Array.of(0, 255), null])
    assert.deepEqual(select.get(value), { value });
});

test("a failed inner transaction undoes only its own writes", () => {
  using database = memoryDatabase("CREATE TABLE t (a)");
  const inner = transactional(database, () => database.exec("INSERT INTO t VALUES (2); SELECT missing"));
  transactional(database, () => {
    database.exec("INSERT INTO t VALUES (1)");
    assert.throws(inner, /no such column/);
  })();
  assert.deepEqual([prepareColumn(database, "SELECT a FROM t").all(), database.isTransaction], [[1], false]);
});

test("a transaction that SQLite has already rolled back throws the original error", () => {
  using database = memoryDatabase("CREATE TABLE t (a); PRAGMA max_page_count = 10");
  const write = transactional(database, () => database.exec("INSERT INTO t VALUES (zeroblob(1e6))"));
  assert.throws(transactional(database, write), (error) => isDiskFull("file", error));
});

test("an integer beyond 2^53 counts as damage", () => {
  using database = memoryDatabase("");
  assert.throws(
    () => selectValue(database, "SELECT 1 << 60"),
    (error) => toStoreFailure("file", error, false) instanceof StoreDamage,
  );
});

test("a statement can be used again, and locks nothing, after its iterator has failed", () => {
  using database = memoryDatabase("CREATE TABLE t (a); INSERT INTO t VALUES ('1'), ('['), (1 << 60)");
  const select = prepareColumn(database, "SELECT json(a) ->> '$' FROM t WHERE rowid >= ? LIMIT ?");
  assert.throws(() => [...select.iterate(2, 1)], /malformed JSON/);
  assert.deepEqual([...select.iterate(1, 1)], [1]);
  assert.throws(() => [...select.iterate(3, 1)], RangeError);
  database.exec("DROP TABLE t");
});
