import assert from "node:assert/strict";
import { test } from "node:test";
import type { Balance } from "../../market/money/book/balance.ts";
import { describeOpenRefund } from "./open-refunds.ts";

test("the message before an erasure takes a debt from the balance, and never from the need", () => {
  const need = { reason: "unchecked", amountMinor: 2_560 } as const;
  for (const [balance, expected] of [
    [
      { owedBy: "buyer", amountMinor: 12_800 },
      /unchecked, the buyer owes 12800 in minor units, payments \[\]\.$/,
    ],
    [
      { owedBy: "shop", amountMinor: 10, unverified: true },
      /you owe the buyer 10 in minor units \(unverified\)/,
    ],
    [{ owedBy: "nobody" }, /unchecked, nothing is owed, payments/],
  ] as const)
    assert.match(
      describeOpenRefund({ orders: [7], references: [], need, balance: balance as Balance }),
      expected,
    );
});
