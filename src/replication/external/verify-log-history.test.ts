import assert from "node:assert/strict";
import { test } from "node:test";
import { present } from "../../lib/assert.ts";
import { logIndex, term } from "../../lib/units.ts";
import { LostLog } from "../log/lost-log.ts";
import { bootstrapLog } from "./bootstrap-log.ts";
import { MemoryEngine } from "./memory-engine.test-support.ts";
import { verifyLogHistory } from "./verify-log-history.ts";

const entryId = (index: number, of: number) => ({ index: logIndex(index), term: term(of) });
const isLostLogMatching = (message: RegExp) => (error: unknown) =>
  error instanceof LostLog && message.test(error.message);

test("`verifyLogHistory` throws LostLog if the external log is gone, belongs to another market, or lacks the replica's last applied entry", async () => {
  const shared = new MemoryEngine();
  const engine = shared.connect();
  await assert.rejects(verifyLogHistory(engine, "ours", entryId(0, 0)), isLostLogMatching(/is gone/));
  await bootstrapLog(engine, "ours", entryId(5, 2));
  const record = present(shared.record, "a record");
  const chunk = { first: logIndex(6), term: term(3), payloads: [new Uint8Array(1)], bytesBefore: 0 };
  shared.write({ ...record, sequence: 2, last: logIndex(6) }, chunk);
  for (const applied of [entryId(0, 0), entryId(4, 1), entryId(5, 2), entryId(6, 3)])
    await verifyLogHistory(engine, "ours", applied);
  await assert.rejects(
    verifyLogHistory(engine, "ours", entryId(7, 3)),
    isLostLogMatching(/ends before entry 7/),
  );
  await assert.rejects(
    verifyLogHistory(engine, "ours", entryId(6, 2)),
    isLostLogMatching(/differs at entry 6/),
  );
  await assert.rejects(
    verifyLogHistory(engine, "theirs", entryId(5, 2)),
    isLostLogMatching(/another market/),
  );
});

test("a new cluster may overwrite an existing log only if no leader has ever used that log", async () => {
  const shared = new MemoryEngine();
  const engine = shared.connect();
  for (const cluster of ["interrupted", "repeated", "repeated"]) await bootstrapLog(engine, cluster);
  const record = present(shared.record, "a record");
  assert.deepEqual([record.cluster, record.sequence], ["repeated", 2]);
  shared.write({ ...record, sequence: 3, incarnation: 7 }, undefined);
  await assert.rejects(bootstrapLog(engine, "another"), /A log with this name already exists/);
});
