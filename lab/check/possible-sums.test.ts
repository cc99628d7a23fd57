import assert from "node:assert/strict";
import { test } from "node:test";
import { PossibleSums } from "./possible-sums.ts";

test("`PossibleSums` contains exactly the sums of the subsets of the added quantities", () => {
  const sums = new PossibleSums();
  for (const quantity of [2, 5, 10]) sums.add(quantity);
  const possible = Array.from({ length: 20 }, (_, sum) => sum).filter((sum) => sums.has(sum));
  assert.deepEqual(possible, [0, 2, 5, 7, 10, 12, 15, 17]);
  assert.equal(sums.has(-2), false);
  assert.equal(sums.has(2.5), false);
});

test("when there are too many subset sums to store, `PossibleSums` assumes that any integer up to the total can be a sum", () => {
  const sums = new PossibleSums();
  for (let bit = 0; bit < 20; bit++) sums.add(2 * 2 ** bit);
  assert.equal(sums.has(3), true);
  assert.equal(sums.has(sums.total + 1), false);
});
