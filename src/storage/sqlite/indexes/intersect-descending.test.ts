import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { type DescendingList, intersectDescending } from "./intersect-descending.ts";

/**
 * Makes a descending list from `numbers`, for `intersectDescending`. Each number that is read from it increments
 * `looked.count`.
 */
function descendingList(numbers: readonly number[], looked = { count: 0 }): DescendingList {
  const sorted = [...new Set(numbers)].sort((a, b) => b - a);
  return function* (before): Generator<number, void> {
    // Skipping to the first number does not count towards `looked`, because a real index would seek there directly.
    const start = sorted.findIndex((number) => number < before);
    for (const number of start === -1 ? [] : sorted.slice(start)) {
      looked.count++;
      yield number;
    }
  };
}

test("`intersectDescending` yields exactly the numbers common to all lists, in descending order, and can be resumed after any of them", async () => {
  const numbers = fc.array(fc.nat(300), { maxLength: 400 });
  await fc.assert(
    fc.property(
      fc.array(numbers, { minLength: 1, maxLength: 3 }),
      fc.nat(320),
      fc.nat(50),
      (all, before, stop) => {
        const lists = all.map((each) => descendingList(each));
        const expected = [...new Set(all[0])]
          .filter((number) => number < before && all.every((each) => each.includes(number)))
          .sort((a, b) => b - a);
        const found: number[] = [];
        let below = before;
        for (let left = true; left;) {
          left = false;
          let steps = 0;
          for (const { number, common } of intersectDescending(lists, below)) {
            assert.ok(number < below);
            if (common) found.push(number);
            if (!common || ++steps <= stop) continue;
            below = number;
            left = true;
            break;
          }
        }
        assert.deepEqual(found, expected);
      },
    ),
  );
});

test("`intersectDescending` skips most of a long list when it is intersected with a short one", () => {
  const looked = { count: 0 };
  const long = descendingList(
    Array.from({ length: 100_000 }, (_, n) => n),
    looked,
  );
  const short = descendingList([99_000, 50_000, 10]);
  const found = [...intersectDescending([long, short], 100_000)].filter(({ common }) => common);
  assert.deepEqual(
    found.map(({ number }) => number),
    [99_000, 50_000, 10],
  );
  assert.ok(looked.count < 300, `${looked.count} numbers`);
});
