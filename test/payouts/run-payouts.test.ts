/** The client's loop and the adapter for Stripe, against a mock that replays a 500 for its key as Stripe does. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import * as fc from "fast-check";
import { testSeed } from "../../scripts/test-seed.ts";
import { BazaarClient, type RunPayoutsOptions } from "../../src/client/index.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import type { WorldOptions } from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { sum } from "./provider-books.ts";
import { stepwise } from "./stepwise.ts";
import { openStripeShop } from "./stripe-shop.ts";

async function openShop(t: TestContext, options?: WorldOptions) {
  const shop = await openStripeShop(t, options);
  const disk: { position?: string } = {};
  const errors: (number | undefined)[] = [];
  return {
    ...shop,
    disk,
    /** The order of each reported error. */
    errors,
    /** Starts a program. Each call of the result lets it retry once, and read one page. To crash it, stop calling. */
    start: (more: Partial<RunPayoutsOptions> = {}, market = shop.market) =>
      stepwise((pause) => {
        const write = (position: string): Promise<void> => {
          disk.position = position;
          return pause();
        };
        return market.runPayouts(shop.provider, {
          position: { read: () => disk.position, write },
          retryMs: 0,
          start: 0,
          onError: (_, order) => errors.push(order),
          ...more,
        });
      }),
    async buy(more = {}) {
      const session = shop.charge(6_400);
      const number = await shop.order(6_400, { reference: session.payment, ...more });
      const transfers = (): number[] => session.refunds.map(({ amount }) => amount);
      return {
        session,
        number,
        transfers,
        refund: (amount: number) => shop.refund(number, amount),
        /** Asserts Stripe's transfers, and why the purchase is listed. */
        async shows(expected: readonly number[], need?: string): Promise<void> {
          const { purchases } = await shop.market.purchasesInNeed({ order: number, unconfirmed: true });
          assert.deepEqual([transfers(), purchases[0]?.need?.reason], [expected, need]);
        },
      };
    },
  };
}

test("whatever fails for one purchase, the others are paid at once, and in the end each refund is paid once", async (t) => {
  const { buy, start, standIn } = await openShop(t);
  const turn = fc.record({
    refund: fc.constantFrom(0, 5, 10),
    fault: fc.constantFrom(undefined, "before", "after", "unreadable"),
    restarts: fc.boolean(),
    forgetsKeys: fc.boolean(),
  });
  const healed = { refund: 0, fault: undefined, restarts: true, forgetsKeys: true };
  const property = fc.property(fc.array(turn, { minLength: 2, maxLength: 5 }), async (turns) => {
    const [troubled, other] = [await buy(), await buy()];
    let [step, promised] = [start(), 0];
    for (const [i, { refund, fault, restarts, forgetsKeys }] of [...turns, healed].entries()) {
      troubled.session.serverError = fault === "unreadable" ? undefined : fault;
      standIn.isThrottled = (request) => fault === "unreadable" && request.endsWith(troubled.session.payment);
      if (forgetsKeys) standIn.refundRepliesByKey.clear();
      if (restarts) step = start();
      if (refund > 0) await troubled.refund(refund);
      promised += refund;
      await other.refund(1);
      await step();
      assert.equal(sum(other.transfers()), i + 1);
      assert.ok(sum(troubled.transfers()) <= promised);
    }
    assert.equal(sum(troubled.transfers()), promised);
    await troubled.shows(troubled.transfers());
  });
  await fc.assert(property, { numRuns: byDepth(4, 10, 200), seed: testSeed });
});

test("after a 500, a purchase keeps its key, and any program tries it again from the list", async (t) => {
  const { buy, start, standIn, market, disk, errors } = await openShop(t);
  const order = await buy();
  order.session.serverError = "before";
  await order.refund(10);
  await start()();
  order.session.serverError = undefined;
  const [claimed, step] = [await market.purchase(order.number), start()];
  disk.position = `${market.position}`;
  await step();
  await step();
  await order.shows([], "transferring");
  assert.deepEqual([errors, standIn.refundRepliesByKey.size], [[0, 0, 0], 1]);
  assert.ok(claimed.kind === "found");
  assert.partialDeepStrictEqual(
    await market.purchase(order.number),
    { purchase: claimed.purchase },
    "retries record nothing",
  );
  standIn.refundRepliesByKey.clear();
  await step();
  await order.shows([10]);
});

