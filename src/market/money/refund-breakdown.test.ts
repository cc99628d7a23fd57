import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { byDepth } from "../../lib/depth.test-support.ts";
import type { Adjustment } from "../tables/order-details.ts";
import { type PricedLines, sum, sumOfAdjustments } from "./allocation/line-shares.ts";
import { taxesOf, taxKey } from "./allocation/payment-parts.ts";
import { type RefundBreakdown, withBreakdowns } from "./refund-breakdown.ts";

type Step = Parameters<typeof withBreakdowns>[1][number];

const orderOf = (prices: readonly number[], adjustments: readonly Adjustment[]): PricedLines => ({
  lines: prices.map((priceMinor) => ({ priceMinor, quantity: 2 })),
  details: { adjustments },
});
const tax = (label: string, amountMinor: number, more = {}): Adjustment => ({
  kind: "tax",
  label,
  amountMinor,
  ...more,
});
const shipping: Adjustment = { kind: "shipping", amountMinor: 500 };
const returnStep = (line: number, refundMinor: number) =>
  ({ kind: "return", refundMinor, lines: [{ line, quantity: 1 }] }) as const;
const refundStep = (refundMinor: number, target = {}) =>
  ({ kind: "refund", refundMinor, ...target }) as const;
const amountsWithoutTaxes = ({ taxes: _, ...parts }: RefundBreakdown): number[] => Object.values(parts);

/**
 * Asserts how a series of refunds is broken down. Each case is a refund and its expected amounts, as text: goods,
 * discount, shipping, fee and taxes.
 */
function assertBreakdowns(
  order: PricedLines,
  ...cases: readonly (readonly [Omit<Step, "refundId">, string])[]
): void {
  const steps = cases.map(([step, expected], i) => ({
    ...step,
    expected,
    refundId: step.kind === "reversal" ? i : i + 1,
  }));
  for (const { breakdown, expected } of withBreakdowns(order, steps)) {
    const taxes = breakdown.taxes.map(({ label, amountMinor }) => `${label}=${amountMinor}`);
    assert.equal([...amountsWithoutTaxes(breakdown), ...taxes].join(" "), expected);
  }
}

const orderWithTwoTaxRates = orderOf(
  [1000, 1000],
  [shipping, tax("A", 400, { line: 0 }), tax("B", 100, { line: 1 }), tax("A", 100, { of: "shipping" })],
);

test("a refund's breakdown includes the taxes of the lines or the shipping that it refunds", () => {
  assertBreakdowns(
    orderWithTwoTaxRates,
    [refundStep(510), "400 0 50 0 A=50 B=10"],
    [returnStep(1, 1050), "1000 0 0 0 B=50"],
    [refundStep(120, { of: "shipping" }), "0 0 100 0 A=20"],
    [refundStep(21, { line: 1 }), "20 0 0 0 B=1"],
    [returnStep(0, 1200 + 60), "1000 0 50 0 A=210"],
    [{ kind: "cancellation", refundMinor: 2139 }, "1580 0 300 0 A=220 B=39"],
  );
});

test("after the refund for returned goods is reversed, the next refund is counted as paying for those goods", () => {
  assertBreakdowns(
    orderWithTwoTaxRates,
    [returnStep(1, 1650), "1000 0 500 0 A=100 B=50"],
    [{ kind: "reversal", refundMinor: -1650 }, "-1000 0 -500 0 A=-100 B=-50"],
    [refundStep(1050), "1000 0 0 0 B=50"],
    [refundStep(405), "300 0 50 0 A=50 B=5"],
  );
});

test("order-wide taxes are refunded in proportion to the returned lines, rounding halves up", () => {
  const order = orderOf([300, 100], [shipping, tax("A", 7), tax("B", 5), tax("C", 100, { included: true })]);
  assertBreakdowns(
    order,
    [returnStep(0, 304), "300 0 0 0 A=2 B=2 C=37"],
    [returnStep(1, 101), "100 0 0 0 A=1 C=12"],
  );
  assertBreakdowns(
    orderOf([100], [tax("C", 33, { included: true })]),
    [returnStep(0, 100), "100 0 0 0 C=17"],
    [returnStep(0, 100), "100 0 0 0 C=16"],
  );
});

