/** The adapter for Stripe against the mock's disputes, partial captures, currencies and rate limit. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Session } from "../../examples/drop/demo/stand-in-session.ts";
import { stocks } from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { sum } from "./provider-books.ts";
import { done, openStripeShop, type StripeShop } from "./stripe-shop.ts";

const transfers = ({ refunds }: Session): number[] => refunds.map(({ amount }) => amount);

/** Sells for 6,400 minor units, and records a refund of 1,000. */
async function sellAndRefund(shop: StripeShop, session = shop.charge(6_400)) {
  const number = await shop.order(6_400, { reference: session.payment });
  await shop.refund(number, 1_000);
  async function payOut(): Promise<string> {
    const { outcome, reason = outcome } = await shop.market.payOut(number, shop.provider, { record: true });
    return reason;
  }
  return { session, number, payOut };
}

test("a refund is requested only if the payment's dispute has given the buyer no money", async (t) => {
  const shop = await openStripeShop(t);
  for (const [dispute, outcome, paid, prevention] of [
    ["warning_needs_response", "settled", [1_000]],
    ["warning_under_review", "settled", [1_000]],
    ["warning_closed", "settled", [1_000]],
    ["won", "settled", [1_000]],
    ["needs_response", "refused", []],
    ["under_review", "refused", []],
    ["lost", "refused", []],
    ["prevented", "settled", [1_000], "block"],
    ["prevented", "refused", [], "resolution"],
  ] as const) {
    const { session, payOut } = await sellAndRefund(shop);
    Object.assign(session, { dispute, prevention });
    shop.standIn.refundRepliesByKey.clear();
    assert.deepEqual(
      [dispute, await payOut(), await payOut(), transfers(session), shop.standIn.refundRepliesByKey.size],
      [dispute, outcome, outcome, paid, paid.length],
    );
  }
});

test("the released rest of a partial capture is no refund", async (t) => {
  const shop = await openStripeShop(t);
  for (const asRefund of [true, false])
    for (const amount of [400, 1_000, 3_600]) {
      const { session, number, payOut } = await sellAndRefund(shop);
      session.released = { amount, asRefund };
      assert.deepEqual([await payOut(), await payOut(), transfers(session)], ["settled", "settled", [1_000]]);
      await done(shop.market.cancelOrder(number));
      assert.deepEqual([await payOut(), transfers(session)], ["settled", [1_000, 5_400]]);
    }

  await t.test("staff see a purchase while a pending refund cannot be told from the rest", async () => {
    const { session, payOut } = await sellAndRefund(shop);
    Object.assign(session, { released: { amount: 1_000, asRefund: false }, nextRefund: "pending" });
    assert.deepEqual([await payOut(), await payOut()], ["no-payment", "no-payment"]);
    shop.standIn.endRefunds(session, "succeeded");
    assert.deepEqual([await payOut(), transfers(session)], ["settled", [1_000]]);
  });
});

test("a payment in another currency than the market's stops the purchase's payouts", async (t) => {
  const shop = await openStripeShop(t);

  await t.test("until staff correct its id", async () => {
    const { session, number, payOut } = await sellAndRefund(shop, shop.charge(6_400, {}, "eur"));
    assert.deepEqual([await payOut(), transfers(session)], ["no-payment", []]);
    const right = shop.charge(6_400);
    await shop.market.setPayment(number, { paid: "provider", reference: right.payment });
    assert.deepEqual([await payOut(), transfers(session), transfers(right)], ["settled", [], [1_000]]);
  });

  await t.test("also after the correction, if it has been refunded", async () => {
    const { session, number, payOut } = await sellAndRefund(shop, shop.charge(6_400, {}, "eur"));
    await shop.provider.refund(session.payment, 1_000, "dashboard");
    const right = shop.charge(6_400);
    await shop.market.setPayment(number, { paid: "provider", reference: right.payment });
    assert.deepEqual([await payOut(), transfers(right)], ["former-payment", []]);
  });

  await t.test("also if it is only noted for an exchange", async () => {
    const session = shop.charge(6_400);
    const noted = shop.charge(2_000, { differenceOf: session.payment }, "jpy");
    const metadata = { [noted.payment]: "paid for an exchange" };
    const number = await shop.order(6_400, { reference: session.payment, metadata });
    await shop.refund(await shop.exchange(number, 8_400), 1_000);
    const { reason } = await shop.market.payOut(number, shop.provider);
    assert.deepEqual([reason, transfers(session), transfers(noted)], ["no-payment", [], []]);
  });
});

test("the adapter refuses a market whose currency has another unit at Stripe, and pays in yen", async (t) => {
  const sellIn = async (currency: string, amountAtStripe: number) => {
    const shop = await openStripeShop(t, { definition: { ...stocks, currency } });
    return await sellAndRefund(shop, shop.charge(amountAtStripe, {}, currency.toLowerCase()));
  };
  for (const [currency, amountAtStripe] of Object.entries({ ISK: 640_000, UGX: 640_000, MGA: 64 })) {
    const { session, payOut } = await sellIn(currency, amountAtStripe);
    await assert.rejects(payOut(), new RegExp(`count ${currency} in different units`));
    assert.deepEqual(transfers(session), []);
  }
  const { session, payOut } = await sellIn("JPY", 6_400);
  assert.deepEqual([await payOut(), transfers(session)], ["settled", [1_000]]);
});

test("whichever request of a payout gets a 429, the next refund is paid at once, and none twice", async (t) => {
  const shop = await openStripeShop(t);
  const requests: string[] = [];
  shop.standIn.isThrottled = (request) => requests.push(request) < 0;
  await (await sellAndRefund(shop)).payOut();
  assert.ok(requests.slice(0, -1).includes("POST /v1/refunds"));
  for (const [i, request] of requests.entries())
    for (const isRetriedFirst of [true, false])
      await t.test(`request ${i}, ${request}, ${isRetriedFirst ? "with" : "without"} a retry`, async () => {
        const { session, number, payOut } = await sellAndRefund(shop);
        let count = 0;
        shop.standIn.isThrottled = () => count++ === i;
        await assert.rejects(payOut(), { statusCode: 429 });
        const { purchases } = await shop.market.purchasesInNeed({ order: number, unconfirmed: true });
        assert.match(`${purchases[0]?.need?.reason}`, /^(unconfirmed|transferring)$/);
        if (isRetriedFirst) assert.deepEqual([await payOut(), transfers(session)], ["settled", [1_000]]);
        await shop.refund(number, 500);
        assert.deepEqual([await payOut(), sum(transfers(session))], ["settled", 1_500]);
      });
});

test("a 429 does not release the key of an earlier request that Stripe may still pay", async (t) => {
  const shop = await openStripeShop(t);
  for (const throttled of ["POST /v1/refunds", "GET /v1/refunds"]) {
    const { session, number, payOut } = await sellAndRefund(shop);
    session.serverError = "before";
    await assert.rejects(payOut(), { statusCode: 500 });
    session.serverError = undefined;
    // After a refund in the dashboard, a program without the stored key would form a new one.
    await shop.provider.refund(session.payment, 7, `dashboard ${number}`);
    await shop.refund(number, 507);
    let hasPosted = false;
    shop.standIn.isThrottled = (request) => {
      hasPosted ||= request === "POST /v1/refunds";
      return hasPosted && request === throttled;
    };
    await assert.rejects(payOut(), { statusCode: 429 });
    shop.standIn.isThrottled = () => false;
    await assert.rejects(payOut(), /whose outcome is unknown/);
    assert.deepEqual(transfers(session), [7]);
  }
});
