import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import { allTablesSql } from "./tables/sql-schema.ts";
import { sqliteError } from "./tables/sqlite-error.ts";
import { selectValue } from "./tables/statements.ts";
import { buildAnswersIndex } from "./write-copy.ts";

test("the index of idempotency keys is built in memory if SQLite cannot create temporary files", () => {
  const database = new DatabaseSync(":memory:");
  database.exec(allTablesSql);
  database.exec("DROP INDEX answers_by_key");
  const inFiles = 1;
  const exec = database.exec.bind(database);
  database.exec = (sql) => {
    if (!sql.startsWith("PRAGMA") && selectValue(database, "PRAGMA temp_store") === inFiles)
      throw sqliteError("IOERR_GETTEMPPATH", "disk I/O error");
    return exec(sql);
  };
  buildAnswersIndex(database);
  const found = selectValue(database, "SELECT count(*) FROM sqlite_schema WHERE name = 'answers_by_key'");
  assert.equal(found, 1);
});
