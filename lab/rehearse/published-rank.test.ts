import assert from "node:assert/strict";
import { test } from "node:test";
import { isRankConsistentWithSeed } from "./published-rank.ts";

test("tickets issued before a sale opens are ranked by lottery number, ahead of all later tickets", () => {
  // RFC 4231, test case 2: the HMAC begins with 5bdcc14.
  const [seed, customer, lot] = ["Jefe", "what do ya want for nothing?", 0x5bdcc14];
  const cases = [
    [lot, true, true],
    [lot - 1, true, false],
    [2 ** 28 + lot, true, false],
    [3 * 2 ** 28 + lot, false, true],
    [3 * 2 ** 28 + lot - 1, false, false],
    [lot, false, false],
  ] as const;
  for (const [rank, isEarly, isRight] of cases)
    assert.equal(
      isRankConsistentWithSeed(seed, { customer, rank, isEarly }),
      isRight,
      `${rank}, early: ${isEarly}`,
    );
});
