/** The law: without `force`, no erasure takes the texts of an order that is still to be shipped, paid or refunded. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../../../scripts/test-seed.ts";
import { idempotencyKeyId } from "../../../app/fixture.test-support.ts";
import { type Command, decodeCommand, encodeCommand } from "../../../app/schema.ts";
import { longTest } from "../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import type { WorldOptions } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

const forget = "POST /customers/forget";
const oneUnit = [{ line: 0, quantity: 1 }];
const unshipped = (number: number) => ({ number, unshipped: true, unpaidRefund: false, unpaid: false });
const unpaid = (number: number) => ({ number, unshipped: false, unpaidRefund: true, unpaid: false });

async function openShop(t: TestContext, options?: WorldOptions) {
  const shop = await shopFor(t, options);
  const { add, ok, send } = shop;
  await add("Lamp", { priceMinor: 100, quantity: 1_000, requiresShipping: true });
  await add("Song", { priceMinor: 100, quantity: 1_000, requiresShipping: false });
  let payments = 0;
  const refunds = new Map<number, { id: string; amountMinor: number; state: string }[]>();
  return {
    ...shop,
    async buy(name: string, fields: object): Promise<number> {
      const texts = { reference: `pi_${payments++}`, metadata: { address: "1 Elm Street" } };
      return (await ok("POST /orders", { name, quantity: 2, ...texts, ...fields })).number;
    },
    /** The provider refunds all that is owed or pending, and these refunds get this state. */
    async report(order: number, state: string): Promise<void> {
      const { version, references, balance } = await ok(`GET /orders/${order}/purchase`);
      const made = refunds.getOrInsert(order, []);
      for (const refund of made) if (refund.state === "pending") refund.state = state;
      if (balance.owedBy === "shop")
        made.push({ id: `re_${order}_${made.length}`, amountMinor: balance.amountMinor, state });
      const payments = [{ id: references[0], receivedMinor: 200, refunds: made }];
      assert.deepEqual(await ok(`POST /orders/${order}/purchase/copy`, { version, payments }), {});
    },
    /** Erases as far as the market allows, and returns the orders for which it refuses. */
    async erase(subject: object): Promise<unknown> {
      for (let after = "0"; after !== undefined;) {
        const { data, error } = await send(forget, { ...subject, after });
        if (error !== undefined) return error.orders ?? assert.fail(error.message);
        after = data.next;
      }
      return [];
    },
  };
}

