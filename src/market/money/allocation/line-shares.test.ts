import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { splitByWeight } from "./line-shares.ts";

test("a split gives the odd cents to the largest remainders, both below and above 2^53", async () => {
  // The product of two amounts near 95 million is near 2^53.
  const amount = fc.oneof(
    fc.integer({ min: 0, max: 9 }),
    fc.integer({ min: 94_000_000, max: 96_000_000 }),
    fc.integer({ min: 0, max: 1e13 }),
  );
  const weightLists = fc.array(amount, { minLength: 1, maxLength: 6 }).filter((all) => all.some(Boolean));
  await fc.assert(
    fc.property(amount, weightLists, (whole, weights) => {
      const total = weights.reduce((sum, weight) => sum + BigInt(weight), 0n);
      const shares = splitByWeight(whole, weights);
      assert.equal(
        shares.reduce((sum, share) => sum + share),
        whole,
      );
      // How far each share is below its exact value, in units of 1 / total.
      const gaps = weights.map(
        (weight, i) => BigInt(whole) * BigInt(weight) - BigInt(shares[i] ?? 0) * total,
      );
      // Moving a cent from share j to share i brings them no closer to their exact values. Ties favour the lower index.
      for (const [i, gap] of gaps.entries())
        for (const [j, other] of gaps.entries())
          assert.ok(i < j ? gap - other < total : gap - other <= total, `shares ${i} and ${j} of ${shares}`);
    }),
    { seed: 1, numRuns: 5_000 },
  );
});
