import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import * as fc from "fast-check";
import { byDepth } from "../../../../lib/depth.test-support.ts";
import { readBatchBody } from "./batch-body.ts";

const noSplitting = Number.POSITIVE_INFINITY;

/** Parses a batch's body, and returns a summary of the result that tests can compare, or the error. */
async function parseBatch(text: string | Buffer, partBytes: number): Promise<unknown> {
  const batch = await readBatchBody(Buffer.from(text), nextTurn, (order) => order, partBytes);
  if ("status" in batch) return batch;
  const { orders, sells, hasAdjustments } = batch;
  return { count: orders.count, content: orders.contentHash(), work: orders.work, sells, hasAdjustments };
}

test("parsing a batch of orders in parts gives the same result as parsing it as a whole", async () => {
  const names = fc.constantFrom("Fish", 'a,"b', "[1,2]},{", "c\\", "Ä é");
  const line = fc.record({ name: names, quantity: fc.integer({ min: 0, max: 20 }) });
  const order = fc.oneof(
    line,
    fc.record({ lines: fc.array(line, { maxLength: 3 }), type: fc.constant("sell") }),
  );
  const bodies = fc.record({ orders: fc.array(order, { maxLength: 8 }) });
  const texts = fc
    .tuple(bodies, fc.constantFrom(0, 1))
    .map(([body, space]) => JSON.stringify(body, null, space));
  let right = 0;
  await fc.assert(
    fc.property(texts, fc.integer({ min: 1, max: 200 }), async (text, partBytes) => {
      const batch = await parseBatch(text, noSplitting);
      if (typeof batch === "object" && batch !== null && "count" in batch) right++;
      assert.deepEqual(await parseBatch(text, partBytes), batch);
    }),
    { numRuns: byDepth(100, 500) },
  );
  assert.ok(right > byDepth(5, 50), "many bodies were right");
});

test("a malformed batch gets the same error message whether it is parsed in parts or as a whole", async () => {
  const a = '{"name":"a","quantity":1}';
  const wrong = [
    '{"orders":[]}',
    `{"orders":[${a},]}`,
    `{"orders":[,${a}]}`,
    `{"orders":[${a},,${a}]}`,
    `{"orders":[${a},${a}],"more":[${a},${a}]}`,
    `{"orders":[${a}],[${a}]}`,
    `{"orders":[${a},${a}]]}`,
    `{"orders":[${a},${a}}]}`,
    `{"orders":{"a":1,"b":2}}`,
    `[{"orders":[${a},${a}]}]`,
    `{"orders":[${a},${a}]} x`,
    `{"orders":[${a},${"[".repeat(40)}${"]".repeat(40)}]}`,
    Buffer.from(`{"orders":[${a},{"name":"\xe9","quantity":1}]}`, "latin1"),
    `{"orders":[${new Array(10_001).fill(a).join(",")}]}`,
  ];
  for (const text of wrong) {
    const refused = await parseBatch(text, noSplitting);
    assert.ok(typeof refused === "object" && refused !== null && "status" in refused, text.toString());
    assert.deepEqual(await parseBatch(text, 30), refused);
  }
  // If the key `orders` occurs twice, the last one counts, as always with `JSON.parse`.
  const twice = `{"orders":[${a}],"orders":[${a},${a}]}`;
  assert.deepEqual(await parseBatch(twice, 30), await parseBatch(twice, noSplitting));
});

test("parsing a large batch of orders yields to the event loop many times", async () => {
  const lines = new Array(100).fill({ id: 1, quantity: 1 });
  const bytes = Buffer.from(JSON.stringify({ orders: new Array(1_500).fill({ lines }) }));
  let turns = 0;
  let over = false;
  const turn = (): void => {
    turns++;
    if (!over) setImmediate(turn);
  };
  setImmediate(turn);
  const batch = await readBatchBody(bytes, nextTurn, (order) => order);
  over = true;
  assert.ok("orders" in batch && batch.orders.count === 1_500);
  assert.ok(turns > 20, `${turns} turns`);
});
