import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { idempotencyKeyId } from "../../../../../app/fixture.test-support.ts";
import { encodeCommand } from "../../../../../app/schema.ts";
import { orderNumber } from "../../../../../lib/units.ts";
import { bodyWithLines, shopFor } from "../../../../../processes/frontend/test-support/shop.test-support.ts";

const [refund, takeBack, correct] = [
  "POST /orders/0/refunds",
  "POST /orders/0/return",
  "POST /orders/0/refunds/correct",
];
const lines = [{ line: 0, quantity: 1 }];
const twoRates = [
  { kind: "tax", label: "19%", amountMinor: 1900, taxableMinor: 10_000, included: true },
  { kind: "tax", label: "7%", amountMinor: 140, taxableMinor: 2000, included: true },
];

/** Opens a shop, and places order 0 for two gift boxes. */
async function shopWithOrder(t: TestContext, fields = {}, options = {}) {
  const shop = await shopFor(t, options);
  await shop.add("Box", { priceMinor: 7020, quantity: 9 });
  await shop.ok("POST /orders", { ...bodyWithLines({ Box: 2 }), ...fields });
  return shop;
}

test("a gift box with two rates has a taxable amount for each, through returns and corrections", async (t) => {
  const { ok } = await shopWithOrder(t, { adjustments: twoRates });
  const expectNet = async (...amounts: number[]): Promise<void> =>
    assert.partialDeepStrictEqual(
      (await ok("GET /reports/sales?from=2026-01-01&to=2026-01-01")).total.taxes,
      amounts.map((netMinor) => ({ taxable: { netMinor, undetermined: 0 } })),
    );
  await expectNet(10_000, 2000);
  await ok(takeBack, { lines });
  await expectNet(5000, 1000);
  await ok(correct, { refundId: 1, refundMinor: 3510 });
  await expectNet(7500, 1500);
  await ok("POST /orders/0/cancel");
  await expectNet(0, 0);
});

test("a correction that cannot apply says why, and changes nothing", async (t) => {
  const { ok, refused, reverse } = await shopWithOrder(t);
  await ok(takeBack, { lines, refundMinor: 1000 });
  await ok(correct, { refundId: 1, refundMinor: 2000 });
  await ok("POST /orders/0/exchange", { return: lines, ...bodyWithLines({ Box: 1 }) });
  for (const refundMinor of [20, 30]) await ok(refund, { refundMinor });
  const before = await reverse(5);
  assert.equal((await refused("already-corrected", correct, { refundId: 1 })).correctedBy, 2);
  await refused("refund-has-no-part", correct, { refundId: 2, of: "shipping" });
  await refused("refund-exchanged", correct, { refundId: 3 });
  await refused("line-not-found", correct, { refundId: 4, line: 1 });
  await refused("malformed", correct, { refundId: 4, line: 0, of: "goods" });
  assert.equal(
    (await refused("refund-too-large", correct, { refundId: 4, refundMinor: 5021 })).available,
    5020,
  );
  await refused("already-reversed", correct, { refundId: 5 });
  await refused("refund-not-found", correct, { refundId: 6 });
  await refused("order-not-found", "POST /orders/9/refunds/correct", { refundId: 1 });
  assert.deepEqual(await ok("GET /orders/0"), before);
});

test("an order takes 100 corrections", async (t) => {
  const { ok, refused } = await shopWithOrder(t);
  await ok(refund, { refundMinor: 1 });
  for (let refundId = 1; refundId <= 100; refundId++) await ok(correct, { refundId, refundMinor: refundId });
  await refused("too-many-changes", correct, { refundId: 101, refundMinor: 0 });
});

test("only a tax can state a taxable amount", async (t) => {
  const { refused } = await shopWithOrder(t);
  const adjustments = [{ kind: "fee", amountMinor: 5, taxableMinor: 5 }];
  await refused("malformed", "POST /orders", { ...bodyWithLines({ Box: 1 }), adjustments });
});

test("an increase that is taken back frees nothing for an earlier return", async (t) => {
  const { ok } = await shopWithOrder(t);
  await ok(refund, { refundMinor: 2000 });
  await ok(takeBack, { lines });
  await ok(correct, { refundId: 1, refundMinor: 6000 });
  assert.partialDeepStrictEqual(await ok(correct, { refundId: 3, refundMinor: 2000 }), {
    refundedMinor: 8020,
    returnableMinor: [6020],
  });
});

test("a correction spreads what exceeds its part as the original did, whatever has come back since", async (t) => {
  const { ok } = await shopWithOrder(t, { lines: [1, 1].map((quantity) => ({ name: "Box", quantity })) });
  await ok(refund, { refundMinor: 2000, of: "shipping" });
  await ok(takeBack, { lines });
  assert.partialDeepStrictEqual(await ok(correct, { refundId: 1, refundMinor: 1000 }), {
    refundedMinor: 7520,
    returnableMinor: [0, 6520],
  });
});

