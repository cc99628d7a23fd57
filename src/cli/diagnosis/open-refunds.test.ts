import assert from "node:assert/strict";
import { test } from "node:test";
import { describeOpenRefund } from "./open-refunds.ts";

test("the message before an erasure takes a debt from the balance, and never from the need", () => {
  const need = { reason: "unconfirmed", amountMinor: 2_560 };
  for (const [balance, expected] of [
    [
      { owedBy: "buyer", amountMinor: 12_800 },
      /unconfirmed, the buyer owes 12800 in minor units, payments \[\]\.$/,
    ],
    [
      { owedBy: "shop", amountMinor: 10, providerRefundsMinor: 0 },
      /you owe the buyer 10 .* should total 0\.$/,
    ],
    [{ owedBy: "nobody" }, /unconfirmed, nothing is owed, payments/],
    [{ owedBy: "unknown" }, /up to 2560 in minor units in doubt/],
  ] as const)
    assert.match(describeOpenRefund({ orders: [7], references: [], need, balance }), expected);
});
