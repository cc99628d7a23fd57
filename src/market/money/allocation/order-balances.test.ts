import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { OrderBalances } from "./order-balances.ts";

const orderWithTaxes = (priceMinor: number, taxes: readonly number[]) => ({
  lines: [{ priceMinor, quantity: 1 }],
  details: {
    adjustments: taxes.map((amountMinor, i) => ({ kind: "tax", amountMinor, label: `Tax ${i}` }) as const),
  },
});

test("a refund's share of a tax is rounded half up, both below and above 2^53", async () => {
  const amount = fc.oneof(...[9, 1e8, 1e12].map((max) => fc.integer({ min: 1, max })));
  await fc.assert(
    fc.property(amount, amount, amount, (price, tax, wanted) => {
      const refundMinor = Math.min(wanted, price);
      const balances = new OrderBalances(orderWithTaxes(price, [tax]));
      const [portion] = balances.apply({ kind: "refund", refundId: 1, refundMinor });
      const paid = BigInt(price + tax);
      assert.deepEqual(portion?.taxes, [
        Number((2n * BigInt(tax) * BigInt(refundMinor) + paid) / (2n * paid)),
      ]);
    }),
    { seed: 1, numRuns: 1_000 },
  );
});

test("an ordinary refund needs no BigInt for each of its order's taxes", (t) => {
  const balances = new OrderBalances(orderWithTaxes(100_000, Array(250).fill(100)));
  const { mock } = t.mock.method(globalThis, "BigInt");
  balances.apply({ kind: "refund", refundId: 1, refundMinor: 5_000 });
  assert.ok(mock.callCount() < 50, `${mock.callCount()} conversions`);
});
