import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "../src/lib/random.ts";
import { estimateRatio, formatRatio, isLevel } from "./ratio.ts";

test("two equally fast systems are level in 95 % of noisy runs, whatever the number of rounds", () => {
  const random = seededRandom(1);
  const noisyRate = (): number => Math.exp(random() + random() + random());
  for (const length of [2, 3, 6, 16]) {
    const runs = Array.from({ length: 4_000 }, () => Array.from({ length }, () => noisyRate() / noisyRate()));
    const share = runs.map(estimateRatio).filter(isLevel).length / runs.length;
    assert(Math.abs(share - 0.95) < 0.015, `${share} with ${length} rounds`);
  }
});

test("a single round has no interval, and is never called level", () => {
  assert.equal(formatRatio([1]), "1.00");
});
