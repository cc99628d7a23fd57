import assert from "node:assert/strict";
import { test } from "node:test";
import Database from "better-sqlite3";
import { prepareOrderQueries } from "./order-queries.ts";
import { allTablesSql } from "./tables/sql-schema.ts";

test("listing the orders with debts scans only the negative refunds", (t) => {
  const statements: string[] = [];
  const database = new Database(":memory:", { verbose: (sql) => statements.push(String(sql)) });
  t.after(() => database.close());
  const { byFilter } = prepareOrderQueries(database.exec(allTablesSql));
  statements.length = 0;
  byFilter({ owed: true, limit: 50 });
  const reads = statements
    .filter((sql) => sql.startsWith("SELECT"))
    .flatMap((sql) => database.prepare<[], { detail: string }>(`EXPLAIN QUERY PLAN ${sql}`).all())
    .flatMap(({ detail }) => (/^(SCAN|SEARCH) (?!entry)/.test(detail) ? detail : []));
  assert.deepEqual(reads, [
    "SCAN refunds USING COVERING INDEX negative_refunds",
    "SEARCH journal USING INTEGER PRIMARY KEY (rowid=?)",
  ]);
});
