import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { logIndex } from "../../lib/units.ts";
import { CommittedEntryReader, type ReaderOwner } from "./reader.ts";

test("a replica that is catching up may not lead with 1,000 entries left to apply, however they are batched", async () => {
  const batchSizes = fc.array(fc.integer({ min: 1, max: 2_000 }), { minLength: 1, maxLength: 5 });
  const property = fc.property(batchSizes, async (sizes) => {
    const unread = [...sizes];
    const slice = (first: number) =>
      Array.from({ length: unread.shift() ?? 0 }, (_, i) => ({ index: first + i }));
    let unapplied = sizes.reduce((sum, size) => sum + size);
    const raft = { delivered: unapplied, stateMachineReady: false, log: { base: { index: 0 }, slice } };
    const owner = { raft, pendingAppends: { takeToken: () => undefined } };
    const reader = new CommittedEntryReader(owner as unknown as ReaderOwner, logIndex(1));
    for await (const batch of reader.committed(logIndex(0))) {
      if (unapplied >= 1_000) assert.equal(reader.keepsUp, false);
      else if (unread.length === 0) assert.equal(reader.keepsUp, true);
      unapplied -= batch.length;
      if (unapplied === 0) reader.close();
    }
    assert.deepEqual([unapplied, reader.keepsUp], [0, true]);
  });
  await fc.assert(property);
});
