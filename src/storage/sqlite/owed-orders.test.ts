import assert from "node:assert/strict";
import { test } from "node:test";
import { memoryDatabase } from "./databases.test-support.ts";
import { negativeRefundFinder } from "./indexes/refund-finder.ts";
import { allTablesSql } from "./tables/sql-schema.ts";
import { prepare } from "./tables/statements.ts";

test("the search for debts finds every reversal, and reads no other refund", (t) => {
  const statements: string[] = [];
  const database = memoryDatabase(allTablesSql, (sql) => statements.push(sql));
  t.after(() => database.close());
  const find = negativeRefundFinder(database);
  // Each order has three events. Every seventh of the first 1,000 orders has a reversal.
  database.exec(`WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 8999)
    INSERT INTO order_events SELECT i / 3, i FROM n;
    INSERT INTO refunds SELECT position, iif(position % 21 = 0 AND number < 1000, -1, 1) FROM order_events`);
  assert.deepEqual(
    [...find(0, 3_000)],
    Array.from({ length: 142 }, (_, i) => 994 - 7 * i),
  );
  statements.length = 0;
  const [first] = find(0, 1_000);
  assert.equal(first, 994);
  const reads = statements
    .filter((sql) => sql.startsWith("SELECT"))
    .flatMap((sql) => prepare<[], { detail: string }>(database, `EXPLAIN QUERY PLAN ${sql}`).all())
    .map(({ detail }) => detail);
  // Before 3.55, SQLite does not call this partial index covering, although it reads no row of the table.
  assert.match(reads[0] ?? "", /^SCAN refunds USING (COVERING )?INDEX negative_refunds$/);
  assert.equal(reads[1], "SEARCH order_events USING COVERING INDEX order_events_by_position (position=?)");
});
