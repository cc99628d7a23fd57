import assert from "node:assert/strict";
import { test } from "node:test";
import type { Basket } from "./model-actions.ts";
import { nameOfTax, taxRate } from "./model-cash.ts";

/** Only the postage of 3.13 has no tax of its own. */
const basketWithIncludedTax = (amountMinor: number): Basket => ({
  customer: "Ada",
  lines: [
    { name: "Twin-pack", quantity: 3 },
    { name: "Voucher", quantity: 1 },
  ],
  adjustments: [
    { kind: "shipping", amountMinor: 313 },
    { kind: "discount", amountMinor: -124 },
    { kind: "discount", amountMinor: -229, line: 1 },
    { kind: "tax", amountMinor: 472, line: 1, label: "VAT" },
    { kind: "tax", amountMinor: 311, line: 0, label: "VAT", included: true },
    { kind: "tax", amountMinor, included: true },
  ],
});

const ratesInMillionths = (basket: Basket): readonly number[] =>
  ([0, 1, "shipping"] as const).map((part) =>
    Math.round(1e6 * taxRate(basket, part, nameOfTax({ included: true }))),
  );

test("an included tax that names no part is in the prices without a tax of their own", () => {
  assert.deepEqual(ratesInMillionths(basketWithIncludedTax(313)), [0, 0, 1e6]);
});

test("an included tax that exceeds those prices is in the goods", () => {
  const ofGoods = Math.round((1e6 * 343) / (3 * 4_333 + 1_000 - 124 - 229 + 472));
  assert.deepEqual(ratesInMillionths(basketWithIncludedTax(343)), [ofGoods, ofGoods, 0]);
});
