import assert from "node:assert/strict";
import { test } from "node:test";
import Database from "better-sqlite3";
import { negativeRefundFinder } from "./indexes/refund-finder.ts";
import { allTablesSql } from "./tables/sql-schema.ts";

test("the search for debts finds every reversal, and reads no other refund", (t) => {
  const statements: string[] = [];
  const database = new Database(":memory:", { verbose: (sql) => statements.push(String(sql)) });
  t.after(() => database.close());
  const find = negativeRefundFinder(database.exec(allTablesSql));
  // Each order has three events. Every seventh of the first 1,000 orders has a reversal.
  database.exec(`WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 8999)
    INSERT INTO order_events SELECT i / 3, i FROM n;
    INSERT INTO refunds SELECT position, 0, iif(position % 21 = 0 AND number < 1000, -1, 1) FROM order_events`);
  assert.deepEqual(
    [...find(0, 3_000)],
    Array.from({ length: 142 }, (_, i) => 994 - 7 * i),
  );
  statements.length = 0;
  const [first] = find(0, 1_000);
  assert.equal(first, 994);
  const reads = statements
    .filter((sql) => sql.startsWith("SELECT"))
    .flatMap((sql) => database.prepare<[], { detail: string }>(`EXPLAIN QUERY PLAN ${sql}`).all())
    .map(({ detail }) => detail);
  assert.deepEqual(reads.slice(0, 2), [
    "SCAN refunds USING COVERING INDEX negative_refunds",
    "SEARCH order_events USING COVERING INDEX order_events_by_position (position=?)",
  ]);
});
