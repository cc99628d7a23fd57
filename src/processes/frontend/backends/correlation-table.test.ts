import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { CorrelationTable } from "./correlation-table.ts";

test("a correlation table behaves like an insertion-ordered Map, even when some old ids are never deleted", async () => {
  const steps = fc.array(
    fc.oneof(
      fc.record({ add: fc.integer({ min: 1, max: 3_000 }) }),
      fc.record({ keepEvery: fc.integer({ min: 1, max: 900 }) }),
    ),
    { maxLength: 12 },
  );
  await fc.assert(
    fc.property(steps, (course) => {
      const table = new CorrelationTable<string>();
      const model = new Map<number, string>();
      for (const step of course) {
        if ("add" in step) {
          for (let i = 0; i < step.add; i++) {
            const correlationId = table.next;
            table.add(correlationId, `v${correlationId}`);
            model.set(correlationId, `v${correlationId}`);
          }
        } else {
          for (const correlationId of [...model.keys()]) {
            if (correlationId % step.keepEvery === 0) continue;
            table.delete(correlationId);
            table.delete(correlationId);
            model.delete(correlationId);
            assert.equal(table.get(correlationId), undefined);
          }
        }
        assert.equal(table.size, model.size);
        assert.deepEqual([...table.entries()], [...model]);
      }
    }),
    { numRuns: 50 },
  );
});

test("values may be deleted from a correlation table while iterating over it", () => {
  const table = new CorrelationTable<number>();
  for (let i = 0; i < 10; i++) table.add(table.next, table.next);
  for (const value of table.values()) if (value !== 5) table.delete(value);
  assert.deepEqual([...table.values()], [5]);
});
