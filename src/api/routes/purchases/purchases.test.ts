/** The remedies of docs/build/payouts.md, and what the market shows meanwhile. test/payouts draws whole histories. */
import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { BazaarClient, type PaymentProvider } from "../../../client/index.ts";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

async function openShop(t: TestContext, received: Record<string, number>, options = {}) {
  const shop = await shopFor(t, options);
  for (const [name, priceMinor] of Object.entries({ Teapot: 64, Vase: 84, Cup: 18 }))
    await shop.add(name, { priceMinor, quantity: 50 });
  const market = new BazaarClient({ url: shop.world.url });
  t.after(() => market.close());
  const transfers: {
    id: string;
    payment: string;
    amountMinor: number;
    failed: boolean;
    acknowledged: boolean;
  }[] = [];
  const transfer = (i: number) => transfers[i] ?? assert.fail(`transfer ${i} was not made`);
  const keys = new Set<string>();
  const provider: PaymentProvider = {
    payments: async ({ references }) =>
      references.map((id) => ({
        id,
        receivedMinor: received[id] ?? 0,
        refunds: structuredClone(transfers.filter(({ payment }) => payment === id)),
      })),
    refund: async (payment, amountMinor, key) =>
      !keys.has(key) &&
      keys.add(key) &&
      transfers.push({ id: `${transfers.length}`, payment, amountMinor, failed: false, acknowledged: false }),
    acknowledge: async (id) => Object.assign(transfer(Number(id)), { acknowledged: true }),
  };
  return {
    ...shop,
    provider,
    keys,
    transfer,
    buy: (name: string, reference?: string, customer = "ann") =>
      shop.ok("POST /orders", { name, quantity: 1, reference, customer }),
    exchange: (number: number, name: string, more = {}) =>
      shop.ok(`POST /orders/${number}/exchange`, {
        return: [{ line: 0, quantity: 1 }],
        ...bodyWithLines({ [name]: 1 }),
        ...more,
      }),
    cancel: (number: number) => shop.ok(`POST /orders/${number}/cancel`, {}),
    state: (number: number, paid: string, reference?: string) =>
      shop.ok(`POST /orders/${number}/payment`, { paid, reference }),
    async settle(number: number): Promise<void> {
      const { version } = await shop.ok(`GET /orders/${number}/purchase`);
      assert.equal((await market.settleByHand(number, { version })).kind, "changed");
    },
    /** Runs the program, and checks its outcome and the amounts of all transfers so far. */
    async pays(
      number: number,
      expected: string,
      amounts: readonly number[],
      through = provider,
    ): Promise<void> {
      const {
        outcome,
        reason = outcome,
        amountMinor,
      } = await market.payOut(number, through, { record: true });
      assert.deepEqual(
        [`${reason} ${amountMinor}`, transfers.map((one) => one.amountMinor)],
        [expected, amounts],
      );
    },
    async lists(expected: readonly string[], filter = {}): Promise<void> {
      const found: string[] = [];
      for (let before: string | undefined = "999"; before !== undefined;) {
        const { purchases, next } = await market.purchasesInNeed({ ...filter, before, limit: 1 });
        found.push(...purchases.map(({ orders, need }) => `${orders}: ${need?.reason} ${need?.amountMinor}`));
        before = next;
      }
      assert.deepEqual(found, expected);
    },
  };
}

