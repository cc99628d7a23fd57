/** Under default settings, whatever is owed or not known to be paid out is listed, and asked for once. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Purchase } from "../../../client/index.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

async function openShop(t: TestContext) {
  const shop = await shopFor(t);
  const { ok } = shop;
  await shop.add("Cup", { quantity: 999, priceMinor: 5000 });
  await shop.add("Vase", { quantity: 999, priceMinor: 6000 });
  return {
    ...shop,
    buy: async (fields: object): Promise<number> =>
      (await ok("POST /orders", { name: "Cup", quantity: 2, customer: "ann", ...fields })).number,
    /** Exchanges a cup for a vase, which costs 10.00 more. */
    exchange: (order: number, fields: object = {}) =>
      ok(`POST /orders/${order}/exchange`, {
        return: [{ line: 0, quantity: 1 }],
        lines: [{ name: "Vase", quantity: 1 }],
        ...fields,
      }),
    refund: (order: number, refundMinor: number) => ok(`POST /orders/${order}/refunds`, { refundMinor }),
    async mark(order: number): Promise<void> {
      const { version } = await ok(`GET /orders/${order}/purchase`);
      await ok(`POST /orders/${order}/purchase/outcome`, { version, outcome: "settled", amountMinor: 0 });
    },
    listed: async (query = ""): Promise<readonly string[]> =>
      (await ok(`GET /purchases${query}`)).map(
        ({ orders, need }: Purchase) => `${orders}: ${need?.reason} ${need?.amountMinor}`,
      ),
  };
}

test("a refund that nobody has paid is listed, whether or not any order names a payment", async (t) => {
  const { buy, refund, listed } = await openShop(t);
  await refund(await buy({}), 700);
  assert.deepEqual(await listed(), ["0: no-payment 700"]);
  await refund(await buy({ reference: "card" }), 1000);
  await buy({});
  assert.deepEqual(await listed(), ["1: unconfirmed 1000", "0: no-payment 700"]);
});

test("an exchange's difference is listed under its debtor until it is paid", async (t) => {
  const { ok, buy, exchange, listed } = await openShop(t);
  await exchange(await buy({ reference: "card" }), { customer: "bob" });
  const debtor = async (): Promise<string> => (await ok("GET /purchases"))[0].debtor;
  assert.equal((await ok("GET /purchases"))[0].customer, (await ok("GET /orders/0")).customer);
  assert.deepEqual([await listed(), await debtor()], [["0,1: no-payment 1000"], "bob"]);
  await ok("POST /orders/1/payment", { paid: "unpaid" });
  assert.deepEqual([await listed(), await debtor()], [["0,1: shortfall 1000"], "bob"]);
  await ok("POST /orders/1/payment", { paid: "elsewhere" });
  assert.deepEqual(await listed(), []);
});

test("two orders that name one payment are both listed, even if one was settled before", async (t) => {
  const { ok, buy, refund, mark, listed } = await openShop(t);
  await refund(await buy({ reference: "card" }), 100);
  await mark(0);
  await buy({ reference: "card", customer: "bob" });
  assert.deepEqual(await listed(), ["1: shared 0", "0: shared 0"]);
  for (const query of ["?customer=bob", "?order=1"]) assert.deepEqual(await listed(query), ["1: shared 0"]);
  await ok("POST /orders/1/payment", { paid: "provider", reference: "other card" });
  assert.deepEqual(await listed(), []);
});

