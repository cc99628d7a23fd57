import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryEngine } from "./memory-engine.test-support.ts";
import { firstChunk, firstRecord } from "./port/driver.test-support.ts";
import { RecordWriter } from "./record-writer.ts";

test("a leader that wakes up writes nothing to a recovered log that has reached its sequence number", async (t) => {
  const engine = new MemoryEngine();
  const recovered = { ...firstRecord, cluster: "recovered", leader: undefined, incarnation: 0 };
  engine.record = recovered;
  const wentBack = t.mock.fn();
  const writer = new RecordWriter(engine.connect(), firstRecord, {
    news: () => {},
    reachable: () => {},
    wentBack,
  });
  assert.equal(await writer.write({ ...firstRecord, sequence: 2 }, firstChunk, () => true), false);
  assert.deepEqual([engine.record, engine.chunks, wentBack.mock.callCount()], [recovered, [], 1]);
});
