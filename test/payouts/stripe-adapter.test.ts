/** The adapter for Stripe against the mock's disputes, partial captures, currencies, errors and events. */
import assert from "node:assert/strict";
import { test } from "node:test";
import Stripe from "stripe";
import type { Session } from "../../examples/drop/demo/stand-in-session.ts";
import { stocks } from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { done, openStripeShop, type StripeShop, sum } from "./stripe-shop.ts";

const transfers = ({ refunds }: Session): number[] => refunds.map(({ amount }) => amount);

/** Sells for 6,400 minor units, and records a refund of 1,000. */
async function sellAndRefund(shop: StripeShop, session = shop.charge(6_400)) {
  const number = await shop.order(6_400, { reference: session.payment });
  await shop.refund(number, 1_000);
  async function payOut(): Promise<string> {
    const { outcome, reason = outcome } = await shop.market.payOut(number, shop.provider);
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
    ["needs_response", "failed", []],
    ["under_review", "failed", []],
    ["lost", "failed", []],
    ["prevented", "settled", [1_000], "block"],
    ["prevented", "failed", [], "resolution"],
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

test("a refund that requires action is pending, and is listed as failed when it fails", async (t) => {
  const shop = await openStripeShop(t);
  const { session, payOut } = await sellAndRefund(shop);
  session.nextRefund = "requires_action";
  assert.deepEqual([await payOut(), await payOut()], ["pending", "pending"]);
  assert.deepEqual(session.refunds[0]?.metadata, { bazaar_key: `payout-${session.payment}-0` });
  shop.standIn.endRefunds(session, "failed", "requires_action");
  assert.deepEqual([await payOut(), transfers(session)], ["failed", [1_000]]);
  const { purchases } = await shop.market.purchasesInNeed();
  assert.deepEqual(purchases[0]?.need, { reason: "failed", amountMinor: 1_000 });
});

test("only a definite refusal counts as one", async (t) => {
  const shop = await openStripeShop(t);
  const { payment } = shop.charge(100);
  const { mock } = t.mock.method(shop.stripe.refunds, "create");
  for (const [statusCode, type, code, expected] of [
    [400, "invalid_request_error", "charge_already_refunded", "refused"],
    [402, "card_error", "card_declined", "refused"],
    [404, "invalid_request_error", "resource_missing", "refused"],
    [400, "idempotency_error", "", "unknown"],
    [400, "invalid_request_error", "rate_limit", "unknown"],
    [401, "invalid_request_error", "", "unknown"],
    [403, "invalid_request_error", "", "unknown"],
    [409, "invalid_request_error", "idempotency_key_in_use", "unknown"],
    [429, "invalid_request_error", "lock_timeout", "unknown"],
    [500, "api_error", "", "unknown"],
    [503, "api_error", "", "unknown"],
  ] as const) {
    mock.mockImplementation(() =>
      Promise.reject(Stripe.errors.StripeError.generate({ statusCode, type, code })),
    );
    const answer = await shop.provider.refund(payment, 1, "key").catch(() => "unknown");
    assert.equal(answer, expected, `${statusCode} ${type} ${code}`);
  }
  assert.deepEqual(mock.calls[0]?.arguments[1], { idempotencyKey: "key", maxNetworkRetries: 0 });
});

test("the adapter names each payment with a late failure or a dashboard refund once", async (t) => {
  const shop = await openStripeShop(t);
  const { standIn, provider } = shop;
  const [own, other, late] = [await sellAndRefund(shop), shop.charge(100), shop.charge(100)];
  await own.payOut();
  await shop.refundInDashboard(other, 5);
  assert.deepEqual(
    [await provider.changedPayments(), await provider.changedPayments()],
    [[other.payment], []],
  );

  standIn.endRefunds(own.session, "failed", "succeeded");
  standIn.isThrottled = () => true;
  await assert.rejects(provider.changedPayments(), { statusCode: 429 });
  standIn.isThrottled = () => false;
  assert.deepEqual(await provider.changedPayments(), [own.session.payment]);

  await shop.refundInDashboard(late, 5);
  (standIn.events.at(-1) ?? assert.fail()).created -= 300;
  assert.deepEqual(
    [await provider.changedPayments(), await provider.changedPayments()],
    [[late.payment], []],
  );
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

  await t.test("nothing is paid while a pending dashboard refund cannot be told from the rest", async () => {
    const { session, payOut } = await sellAndRefund(shop);
    Object.assign(session, { released: { amount: 1_000, asRefund: false }, nextRefund: "pending" });
    await shop.refundInDashboard(session, 1_000);
    await assert.rejects(payOut(), /released rest/);
    shop.standIn.endRefunds(session, "succeeded");
    assert.deepEqual([await payOut(), transfers(session)], ["settled", [1_000]]);
  });

  await t.test("its key tells the program's pending refund from the rest", async () => {
    const { session, payOut } = await sellAndRefund(shop);
    Object.assign(session, { released: { amount: 1_000, asRefund: false }, nextRefund: "pending" });
    assert.deepEqual([await payOut(), transfers(session)], ["pending", [1_000]]);
  });
});

test("a payment that Stripe does not know in the market's currency stops the purchase's payouts", async (t) => {
  const shop = await openStripeShop(t);

  await t.test("until staff correct its id", async () => {
    const { session, number, payOut } = await sellAndRefund(shop, shop.charge(6_400, "eur"));
    assert.deepEqual([await payOut(), transfers(session)], ["no-payment", []]);
    const right = shop.charge(6_400);
    await done(shop.market.setPayment(number, { paid: "provider", reference: right.payment }));
    assert.deepEqual([await payOut(), transfers(session), transfers(right)], ["settled", [], [1_000]]);
  });

  await t.test("also if it is an exchange's, a session or another provider's", async () => {
    const inYen = shop.charge(2_000, "jpy");
    for (const reference of [inYen.payment, shop.charge(2_000).id, "PAYPAL-1", "pi_unknown"]) {
      const { session, number, payOut } = await sellAndRefund(shop);
      await shop.refund(await shop.exchange(number, 7_400, { reference }), 500);
      assert.deepEqual([await payOut(), transfers(session), transfers(inYen)], ["no-payment", [], []]);
    }
  });

  await t.test("but the session of a free checkout does not", async () => {
    const number = await shop.order(0, { reference: "cs_free" });
    const difference = shop.charge(500);
    await shop.refund(await shop.exchange(number, 500, { reference: difference.payment }), 100);
    const { outcome } = await shop.market.payOut(number, shop.provider);
    assert.deepEqual([outcome, transfers(difference)], ["settled", [100]]);
  });
});

test("the adapter refuses a market whose currency has another unit at Stripe, and pays in yen", async (t) => {
  const sellIn = async (currency: string, amountAtStripe: number) => {
    const shop = await openStripeShop(t, { definition: { ...stocks, currency } });
    return await sellAndRefund(shop, shop.charge(amountAtStripe, currency.toLowerCase()));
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
        const { purchases } = await shop.market.purchasesInNeed({ order: number });
        assert.match(`${purchases[0]?.need?.reason}`, /^(unconfirmed|transferring)$/);
        if (isRetriedFirst) assert.deepEqual([await payOut(), transfers(session)], ["settled", [1_000]]);
        await shop.refund(number, 500);
        assert.deepEqual([await payOut(), sum(transfers(session))], ["settled", 1_500]);
      });
});

test("a 429 does not release the key of an earlier request that Stripe may still pay", async (t) => {
  const shop = await openStripeShop(t);
  const { session, number, payOut } = await sellAndRefund(shop);
  session.serverError = "before";
  await assert.rejects(payOut(), { statusCode: 500 });
  session.serverError = undefined;
  // After a refund in the dashboard, a program without the stored key would form a new one.
  await shop.refundInDashboard(session, 7);
  await shop.refund(number, 507);
  shop.standIn.isThrottled = (request) => request === "POST /v1/refunds";
  await assert.rejects(payOut(), { statusCode: 429 });
  shop.standIn.isThrottled = () => false;
  await assert.rejects(payOut(), { statusCode: 500 });
  assert.deepEqual(transfers(session), [7]);
});
