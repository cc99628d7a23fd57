import assert from "node:assert/strict";
import { test } from "node:test";
import Database from "better-sqlite3";
import { refundFinder } from "./indexes/refund-finder.ts";
import { allTablesSql } from "./tables/sql-schema.ts";

test("the search for debts finds every reversal, and reads a bounded range for each candidate", (t) => {
  const statements: string[] = [];
  const database = new Database(":memory:", { verbose: (sql) => statements.push(String(sql)) });
  t.after(() => database.close());
  const find = refundFinder(database.exec(allTablesSql), "negative");
  // Each order has three events. Every seventh of the first 1,000 orders has a reversal.
  database.exec(`WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 8999)
    INSERT INTO order_events SELECT i / 3, i FROM n;
    INSERT INTO refunds SELECT position, 0, iif(position % 21 = 0 AND number < 1000, -1, 1) FROM order_events`);
  const found = [...find(0, 3_000)];
  assert.deepEqual(
    found.filter((number) => number < 1_000 && number % 7 === 0),
    Array.from({ length: 142 }, (_, i) => 994 - 7 * i),
  );
  assert.ok(found.length < 200 && found.every((number, i) => (found[i - 1] ?? 3_000) - number < 100));
  statements.length = 0;
  const [first] = find(0, 1_000);
  assert.equal(first, 994);
  const reads = statements
    .filter((sql) => sql.startsWith("SELECT"))
    .flatMap((sql) => database.prepare<[], { detail: string }>(`EXPLAIN QUERY PLAN ${sql}`).all())
    .map(({ detail }) => detail);
  assert.deepEqual(reads, [
    ...Array(2).fill("SEARCH order_events USING PRIMARY KEY (number>? AND number<?)"),
    "SEARCH refunds USING INTEGER PRIMARY KEY (rowid=?)",
  ]);
});
