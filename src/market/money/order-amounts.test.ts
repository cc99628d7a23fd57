import assert from "node:assert/strict";
import { test } from "node:test";
import { itemId, orderNumber, position } from "../../lib/units.ts";
import type { Adjustment } from "../tables/order-details.ts";
import type { OrderRow, ReturnRow } from "../tables/rows.ts";
import { amountsPaidPerLine } from "./allocation/line-shares.ts";
import { adjustmentsProblem, amountsOfReturn, grandTotal, refundableAmount } from "./order-amounts.ts";

const id = itemId(1);
const positionAndTime = { position: position(3), at: 0 };
const discount = (amount: number): Adjustment => ({ kind: "discount", amountMinor: -amount });

function orderOf(prices: readonly number[], adjustments: readonly Adjustment[], quantity = 1): OrderRow {
  const lines = prices.map((priceMinor) => ({ id, name: "Lamp", quantity, priceMinor }));
  const totalMinor = prices.reduce((sum, price) => sum + price * quantity, 0);
  return {
    ...positionAndTime,
    number: orderNumber(0),
    side: "buy",
    shape: "lines",
    lines,
    totalMinor,
    details: { adjustments },
  };
}

test("discounts and taxes are spread over an order's lines in proportion to their value, rounded by largest remainder", () => {
  const cases: readonly [prices: number[], Adjustment[], shares: number[], paid: number][] = [
    [[150, 60], [discount(42)], [120, 48], 168],
    [[10, 10, 10], [discount(2)], [9, 9, 10], 28],
    [[10, 20], [discount(1)], [10, 19], 29],
    [
      [100, 100],
      [{ ...discount(50), line: 0 }, discount(30), { kind: "tax", amountMinor: 12 }],
      [44, 88],
      132,
    ],
    [
      [100],
      [
        { kind: "tax", amountMinor: 19, included: true },
        { kind: "fee", amountMinor: 5, line: 0 },
      ],
      [100],
      105,
    ],
    [[100], [discount(120), { kind: "shipping", amountMinor: 30 }], [0], 10],
    [[0, 0], [{ kind: "tax", amountMinor: 3 }], [2, 1], 3],
    [[1e12, 1e12 - 1], [discount(1e12 - 1)], [5e11, 5e11], 1e12],
  ];
  for (const [prices, adjustments, shares, paid] of cases) {
    const order = orderOf(prices, adjustments);
    assert.deepEqual([amountsPaidPerLine(order), grandTotal(order)], [shares, paid]);
  }
});

test("the refunds for returning a line one unit at a time add up exactly to the amount paid for it", () => {
  const order = orderOf([40], [discount(20)], 3);
  const lines = [{ line: 0, id, quantity: 1 }];
  const returns: ReturnRow[] = [];
  for (const refundMinor of [33, 33, 34]) {
    assert.deepEqual(amountsOfReturn({ order, returns }, { lines }), [
      { paidMinor: refundMinor, leftMinor: refundMinor },
    ]);
    returns.push({ ...positionAndTime, order: order.number, lines, restocked: true, refundMinor });
  }
  assert.equal(refundableAmount({ order, returns }), 0);
});

test("a refund lowers what is left for the units of a later return", () => {
  const order = orderOf([25], []);
  const events = [
    { ...positionAndTime, kind: "order-refunded", order: order.number, refundMinor: 20 },
  ] as const;
  assert.deepEqual(amountsOfReturn({ order, events }, { lines: [{ line: 0, quantity: 1 }] }), [
    { paidMinor: 25, leftMinor: 5 },
  ]);
});

test("an order's adjustments are rejected if they name an unknown line, or make the total negative or too large", () => {
  const order = orderOf([25], []);
  assert.equal(adjustmentsProblem(order, [discount(25)]), undefined);
  assert.equal(adjustmentsProblem(order, [discount(26)]), "negative-total");
  assert.equal(adjustmentsProblem(order, [{ ...discount(1), line: 1 }]), "unknown-line");
  const largest = { ...order, totalMinor: Number.MAX_SAFE_INTEGER };
  assert.equal(adjustmentsProblem(largest, [{ kind: "fee", amountMinor: 1 }]), "total-too-large");
});
