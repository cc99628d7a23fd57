import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import { bodyWithLines, shopFor } from "../../../../processes/frontend/test-support/shop.test-support.ts";

const shipping = { kind: "shipping", amountMinor: 500 };
const vat = (label: string, amountMinor: number, line: number) => ({
  kind: "tax",
  label,
  amountMinor,
  line,
  included: true,
});
const oneUnitOf = (...lines: number[]) => lines.map((line) => ({ line, quantity: 1 }));
const bookAndPen = {
  ...bodyWithLines({ Book: 1, Pen: 1 }),
  adjustments: [shipping, vat("7%", 700, 0), vat("19%", 800, 1)],
};

/** Opens a shop and places order 0. */
async function shopWithOrder(t: TestContext, order: object, options = {}) {
  const shop = await shopFor(t, options);
  for (const [name, priceMinor] of Object.entries({ Book: 10_000, Atlas: 10_000, Pen: 5000 }))
    await shop.add(name, { priceMinor, quantity: 99, requiresShipping: true });
  await shop.ok("POST /orders", order);
  return {
    ...shop,
    refund: async (refundMinor: number, target = {}, number = 0) =>
      (await shop.ok(`POST /orders/${number}/refunds`, { refundMinor, ...target })).refunds.at(-1),
    takeBack: async (lines: readonly object[], fields = {}, number = 0) =>
      (await shop.ok(`POST /orders/${number}/return`, { lines, ...fields })).returns.at(-1),
  };
}

test("a return after a refund for its line refunds the rest of that line, and nothing of other parts", async (t) => {
  const { ok, refund, takeBack } = await shopWithOrder(t, bookAndPen);
  await refund(2000, { line: 0 });
  assert.deepEqual((await ok("GET /orders/0")).returnableMinor, [8000, 5000]);
  const { refundMinor, breakdown } = await takeBack(oneUnitOf(0));
  assert.equal(refundMinor, 8000);
  assert.deepEqual(breakdown, {
    ...{ goodsMinor: 8000, discountMinor: 0, shippingMinor: 0, feeMinor: 0 },
    taxes: [{ label: "7%", included: true, amountMinor: 560 }],
  });
});

test("an exchange after a refund for its line credits the rest of that line", async (t) => {
  const { ok, refund } = await shopWithOrder(t, bookAndPen);
  await refund(2000, { line: 0 });
  const { exchange } = await ok("POST /orders/0/exchange", {
    return: oneUnitOf(0),
    ...bodyWithLines({ Atlas: 1 }),
    adjustments: [],
  });
  assert.deepEqual(exchange, { of: 0, creditMinor: 8000, differenceMinor: 2000 });
});

test("a paid line stays on the pick list when another line is refunded and then taken back", async (t) => {
  const { ok, refund, takeBack } = await shopWithOrder(t, bodyWithLines({ Book: 1, Atlas: 1 }));
  await refund(10_000, { line: 0 });
  assert.equal((await takeBack(oneUnitOf(0))).refundMinor, 0);
  assert.partialDeepStrictEqual(await ok("GET /to-ship"), [
    { fullyRefunded: false, parts: [{ name: "Atlas" }] },
  ]);
});

test("a refund is spread over the units of its line, and a return of several lines takes from each its own", async (t) => {
  const { refund, takeBack, reverse } = await shopWithOrder(t, {
    ...bookAndPen,
    ...bodyWithLines({ Book: 3, Pen: 1 }),
  });
  await refund(3000, { line: 0 });
  assert.partialDeepStrictEqual(await takeBack(oneUnitOf(0, 1)), {
    refundMinor: 14_000,
    breakdown: { taxes: [{ amountMinor: 210 }, { amountMinor: 800 }] },
  });
  await reverse(1);
  assert.equal((await takeBack(oneUnitOf(0))).refundMinor, 11_000);
  assert.equal((await takeBack(oneUnitOf(0))).refundMinor, 10_000);
});

test("a later return does not pay out a restocking fee, and refunding the fee does not lower a later return", async (t) => {
  const { refund, takeBack } = await shopWithOrder(t, bodyWithLines({ Book: 3 }));
  await takeBack(oneUnitOf(0), { refundMinor: 7000 });
  assert.equal((await takeBack(oneUnitOf(0))).refundMinor, 10_000);
  await refund(3000, { line: 0 });
  assert.equal((await takeBack(oneUnitOf(0))).refundMinor, 10_000);
});

test("a chosen amount may exceed what is left of the units, and stays in their line up to their price", async (t) => {
  const { refund, takeBack } = await shopWithOrder(t, {
    ...bookAndPen,
    ...bodyWithLines({ Book: 2, Pen: 1 }),
  });
  await refund(2000, { line: 0 });
  assert.partialDeepStrictEqual(await takeBack(oneUnitOf(0), { refundMinor: 10_100 }), {
    overpaidMinor: 1000,
    breakdown: { goodsMinor: 10_000, shippingMinor: 100 },
  });
  assert.equal((await takeBack(oneUnitOf(0))).refundMinor, 8000);
});