describe("purchases", { concurrency: 4 }, () => {
  test("a shared payment stays shared after an erasure, and a correction wakes the other purchases", async (t) => {
    const { ok, refused, buy, cancel, state, pays, lists } = await openShop(t, { p: 64 });
    await buy("Teapot", "p");
    await buy("Teapot", "p", "copy");
    await cancel(1);
    await ok("POST /orders/0/refunds", { refundMinor: 1 });
    await lists(["1: shared 64", "0: shared 1"]);
    await ok("POST /customers/forget", { customer: "copy", force: true });
    await pays(0, "shared 0", []);
    await refused("order-erased", "POST /orders/1/payment", { paid: "provider", reference: "q" });
    await state(1, "unpaid");
    await lists(["1: unconfirmed 64", "0: unconfirmed 1"]);
    await buy("Teapot", "p");
    await state(2, "unpaid");
    assert.partialDeepStrictEqual((await ok("GET /changes?after=0")).slice(-3), [
      { kind: "payment-changed", payment: { number: 2, paid: "unpaid" } },
      ...[2, 0].map((number) => ({ kind: "order-refunded", refund: { number, refundMinor: 0 } })),
    ]);
    await pays(0, "settled 0", [1]);
    await pays(1, "settled 0", [1]);
    await lists(["2: shortfall 64"]);
  });

  test("a corrected id reaches inherited references, and a repeated request does not bring it back", async (t) => {
    const { ok, buy, exchange, state } = await openShop(t, {});
    await buy("Teapot", "typo");
    await exchange(0, "Cup", { paidElsewhere: true });
    await exchange(1, "Cup");
    await exchange(2, "Vase", { reference: "own" });
    const correct = () =>
      ok("POST /orders/0/payment", { paid: "provider", reference: "p" }, { "idempotency-key": "k" });
    const first = await correct();
    await state(0, "provider", "q");
    await exchange(3, "Vase");
    assert.deepEqual(await correct(), first);
    assert.partialDeepStrictEqual(
      await ok("GET /orders?reference=q"),
      [2, 1, 0].map((number) => ({ number, reference: "q", originalReference: "typo" })),
    );
    const { references, providerBalanceMinor } = await ok("GET /orders/4/purchase");
    assert.deepEqual([references, providerBalanceMinor], [["q", "own"], 64 + 66]);
    const history = await ok("GET /orders/1/history");
    assert.partialDeepStrictEqual(history[0].order.exchange, { differenceMinor: 0, paidElsewhereMinor: -46 });
    assert.deepEqual(
      history.slice(2).map(({ payment }: { payment: object }) => payment),
      ["p", "q"].map((reference) => ({ number: 1, paid: "elsewhere", reference })),
    );
    await ok("POST /customers/forget", { customer: "ann", force: true });
    assert.doesNotMatch(
      JSON.stringify([await ok("GET /orders"), await ok("GET /changes?after=0")]),
      /"(p|q|typo)"/,
    );
  });

  for (const [from, to] of [
    ["typo", "p"],
    [undefined, "p"],
    ["typo", undefined],
  ])
    test(`correcting a payment from ${from ?? "cash"} to ${to ?? "cash"} during a transfer pays once`, async (t) => {
      const { ok, buy, exchange, state, pays, provider, keys } = await openShop(t, {
        typo: 64,
        p: 64,
        d: 20,
      });
      await buy("Teapot", from);
      if (!from) await state(0, "elsewhere");
      await exchange(0, "Vase", { reference: "d" });
      await ok("POST /orders/1/refunds", { refundMinor: 5 });
      await pays(1, "settled 0", [5], {
        ...provider,
        async refund(...transfer) {
          await state(0, to ? "provider" : "elsewhere", to);
          await pays(1, "settled 0", [5]);
          await provider.refund(...transfer);
        },
      });
      await ok("POST /orders/1/refunds", { refundMinor: 6 });
      await pays(1, "settled 0", [5, 6]);
      assert.deepEqual([...keys], [`payout-${from ?? "d"}-0`, `payout-${to ?? "d"}-1`]);
    });

  test("a transfer whose program crashed is listed, and an erasure removes its key", async (t) => {
    const { ok, buy, cancel, pays, lists, provider } = await openShop(t, { p: 64 });
    await cancel((await buy("Teapot", "p")).number);
    const refund = () => Promise.reject(new Error("no answer"));
    await assert.rejects(pays(0, "", [], { ...provider, refund }), /no answer/);
    assert.equal((await ok("GET /orders/0/purchase")).payout.transferKey, "payout-p-0");
    await ok("POST /customers/forget", { customer: "ann", force: true });
    await pays(0, "no-payment 0", []);
    await lists(["0: transferring 64"]);
    assert.doesNotMatch(JSON.stringify(await ok("GET /orders/0/purchase")), /payout-p/);
  });

  test("a refused transfer releases its key, and a retry claims all that is owed, for the first buyer", async (t) => {
    const { ok, buy, exchange, cancel, state, pays, lists, provider } = await openShop(t, { p: 64, d: 20 });
    const claimed = async () => (await ok("GET /orders/0/purchase")).payout.transferKey;
    await buy("Teapot", "p");
    await cancel((await exchange(0, "Vase", { reference: "d", customer: "bob" })).number);
    await pays(0, "refused 84", [], { ...provider, refund: async () => false });
    assert.equal(await claimed(), undefined);
    const refund = () => Promise.reject(new Error("no answer"));
    await assert.rejects(pays(0, "", [], { ...provider, refund }), /no answer/);
    await lists(["0,1: transferring 84"]);
    await state(0, "elsewhere");
    await pays(0, "no-payment 0", [], { ...provider, payments: async () => undefined });
    assert.equal(await claimed(), "payout-p-0");
    await ok("POST /customers/forget", { customer: "ann", force: true });
    assert.equal(await claimed(), undefined);
  });

  test("a former payment that another purchase names hides no refund on another former payment", async (t) => {
    const { ok, buy, exchange, state, pays } = await openShop(t, { p: 64, q: 64, d: 20, e: 20 });
    await buy("Teapot", "p");
    await exchange(0, "Vase", { reference: "d" });
    await ok("POST /orders/1/refunds", { refundMinor: 5 });
    await pays(0, "settled 0", [5]);
    await state(1, "provider", "e");
    await state(0, "provider", "q");
    await buy("Teapot", "p");
    await pays(0, "former-payment 5", [5]);
  });

  test("a corrected purchase does not use up the keys of the purchase that owns its former payment", async (t) => {
    const { buy, exchange, cancel, state, pays } = await openShop(t, { p: 64, q: 64 });
    await cancel((await buy("Teapot", "p")).number);
    await exchange((await buy("Teapot", "p")).number, "Cup");
    await state(1, "provider", "q");
    await pays(1, "settled 0", [46]);
    await pays(0, "settled 0", [46, 64]);
  });

  test("after any series of corrections, an accepted payment sees its own id, and a refused one does not", async (t) => {
    const { ok, refused, state } = await openShop(t, {});
    const ids = ["a", "b", "c", undefined];
    const series = ids.flatMap((first) => ids.map((second) => [first, second]));
    for (const corrections of series) {
      const { id } = await ok("POST /holds", { name: "Teapot", quantity: 1, customer: "ann" });
      const settle = (reference: string, key = reference) =>
        ok(`POST /holds/${id}/confirm`, { ifExpired: "retake", reference }, { "idempotency-key": id + key });
      const refuseSecond = () =>
        refused("refund-due", `POST /holds/${id}/confirm`, { ifExpired: "retake", reference: "second" });
      const { number } = await settle("a");
      const named = new Set(["a"]);
      for (const [step, corrected] of corrections.entries()) {
        await state(number, corrected ? "provider" : "elsewhere", corrected);
        if (corrected) named.add(corrected);
        for (const reference of named)
          for (const key of [reference, reference + step])
            assert.equal((await settle(reference, key)).reference, reference, corrections.join());
        await refuseSecond();
        assert.equal((await ok(`GET /orders/${number}`)).reference, corrected);
      }
      for (const reference of ["second", "a"]) await state(number, "provider", reference);
      await refuseSecond();
    }
    const feed: { kind: string; reference?: string }[] = await ok("GET /changes?after=0&limit=1000");
    assert.deepEqual(
      feed.flatMap(({ kind, reference }) => (kind === "payment-refused" ? reference : [])),
      series.map(() => "second"),
    );
  });

  test("a missing reference needs staff, whether or not a program says so", async (t) => {
    const { buy, cancel, pays, lists } = await openShop(t, {});
    for (const name of ["Teapot", "Cup"]) await cancel((await buy(name)).number);
    const both = ["1: no-payment 18", "0: no-payment 64"];
    await lists(both);
    await pays(1, "no-payment 0", []);
    await lists(both);
  });

  test("a difference that nobody has explained is reported until its payment is named", async (t) => {
    const { buy, exchange, cancel, state, pays, lists } = await openShop(t, { p: 64, late: 20 });
    await buy("Teapot", "p");
    await exchange(0, "Vase");
    await cancel(1);
    await pays(1, "underpaid 20", [64]);
    await lists(["0,1: underpaid 20"]);
    await state(1, "provider", "late");
    await pays(1, "settled 0", [64, 20]);
  });

  test("a refused or failed transfer does not hide an unexplained difference", async (t) => {
    const { buy, exchange, cancel, pays, provider, transfer } = await openShop(t, { p: 64 });
    await buy("Teapot", "p");
    await cancel((await exchange(0, "Vase")).number);
    await pays(1, "underpaid 84", [], { ...provider, refund: async () => false });
    await pays(1, "underpaid 20", [64]);
    transfer(0).failed = true;
    await pays(1, "underpaid 84", [64]);
  });

  test("a surplus is never paid, also when other refunds cover it", async (t) => {
    const { buy, cancel, pays, provider } = await openShop(t, { p: 82 });
    await buy("Teapot", "p");
    await cancel(0);
    await pays(0, "surplus 82", []);
    await provider.refund("p", 30, "dashboard");
    await pays(0, "surplus 18", [30, 34]);
  });

  test("a surplus is no longer withheld once the books have agreed, unless it grows", async (t) => {
    const received = { p: 70 };
    const { ok, buy, cancel, pays, provider } = await openShop(t, received);
    await buy("Teapot", "p");
    await provider.refund("p", 6, "dashboard");
    await pays(0, "settled 0", [6]);
    await ok("POST /orders/0/refunds", { refundMinor: 10 });
    await pays(0, "settled 0", [6, 10]);
    received.p += 3;
    await cancel(0);
    await pays(0, "surplus 57", [6, 10]);
    await pays(0, "surplus 9", [6, 10, 48]);
  });

  for (const number of [0, 1])
    test(`refunds on a former id of ${number ? "a difference" : "an order"} stop payouts until staff decide`, async (t) => {
      const { ok, buy, exchange, state, settle, pays, lists } = await openShop(t, { p: 64, q: 64, d: 20 });
      await buy("Teapot", "p");
      if (number) await exchange(0, "Vase", { reference: "d" });
      await ok(`POST /orders/${number}/refunds`, { refundMinor: 10 });
      await pays(0, "settled 0", [10]);
      for (const remedy of [() => state(number, "provider", number ? "d" : "p"), () => settle(0)]) {
        await (number ? state(1, "elsewhere") : state(0, "provider", "q"));
        await pays(0, "former-payment 10", [10]);
        await lists([`${number ? "0,1" : "0"}: former-payment 10`]);
        await remedy();
        await pays(0, "settled 0", [10]);
      }
    });

  test("the open amount leaves out confirmed refunds, unless their transfer has failed since", async (t) => {
    const { ok, buy, cancel, pays, lists, transfer } = await openShop(t, { p: 64, q: 64 });
    for (const id of ["p", "q"])
      await ok(`POST /orders/${(await buy("Teapot", id)).number}/refunds`, { refundMinor: 50 });
    await pays(0, "settled 0", [50]);
    await pays(1, "settled 0", [50, 50]);
    transfer(1).failed = true;
    await pays(1, "failed 50", [50, 50]);
    for (const number of [0, 1]) await cancel(number);
    await lists(["0: unconfirmed 14"], { order: 0, unconfirmed: true });
    await ok("POST /customers/forget", { customer: "ann", force: true });
    for (const number of [0, 1]) await pays(number, "no-payment 0", [50, 50]);
    await lists(["1: no-payment 64", "0: no-payment 14"]);
    await ok("POST /orders/0/refunds/correct", { refundId: 2, paidElsewhere: true });
    await pays(0, "no-payment 0", [50, 50]);
    await lists(["1: no-payment 64", "0: unconfirmed 0"]);
  });

  test("an id that the provider does not know is listed before any refund", async (t) => {
    const { buy, exchange, state, pays, lists, provider } = await openShop(t, {});
    await buy("Teapot", "p");
    await exchange(0, "Vase", { reference: "typo" });
    await pays(1, "no-payment 0", [], { ...provider, payments: async () => undefined });
    await lists(["0,1: no-payment 0"]);
    await state(1, "provider", "d");
    await lists([]);
  });

  test("the export marks payments and differences that were paid elsewhere", async (t) => {
    const { world, buy, exchange, state } = await openShop(t, {});
    await buy("Teapot");
    await state(0, "elsewhere");
    await exchange(0, "Cup", { paidElsewhere: true });
    await exchange(1, "Teapot", { reference: "d" });
    await exchange(2, "Vase", { paidElsewhere: true });
    const csv = await (await fetch(`${world.url}/orders?format=csv&payments=true`)).text();
    assert.deepEqual(
      csv
        .trim()
        .split(/\r?\n/)
        .map((row) => row.split(",").at(-2)),
      ["paid_elsewhere", "0.64", "-0.46", "", "0.2"],
    );
  });

  test("a failed negative difference can be paid elsewhere, and a late outcome does not hide the failure", async (t) => {
    const { buy, exchange, state, pays, provider, transfer } = await openShop(t, { p: 64 });
    await buy("Teapot", "p");
    await exchange(0, "Cup");
    await pays(1, "settled 0", [46]);
    await pays(1, "failed 46", [46], {
      ...provider,
      async payments(purchase) {
        const stale = await provider.payments(purchase);
        transfer(0).failed = true;
        await pays(1, "failed 46", [46]);
        return stale;
      },
    });
    await state(1, "elsewhere");
    await pays(1, "settled 0", [46]);
  });

  test("a settlement by hand ends payouts, and a later failure or refund reopens it", async (t) => {
    const { ok, buy, exchange, cancel, state, settle, pays, lists, transfer } = await openShop(t, {
      card: 20,
    });
    await buy("Teapot");
    await state(0, "elsewhere");
    await exchange(0, "Vase", { reference: "card" });
    await ok("POST /orders/1/refunds", { refundMinor: 80 });
    await pays(1, "exceeds-payments 60", [20]);
    await settle(1);
    await pays(0, "settled 0", [20]);
    transfer(0).failed = true;
    await pays(0, "late-failure 20", [20]);
    await lists(["0,1: late-failure 20"]);
    await ok("POST /orders/1/refunds", { refundMinor: 1 });
    await lists(["0,1: late-failure 21"]);
    await pays(0, "late-failure 20", [20]);
    await lists(["0,1: late-failure 21"]);
    await settle(1);
    await pays(0, "settled 0", [20]);
    await cancel(1);
    await lists(["0,1: reopened 3"]);
    await pays(0, "reopened 0", [20]);
  });

  test("erasing the customer of an exchange leaves the corrected payment of the first buyer", async (t) => {
    const { ok, buy, exchange, state, pays } = await openShop(t, { q: 64 });
    await buy("Teapot", "p");
    await exchange(0, "Cup", { customer: "bob", reference: "p" });
    await state(0, "provider", "q");
    await ok("POST /customers/forget", { customer: "bob", force: true });
    assert.deepEqual((await ok("GET /orders/0/purchase")).references, ["q"]);
    await pays(0, "settled 0", [46]);
  });

  test("open refunds are named before an erasure, and stay listed after it", async (t) => {
    const { ok, buy, cancel, settle, pays, lists, transfer } = await openShop(t, { a: 64, b: 64, c: 64 });
    for (const reference of ["a", "b", "c"]) await cancel((await buy("Teapot", reference)).number);
    await pays(0, "settled 0", [64]);
    await pays(1, "settled 0", [64, 64]);
    transfer(1).failed = true;
    await pays(1, "failed 64", [64, 64]);
    await lists(["2: unconfirmed 64", "1: failed 64"]);
    await lists(["1: failed 64"], { order: 1, unconfirmed: true });
    await lists(["2: unconfirmed 64", "1: failed 64"], { customer: "ann", unconfirmed: true });
    await ok("PATCH /orders/2", { metadata: { payout: "A transfer failed." } });
    await lists(["2: noted 64", "1: failed 64"]);
    await ok("POST /customers/forget", { customer: "ann", force: true });
    for (const number of [0, 1, 2]) await pays(number, "no-payment 0", [64, 64]);
    await lists(["2: no-payment 64", "1: failed 64"]);
    for (const number of [1, 2]) await settle(number);
    await lists([], { unconfirmed: true });
  });
});
