/**
 * Drawn histories of a purchase, against the real routes, rules, restore and `payOut`. The judge is true-books.ts.
 * 1. No buyer is paid twice, by programs or by staff. Only what the payer could not know excuses an excess.
 * 2. The market's debt is the true one whenever it has the provider's rows, and whatever is owed or pending is listed.
 * 3. Each day of the cash book equals the till and the bank statement, and closed days stay.
 * 4. An erasure changes no sum, and ends no listing.
 * 5. A dry run has the answer of the real request, and the balance after it.
 * 6. Staff who follow `need` and `balance` end even with the buyer.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../scripts/test-seed.ts";
import { byDepth, longTest } from "../../src/lib/depth.test-support.ts";
import { playHistory } from "./history.ts";

const seen = new Set<string>();

for (let seed = testSeed; seed < testSeed + byDepth(6, 20, 600); seed++)
  test(`history ${seed} keeps the laws of money`, (t) => playHistory(t, seed, seen));

longTest("the histories have met every reason but `shared`, and every kind of trouble", () => {
  const expected = [
    ...[
      "failed",
      "overpaid",
      "differs",
      "no-payment",
      "unchecked",
      "shortfall",
      "exceeds-payments",
      "transferring",
    ],
    ...[
      "carried",
      "lost",
      "erase",
      "exchange",
      "correct",
      "take back",
      "dashboard",
      "change a refund's state",
    ],
  ];
  assert.deepEqual(
    expected.filter((name) => !seen.has(name)),
    [],
  );
});
