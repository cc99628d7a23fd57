/** Runs the mail function of docs/build/webhooks.md on the events that payouts cause at a mock of Stripe. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { runInNewContext } from "node:vm";
import type Stripe from "stripe";
import { readSection } from "../../src/ui/manual/read-section.test-support.ts";
import { done, openStripeShop } from "./stripe-shop.ts";

const page = readSection("docs/build/webhooks.md");
const program = /`refund-mail.mjs`:\s+```js\n(.*?)```/s.exec(page)?.[1] ?? assert.fail("no program");

/** Opens a shop with one order, for which the buyer has paid 25.00 through Stripe. */
async function openShop(t: TestContext) {
  const shop = await openStripeShop(t);
  const { market, provider, standIn, stripe } = shop;
  const session = shop.charge(2_500);
  const number = await shop.order(2_500, { reference: session.payment });
  const printed: string[] = [];
  const mailRefund: (client: Stripe, event: object) => Promise<void> = runInNewContext(
    `${program.replace("export ", "")}; mailRefund`,
    { console: { log: (line: string) => printed.push(line) } },
  );
  return {
    session,
    standIn,
    /** Records the refunds in Bazaar, and then pays what is due. */
    async refund(amountsMinor: readonly number[], more = {}): Promise<void> {
      for (const refundMinor of amountsMinor)
        await done(market.refundOrder(number, { refundMinor, ...more }));
      await market.payOut(number, provider);
    },
    /** Delivers each of Stripe's new events twice at once, and asserts the amounts of the mails that they cause. */
    async assertMails(...amounts: readonly string[]): Promise<void> {
      for (const { payload } of session.callbacks.splice(0))
        await Promise.all([payload, payload].map((text) => mailRefund(stripe, JSON.parse(text))));
      assert.deepEqual(
        printed.splice(0),
        amounts.map(
          (amount) =>
            `Mail to ${session.id}@example.com for payment ${session.payment}: we have refunded ${amount}.`,
        ),
      );
    },
  };
}

test("the guide's function mails each of Stripe's refunds once, and no chargeback", async (t) => {
  const { session, refund, assertMails } = await openShop(t);
  await refund([300]);
  await refund([300]);
  await assertMails("3.00", "3.00");
  await refund([300, 200]);
  await assertMails("5.00");

  session.dispute = "lost";
  const dispute = { type: "charge.dispute.closed", data: { object: { id: "du_1" } } };
  session.callbacks.push({ payload: JSON.stringify(dispute), sent: 0, accepted: 0 });
  await refund([1_400], { paidElsewhere: true });
  await assertMails();
});

test("the guide's function waits for a pending refund, and skips one that has failed since its event", async (t) => {
  const { session, standIn, refund, assertMails } = await openShop(t);
  session.nextRefund = "pending";
  await refund([300]);
  await assertMails();
  standIn.endRefunds(session, "succeeded");
  await assertMails("3.00");

  session.nextRefund = "succeeded";
  await refund([200]);
  const second = session.refunds[1] ?? assert.fail("no second refund");
  second.status = "failed";
  await assertMails();
});