test("while a 500 may still be paid, no other refund makes the program pay, and the rest follows once Stripe forgets the key", async (t) => {
  const { buy, start, standIn } = await openShop(t);
  const act = fc.record({ amount: fc.integer({ min: 1, max: 20 }), isPaidInDashboard: fc.boolean() });
  const property = fc.property(fc.array(act, { minLength: 1, maxLength: 3 }), async (acts) => {
    const [{ session, refund, shows, transfers }, step] = [await buy(), start()];
    const appear = (amount: number) =>
      session.refunds.push({
        id: `re_${session.refunds.length}`,
        payment_intent: session.payment,
        amount,
        currency: "usd",
        status: "succeeded",
      });
    session.serverError = "before";
    await refund(100);
    await step();
    session.serverError = undefined;
    for (const { amount, isPaidInDashboard } of acts) {
      if (isPaidInDashboard) appear(amount);
      const before = transfers();
      await step();
      await refund(amount);
      await step();
      await shows(before, "transferring");
    }
    appear(100);
    standIn.refundRepliesByKey.clear();
    await step();
    assert.equal(sum(transfers()), 100 + sum(acts.map(({ amount }) => amount)));
    await shows(transfers());
  });
  await fc.assert(property, { numRuns: byDepth(3, 6, 100), seed: testSeed });
});

test("a payout that overlaps another program's is retried soon, and then at doubling intervals", async (t) => {
  const { buy, start, market, provider, errors, disk } = await openShop(t);
  const [order, other] = [await buy(), await buy()];
  let nowMs = Math.ceil(performance.now());
  t.mock.method(performance, "now", () => nowMs);
  const step = start({ retryMs: 10_000 });
  await step();
  await order.refund(10);
  // This program pauses after Stripe has paid, and before it releases its key.
  const overlapping = stepwise((pause) => {
    const refund: typeof provider.refund = async (...request) => {
      const made = await provider.refund(...request);
      await pause();
      return made;
    };
    return market.payOut(order.number, { ...provider, refund }, { record: true });
  });
  await overlapping();
  await order.refund(5);
  await step();
  const retriedAfter = async (ms: number): Promise<boolean> => {
    const before = errors.length;
    nowMs += ms;
    // A new change keeps the program from waiting for the feed.
    await other.refund(1);
    await step();
    return errors.length > before;
  };
  for (const pauseMs of [1_000, 2_000, 4_000, 8_000, 10_000, 10_000])
    assert.deepEqual(
      [await retriedAfter(pauseMs - 1), await retriedAfter(1)],
      [false, true],
      `${pauseMs} ms`,
    );
  const held = Number(disk.position);
  while (await overlapping());
  assert.equal(await retriedAfter(10_000), false);
  assert.ok(Number(disk.position) > held);
  await order.shows([10, 5]);
});

test("a refused refund that has grown waits until Stripe forgets its key", async (t) => {
  const { buy, start, standIn } = await openShop(t);
  const [{ session, refund, shows }, step] = [await buy(), start()];
  session.nextRefund = "refused";
  for (const need of ["refused", "transferring"]) {
    await refund(10);
    await step();
    await shows([], need);
  }
  standIn.refundRepliesByKey.clear();
  await step();
  await shows([], "refused");
});

test("a purchase that cannot be read keeps its outcome, and is tried again without a further change", async (t) => {
  const { buy, start, standIn, market, disk } = await openShop(t);
  const [{ session, refund, shows }, step] = [await buy(), start()];
  session.nextRefund = "failed";
  await refund(10);
  await step();
  session.nextRefund = "succeeded";
  standIn.isThrottled = () => true;
  await refund(5);
  const refundedAt = market.position;
  await step();
  await shows([10], "failed");
  assert.ok(Number(disk.position) < refundedAt);
  standIn.isThrottled = () => false;
  await step();
  await shows([10, 5], "failed");
  assert.ok(Number(disk.position) >= refundedAt);
});

