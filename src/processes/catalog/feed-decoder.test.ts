import assert from "node:assert/strict";
import { test } from "node:test";
import { DecodeError } from "../../lib/bytes.ts";
import { logIndex, position } from "../../lib/units.ts";
import { FeedDecoder } from "./feed-decoder.ts";
import { madeUpRows } from "./history.test-support.ts";

const largeRowCount = 7_000;
const encodeTestRows = (count: number): Uint8Array =>
  madeUpRows(...Array.from({ length: count }, (_, i) => [i + 1, `Item ${i + 1}`] as const));
const manyRows = encodeTestRows(largeRowCount);
const atIndex = (index: number) => ({ index: logIndex(index), position: position(index) });

function createDecoder() {
  const taken: [kind: string, rows: number, last?: boolean][] = [];
  const failed: unknown[] = [];
  const frames = new FeedDecoder(
    (input) => {
      if (input.kind === "items") taken.push(["items", input.part.rows.length, input.part.last]);
      else if (input.kind === "change") taken.push(["change", input.change.rows.length]);
    },
    (error) => failed.push(error),
  );
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  return { frames, taken, failed, turn };
}

test("a catalog decodes a large message from a replica in several steps, and later messages do not overtake it", async () => {
  const { frames, taken, turn } = createDecoder();
  frames.add({ kind: "change", change: { ...atIndex(1), rows: encodeTestRows(2) } });
  assert.deepEqual(taken, [["change", 2]]);
  frames.add({ kind: "items", part: { ...atIndex(2), last: true, rows: manyRows } });
  frames.add({ kind: "change", change: { ...atIndex(3), rows: encodeTestRows(1) } });
  assert.equal(taken.length, 2);
  for (let turns = 0; taken.length < 6 && turns < 9; turns++) await turn();
  assert.deepEqual(taken.at(-1), ["change", 1]);
  const parts = taken.slice(1, -1);
  assert.equal(
    parts.reduce((sum, [, rows]) => sum + rows, 0),
    largeRowCount,
  );
  assert.deepEqual(
    parts.map(([, , last]) => last),
    parts.map((_, i) => i === parts.length - 1),
  );
});

test("a catalog decodes a large update without blocking the event loop", async () => {
  const { frames, taken, turn } = createDecoder();
  frames.add({ kind: "change", change: { ...atIndex(1), rows: manyRows } });
  let turns = 0;
  for (; taken.length === 0 && turns < 9; turns++) await turn();
  assert.ok(turns > 1);
  assert.deepEqual(taken, [["change", largeRowCount]]);
});

test("clearing the decoder drops the frames that it has not delivered yet", async () => {
  const { frames, taken, turn } = createDecoder();
  frames.add({ kind: "change", change: { ...atIndex(1), rows: manyRows } });
  frames.clear();
  frames.add({ kind: "change", change: { ...atIndex(7), rows: encodeTestRows(3) } });
  await turn();
  assert.deepEqual(taken, [["change", 3]]);
});

test("a decoding error is thrown by `add()` for a small frame, and passed to the error callback for a large frame", async () => {
  const { frames, failed, turn } = createDecoder();
  const cut = (rows: Uint8Array): Uint8Array => rows.subarray(0, -1);
  assert.throws(
    () => frames.add({ kind: "change", change: { ...atIndex(1), rows: cut(encodeTestRows(2)) } }),
    DecodeError,
  );
  frames.clear();
  frames.add({ kind: "change", change: { ...atIndex(1), rows: cut(manyRows) } });
  for (let turns = 0; failed.length === 0 && turns < 9; turns++) await turn();
  assert.ok(failed[0] instanceof DecodeError);
});