test("a discount that exceeds the price of its line lowers what the other lines give back", async (t) => {
  const adjustments = [{ kind: "discount", amountMinor: -7000, line: 2 }];
  const { takeBack } = await shopWithOrder(t, {
    ...bodyWithLines({ Book: 1, Atlas: 1, Pen: 1 }),
    adjustments,
  });
  assert.equal((await takeBack(oneUnitOf(0))).refundMinor, 9000);
});

for (const [rules, discount, goods] of [
  [10, 601, [9999, 10_001]],
  [11, 601, [10_000, 10_000]],
  [11, 19_999, [10_000, 10_000]],
] as const)
  test(`under rules ${rules}, two returns that share a discount of ${discount} have the goods ${goods}`, async (t) => {
    const adjustments = [{ kind: "discount", amountMinor: -discount }];
    const order = { ...bodyWithLines({ Book: 2 }), adjustments };
    const { takeBack } = await shopWithOrder(t, order, { replayedRules: rules });
    for (const goodsMinor of goods) {
      const { refundMinor, breakdown } = await takeBack(oneUnitOf(0));
      assert.partialDeepStrictEqual(breakdown, { goodsMinor, discountMinor: refundMinor - goodsMinor });
    }
  });

test("a free line is in the breakdown of its own return, not in that of the last paid line", async (t) => {
  const { takeBack, reverse, refund } = await shopWithOrder(t, {
    ...bodyWithLines({ Book: 1, Pen: 1 }),
    adjustments: [{ kind: "discount", amountMinor: -5000, line: 1 }],
  });
  assert.equal((await takeBack(oneUnitOf(0))).breakdown.goodsMinor, 10_000);
  await reverse(1);
  assert.equal((await refund(10_000)).breakdown.goodsMinor, 10_000);
  assert.equal((await takeBack(oneUnitOf(1))).breakdown.goodsMinor, 5000);
});

test("after a return's refund and a mistyped correction are reversed, the next refund is still for the returned units", async (t) => {
  const { refund, takeBack, reverse } = await shopWithOrder(t, bookAndPen, { replayedRules: 15 });
  await takeBack(oneUnitOf(1));
  await reverse(1);
  await refund(4500);
  await reverse(2);
  assert.deepEqual((await refund(2500)).breakdown.taxes, [
    { label: "19%", included: true, amountMinor: 400 },
  ]);
});

test("refunds under rules 10 keep their amounts and breakdowns, and count towards returns under later rules", async (t) => {
  const { ok, world, refund, takeBack, reverse } = await shopWithOrder(
    t,
    { ...bookAndPen, ...bodyWithLines({ Book: 2, Pen: 1 }) },
    { replayedRules: 10 },
  );
  await refund(2000, { line: 0 });
  assert.equal((await takeBack(oneUnitOf(0))).refundMinor, 10_000);
  await takeBack(oneUnitOf(1));
  await reverse(3);
  await refund(5000);
  await reverse(4);
  assert.equal((await refund(5000)).breakdown.shippingMinor, 185);
  await reverse(5);
  const before = await ok("GET /orders/0");
  world.market.adoptLatestRules();
  assert.deepEqual(await ok("GET /orders/0"), before);
  assert.equal((await takeBack(oneUnitOf(0))).refundMinor, 8000);
});

test("the command in the upgrade guide lists the orders that older rules overpaid", async (t) => {
  const { ok, world, refund, takeBack, reverse } = await shopWithOrder(t, bookAndPen, { replayedRules: 10 });
  for (let number = 1; number <= 5; number++) await ok("POST /orders", bookAndPen);
  for (const number of [0, 1, 2, 3]) await refund(2000 + number, { line: 0 }, number);
  for (const number of [0, 2, 3]) await takeBack(oneUnitOf(0), {}, number);
  await ok("POST /orders/1/exchange", {
    return: oneUnitOf(0),
    ...bodyWithLines({ Pen: 1 }),
    adjustments: [],
  });
  await ok("POST /orders/2/cancel");
  await reverse(2, 3);
  await takeBack(oneUnitOf(0), { refundMinor: 10_500 }, 4);
  const guide = readFileSync(new URL("../../../../../docs/operate/upgrade.md", import.meta.url), "utf8");
  const [, command = ""] = /## Find overpaid orders.*?```sh\n(.*?)```/s.exec(guide) ?? [];
  const { stdout } = await promisify(execFile)(
    "sh",
    ["-c", command.replace("http://127.0.0.1:8000", world.url)],
    {
      env: { ...process.env, KEY: "local-token" },
    },
  );
  assert.equal(stdout, "order 0: 2000\norder 1: 2001\n");
});
