/** Who owes whom after a history of requests. test/payouts checks the answers against true books. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import * as fc from "fast-check";
import { testSeed } from "../../../../scripts/test-seed.ts";
import { goods } from "../../../app/fixture.test-support.ts";
import type { Purchase } from "../../../client/index.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

/**
 * A history begins with an order of 100, and its steps are separated by commas. A step concerns the newest order, or
 * with `first` the first. `exchange` has the difference, `correct` concerns the newest refund, and `found` is an outcome.
 */
async function openShop(t: TestContext, options = {}) {
  const definition = { ...goods, resource: "stocks", maxQuantity: 1_000_000, maxPerOrder: 100 };
  const shop = await shopFor(t, { definition, ...options });
  await shop.add("Tea", { priceMinor: 1, quantity: 1_000_000 });
  const read = (order: number): Promise<Purchase> => shop.ok(`GET /orders/${order}/purchase`);
  const newestRefund = async (order: number): Promise<number> =>
    (await shop.ok(`GET /orders/${order}`)).refunds.at(-1).refundId;
  let customers = 0;

  async function requestFor(order: number, [verb, ...words]: readonly string[]): Promise<[string, object]> {
    const amountMinor = words.map(Number).find(Number.isInteger);
    const mark = { paidElsewhere: words.includes("cash") };
    if (verb === "card" || verb === "other-card")
      return ["payment", { paid: "provider", reference: `${verb}-${order}`, amountMinor, note: "checked" }];
    if (verb === "cash") return ["payment", { paid: "elsewhere", amountMinor }];
    if (verb === "unpaid") return ["payment", { paid: "unpaid" }];
    if (verb === "withdraw") return ["payment", { paid: "provider" }];
    if (verb === "cancel") return ["cancel", mark];
    if (verb === "refund") return ["refunds", { refundMinor: amountMinor, ...mark }];
    if (verb === "exchange") {
      const lines = [{ name: "Tea", quantity: 50 + Number(amountMinor) }];
      return ["exchange", { return: [{ line: 0, quantity: 1 }], refundMinor: 50, lines, ...mark }];
    }
    if (verb === "correct")
      return ["refunds/correct", { refundId: await newestRefund(order), refundMinor: amountMinor, ...mark }];
    const { version } = await read(order);
    if (verb === "settle") return ["purchase/settle", { version }];
    assert.equal(verb, "found");
    return [
      "purchase/outcome",
      { version, outcome: words[0], amountMinor: amountMinor ?? 0, reason: words[2] },
    ];
  }

  async function play(history: string): Promise<Purchase> {
    const customer = `buyer-${customers++}`;
    const { number: first } = await shop.ok("POST /orders", {
      lines: [{ name: "Tea", quantity: 100 }],
      customer,
    });
    let newest = first;
    for (const step of history.split(", ")) {
      if (step === "erase") await shop.ok("POST /customers/forget", { customer, force: true });
      else if (step === "reverse") await shop.reverse(await newestRefund(newest), newest);
      else {
        const order = step.startsWith("first ") ? first : newest;
        const [path, body] = await requestFor(order, step.replace("first ", "").split(" "));
        newest = Math.max(newest, (await shop.ok(`POST /orders/${order}/${path}`, body)).number);
      }
    }
    return await read(first);
  }
  return { ...shop, play };
}

function summarize({ balance, payments = [], need }: Purchase): string {
  const unpaid = payments.map(({ unpaidMinor = 0, unpaidUnknown }) => (unpaidUnknown ? "?" : unpaidMinor));
  return [
    `${balance?.owedBy} ${balance?.amountMinor ?? ""}`.trim(),
    balance?.providerRefundsMinor !== undefined && `refunds ${balance.providerRefundsMinor}`,
    unpaid.some(Boolean) && `unpaid ${unpaid.join("+")}`,
    need && `${need.reason} ${need.amountMinor}`,
  ]
    .filter(Boolean)
    .join(", ");
}