test("an erasure is refused for an unshipped order or an unpaid refund, names them, and `force` insists", async (t) => {
  const { buy, ok, refused } = await openShop(t);
  const customer = "ann";
  for (const name of ["Song", "Lamp", "Song"]) await buy(name, { customer });
  await ok("POST /orders/2/refunds", { refundMinor: 7 });
  const before = await ok("GET /orders");
  const key = { "idempotency-key": "erase-ann" };
  const { code, message, orders } = await refused("orders-unfinished", forget, { customer }, key);
  assert.deepEqual([code, orders], [409, [unshipped(1), unpaid(2)]]);
  assert.match(message, /Not yet shipped: #1\..*unpaid: #2\..*"force": true/);
  assert.deepEqual(await ok("GET /orders"), before);
  assert.partialDeepStrictEqual(await ok(forget, { customer, force: true }), { orders: 3, unshipped: [1] });
  assert.deepEqual(await ok(forget, { customer }, key), { orders: 0 });
  assert.doesNotMatch(JSON.stringify(await ok("GET /orders")), /ann|Elm|pi_/);
});

test("a guest's purchase is protected, whether it is named by its order or its hold", async (t) => {
  const { ok, erase } = await openShop(t);
  const { id: hold } = await ok("POST /holds", { name: "Lamp", quantity: 1 });
  await ok(`POST /holds/${hold}/confirm`, { metadata: { address: "1 Elm Street" } });
  for (const subject of [{ order: 0 }, { hold }]) assert.deepEqual(await erase(subject), [unshipped(0)]);
  await ok("POST /orders/0/fulfillments", {});
  assert.deepEqual(await erase({ hold }), []);
  assert.equal((await ok("GET /orders/0")).metadata, undefined);
});

test("among drawn checkouts, only `force` erases the id of a refused payment", async (t) => {
  const { add, ok, send } = await openShop(t);
  const random = seededRandom(testSeed);
  const outcomes = new Set<boolean>();
  for (let round = 0; round < 30; round++) {
    const [name, customer] = [`Piece ${round}`, random() < 0.6 ? `buyer-${round}` : undefined];
    await add(name, { priceMinor: 100, quantity: 1, requiresShipping: false });
    const { id: hold } = await ok("POST /holds", { name, quantity: 1, customer, reference: "basket" });
    if (random() < 0.5) await ok(`DELETE /holds/${hold}`);
    if (random() < 0.5) await send("POST /orders", { name, quantity: 1 });
    let isRefused = false;
    for (let payments = integerBetween(random, 0, 2); payments > 0; payments--) {
      const payment = { reference: `pi_${round}_${payments}`, ifExpired: "retake" };
      const { data: order } = await send(`POST /holds/${hold}/confirm`, payment);
      isRefused ||= order?.reference !== payment.reference;
    }
    const subject = customer ? { customer } : { hold };
    const { error } = await send(forget, subject);
    const what = `seed ${testSeed}, round ${round}`;
    assert.deepEqual(error?.holds, isRefused ? [hold] : undefined, what);
    const hasPayment = async () =>
      JSON.stringify(await ok("GET /changes?limit=1000")).includes(`"pi_${round}_`);
    assert.equal(await hasPayment(), isRefused, what);
    await ok(forget, { ...subject, force: true });
    assert.equal(await hasPayment(), false, what);
    assert.equal((await send(forget, subject)).error, undefined, what);
    outcomes.add(isRefused);
  }
  assert.equal(outcomes.size, 2);
});

test("a refused payment in a later part of an erasure prevents the first part too", async (t) => {
  const { buy, ok, refused, send, world } = await openShop(t);
  const customer = "ann";
  for (let i = 0; i < 5; i++) await buy("Song", { customer });
  const { id: hold } = await ok("POST /holds", { name: "Song", quantity: 1, customer });
  for (const reference of ["pi_a", "pi_b"])
    await send(`POST /holds/${hold}/confirm`, { reference, ifExpired: "retake" });
  world.market.scannedRowsMax = 2;
  assert.deepEqual((await refused("orders-unfinished", forget, { customer })).holds, [hold]);
  assert.equal((await ok("GET /orders/0")).customer, customer);
});

test("the log refuses an erasure of a refused payment's id, whatever the front-end has checked", async (t) => {
  const { ok, send, world } = await openShop(t);
  const customer = "ann";
  const { id: hold } = await ok("POST /holds", { name: "Song", quantity: 1, customer });
  for (const reference of ["pi_1", "pi_2"])
    await send(`POST /holds/${hold}/confirm`, { reference, ifExpired: "retake" });
  const submit = world.market.submit.bind(world.market);
  t.mock.method(world.market, "submit", (commands: readonly Uint8Array[]) =>
    submit(
      commands.map((bytes) => {
        const command = decodeCommand(bytes);
        const isErasure = command.kind === "forget-customer";
        return isErasure ? encodeCommand({ ...command, ifFinished: { linkedOrders: [] } }) : bytes;
      }),
    ),
  );
  const { error } = await send(forget, { customer, force: true });
  assert.partialDeepStrictEqual(error, { reason: "orders-unfinished", holds: [hold] });
  assert.match(error.message, new RegExp(`refused for the hold ${hold}`));
});

test("a buyer's debt prevents an erasure, but an unstated payment and the cancellation of an unpaid order do not", async (t) => {
  const { buy, ok, erase } = await openShop(t);
  const customer = "ann";
  await buy("Song", { customer, reference: undefined });
  for (const name of ["Song", "Lamp"])
    await ok(`POST /orders/${await buy(name, { customer })}/payment`, { paid: "unpaid" });
  await ok("POST /orders/2/cancel", {});
  assert.deepEqual(await erase({ customer }), [
    { number: 1, unshipped: false, unpaidRefund: false, unpaid: true },
  ]);
  await ok("POST /orders/1/payment", { paid: "elsewhere" });
  assert.deepEqual(await erase({ customer }), []);
});

test("a payment stays while it may have to refund an exchange that went to somebody else", async (t) => {
  const { buy, ok, erase, report } = await openShop(t);
  await buy("Song", { customer: "ann" });
  await ok("POST /orders/0/exchange", {
    return: oneUnit,
    lines: [{ name: "Lamp", quantity: 1 }],
    customer: "bob",
  });
  await ok("POST /orders/1/cancel", {});
  assert.deepEqual(await erase({ customer: "ann" }), [unpaid(0)]);
  await report(0, "done");
  assert.deepEqual(await erase({ customer: "ann" }), []);
});

test("among drawn histories, an erasure is refused exactly while goods or money are due", async (t) => {
  const { buy, ok, erase, report } = await openShop(t);
  const random = seededRandom(testSeed);
  for (let round = 0; round < 40; round++) {
    const [isLamp, customer] = [random() < 0.6, random() < 0.7 ? `buyer-${round}` : undefined];
    const number = await buy(isLamp ? "Lamp" : "Song", { customer });
    const post = (action: string, body: object) => ok(`POST /orders/${number}/${action}`, body);
    let [toShip, hasShipped, isCancelled, isRefundDue, isSettledByHand] = [
      isLamp ? 2 : 0,
      false,
      false,
      false,
      false,
    ];
    for (let steps = integerBetween(random, 0, 5); steps > 0 && !isSettledByHand; steps--) {
      const step = integerBetween(random, 0, 6);
      if (step <= 1 && toShip > 0) {
        await post("fulfillments", { lines: oneUnit });
        [toShip, hasShipped] = [toShip - 1, true];
      } else if (step === 2 && !isCancelled) {
        await post("refunds", { refundMinor: 5 });
        isRefundDue = true;
      } else if (step === 3 && !isCancelled && !hasShipped) {
        await post("cancel", {});
        [toShip, isCancelled, isRefundDue] = [0, true, true];
      } else if (step === 4 && isRefundDue) {
        await report(number, random() < 0.5 ? "failed" : "pending");
      } else if (step === 5) {
        await report(number, "done");
        isRefundDue = false;
      } else if (step === 6) {
        await report(number, "failed");
        await post("purchase/settle", { version: (await ok(`GET /orders/${number}/purchase`)).version });
        [isRefundDue, isSettledByHand] = [false, true];
      }
    }
    const expected =
      toShip > 0 || isRefundDue
        ? [{ number, unshipped: toShip > 0, unpaidRefund: isRefundDue, unpaid: false }]
        : [];
    const what = `seed ${testSeed}, round ${round}`;
    assert.deepEqual(await erase(customer ? { customer } : { order: number }), expected, what);
    assert.equal((await ok(`GET /orders/${number}`)).metadata !== undefined, expected.length > 0, what);
  }
});

test("the log refuses an erasure that a refund has overtaken, but not one that it has carried out before", async (t) => {
  const { buy, erase, ok, world } = await openShop(t);
  const submit = world.market.submit.bind(world.market);
  const refund = (order: number): Uint8Array =>
    encodeCommand({ kind: "refund", order, refundMinor: 5, id: idempotencyKeyId(order) } as Command);
  let commandsBefore = (_: Uint8Array): readonly Uint8Array[] => [refund(0)];
  t.mock.method(world.market, "submit", (commands: readonly Uint8Array[]) => {
    const [command] = commands;
    if (command === undefined || decodeCommand(command).kind !== "forget-customer") return submit(commands);
    for (const earlier of commandsBefore(command)) submit([earlier]);
    return submit(commands);
  });
  await buy("Song", { customer: "ann" });
  assert.deepEqual(await erase({ customer: "ann" }), [unpaid(0)]);
  assert.equal((await ok("GET /orders/0")).reference, "pi_0");
  // A front-end sends its command again after a failover.
  commandsBefore = (erasure) => [erasure, refund(1)];
  assert.deepEqual(await erase({ order: await buy("Song", {}) }), []);
});

longTest(
  "a customer with more orders than one command erases loses nothing if only the last is unfinished",
  async (t) => {
    const { buy, erase, ok } = await openShop(t);
    const customer = "ann";
    await ok("POST /orders/batch", { orders: Array(600).fill({ name: "Song", quantity: 1, customer }) });
    const last = await buy("Lamp", { customer });
    assert.deepEqual(await erase({ customer }), [unshipped(last)]);
    await ok(`POST /orders/${last}/cancel`, {});
    assert.deepEqual(await erase({ customer }), [unpaid(last)]);
    assert.equal((await ok("GET /orders/0")).customer, customer);
  },
);

longTest("purchases with more orders than one command can list are erased in smaller parts", async (t) => {
  const { buy, erase, ok } = await openShop(t);
  const exchange = { return: oneUnit, lines: [{ name: "Song", quantity: 1 }], customer: "bob" };
  for (let purchase = 0; purchase < 4; purchase++) {
    let number = await buy("Song", { customer: "ann" });
    for (let i = 0; i < 130; i++) number = (await ok(`POST /orders/${number}/exchange`, exchange)).number;
  }
  assert.deepEqual(await erase({ customer: "ann" }), []);
  assert.deepEqual(await ok("GET /orders?customer=ann"), []);
});