test("a marked refund of the order and a marked return leave a line's debt to the correction", async (t) => {
  const { ok, reverse } = await shopWithOrder(t, { adjustments: [{ kind: "shipping", amountMinor: 690 }] });
  await ok(refund, { refundMinor: 2000, line: 0 });
  await ok(takeBack, { lines });
  await reverse(1);
  assert.equal((await ok(takeBack, { lines, paidElsewhere: false })).returns[1].refundMinor, 7020);
  assert.equal((await ok(refund, { refundMinor: 500, paidElsewhere: false })).owedMinor, 1000);
  const { owedMinor, refundedMinor } = await ok(correct, { refundId: 1, refundMinor: 0 });
  assert.deepEqual([owedMinor, refundedMinor], [undefined, 14_540]);
});

const oil = [{ line: 1, quantity: 1 }];

async function shopWithWineAndOil(t: TestContext, options = {}) {
  const shop = await shopFor(t, options);
  for (const [name, priceMinor] of Object.entries({ Wine: 8900, Oil: 1070 }))
    await shop.add(name, { priceMinor, quantity: 9 });
  const adjustments = [{ kind: "shipping", amountMinor: 690 }];
  await shop.ok("POST /orders", { ...bodyWithLines({ Wine: 1, Oil: 1 }), adjustments });
  return shop;
}

test("a marked refund takes from the line that it names, whose debt is at most what is left of it", async (t) => {
  const { ok, reverse } = await shopWithWineAndOil(t);
  await ok(takeBack, { lines });
  await reverse(1);
  const paid = await ok(refund, { refundMinor: 8900, line: 0, paidElsewhere: true });
  assert.deepEqual([paid.owedMinor, paid.refunds[0].breakdown.goodsMinor], [undefined, 8900]);
  assert.equal((await ok(takeBack, { lines: oil })).returns[1].refundMinor, 1070);
  assert.equal((await ok(correct, { refundId: 2, refundMinor: 900 })).returns[0].owedMinor, 8000);
  assert.equal((await reverse(4)).returns[0].owedMinor, 8900);
});

test("only a reversed refund with a debt of its own can be settled, by default with that debt", async (t) => {
  // Later rules refuse the installment, which has a reference and no `paidElsewhere`.
  const { ok, refused, reverse, upgrade } = await shopWithWineAndOil(t, { replayedRules: 15 });
  await ok(takeBack, { lines: oil });
  await reverse(1);
  await ok(refund, { refundMinor: 1070 });
  await ok(takeBack, { lines });
  await reverse(3);
  const { returns } = await ok(refund, { refundMinor: 900, reference: "installment" });
  await upgrade();
  await refused("already-reversed", correct, { refundId: 1 });
  assert.deepEqual([returns[0].owedMinor, returns[1].owedMinor], [undefined, 8000]);
  assert.equal((await ok(correct, { refundId: 3 })).refundedMinor, 9970);
  assert.equal((await reverse(4)).refunds[1].owedMinor, 900);
  const { owedMinor, refundedMinor } = await ok(correct, { refundId: 4 });
  assert.deepEqual([owedMinor, refundedMinor], [undefined, 9970]);
});

test("a correction frees only what the refund had taken from the cancellation", async (t) => {
  const { ok } = await shopWithWineAndOil(t);
  await ok(refund, { refundMinor: 500 });
  await ok("POST /orders/0/cancel");
  await ok(correct, { refundId: 2, refundMinor: 9160 });
  await ok(correct, { refundId: 1, refundMinor: 1500 });
  assert.equal((await ok(correct, { refundId: 4, refundMinor: 500 })).refundedMinor, 9660);
  assert.equal((await ok(correct, { refundId: 5, refundMinor: 200 })).refunds.at(-1).refundMinor, 300);
});

test("the export and the report both count the credit for a dropped order as refunded", async (t) => {
  const { ok, refused, world } = await shopWithWineAndOil(t);
  // A restore carries an exchange over with this command.
  const orders = { order: orderNumber(0), exchangedFor: orderNumber(1) };
  world.market.submit([
    encodeCommand({ kind: "return-units", id: idempotencyKeyId(1), ...orders, lines, restock: true }),
  ]);
  assert.match((await refused("refund-exchanged", correct, { refundId: 1 })).message, /restore has dropped/);
  assert.equal((await ok("GET /reports/sales?from=2026-01-01&to=2026-01-01")).total.refundedMinor, 8900);
  assert.match(await (await fetch(`${world.url}/orders?format=csv&payments=true`)).text(), /,return,-89,/);
});
