/** The client's loop and the adapter for Stripe, against a mock that replays a 500 for its key as Stripe does. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import * as fc from "fast-check";
import { eventually } from "../../lab/harness/wait.ts";
import { testSeed } from "../../scripts/test-seed.ts";
import { BazaarClient, type RunPayoutsOptions } from "../../src/client/index.ts";
import { payOut } from "../../src/client/pay-out.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import type { WorldOptions } from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { done, openStripeShop, sum } from "./stripe-shop.ts";

/** Returns a function that runs a program to its next pause. To crash the program, stop calling it. */
function stepwise(run: (pause: () => Promise<void>) => Promise<never>): () => Promise<void> {
  let paused = Promise.withResolvers<void>();
  let resumed = Promise.withResolvers<void>();
  const pause = (): Promise<void> => {
    resumed = Promise.withResolvers();
    paused.resolve();
    return resumed.promise;
  };
  const ended = resumed.promise.then(() => run(pause));
  return () => {
    paused = Promise.withResolvers();
    resumed.resolve();
    return Promise.race([paused.promise, ended]);
  };
}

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
    start: (more: Partial<RunPayoutsOptions> = {}, market = shop.market, provider = shop.provider) =>
      stepwise((pause) => {
        const write = (position: string): Promise<void> => {
          disk.position = position;
          return pause();
        };
        return market.runPayouts(provider, {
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
          const { purchases } = await shop.market.purchasesInNeed({ order: number });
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
  disk.position = `${market.position}`;
  const step = start();
  await step();
  await step();
  await order.shows([], "transferring");
  assert.deepEqual([new Set(errors), standIn.refundRepliesByKey.size], [new Set([0]), 1]);
  const claimed = await market.purchase(order.number);
  assert.ok(claimed.kind === "found");
  await step();
  assert.partialDeepStrictEqual(
    await market.purchase(order.number),
    { purchase: claimed.purchase },
    "further retries record nothing",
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
    const appear = (amount: number, metadata = {}) =>
      session.refunds.push({
        id: `re_${session.refunds.length}`,
        payment_intent: session.payment,
        amount,
        currency: "usd",
        status: "succeeded",
        metadata,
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
      assert.deepEqual(transfers(), before);
    }
    appear(100, { bazaar_key: `payout-${session.payment}-0` });
    standIn.refundRepliesByKey.clear();
    await step();
    assert.equal(sum(transfers()), 100 + sum(acts.map(({ amount }) => amount)));
    await shows(transfers());
  });
  await fc.assert(property, { numRuns: byDepth(3, 6, 100), seed: testSeed });
});

test("a payout that throws is retried soon, and then at doubling intervals", async (t) => {
  const { buy, start, errors, disk, standIn } = await openShop(t);
  const [order, other] = [await buy(), await buy()];
  let nowMs = Math.ceil(performance.now());
  t.mock.method(performance, "now", () => nowMs);
  const step = start({ retryMs: 10_000 });
  await step();
  order.session.serverError = "before";
  await order.refund(10);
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
  order.session.serverError = undefined;
  standIn.refundRepliesByKey.clear();
  assert.equal(await retriedAfter(10_000), false);
  assert.ok(Number(disk.position) > held);
  await order.shows([10]);
});

test("the program works on four purchases at once, and on none twice at once", async (t) => {
  const { buy, start, market, provider, exchange, refund } = await openShop(t);
  const step = start({ retryMs: 60_000 }, market, {
    ...provider,
    async payments(purchase) {
      const id = purchase.references.join();
      if (reading.has(id)) overlaps.push(id);
      most = Math.max(most, reading.add(id).size);
      await eventually("four purchases to be read at once", () => most >= 4);
      return await provider.payments(purchase).finally(() => reading.delete(id));
    },
  });
  const [reading, overlaps, orders] = [new Set<string>(), [] as string[], [await buy()]];
  let most = 0;
  await step();
  while (orders.length < 9) orders.push(await buy());
  for (const order of orders) await refund(await exchange(order.number, 6_000), 10);
  await step();
  assert.deepEqual([most, overlaps], [4, []]);
  for (const order of orders) await order.shows([410]);
});

test("a refused refund stops its purchase, which is paid once staff try again and Stripe has forgotten the key", async (t) => {
  const { buy, start, standIn, resume } = await openShop(t);
  const [{ session, refund, shows, number }, step] = [await buy(), start()];
  session.nextRefund = "refused";
  await refund(10);
  await step();
  session.nextRefund = "succeeded";
  await refund(10);
  await step();
  await shows([], "failed");
  await resume(number);
  await step();
  await shows([], "transferring");
  standIn.refundRepliesByKey.clear();
  await step();
  await shows([20]);
});

test("a purchase that cannot be read is tried again without a further change", async (t) => {
  const { buy, start, standIn, market, disk } = await openShop(t);
  const [{ refund, shows }, step] = [await buy(), start()];
  await step();
  standIn.isThrottled = (request) => request.includes("payment_intents");
  await refund(5);
  const refundedAt = market.position;
  await step();
  await shows([], "unconfirmed");
  assert.ok(Number(disk.position) < refundedAt);
  standIn.isThrottled = () => false;
  await step();
  await shows([5]);
  assert.ok(Number(disk.position) >= refundedAt);
});

test("without a webhook, the program notices an ended refund, a late failure and a dashboard refund", async (t) => {
  const { buy, start, standIn, market, charge, refundInDashboard } = await openShop(t);
  const [slow, failing, deposit, step] = [
    await buy(),
    await buy(),
    await buy({ reference: undefined, paid: "unpaid" }),
    start(),
  ];
  const further = charge(6_400);
  await done(
    market.recordMovement(deposit.number, {
      amountMinor: 6_400,
      method: "provider",
      reference: further.payment,
    }),
  );
  slow.session.nextRefund = "pending";
  for (const { refund } of [slow, failing]) await refund(10);
  await step();
  await slow.shows([10], "transferring");
  await failing.shows([10]);
  standIn.endRefunds(slow.session, "succeeded");
  standIn.endRefunds(failing.session, "failed", "succeeded");
  await refundInDashboard(further, 20);
  await step();
  await slow.shows([10]);
  await failing.shows([10], "failed");
  await deposit.shows([], "shortfall");

  await step();
  const requests = t.mock.method(standIn, "isThrottled").mock;
  await step();
  assert.deepEqual(
    requests.calls.flatMap((call) => call.arguments),
    ["GET /v1/events"],
    "an idle program reads only events",
  );
});

test("the program pays no refund from before its start, even after another change of the order", async (t) => {
  const { buy, start, market, exchange, refundInDashboard } = await openShop(t);
  const [early, late] = [await buy(), await buy()];
  const paidInCash = await exchange(early.number, 1_800);
  const step = start({ start: market.position });
  await market.changeOrder(paidInCash, { metadata: { address: "1 High St" } });
  await refundInDashboard(early.session, 1);
  await late.refund(10);
  await step();
  assert.deepEqual([early.transfers(), late.transfers()], [[1], [10]]);
});

test("after a restore, the program continues at the backup's position, and leaves older debts to staff", async (t) => {
  const restoration = { backupPosition: 1_000, backupOrders: 3, resumedAfter: 2_000 };
  const { buy, start, disk, errors } = await openShop(t, { restorations: [restoration] });
  const [order, step] = [await buy(), start()];
  await order.refund(10);
  disk.position = "1500";
  await step();
  assert.deepEqual([disk.position, errors], ["1000", [undefined]]);
  await order.shows([], "unchecked");
});

test("a round that has taken over ten minutes neither copies nor asks", async (t) => {
  const { buy, market, provider } = await openShop(t);
  const { number, refund, session } = await buy();
  await refund(10);
  const claim = { id: "1", attempt: 1, payment: session.payment, amountMinor: 10, key: "key" };
  const [calls, end] = [[] as string[], new Error("The request is sent.")];
  const durationsMs = [600_001, 300_000, 300_001, 300_000, 300_000];
  let nowMs = 0;
  function call<T>(name: string, result: T): Promise<T> {
    calls.push(name);
    nowMs += durationsMs.shift() ?? 0;
    return Promise.resolve(result);
  }
  const paying = payOut(
    {
      purchase: () => market.purchase(number),
      copy: () => call("copy", { kind: "copied", claim } as const),
      refusal: () => assert.fail("nothing was refused"),
      nowMs: () => nowMs,
    },
    { ...provider, payments: () => call("read", []), refund: () => Promise.reject(end) },
  );
  await assert.rejects(paying, end);
  assert.deepEqual(calls, ["read", "read", "copy", "read", "copy"]);
});

test("the client records too much money, takes it back, exports the debt and writes it off", async (t) => {
  const { order, market, provider } = await openShop(t);
  const number = await order(2_500, { paid: "unpaid" });
  async function read() {
    const found = await market.purchase(number);
    return found.kind === "found" ? found.purchase : assert.fail("no purchase");
  }
  await done(market.recordMovement(number, { amountMinor: 3_000, method: "bank", overpaid: true }));
  assert.deepEqual(await market.payOut(number, provider), {
    outcome: "stopped",
    amountMinor: 500,
    reason: "overpaid",
  });
  await done(market.resumePurchase(number, { version: (await read()).version }));
  assert.deepEqual(await market.payOut(number, provider), { outcome: "by-hand", amountMinor: 500 });
  await done(market.recordMovement(number, { takesBack: `${(await read()).movements.at(-1)?.id}` }));
  await done(market.settleByHand(number, { version: (await read()).version, dryRun: true }));
  assert.deepEqual(await market.payOut(number, provider), { outcome: "shortfall", amountMinor: 2_500 });
  assert.match(await market.exportPurchasesInNeed({ decimal: "comma" }), /;shortfall;buyer;25;/);
  await done(market.settleByHand(number, { version: (await read()).version }));
  assert.deepEqual(await market.payOut(number, provider), { outcome: "settled", amountMinor: 0 });
  await assert.rejects(market.payOut(number + 1, provider), RangeError);
});

test("an adapter of 2.0, and the option to record nothing, are refused with the upgrade step", async (t) => {
  const { buy, start, market, provider } = await openShop(t);
  const { number, refund, shows } = await buy();
  await refund(10);
  const [old, refusal] = [
    { ...provider, acknowledge() {} },
    { name: "TypeError", message: /bazaar-client\/stripe/ },
  ];
  await assert.rejects(market.payOut(number, old), refusal);
  await assert.rejects(start({}, market, old), refusal);
  await assert.rejects(market.payOut(number, provider, { record: false as never }), refusal);
  await shows([], "unconfirmed");
});

test("the program ends if it is aborted, if its key lacks a scope, or if its position is invalid", async (t) => {
  const { buy, start, market, url, disk } = await openShop(t, { token: "the-token-of-the-operator" });
  const orders = await Array.fromAsync({ length: 5 }, () => buy());
  for (const each of orders) await each.refund(10);
  const key = await market.addKey({ name: "reader", scopes: ["read"] });
  assert.ok(key.kind === "added");
  const reader = new BazaarClient({ url, token: key.secret });
  t.after(() => reader.close());
  await assert.rejects(start({}, reader), { code: "not-authorised", message: /checkout/ });
  const stop = new AbortController();
  await assert.rejects(start({ signal: stop.signal, onPayout: () => stop.abort() }), { name: "AbortError" });
  assert.deepEqual(
    [orders.flatMap((each) => each.transfers()), disk.position],
    [[10, 10, 10, 10], undefined],
  );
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