const answers: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "a refund is set off against what is unpaid": {
    "unpaid, cancel": "nobody",
    "unpaid, refund 20": "buyer 80, unpaid 80, shortfall 80",
    "unpaid, refund 20 cash": "buyer 100, unpaid 100, shortfall 100",
    "unpaid, exchange -30": "buyer 70, unpaid 70+0, shortfall 70",
    "unpaid, refund 10, exchange 20, unpaid": "buyer 110, unpaid 90+20, shortfall 110",
    "card, exchange 30, unpaid, refund 20": "buyer 10, unpaid 0+10, shortfall 10",
    "cash, refund 20, exchange 30, card 10": "nobody",
  },
  "a stated amount stands until it is replaced or the payment is withdrawn": {
    "unpaid, refund 20, cash 80": "nobody",
    "unpaid, refund 20, cash": "shop 20, exceeds-payments 20",
    "unpaid, refund 20, cash, cash 80": "nobody",
    "unpaid, refund 20, card 80, card, other-card, cash, erase": "nobody",
    "unpaid, refund 20, cash 80, refund 10": "shop 10, exceeds-payments 10",
    "unpaid, refund 20, cash 80, refund 10 cash": "nobody",
    "unpaid, refund 20, cash 80, correct 15": "buyer 5, unpaid 5, shortfall 5",
    "cash 60, cash 70": "buyer 30, unpaid 30, shortfall 30",
    "cash 60, unpaid, cash": "nobody",
    "card, exchange 30, cash 10, first other-card": "buyer 20, unpaid 0+20, shortfall 20",
    "card, exchange 30, cash 10, withdraw, cash": "nobody",
  },
  "without a program, the provider's refunds are named but are no debt": {
    card: "nobody",
    "card, cancel": "unknown, refunds 100, unconfirmed 100",
    "card, refund 50, correct 5": "unknown, refunds 5, unconfirmed 5",
    "card, refund 50, correct 50 cash": "unknown, refunds 0, unconfirmed 0",
    "unpaid, refund 20, card 80, refund 10": "unknown, refunds 10, unconfirmed 10",
    "unpaid, refund 20, card 80, correct 24": "unknown, refunds 4, unconfirmed 4",
    "card, refund 20, card 80": "unknown, refunds 0, unconfirmed 0",
    "card, refund 20, exchange 30, unpaid": "buyer 30, refunds 20, unpaid 0+30, unconfirmed 20",
    "card, refund 20, exchange 30, card 10": "buyer 20, refunds 20, unpaid 0+20, unconfirmed 20",
    "card, refund 20, exchange 30, unpaid, refund 10, cash 20, correct 0":
      "buyer 10, refunds 20, unpaid 0+10, unconfirmed 20",
    "card, refund 50, correct 0, exchange 30, unpaid": "buyer 30, refunds 0, unpaid 0+30, shortfall 30",
    "cash, exchange 20, card, cancel": "shop 50, refunds 20, exceeds-payments 50",
  },
  "a missing fact is not guessed": {
    "card, exchange 20": "unknown, no-payment 20",
    "refund 10": "unknown, refunds 10, no-payment 10",
    "refund 10, exchange 20, unpaid": "unknown, refunds 10, unpaid 0+?, no-payment 10",
    "cash, exchange 20, cancel": "unknown, no-payment 70",
    "card, refund 20, cash, erase": "unknown, exceeds-payments 20",
    "card, refund 20, cancel, reverse": "unknown, owed 20",
    "card, exchange 20, found shortfall 20": "unknown, shortfall 20",
  },
  "a program's outcome decides while it is current": {
    "card, cancel, found settled": "nobody",
    "card, cancel, found failed 100": "shop 100, failed 100",
    "card, cancel, found unknown 100 transferring": "unknown, transferring 100",
    "card, exchange 20, found settled, exchange 30, unpaid, found shortfall 30":
      "buyer 30, unpaid 0+0+30, shortfall 30",
    "card, found shortfall 30": "buyer 30, shortfall 30",
    "unpaid, refund 20, found shortfall 80": "buyer 80, unpaid 80, shortfall 80",
    "unpaid, cancel, found unknown 0 no-payment": "nobody",
  },
  "an outdated outcome gives way only to records that explained it": {
    "unpaid, found shortfall 100, cancel": "nobody",
    "unpaid, found unknown 0 no-payment, card": "nobody",
    "cash, refund 20, found refused 20 exceeds-payments, correct 20 cash": "nobody",
    "card, refund 20, found failed 20, correct 20 cash": "unknown, failed 20",
    "card, found shortfall 30, card": "unknown, shortfall 30",
    "card, exchange 20, unpaid, found settled, first refund 10": "unknown, unpaid 0+?, unconfirmed 10",
  },
  "a settlement by hand ends all debts until money changes": {
    "unpaid, settle": "nobody",
    "card, cancel, settle, found unknown 100 late-failure": "unknown, late-failure 100",
    "unpaid, refund 20, card 80, correct 15, settle, refund 10": "unknown, unpaid ?, reopened 10",
  },
};