test("after a restore, refunds from before its moment are compared again, but none from before the start", async (t) => {
  const restoration = { backupPosition: 1_000, backupOrders: 3, resumedAfter: 2_000 };
  const { buy, start, market, exchange, disk, errors } = await openShop(t, { restorations: [restoration] });
  const [early, late] = [await buy(), await buy()];
  const paidInCash = await exchange(early.number, 1_800);
  const step = start({ start: market.position });
  await market.changeOrder(paidInCash, { metadata: { address: "1 High St" } });
  await late.refund(10);
  disk.position = "1500";
  await step();
  await step();
  assert.deepEqual([early.transfers(), late.transfers(), errors], [[], [10], [undefined]]);
});

test("the adapter counts only the payments that Stripe knows for the purchase", async (t) => {
  const { buy, start, market, charge, exchange, refund, order } = await openShop(t);
  const stranger = charge(500, { differenceOf: "pi_other" });
  const forged = await buy({ metadata: { pi_x: "paid", [stranger.payment]: "paid" } });
  const [mixed, linked] = [await buy(), await buy()];
  await forged.refund(10);
  await refund(await exchange(mixed.number, 8_400, { reference: "PAYPAL-1" }), 10);
  const difference = charge(2_000, { differenceOf: linked.session.payment });
  await market.changeOrder(linked.number, { metadata: { [difference.payment]: "paid" } });
  await refund(await exchange(linked.number, 8_400), 2_010);
  const bySession = await refund(await order(100, { reference: charge(100).id }), 10);
  await start()();
  await forged.shows([10]);
  await mixed.shows([], "no-payment");
  await linked.shows([10]);
  assert.deepEqual([stranger.refunds, difference.refunds[0]?.amount], [[], 2_000]);
  assert.partialDeepStrictEqual(await market.purchase(bySession), {
    purchase: { need: { reason: "no-payment" } },
  });
});

test("the program ends if it is aborted, if its key lacks a scope, or if its position is invalid", async (t) => {
  const { buy, start, market, url, disk } = await openShop(t, { token: "the-token-of-the-operator" });
  const [first, second] = [await buy(), await buy()];
  for (const each of [first, second]) await each.refund(10);
  const key = await market.addKey({ name: "reader", scopes: ["read"] });
  assert.ok(key.kind === "added");
  const reader = new BazaarClient({ url, token: key.secret });
  t.after(() => reader.close());
  await assert.rejects(start({}, reader), { code: "not-authorised", message: /checkout/ });
  const stop = new AbortController();
  await assert.rejects(start({ signal: stop.signal, onPayout: () => stop.abort() }), { name: "AbortError" });
  assert.deepEqual([first.transfers(), second.transfers(), disk.position], [[10], [], undefined]);
  disk.position = "yesterday";
  await assert.rejects(start(), { status: 400, message: /after/ });
});

test("a first run pays older refunds only if it is told to, and a later run does not ask", async (t) => {
  const { buy, start, market, provider, disk } = await openShop(t);
  const [inCash, byCard] = [await buy(), await buy()];
  for (const { refund } of [inCash, byCard]) await refund(10);
  const stop = new Error("The page has ended.");
  const position = { read: () => disk.position, write: () => Promise.reject(stop) };
  const runByDefault = () => market.runPayouts(provider, { position });
  await assert.rejects(runByDefault, /older refunds, including those of order 1, 0\..*"start: 0"/);
  await market.correctRefund(inCash.number, { refundId: 1, paidElsewhere: true });
  assert.deepEqual([inCash.transfers(), byCard.transfers()], [[], []]);
  await start()();
  await byCard.refund(5);
  await assert.rejects(runByDefault, stop);
  assert.deepEqual([inCash.transfers(), byCard.transfers()], [[], [10, 5]]);
  disk.position = "";
  await assert.rejects(runByDefault, stop);
});

test("no program begins a transfer while staff are told to make card refunds", async (t) => {
  const { buy, start, market, provider } = await openShop(t, { config: { cardRefunds: "staff" } });
  const { number, refund, shows } = await buy();
  await refund(10);
  const refusal = { status: 403, message: /Set "card-refunds" to "program"/ };
  await assert.rejects(market.payOut(number, provider), refusal);
  await assert.rejects(start(), refusal);
  await shows([], "unconfirmed");
});
