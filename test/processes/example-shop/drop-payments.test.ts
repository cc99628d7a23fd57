/**
 * Tests the payment handling of the example shop in examples/drop, using the real `stripe` package and a fake Stripe
 * server. Every payment must end as exactly one order or one refund.
 */
import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import Stripe from "stripe";
import { netBalanceMinor, type Session } from "../../../examples/drop/demo/stand-in-session.ts";
import { formatMoney, stripeCurrency } from "../../../examples/drop/shop/currency.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { present } from "../../../src/lib/assert.ts";
import { resume } from "../../payouts/stripe-shop.ts";
import { runSuccessfully } from "../market.test-support.ts";
import { startDropShop, waitTimeoutMs } from "./drop-shop.test-support.ts";

const dayMs = 86_400_000;

test("the example shop refuses currencies whose smallest unit differs between Stripe and Bazaar", () => {
  for (const currency of ["ISK", "UGX", "MGA", "KWD"])
    assert.throws(() => stripeCurrency(currency), /different numbers of decimal places/);
  assert.deepEqual(
    ["EUR", "JPY"].map((code) => formatMoney(14_950, stripeCurrency(code))),
    ["€149.50", "¥14,950"],
  );
});

test("the example shop turns every payment into one order or one refund", async (t) => {
  const drop = await startDropShop(t);
  const {
    market,
    operator,
    key,
    url,
    standIn,
    newBuyer,
    pay,
    payLate,
    buy,
    caughtUp,
    refunded,
    expired,
    refundInDashboard,
    lines,
    exchange,
    act,
    assertEnds,
    startShop,
  } = drop;
  let shop = await startShop();

  await t.test("if a buyer pays twice for one basket, the second payment is refunded", async () => {
    const buyer = await newBuyer();
    const [first, second] = [await buyer.checkOut(), await buyer.checkOut()];
    await payLate(second, () => pay(first));
    await assertEnds(buyer, first, "paid", [first]);
    await assertEnds(buyer, second, "refunded", [first]);
  });

  await t.test(
    "a payment that arrives after its hold was released still becomes an order if the goods are in stock",
    async () => {
      const buyer = await newBuyer();
      const session = await buyer.checkOut();
      await payLate(session, () => operator.releaseHold(buyer.id));
      await assertEnds(buyer, session, "paid", [session]);
    },
  );

  await t.test(
    "a late payment is refunded if the goods are sold out, even if stock returns later",
    async () => {
      const buyer = await newBuyer();
      const session = await buyer.checkOut();
      await payLate(session, async () => {
        await operator.releaseHold(buyer.id);
        await operator.hold({ name: buyer.name, quantity: 1 });
      });
      await operator.changeItem(buyer.name, { delta: 1 });
      await assertEnds(buyer, session, "refunded", []);
    },
  );

  await t.test("a payment is refunded if the basket changed after the checkout began", async () => {
    const buyer = await newBuyer();
    const session = await buyer.checkOut();
    await operator.addItem({ name: "Same price", priceMinor: 14_900, quantity: 1 });
    await operator.changeHold(buyer.id, { lines: [{ name: "Same price", quantity: 1 }] });
    await pay(session);
    await assertEnds(buyer, session, "refunded", []);
  });

  await t.test(
    "when a hold is released, the shop expires its Stripe checkout session with one request, and leaves other sessions open",
    async (part) => {
      const [buyer, other, browsing] = [await newBuyer(), await newBuyer(), await newBuyer()];
      const [session, kept] = [await buyer.checkOut(), await other.checkOut()];
      await caughtUp();
      const requests = part.mock.method(standIn, "isThrottled").mock;
      await operator.releaseHold(browsing.id);
      await operator.releaseHold(buyer.id);
      await expired(session);
      assert.deepEqual(
        [kept.state, requests.calls.flatMap((call) => call.arguments)],
        ["open", [`POST /v1/checkout/sessions/${session.id}/expire`]],
      );
    },
  );

  await t.test(
    "refunds continue while Stripe rate-limits the shop's requests to expire a checkout session",
    async () => {
      const [{ session, number }, buyer] = [await buy(), await newBuyer()];
      const page = await buyer.checkOut();
      standIn.isThrottled = (request) => request.includes("/checkout/sessions");
      await operator.releaseHold(buyer.id);
      await operator.cancelOrder(number);
      assert.deepEqual([await refunded(session), page.state], [[15_390], "open"]);
      standIn.isThrottled = () => false;
      await expired(page);
    },
  );

  await t.test(
    "each refund recorded in Bazaar is paid through Stripe exactly once, for an order with a shipping fee and a discount",
    async () => {
      const { session, order, number } = await buy("card&code=TEN&name=Ada&line1=1+High+St");
      assert.partialDeepStrictEqual(order, {
        totalMinor: 14_900,
        adjustments: [
          { kind: "shipping", amountMinor: 490 },
          { kind: "discount", amountMinor: -1_490 },
          { kind: "tax", amountMinor: 2_219, included: true, of: "order" },
        ],
        grandTotalMinor: 13_900,
        metadata: { address: "Ada, 1 High St, DE" },
      });
      await operator.refundOrder(number, { refundMinor: 100 });
      assert.deepEqual(await refunded(session), [100]);
      await operator.refundOrder(number, { refundMinor: 100 });
      assert.deepEqual(await refunded(session), [100, 100]);
      await refundInDashboard(session, 50);
      await operator.refundOrder(number, { refundMinor: 50 });
      await operator.refundOrder(number, {
        refundMinor: 70,
        paidElsewhere: true,
        reference: "du_chargeback",
      });
      const withdrawn = await operator.correctRefund(number, { refundId: 1, refundMinor: 0 });
      assert.equal(withdrawn.kind, "changed");
      await operator.refundOrder(number, { refundMinor: 100 });
      await operator.returnUnits(number, { lines });
      await act(session, "repeat");
      assert.deepEqual(await refunded(session), [100, 100, 50, 13_102]);
    },
  );

  await t.test(
    "a fully discounted checkout creates an order, and cancelling that order refunds nothing",
    async () => {
      const { session, order, number } = await buy("card&code=FREE", 20_000);
      assert.deepEqual([order.grandTotalMinor, order.reference], [0, session.id]);
      await operator.cancelOrder(number);
      assert.deepEqual(await refunded(session), []);
    },
  );

  await t.test(
    "a payment that is refunded at Stripe before its callback reaches the shop creates no order",
    async () => {
      const buyer = await newBuyer();
      const session = await buyer.checkOut();
      await payLate(session, () => refundInDashboard(session, 15_390));
      await assertEnds(buyer, session, "refunded", []);
    },
  );

  await t.test(
    "refunds after an exchange never include a price difference that the buyer has not paid",
    async () => {
      const { session, number } = await buy();
      const cheaper = await exchange(number, 12_000);
      assert.deepEqual(await refunded(session), [2_900]);
      await operator.returnUnits(await exchange(cheaper, 13_000), { lines });
      assert.deepEqual(await refunded(session), [2_900, 12_000]);
    },
  );

  await t.test(
    "a buyer who exchanges for a more expensive item pays the difference only once, and gets it back on returning the item",
    async () => {
      const { buyer, session, number } = await buy();
      const dearer = await exchange(number, 16_900);
      await shop.says(new RegExp(`please pay \\$20 at \\S+order=${dearer}$`, "m"));
      const tabs = [await buyer.openDifference(dearer), await buyer.openDifference(dearer)] as const;
      await payLate(tabs[0], () => pay(tabs[1]));
      await caughtUp();
      assert.equal(netBalanceMinor([session, ...tabs]), 17_390);
      await operator.returnUnits(dearer, { lines });
      await caughtUp();
      assert.equal(netBalanceMinor([session, ...tabs]), 490);
    },
  );

  await t.test(
    "a buyer who exchanges goods is asked to pay the price difference only once it reaches Stripe's minimum charge",
    async () => {
      const { buyer, number } = await buy();
      const dearer = await exchange(number, 14_930);
      await shop.says(new RegExp(`thank you for order ${dearer}$`, "m"));
      assert.match(await buyer.followLink(dearer), /^409 The difference is too small/);
      await shop.says(new RegExp(`please pay \\$0.60 at \\S+order=${await exchange(dearer, 14_960)}$`, "m"));
    },
  );

  await t.test(
    "a buyer cannot pay for an exchange a second time while their bank debit is still pending",
    async () => {
      const { buyer, session, number } = await buy();
      const dearer = await exchange(number, 16_900);
      const [debit, otherTab] = [await buyer.openDifference(dearer), await buyer.openDifference(dearer)];
      await pay(debit, "debit");
      assert.match(await buyer.followLink(dearer), /^409 Your payment is on its way/);
      await expired(otherTab);
      await act(debit, "failed");
      await shop.says(/your payment has failed; please pay \$20 /);

      // The goods are returned while the buyer's second bank debit is still pending. That debit must be refunded when
      // its money arrives.
      const second = await buyer.openDifference(dearer);
      await pay(second, "debit");
      await operator.returnUnits(dearer, { lines });
      assert.deepEqual(await refunded(session), [14_900]);
      await act(second, "succeeded");
      assert.deepEqual(await refunded(second), [2_000]);
    },
  );

  await t.test(
    "a pending bank debit extends the hold by days, and becomes an order when the money arrives",
    async () => {
      const buyer = await newBuyer();
      const session = await buyer.checkOut();
      await pay(session, "debit");
      await assertEnds(buyer, session, "processing", []);
      assert.ok(Date.parse((await buyer.hold()).expiresAt) > Date.now() + 12 * dayMs);
      await act(session, "succeeded");
      await assertEnds(buyer, session, "paid", [session]);
    },
  );

  await t.test("a failed bank debit releases the held goods", async () => {
    const buyer = await newBuyer();
    const session = await buyer.checkOut();
    await pay(session, "debit");
    await act(session, "failed");
    await assertEnds(buyer, session, "failed", []);
    assert.equal((await buyer.hold()).status, "released");
  });

  await t.test(
    "if the market cannot decide a payment's outcome, the shop refunds nothing and lets Stripe retry the callback",
    async () => {
      const buyer = await newBuyer();
      const session = await buyer.checkOut();
      Object.assign(session.metadata, { hold: "0".repeat(32) });
      const paying = pay(session);
      await eventually(
        "the failure",
        () => shop.output.stderr.includes("do not refund it yet"),
        waitTimeoutMs,
      );
      Object.assign(session.metadata, { hold: buyer.id });
      await paying;
      await assertEnds(buyer, session, "paid", [session]);
    },
  );

  await t.test(
    "the shop refuses Stripe callbacks with a wrong or old signature, and requests for another buyer's basket or order",
    async () => {
      const payload = JSON.stringify({ type: "customer.created" });
      const call = async (secret: string, ageSeconds: number, body = payload): Promise<number> => {
        const timestamp = Math.floor(Date.now() / 1_000) - ageSeconds;
        const signature = Stripe.webhooks.generateTestHeaderString({ payload, secret, timestamp });
        return (
          await fetch(`${url}/stripe`, { method: "POST", headers: { "stripe-signature": signature }, body })
        ).status;
      };
      const secret = standIn.webhookSecret;
      assert.deepEqual(
        [
          await call(secret, 0),
          await call("whsec_other", 0),
          await call(secret, 600),
          await call(secret, 0, "{}"),
        ],
        [200, 400, 400, 400],
      );
      const [buyer, other] = [await newBuyer(), await newBuyer()];
      for (const path of [
        `/checkout?hold=${other.id}`,
        "/checkout?hold=abc",
        "/cancel?order=0",
        "/cancel?order=x",
      ])
        assert.equal((await buyer.post(path)).status, 404, path);
      await operator.releaseHold(buyer.id);
      assert.equal((await buyer.post(`/checkout?hold=${buyer.id}`)).status, 409);
    },
  );

  await t.test(
    "after a restart, the example shop handles the payment, cancellation and released hold that it missed",
    async () => {
      const [early, late] = [await newBuyer(), await newBuyer()];
      const [cancelled, paid] = [await early.checkOut(), await late.checkOut()];
      const leaving = await newBuyer();
      const abandoned = await leaving.checkOut();
      await pay(cancelled);
      await shop.stop("SIGKILL");
      assert.doesNotMatch(shop.output.stderr, /by hand/);
      await operator.cancelOrder(present((await early.orders())[0], "the order").number);
      await operator.releaseHold(leaving.id);
      const paying = pay(paid);
      shop = await startShop();
      await paying;
      await expired(abandoned);
      await shop.says(new RegExp(`^refunded ${cancelled.payment}`, "m"));
      await assertEnds(late, paid, "paid", [paid]);
      const back = await fetch(`${url}/return?session=${cancelled.id}`, { redirect: "manual" });
      assert.equal(back.headers.get("location"), "/#cancelled");
      await assertEnds(early, cancelled, "refunded", [cancelled]);

      // Reset the shop's saved positions one after the other, so that it replays the whole feed. It must not refund
      // the cancellation twice.
      const exchanging = await buy();
      const debit = await exchanging.buyer.openDifference(await exchange(exchanging.number, 16_900));
      await pay(debit, "debit");
      await caughtUp();
      await shop.stop("SIGKILL");
      standIn.refundRepliesByKey.clear();
      rmSync(market.file("position.txt"), { force: true });
      const last = await operator.order({ name: "FishCo", quantity: 1, customer: "last" });
      assert.equal(last.kind, "placed");
      let lookups = 0;
      standIn.isThrottled = (request) => request.endsWith(debit.payment) && ++lookups === 1;
      shop = await startShop();
      await shop.says(/^mail to last/m);
      assert.match(shop.output.stderr, /could not process the change feed/);
      assert.equal(
        shop.output.stdout.match(/thank you for order 0$/gm)?.length,
        1,
        "a 429 repeats no earlier change",
      );
      await shop.stop("SIGKILL");
      writeFileSync(market.file("position.txt.payouts"), "0");
      shop = await startShop();
      await caughtUp();
      assert.doesNotMatch(shop.output.stdout + shop.output.stderr, /refund/);
    },
  );

  await t.test(
    "the shop reports a refund as done only when Stripe confirms it, and alerts the operator if it fails or is refused",
    async () => {
      const cancelled = async (nextRefund: Session["nextRefund"]) => {
        const { session, number } = await buy();
        session.nextRefund = nextRefund;
        await operator.cancelOrder(number);
        return Object.assign(session, { number });
      };
      const [slow, failing, refused] = [
        await cancelled("pending"),
        await cancelled("pending"),
        await cancelled("refused"),
      ];
      await caughtUp();
      assert.doesNotMatch(shop.output.stdout, /^refunded/m);
      standIn.endRefunds(failing, "failed");
      standIn.endRefunds(slow, "succeeded");
      await shop.says(new RegExp(`^refunded ${slow.payment}`, "m"));
      for (const { number } of [failing, refused])
        await eventually(
          "the alert",
          () => shop.output.stderr.includes(`check order ${number} by hand`),
          waitTimeoutMs,
        );
    },
  );

  await t.test(
    "after the market is restored from an older backup, the shop resumes following the change feed, and pays an older debt once staff have looked",
    async () => {
      const mailed = async (customer: string): Promise<void> => {
        await operator.order({ name: "FishCo", quantity: 1, customer });
        await shop.says(new RegExp(`^mail to ${customer}`, "m"));
      };
      const owed = await buy();
      owed.session.dispute = "needs_response";
      await operator.cancelOrder(owed.number);
      await caughtUp();
      await runSuccessfully(market, "backup", market.file("backup"));
      await mailed("lost");
      await market.stop();
      rmSync(market.data, { recursive: true });
      assert.doesNotMatch(await runSuccessfully(market, "restore", market.file("backup")), /no protection/);
      await market.up();
      await runSuccessfully(market, "key", "resume", `${key.apiKey.id}`);
      await mailed("after-restore");
      assert.match(shop.output.stderr, /the market was restored, and lost/);
      const { session, number } = await buy();
      await operator.cancelOrder(number);
      assert.deepEqual(await refunded(session), [15_390]);
      owed.session.dispute = "won";
      const { purchases } = await operator.purchasesInNeed({ order: owed.number });
      assert.deepEqual([purchases[0]?.balance.stop, await refunded(owed.session)], ["unchecked", []]);
      await resume(operator, owed.number);
      assert.deepEqual(await refunded(owed.session), [15_390]);
    },
  );
});
