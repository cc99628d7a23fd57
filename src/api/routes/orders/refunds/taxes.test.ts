import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  bodyWithLines,
  shopFor,
  submitReversal,
} from "../../../../processes/frontend/test-support/shop.test-support.ts";

const vat = { kind: "tax", label: "VAT", amountMinor: 1900 };
const oneUnitOfFirstLine = [{ line: 0, quantity: 1 }];

/** Starts a shop, places order 0 on 1 March 2027, and then sets the clock to 2 March. */
async function startShopWithOrder(
  t: TestContext,
  adjustments: readonly object[],
  bought: Record<string, number> = { Coat: 1 },
) {
  const shop = await shopFor(t);
  const onDay = (day: number): void => {
    shop.world.market.wallClock = Date.UTC(2027, 2, day);
  };
  onDay(1);
  await shop.add("Coat", { quantity: 9, priceMinor: 10_000 });
  await shop.add("Cap", { quantity: 9, priceMinor: 60 });
  await shop.ok("POST /orders", { ...bodyWithLines(bought), adjustments });
  onDay(2);
  const report = () => shop.ok("GET /reports/sales?from=2027-03-01&to=2027-03-03");
  const exported = async (breakdown: string): Promise<readonly string[]> => {
    const reply = await fetch(`${shop.world.url}/orders?format=csv&payments=true&breakdown=${breakdown}`);
    return (await reply.text())
      .replaceAll(/2027-03-|T00.*?Z|,USD.*/g, "")
      .split("\r\n")
      .slice(1, -1);
  };
  return { ...shop, onDay, report, exported };
}

const expectedVat = (collectedMinor: number, refundedMinor: number) => ({
  taxes: [{ label: "VAT", collectedMinor, refundedMinor, netMinor: collectedMinor - refundedMinor }],
});

test("the sales report counts a cancellation's tax refund on the day of the cancellation, even if the refund is reversed later", async (t) => {
  const { world, ok, refused, reverse, onDay, report, exported, quantities } = await startShopWithOrder(t, [
    vat,
  ]);
  const taxes = [{ label: "VAT", included: false, amountMinor: 1900 }];
  const cancelled = { refundId: 1, refundMinor: 11_900, refundBreakdown: { goodsMinor: 10_000, taxes } };
  assert.partialDeepStrictEqual(await ok("POST /orders/0/cancel"), cancelled);
  assert.partialDeepStrictEqual(await report(), { total: { taxMinor: 1900, ...expectedVat(1900, 1900) } });
  await refused("already-cancelled", "POST /orders/0/refunds", { refundMinor: 1 });
  onDay(3);
  assert.partialDeepStrictEqual(await reverse(1), {
    ...cancelled,
    refundedMinor: 0,
    refundReversedAt: "2027-03-03T00:00:00.000Z",
  });
  assert.partialDeepStrictEqual(submitReversal(world, 0, 1), { refusal: { reason: "already-reversed" } });
  assert.partialDeepStrictEqual(submitReversal(world, 0, 2), { refusal: { reason: "refund-not-found" } });
  assert.partialDeepStrictEqual(await ok("POST /orders/0/refunds", { refundMinor: 1190 }), {
    ...cancelled,
    refunds: [{ refundId: 2 }],
  });
  assert.deepEqual(await quantities("Coat"), [9]);
  assert.partialDeepStrictEqual(await report(), {
    total: { netMinor: 10_710 },
    periods: [expectedVat(1900, 0), expectedVat(0, 1900), expectedVat(0, -1710)],
  });
  assert.deepEqual(await exported("taxes"), [
    "0,01,payment,VAT,false,19,0,19",
    "0,02,cancellation,VAT,false,0,19,-19",
    "0,03,reversal,VAT,false,0,-19,19",
    "0,03,refund,VAT,false,0,1.9,-1.9",
  ]);
});

test("a request to reverse a refund changes nothing, and names the correction that withdraws it", async (t) => {
  const { world, ok } = await startShopWithOrder(t, []);
  await ok("POST /orders/0/refunds", { refundMinor: 500 });
  for (const prefix of ["", "/api", "/api/-"]) {
    const reply = await fetch(`${world.url}${prefix}/orders/0/refunds/reverse`, { method: "POST" });
    assert.equal(reply.status, 404);
    assert.match(await reply.text(), /refundMinor\W+0 to POST \/orders\/\{number\}\/refunds\/correct/);
  }
  assert.equal((await ok("GET /orders/0")).refundedMinor, 500);
  assert.equal(
    (await ok("POST /orders/0/refunds/correct", { refundId: 1, refundMinor: 0 })).refundedMinor,
    0,
  );
});

test("when an item is exchanged for another, the sales report and the payments export count its tax only once", async (t) => {
  const { world, ok, report, exported } = await startShopWithOrder(t, [vat]);
  await ok("POST /orders/0/exchange", {
    return: oneUnitOfFirstLine,
    ...bodyWithLines({ Coat: 1 }),
    adjustments: [vat],
  });
  assert.partialDeepStrictEqual(await report(), { total: expectedVat(3800, 1900) });
  assert.deepEqual(await exported("parts"), [
    "0,01,payment,119,100,0,0,0,19,0,0",
    "0,02,exchange-return,0,-100,0,0,0,-19,0,119",
    "1,02,exchange,0,100,0,0,0,19,0,-119",
  ]);
  assert.partialDeepStrictEqual(submitReversal(world, 0, 1), { refusal: { reason: "refund-exchanged" } });
});

test("a free-shipping discount does not lower the refund for a returned item", async (t) => {
  const free = { kind: "discount", amountMinor: -6, of: "shipping" };
  const { ok, refused } = await startShopWithOrder(t, [{ kind: "shipping", amountMinor: 6 }, free], {
    Cap: 2,
  });
  assert.equal((await ok("POST /orders/0/return", { lines: oneUnitOfFirstLine })).refundedMinor, 60);
  const cap = bodyWithLines({ Cap: 1 });
  await refused("invalid-adjustments", "POST /orders", { ...cap, adjustments: [free] });
  for (const wrong of [{ line: 0 }, { kind: "fee", amountMinor: 1 }])
    await refused("malformed", "POST /orders", { ...cap, adjustments: [{ ...free, ...wrong }] });
  await refused("line-not-found", "POST /orders/0/refunds", { refundMinor: 1, line: 1 });
  await refused("malformed", "POST /orders/0/refunds", { refundMinor: 1, line: 0, of: "fee" });
});

test("the sales report combines all taxes beyond the 100 largest into one entry", async (t) => {
  const many = Array.from({ length: 103 }, (_, i) => ({ ...vat, label: `=${i}`, amountMinor: i + 1 }));
  const { report, exported } = await startShopWithOrder(t, many);
  assert.partialDeepStrictEqual(await report(), {
    total: { taxes: [{ label: "=3" }, { other: true, netMinor: 6 }] },
  });
  assert.equal((await exported("taxes"))[0], "0,01,payment,'=0,false,0.01,0,0.01");
});
