import assert from "node:assert/strict";
import { test } from "node:test";
import Database from "better-sqlite3";
import { allTablesSql } from "./tables/sql-schema.ts";
import { buildAnswersIndex } from "./write-copy.ts";

test("the index of idempotency keys is built in memory if SQLite cannot create temporary files", () => {
  const database = new Database(":memory:");
  database.exec(allTablesSql);
  database.exec("DROP INDEX answers_by_key");
  const inFiles = 1;
  const exec = database.exec.bind(database);
  database.exec = (sql) => {
    if (database.pragma("temp_store", { simple: true }) === inFiles)
      throw new Database.SqliteError("disk I/O error", "SQLITE_IOERR_GETTEMPPATH");
    return exec(sql);
  };
  buildAnswersIndex(database);
  const found = database.prepare("SELECT count(*) FROM sqlite_schema WHERE name = 'answers_by_key'");
  assert.equal(found.pluck().get(), 1);
});