for (const [law, expected] of Object.entries(answers))
  test(law, async (t) => {
    const { play, ok } = await openShop(t);
    const found: Record<string, string> = {};
    const open: Purchase[] = [];
    for (const history of Object.keys(expected)) {
      const purchase = await play(history);
      found[history] = summarize(purchase);
      if (purchase.need || found[history].includes("unpaid")) open.unshift(purchase);
    }
    assert.deepEqual(found, expected);
    for (const query of ["", "?unpaid=false&unconfirmed=false"])
      assert.deepEqual((await ok(`GET /purchases${query}`)).map(summarize), open.map(summarize));
  });

test("the debt and the money at the provider add up to what payout programs compare", async (t) => {
  const { play } = await openShop(t);
  const payment = fc.constantFrom("card", "cash", "unpaid", "card 7", "cash 9");
  const act = fc.oneof(
    fc.constantFrom(
      "refund 5",
      "refund 4 cash",
      "refund 2, correct 5",
      "refund 3 cash, correct 1, correct 2",
    ),
    payment.map((paid) => `exchange 30, ${paid}`),
  );
  const ending = fc.constantFrom("refund 1", "cancel", "cancel cash", "exchange -20", "exchange -20 cash");
  const property = fc.property(
    payment,
    fc.array(act, { maxLength: 5 }),
    ending,
    async (first, acts, last) => {
      const { balance, payments = [], providerBalanceMinor } = await play([first, ...acts, last].join(", "));
      const { owedBy, amountMinor = 0, providerRefundsMinor = 0 } = balance ?? assert.fail("no balance");
      const received = payments.reduce(
        (sum, one) => sum + (one.paid === "provider" ? one.amountMinor : 0),
        0,
      );
      const debt = owedBy === "shop" ? -amountMinor : amountMinor;
      assert.equal(debt + received - providerRefundsMinor, providerBalanceMinor);
      assert.equal(
        payments.reduce((sum, { unpaidMinor = 0 }) => sum + unpaidMinor, 0),
        Math.max(0, debt),
      );
    },
  );
  await fc.assert(property, { seed: testSeed, numRuns: byDepth(15, 30, 1_000) });
});

test("an amount needs a payment and a charge, and is shown once it is stored", async (t) => {
  const { play, ok, refused } = await openShop(t);
  await play("unpaid, exchange -20");
  const [pay, key] = ["POST /orders/0/payment", { "idempotency-key": "k" }];
  const cash = (amountMinor?: number) => ({ paid: "elsewhere", amountMinor });
  const first = await ok(pay, cash(), key);
  await refused("idempotency-key-reused", pay, cash(80), key);
  await refused("payment-not-applicable", pay, cash(101));
  await refused("payment-not-applicable", "POST /orders/1/payment", cash(0));
  for (const paid of ["unpaid", "provider"]) await refused("malformed", pay, { paid, amountMinor: 80 });

  const stated = await ok(pay, cash(80));
  assert.equal(stated.paidMinor, 80);
  assert.deepEqual(await ok(pay, cash(80)), stated);
  assert.deepEqual(await ok(pay, cash(), key), first);
  assert.deepEqual((await ok("GET /changes?after=0")).at(-2).payment, { number: 0, ...cash(80) });
  assert.partialDeepStrictEqual(await ok("GET /orders/0/purchase"), {
    payments: [cash(80)],
    providerBalanceMinor: 0,
    payableMinor: 0,
  });
});