test("a marked refund stands in the history, and is not asked for again after an exchange or an erasure", async (t) => {
  const { ok, buy, refund, mark, exchange, listed } = await openShop(t);
  await refund(await buy({ reference: "card" }), 1000);
  await mark(0);
  const kindsOf = async (path: string) => (await ok(`GET ${path}`)).map(({ kind }: { kind: string }) => kind);
  assert.deepEqual(await kindsOf("/orders/0/history"), ["order-placed", "order-refunded", "payout-recorded"]);
  assert.ok(!(await kindsOf("/changes?after=0")).includes("payout-recorded"));
  await exchange(0, { paidElsewhere: true });
  assert.deepEqual(await listed(), []);
  await ok("POST /customers/forget", { customer: "ann" });
  assert.deepEqual(await listed(), []);
  await refund(0, 500);
  assert.partialDeepStrictEqual(await ok("GET /purchases"), [
    { need: { amountMinor: 500 }, providerRefundedMinor: 1000, balance: { providerRefundsMinor: 1500 } },
  ]);
});

test("a card refund that is taken back before anybody has marked it is listed until somebody has checked", async (t) => {
  const { ok, buy, refund, mark, listed } = await openShop(t);
  for (const madeMinor of [0, 300])
    for (const way of ["withdrawn", "in cash", "set off"]) {
      const reference = `${way} after ${madeMinor}`;
      const order = await buy({ reference });
      if (madeMinor > 0) await refund(order, madeMinor).then(() => mark(order));
      const { refundId } = (await refund(order, 1000)).refunds.at(-1);
      const correction = way === "withdrawn" ? { refundMinor: 0 } : { paidElsewhere: true };
      await (way === "set off"
        ? ok(`POST /orders/${order}/payment`, { paid: "provider", reference, amountMinor: 9000 })
        : ok(`POST /orders/${order}/refunds/correct`, { refundId, ...correction }));
      // A refund that turns out to be paid in cash puts the earlier mark in doubt too.
      const doubtedMinor = way === "in cash" ? madeMinor : 0;
      assert.deepEqual(await listed(), [`${order}: unconfirmed ${doubtedMinor}`], reference);
      await mark(order);
      assert.deepEqual(await listed(), [], reference);
    }
});

test("in drawn histories, the list asks for exactly the card refunds that staff have not made yet", async (t) => {
  const { ok, buy, refund, mark, exchange, listed } = await openShop(t);
  const random = seededRandom(132);
  for (let i = 0; i < byDepth(8, 40); i++) {
    const order = await buy({ reference: `card-${i}`, quantity: 9 });
    let [promisedMinor, madeMinor, newest] = [0, 0, { refundId: 0, refundMinor: 0 }];
    /** The most that staff may have refunded since they last marked it. */
    let highestMinor = 0;
    for (let step = 0; step < 8; step++) {
      const [action, refundMinor] = [integerBetween(random, 0, 5), integerBetween(random, 1, 300)];
      if (action === 0)
        await exchange(order, random() < 0.5 ? { paidElsewhere: true } : { reference: `card-${i}-${step}` });
      else if (action === 1) await ok(`POST /orders/${order}/refunds`, { refundMinor, paidElsewhere: true });
      else if (action === 2) {
        await mark(order);
        madeMinor = highestMinor = promisedMinor;
      } else if (action === 3 && newest.refundId > 0) {
        promisedMinor += refundMinor - newest.refundMinor;
        const correction = { refundId: newest.refundId, refundMinor };
        const { refunds } = await ok(`POST /orders/${order}/refunds/correct`, correction);
        newest = refunds.findLast((each: { corrects?: number }) => each.corrects === newest.refundId);
        if (refunds.at(-1).freedBy !== undefined) promisedMinor += refunds.at(-1).refundMinor;
      } else {
        promisedMinor += refundMinor;
        newest = (await refund(order, refundMinor)).refunds.at(-1);
      }
      highestMinor = Math.max(highestMinor, promisedMinor);
      const isConfirmed = promisedMinor === madeMinor && highestMinor === madeMinor;
      const asked = (await listed("?limit=1")).filter((entry) => Number.parseInt(entry, 10) === order);
      assert.deepEqual(
        asked.map((entry) => entry.split(": ")[1]),
        isConfirmed ? [] : [`unconfirmed ${Math.abs(promisedMinor - madeMinor)}`],
        `history ${i}, step ${step}`,
      );
    }
  }
});
