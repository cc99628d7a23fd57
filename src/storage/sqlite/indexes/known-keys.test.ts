import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { OperatingFailure } from "../../../lib/failure.ts";
import { hash128 } from "../../../lib/hash128.ts";
import { hashToBlob } from "../tables/columns.ts";
import { KeyBloomFilter } from "./key-filter.ts";
import { KnownIdempotencyKeys } from "./known-keys.ts";

const sampleBytes = Uint8Array.from({ length: 16 }, (_, i) => i);
const nthKey = (n: number) => hash128(sampleBytes, n);

test("a Bloom filter that has grown has no false negatives and few false positives", () => {
  const filter = new KeyBloomFilter();
  const count = 300_000;
  for (let n = 0; n < count; n++) filter.add(nthKey(n));
  let [known, mistaken] = [0, 0];
  for (let n = 0; n < count; n++) {
    known += Number(filter.mayHave(nthKey(n)));
    mistaken += Number(filter.mayHave(nthKey(count + n)));
  }
  assert.equal(known, count);
  assert.ok(mistaken < count / 10_000, `${mistaken}`);
});

test("the in-memory filter of idempotency keys never reports a key as absent until all stored keys have been loaded", async () => {
  const asked: number[] = [];
  const keys = new KnownIdempotencyKeys(async (after) => {
    if (asked.push(after) === 2) throw new OperatingFailure("unavailable", "overloaded");
    return after < 2 ? { keys: hashToBlob(nthKey(after + 1)), last: after + 1 } : undefined;
  });
  keys.add(nthKey(3));
  for (let round = 0; round < 2; round++) {
    assert.equal(keys.mayHave(nthKey(4)), true);
    await setImmediate();
  }
  assert.deepEqual(asked, [0, 1, 1, 2]);
  assert.deepEqual(
    [1, 2, 3, 4].map((n) => keys.mayHave(nthKey(n))),
    [true, true, true, false],
  );
});
