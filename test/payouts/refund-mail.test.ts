/** Runs the mail program of docs/webhooks.md on the events to which that page subscribes. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { runInNewContext } from "node:vm";
import { goods } from "../../src/app/fixture.test-support.ts";
import { shopFor } from "../../src/processes/frontend/testing/shop.test-support.ts";

const page = readFileSync(new URL("../../docs/webhooks.md", import.meta.url), "utf8");
const program = /`refund-mail.mjs`:\s+```js\n(.*?)```/s.exec(page)?.[1] ?? assert.fail("no program");
const kinds = /--types (\S+)/.exec(page)?.[1]?.replaceAll(".", "-").split(",") ?? assert.fail("no types");

/** A request about the purchase's newest order. */
type Step = readonly [path: string, body: object];
const oneMug = [{ line: 0, quantity: 1 }];
const cash = { paidElsewhere: true };
const refund = (refundMinor: number, more = {}): Step => ["refunds", { refundMinor, ...more }];
const takeBack = (more = {}): Step => ["return", { lines: oneMug, ...more }];
const cancel = (body = {}): Step => ["cancel", body];
const exchange = (name: string, more = {}): Step => [
  "exchange",
  { return: oneMug, lines: [{ name, quantity: 1 }], ...more },
];
const correct = (more: object): Step => ["refunds/correct", { refundId: 1, ...more }];
const pay = (paid: string, more = {}): Step => ["payment", { paid, ...more }];
const reverse: Step = ["refunds/reverse", { refundId: 1 }];

/** What is printed for two mugs at 12.50 each, and the steps. A cup costs 8.00, and a shirt 20.00. */
type Case = readonly [printed: string, ...steps: Step[]];
const paidByCard: readonly Case[] = [
  ["12.50 15.50 25.00", takeBack(), refund(300), cancel()],
  ["12.50 15.50 25.00", takeBack(cash), refund(300, cash), cancel(cash)],
  ["4.50 12.50", exchange("Cup"), cancel()],
  ["4.50", exchange("Cup", cash)],
  ["", exchange("Mug")],
  ["20.00", exchange("Shirt", { reference: "difference" }), cancel()],
  ["20.00", exchange("Shirt", cash), cancel()],
  ["staff", exchange("Shirt"), cancel()],
  ["staff", exchange("Shirt"), pay("unpaid"), cancel()],
  ["12.50", takeBack({ refundMinor: 0 }), correct({ refundMinor: 1250 })],
  ["3.00 0.00 3.00", refund(300), correct({ refundMinor: 0 }), refund(300)],
  ["20.00 2.00 7.00", refund(2000), correct({ refundMinor: 200 }), refund(500)],
  ["3.00", refund(300, cash), correct({ paidElsewhere: false })],
  ["20.00 25.00", refund(2000), cancel(), correct({ refundMinor: 200 })],
  ["3.00 0.00 3.00", refund(300), reverse, refund(300)],
  ["3.00", refund(300), pay("provider", { reference: "other" })],
];
const placedWithoutPayment: readonly Case[] = [
  ["staff", cancel()],
  ["10.00", pay("elsewhere", { amountMinor: 1000 }), refund(300), cancel()],
  ["staff 12.50", pay("unpaid"), takeBack(), pay("elsewhere", { amountMinor: 1250 }), takeBack()],
  ["staff 3.00", pay("unpaid"), refund(300), pay("provider", { reference: "late" })],
];

async function openShop(t: TestContext) {
  const shop = await shopFor(t, { definition: { ...goods, resource: "stocks", maxQuantity: 1000 } });
  for (const [name, priceMinor] of Object.entries({ Mug: 1250, Cup: 800, Shirt: 2000 }))
    await shop.add(name, { priceMinor, quantity: 100 });
  const printed: string[] = [];
  const afterNextRead: (() => Promise<unknown>)[] = [];
  const mailRefund: (change: object) => Promise<void> = runInNewContext(
    `${program.replace("export ", "")}; mailRefund`,
    {
      process: { env: {} },
      console: {
        log: (line: string) => printed.push(/^(?:Mail|Correction) .* (\S+)\.$/.exec(line)?.[1] ?? "staff"),
      },
      async fetch(url: string): Promise<Response> {
        const data = await shop.ok(`GET ${new URL(url).pathname}`);
        await afterNextRead.shift()?.();
        return Response.json({ data });
      },
    },
  );
  let after = 0;

  async function check([expected, ...steps]: Case, reference?: string): Promise<void> {
    let { number } = await shop.ok("POST /orders", { lines: [{ name: "Mug", quantity: 2 }], reference });
    for (const [path, body] of steps) {
      ({ number } = await shop.ok(`POST /orders/${number}/${path}`, body));
      for (const change of await shop.ok(`GET /changes?after=${after}`)) {
        if (kinds.includes(change.kind)) await mailRefund(change);
        after = change.position;
      }
    }
    assert.equal(printed.splice(0).join(" "), expected, JSON.stringify(steps));
  }
  return { shop, check, mailRefund, printed, afterNextRead };
}

test("the guide's program mails what the buyer gets back, or tells staff", async (t) => {
  const { check } = await openShop(t);
  for (const [index, each] of paidByCard.entries()) await check(each, `payment-${index}`);
  for (const each of placedWithoutPayment) await check(each);
  // The first purchase names this payment too.
  await check(["staff", refund(300)], "payment-0");
});

test("the guide's program counts a refund once if it is corrected between two reads, or reported again", async (t) => {
  const { shop, check, mailRefund, printed, afterNextRead } = await openShop(t);
  afterNextRead.push(() => shop.ok("POST /orders/0/refunds/correct", { refundId: 1, ...cash }));
  await check(["3.00", refund(300)], "payment");
  await Promise.all((await shop.ok("GET /changes")).map(mailRefund));
  assert.deepEqual(printed, []);
});