test("if a discount exceeds the price of the goods, the refund's breakdown deducts the excess from shipping", () => {
  assertBreakdowns(
    orderOf([100], [shipping, { kind: "discount", amountMinor: -300 }, tax("C", 64, { included: true })]),
    [returnStep(0, 0), "100 -100 0 0"],
    [refundStep(400), "100 -200 500 0 C=64"],
  );
});

const amount = fc.oneof(fc.nat(5), fc.nat(3000), fc.nat(1e12));
const line = fc.nat(2);
const adjustmentTarget = fc.oneof(
  fc.constant({}),
  fc.record({ line }),
  fc.constant({ of: "shipping" } as const),
);
const adjustment = fc.oneof(
  fc.record({ kind: fc.constantFrom("shipping", "fee"), amountMinor: amount }),
  fc
    .tuple(amount, adjustmentTarget)
    .map(([value, to]): Adjustment => ({ kind: "discount", amountMinor: -value, ...to })),
  ...[{}, { included: true }].map((more) =>
    fc
      .tuple(fc.constantFrom("A", "B"), amount, adjustmentTarget)
      .map(([label, value, to]) => tax(label, value, { ...to, ...more })),
  ),
);
type RefundRequest = readonly [amount: number, returnedLine: number, target: object, reverses: boolean];

/**
 * Turns randomly generated refund requests into a valid sequence of refunds that ends with the order's cancellation.
 */
function toRefundSteps(paid: number, wishes: readonly RefundRequest[]): readonly Step[] {
  const [steps, standing]: [Step[], Step[]] = [[], []];
  const left = (): number => paid - sum(steps.map(({ refundMinor }) => refundMinor));
  for (const [refundId, [wanted, index, target, reverses]] of wishes.entries()) {
    const refundMinor = Math.min(wanted, left());
    const isReturn = index < 3 && steps.filter(({ lines }) => lines?.[0]?.line === index).length < 2;
    const step = {
      refundId,
      ...(isReturn ? returnStep(index, refundMinor) : refundStep(refundMinor, target)),
    };
    steps.push(step);
    standing.push(step);
    const oldest = reverses && standing.shift();
    if (oldest)
      steps.push({ kind: "reversal", refundId: oldest.refundId, refundMinor: 0 - oldest.refundMinor });
  }
  return [...steps, { kind: "cancellation", refundId: wishes.length, refundMinor: left() }];
}

test("for random orders and refunds, each breakdown adds up to its refund, and all breakdowns add up to the payment", async () => {
  const check = (prices: number[], adjustments: Adjustment[], wishes: RefundRequest[]): void => {
    const paid = 2 * sum(prices) + sumOfAdjustments(adjustments);
    fc.pre(
      paid >= 0 &&
        sumOfAdjustments(
          adjustments.filter(({ kind, of }) => kind === "shipping" || (of && kind !== "tax")),
        ) >= 0,
    );
    const order = orderOf(prices, adjustments);
    const taxes = new Map(taxesOf(order).map((each) => [taxKey(each), each.amountMinor]));
    const others = ["discount", "shipping", "fee"].map((kind) =>
      sumOfAdjustments(adjustments.filter((each) => each.kind === kind)),
    );
    let parts = [2 * sum(prices), ...others];
    for (const { breakdown, refundMinor } of withBreakdowns(order, toRefundSteps(paid, wishes))) {
      const added = breakdown.taxes.map(({ included, amountMinor }) => (included ? 0 : amountMinor));
      assert.equal(sum([...amountsWithoutTaxes(breakdown), ...added]), refundMinor);
      parts = parts.map((part, i) => part - (amountsWithoutTaxes(breakdown)[i] ?? 0));
      for (const each of breakdown.taxes)
        taxes.set(taxKey(each), (taxes.get(taxKey(each)) ?? 0) - each.amountMinor);
      assert.ok(Math.min(...taxes.values()) >= 0);
    }
    assert.deepEqual(new Set([...parts, ...taxes.values()]), new Set([0]));
  };
  const wishes = fc.array(fc.tuple(amount, fc.nat(5), adjustmentTarget, fc.boolean()));
  await fc.assert(fc.property(fc.tuple(amount, amount, amount), fc.array(adjustment), wishes, check), {
    numRuns: byDepth(100, 500, 20_000),
  });
});
