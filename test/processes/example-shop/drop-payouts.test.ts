/** Staff refund and correct, while the example shop and the manual's program pay through a mock of Stripe. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { netBalanceMinor } from "../../../examples/drop/demo/stand-in-session.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { startManualProgram, thisCheckout } from "../../payouts/manual-program.ts";
import { resume } from "../../payouts/stripe-shop.ts";
import { startDropShop, waitTimeoutMs } from "./drop-shop.test-support.ts";

test("refunds are paid out once", async (t) => {
  const drop = await startDropShop(t);
  const { operator, standIn, lines, refundInDashboard } = drop;
  let shop = await drop.startShop();

  /** Why the back office lists a purchase, with the amount. */
  async function needOf(order: number): Promise<string> {
    const need = (await operator.purchasesInNeed({ order })).purchases[0]?.need;
    return need ? `${need.reason} ${need.amountMinor}` : "";
  }

  /** Buys goods for 149.00, with 4.90 of shipping. */
  async function buy() {
    const { session, number, buyer } = await drop.buy();
    const send = async (request: Promise<{ readonly kind: string }>): Promise<void> =>
      assert.notEqual((await request).kind, "refused", JSON.stringify(await request));
    return {
      session,
      number,
      buyer,
      refund: (refundMinor: number, more = {}) =>
        send(operator.refundOrder(number, { refundMinor, ...more })),
      correct: (refundId: number, right: object) =>
        send(operator.correctRefund(number, { refundId, ...right })),
      takeBack: (more = {}) => send(operator.returnUnits(number, { lines, ...more })),
      /** Asserts Stripe's transfers, including failed ones, and the purchase's need. */
      async shows(transfers: readonly number[], note = /^$/): Promise<void> {
        await drop.caughtUp();
        await drop.delivered(session);
        assert.deepEqual(
          session.refunds.map(({ amount }) => amount),
          transfers,
        );
        assert.match(await needOf(number), note);
      },
    };
  }

  await t.test("what was paid by bank transfer is not paid again", async () => {
    const order = await buy();
    await order.refund(100, { paidElsewhere: true, reference: "bank transfer" });
    await order.takeBack({ paidElsewhere: true });
    await operator.cancelOrder(order.number, { paidElsewhere: true });
    await order.shows([]);
    await order.correct(1, { paidElsewhere: false });
    await order.shows([100]);
  });

  await t.test("an unknown payment is listed with the refunds that were not paid elsewhere", async () => {
    const sold = await operator.order({ name: "FishCo", quantity: 1, reference: "cash" });
    assert.ok(sold.kind === "placed");
    for (const paidElsewhere of [true, false]) {
      await operator.refundOrder(sold.order.number, { refundMinor: 100, paidElsewhere });
      await drop.caughtUp();
      assert.equal(await needOf(sold.order.number), paidElsewhere ? "" : "no-payment 100");
    }
  });

  for (const way of ["try again", "refund in the dashboard", "pay in cash"])
    await t.test(`a failed transfer stops its purchase until staff ${way}`, async () => {
      const order = await buy();
      order.session.nextRefund = "pending";
      await order.takeBack();
      await order.shows([14_900], /transferring 14900$/);
      order.session.nextRefund = "succeeded";
      standIn.endRefunds(order.session, "failed");
      await order.shows([14_900], /failed 14900$/);
      await order.refund(90);
      await order.shows([14_900], /failed 14990$/);
      if (way === "try again") await resume(operator, order.number);
      else if (way === "refund in the dashboard") await refundInDashboard(order.session, 14_990);
      else await operator.recordMovement(order.number, { amountMinor: -14_990, method: "cash" });
      const transfers = way === "pay in cash" ? [14_900] : [14_900, 14_990];
      await order.shows(transfers);
      await operator.cancelOrder(order.number);
      await order.shows([...transfers, 400]);
    });

  await t.test("a failed refund that staff withdraw and later record again is paid", async () => {
    const order = await buy();
    order.session.nextRefund = "failed";
    await order.refund(500);
    await order.shows([500], /failed 500$/);
    order.session.nextRefund = "succeeded";
    await order.correct(1, { refundMinor: 0 });
    await order.shows([500]);
    await order.refund(500);
    await order.shows([500, 500]);
  });

  await t.test("a refund in Stripe's dashboard is not repeated when staff record its return", async () => {
    const order = await buy();
    await refundInDashboard(order.session, 14_900);
    await order.shows([14_900], /shortfall 14900$/);
    await order.takeBack();
    await order.shows([14_900]);
  });

  await t.test(
    "50.00 paid for 5.00 shows 45.00, which is not collected but lowers the next payout",
    async () => {
      const order = await buy();
      await order.refund(5_000, { line: 0 });
      await order.shows([5_000]);
      await order.correct(1, { refundMinor: 500 });
      await order.shows([5_000], /shortfall 4500$/);
      assert.match(await order.buyer.followLink(order.number), /^409 There is nothing to pay/);
      await operator.cancelOrder(await drop.exchange(order.number, 14_400));
      await order.shows([5_000, 9_900]);
    },
  );

  await t.test("a disputed payment is not refunded until the dispute is won", async () => {
    const order = await buy();
    order.session.dispute = "needs_response";
    await order.refund(1_000, { reference: "du_1", paidElsewhere: true, line: 0 });
    await order.takeBack();
    await order.shows([], /failed 13900$/);
    order.session.dispute = "won";
    await order.correct(1, { refundMinor: 0 });
    await resume(operator, order.number);
    await order.shows([14_900]);
  });

  await t.test("the link does not collect a difference that staff collect", async () => {
    const order = await buy();
    const dearer = await drop.exchange(order.number, 16_900);
    assert.equal(
      (await operator.setPayment(dearer, { paid: "elsewhere", amountMinor: 1_500 })).kind,
      "changed",
    );
    assert.match(await order.buyer.followLink(dearer), /^409 There is nothing to pay/);
  });

  await t.test("a payment that is larger than its order is listed, and nothing is paid from it", async () => {
    const [order, larger] = [await buy(), await drop.buy("card", 20_000)];
    await operator.setPayment(larger.number, { paid: "elsewhere" });
    await operator.setPayment(order.number, { paid: "provider", reference: `${larger.session.payment}` });
    await order.refund(100);
    await order.shows([], /^differs/);
    assert.deepEqual(larger.session.refunds, []);
    await operator.setPayment(order.number, { paid: "provider", reference: `${order.session.payment}` });
    await order.shows([], /^differs 100$/);
    await resume(operator, order.number);
    await order.shows([100]);
  });

  await t.test(
    "a difference that was paid by link is refunded after the first order is marked as paid in cash",
    async () => {
      const order = await buy();
      const dearer = await drop.exchange(order.number, 16_900);
      const difference = await order.buyer.openDifference(dearer);
      await drop.pay(difference);
      await operator.setPayment(order.number, { paid: "elsewhere" });
      await operator.cancelOrder(dearer);
      await order.shows([], /exceeds-payments 14900$/);
      assert.deepEqual(await drop.refunded(difference), [2_000]);
    },
  );

  await t.test(
    "a shared payment waits for its correction, and a difference in cash is not paid",
    async () => {
      const order = await buy();
      const copy = await operator.order({
        name: "FishCo",
        quantity: 1,
        reference: `${order.session.payment}`,
      });
      assert.ok(copy.kind === "placed");
      await operator.cancelOrder(copy.order.number);
      await order.refund(490, { of: "shipping" });
      await order.shows([], /shared 490$/);
      await operator.setPayment(copy.order.number, { paid: "unpaid" });
      // The feed names only the corrected purchase. The program finds the other in the list, each minute and at its start.
      await shop.stop("SIGKILL");
      shop = await drop.startShop();
      await order.shows([490]);
      const cheaper = await operator.exchange(order.number, {
        return: lines,
        lines: [{ name: "FishCo", quantity: 1 }],
        adjustments: [],
        paidElsewhere: true,
      });
      assert.equal(cheaper.kind, "placed");
      await drop.act(order.session, "repeat");
      await order.shows([490]);
    },
  );

  await t.test(
    "the program in docs/build/payouts.md pays once, although two copies read the whole feed",
    async (part) => {
      const earlier = [...standIn.sessions.values()];
      const [plain, failing, disputed] = [await buy(), await buy(), await buy()];
      const balance = netBalanceMinor(earlier);
      await shop.stop("SIGKILL");
      standIn.refundRepliesByKey.clear();
      const key = await operator.addKey({ name: "payouts", scopes: ["read", "checkout"] });
      assert.ok(key.kind === "added");
      const programs = [1, 2].map(() =>
        startManualProgram(part, thisCheckout, drop.market.url, key.secret, standIn, "0"),
      );
      const say = async (number: number, outcome: string, amount = 0): Promise<void> => {
        const line = new RegExp(`^${number} { outcome: '${outcome}', amountMinor: ${amount}\\b`, "m");
        await eventually(
          `${line}`,
          () => programs.some((program) => program.hasPrinted(line)),
          waitTimeoutMs,
        );
      };

      failing.session.nextRefund = "failed";
      await failing.takeBack();
      await say(failing.number, "stopped", 14_900);
      failing.session.nextRefund = "succeeded";
      await failing.correct(1, { paidElsewhere: true });
      await operator.cancelOrder(failing.number);
      await say(failing.number, "settled");
      await refundInDashboard(plain.session, 490);
      await plain.refund(490, { of: "shipping" });
      await drop.exchange(plain.number, 12_000);
      disputed.session.dispute = "lost";
      await disputed.takeBack();
      await say(disputed.number, "stopped", 14_900);
      const manual = await operator.order({ name: "FishCo", quantity: 1, reference: "cash" });
      assert.ok(manual.kind === "placed");
      await operator.cancelOrder(manual.order.number);
      await say(manual.order.number, "stopped", manual.order.totalMinor);
      for (const program of programs) await program.reaches(operator.position);
      assert.deepEqual(
        [plain, failing, disputed].map(({ session }) => session.refunds.map(({ amount }) => amount)),
        [[490, 2_900], [14_900, 490], []],
      );
      assert.equal(netBalanceMinor(earlier), balance);
    },
  );
});
