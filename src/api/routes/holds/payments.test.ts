import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import type { WorldOptions } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { localTokenHeaders } from "../access/access.test-support.ts";

async function startShopWithHold(t: TestContext, options?: WorldOptions) {
  const shop = await shopFor(t, options);
  await shop.add("Rare", { quantity: 1 });
  const { id } = await shop.ok("POST /holds", { name: "Rare", quantity: 1, customer: "ann", expiresIn: 1 });
  const pay = (more: object = {}, headers = {}) =>
    [`POST /holds/${id}/confirm`, { ifExpired: "retake", reference: "pay-1", ...more }, headers] as const;
  const kinds = async (): Promise<string[]> =>
    (await shop.ok("GET /changes?after=0")).map(({ kind }: { kind: string }) => kind);
  /** Evicts the hold from the market's memory: only one ended hold is kept, and another hold is ended after it. */
  const forget = async (): Promise<void> => {
    shop.world.market.overrideRules({ endedHoldLinesMax: 1 });
    await shop.ok(`DELETE /holds/${(await shop.ok("POST /holds", { name: "FishCo", quantity: 1 })).id}`);
    await shop.refused("hold-not-found", `POST /holds/${id}/confirm`);
  };
  return { ...shop, id, pay, kinds, forget };
}

describe("settling a payment for a hold", { concurrency: true }, () => {
  test("a payment for an active hold creates one order, however often it is repeated and with any idempotency key", async (t) => {
    const { ok, refused, pay, id } = await startShopWithHold(t);
    const key = { "idempotency-key": "second" };
    const [first, ...others] = await Promise.all([ok(...pay()), ok(...pay()), ok(...pay({}, key))]);
    others.push(await ok(...pay({}, key)), await ok(...pay()));
    assert.deepEqual(others, [first, first, first, first]);
    assert.equal((await refused("refund-due", ...pay({ reference: "pay-2" }))).cause, "paid-twice");
    assert.deepEqual([(await ok("GET /orders")).length, (await ok(`GET /holds/${id}`)).settled], [1, true]);
  });

  test("a payment that arrives after its hold expired still creates an order, at the hold's original price", async (t) => {
    const { ok, pay, id, kinds, quantities, world } = await startShopWithHold(t);
    world.market.tick(2);
    await ok("PATCH /stocks/Rare", { priceMinor: 900 });
    const { totalMinor, customer, reference, number } = await ok(...pay({ totalMinor: 100 }));
    assert.deepEqual([totalMinor, customer, reference, await quantities("Rare")], [100, "ann", "pay-1", [0]]);
    assert.deepEqual((await kinds()).slice(-2), ["hold-retaken", "order-placed"]);
    assert.deepEqual([(await ok(`GET /holds/${id}`)).order, (await ok(...pay())).number], [number, number]);
  });

  test("a late payment that finds no stock gets `refund-due`, and gets the same answer even after stock returns", async (t) => {
    const { ok, refused, pay, id, kinds, forget } = await startShopWithHold(t);
    await ok(`DELETE /holds/${id}`);
    const { number } = await ok("POST /orders", { name: "Rare", quantity: 1 });
    assert.equal((await refused("refund-due", ...pay())).cause, "insufficient-stock");
    await ok(`POST /orders/${number}/cancel`);
    await refused("refund-due", ...pay());
    await forget();
    await refused("refund-due", ...pay());
    assert.equal((await kinds()).filter((kind) => kind === "refund-due").length, 1);
    const { status, refundDue, reference } = await ok(`GET /holds/${id}`);
    assert.deepEqual([status, refundDue, reference], ["released", true, "pay-1"]);
  });

  test("a late payment cannot bypass a purchase limit or the waiting list", async (t) => {
    const limited = await startShopWithHold(t);
    limited.world.market.tick(2);
    await limited.ok("PATCH /stocks/Rare", { maxPerCustomer: 1, delta: 1 });
    await limited.ok("POST /orders", { name: "Rare", quantity: 1, customer: "ann" });
    assert.equal((await limited.refused("refund-due", ...limited.pay())).cause, "customer-limit");

    const { ok, refused, pay, quantities, world } = await startShopWithHold(t);
    await ok("POST /waiting-list", { name: "Rare", customer: "bob" });
    await ok("POST /sales", { name: "drop", items: ["Rare"], opensAt: "2030-01-01T00:00:00Z" });
    world.market.tick(2);
    assert.deepEqual(await quantities("Rare"), [1]);
    await refused("refund-due", ...pay());
  });

  test("a late payment creates exactly one order, even if its expired hold is no longer kept in memory", async (t) => {
    const { ok, refused, pay, forget, world } = await startShopWithHold(t);
    await ok("PATCH /stocks/Rare", { delta: 5 });
    world.market.tick(2);
    await forget();
    world.market.scannedRowsMax = 1;
    const [first, second] = await Promise.all([ok(...pay()), ok(...pay())]);
    await forget();
    assert.deepEqual([second, await ok(...pay()), (await ok("GET /orders")).length], [first, first, 1]);
    await refused("hold-not-found", `POST /holds/${"0".repeat(32)}/confirm`, { ifExpired: "retake" });
  });

  test("a payment for an outdated version of a hold or for a wrong amount is refused, even after the correct payment succeeded", async (t) => {
    const { ok, refused, pay, id } = await startShopWithHold(t);
    await ok(`PATCH /holds/${id}`, bodyWithLines({ FishCo: 1 }));
    await refused("hold-changed", ...pay());
    await ok(...pay({ version: 2, reference: "pay-2" }));
    await refused("hold-changed", ...pay());
    await refused("hold-changed", ...pay({ version: 2, totalMinor: 1 }));
  });

  test("repeating a payment returns its order's current state, including later returns and a cancellation", async (t) => {
    const { ok } = await shopFor(t);
    const { id } = await ok("POST /holds", { name: "FishCo", quantity: 2 });
    const pay = (key: string) =>
      ok(
        `POST /holds/${id}/confirm`,
        { ifExpired: "retake", reference: "pay-1" },
        { "idempotency-key": key },
      );
    const { number } = await pay("first");
    const { returns } = await ok(`POST /orders/${number}/return`, { lines: [{ line: 0, quantity: 1 }] });
    for (const key of ["first", "second"]) assert.partialDeepStrictEqual(await pay(key), { returns });
    const { cancelledAt } = await ok(`POST /orders/${number}/cancel`);
    for (const key of ["first", "second", "third"])
      assert.partialDeepStrictEqual(await pay(key), {
        status: "cancelled",
        cancelledAt,
        transaction_number: number,
      });
  });

  test("repeating a payment returns its original outcome and causes no second refund, even after its customer was erased", async (t) => {
    const { ok, refused, pay, id, forget } = await startShopWithHold(t);
    await refused("hold-changed", ...pay({ totalMinor: 99 }));
    await refused("hold-changed", ...pay({ totalMinor: 100 }));
    await refused("refund-due", `POST /holds/${id}/confirm`, { reference: "pay-1" });
    await ok(`DELETE /holds/${id}`);
    await forget();
    await refused("hold-changed", ...pay({ reference: "pay-2", version: 2 }));
    const repeatAll = async (): Promise<void> => {
      await forget();
      for (const reference of ["pay-1", "pay-2"]) await refused("hold-changed", ...pay({ reference }));
      for (const totalMinor of [100, 1]) {
        assert.equal((await ok(...pay({ reference: "pay-3", totalMinor }))).number, 0);
        await refused("refund-due", ...pay({ reference: "pay-4", totalMinor }));
      }
    };
    const refunds = async (): Promise<string[]> =>
      (await ok("GET /changes?after=0")).flatMap(({ cause, reference }: Record<string, string>) =>
        cause === undefined ? [] : `${reference}:${cause}`,
      );
    await repeatAll();
    await repeatAll();
    assert.deepEqual(await refunds(), ["pay-1:hold-changed", "pay-2:hold-changed", "pay-4:paid-twice"]);
    await ok("POST /customers/forget", { customer: "ann", force: true });
    await repeatAll();
    assert.deepEqual(await refunds(), [":hold-changed", ":hold-changed", ":paid-twice"]);
  });

  test("a payment with a wrong amount is not refunded if its hold was already confirmed with the same payment reference", async (t) => {
    const { ok, pay, id } = await startShopWithHold(t);
    const order = await ok(`POST /holds/${id}/confirm`, { reference: "pay-1" });
    assert.deepEqual(await ok(...pay({ totalMinor: 1 })), order);
  });

  test("after 16 refused payments for one hold, another wrong payment gets `too-many-payments`, but a correct payment still succeeds", async (t) => {
    const { ok, refused, pay } = await startShopWithHold(t);
    for (let i = 0; i <= 16; i++)
      await refused(
        i < 16 ? "hold-changed" : "too-many-payments",
        ...pay({ reference: `short-${i}`, totalMinor: 1 }),
      );
    await ok(...pay());
  });

  test("a buyer who pays after their hold expired gets no units if the bundle has since changed or the item now has a queue", async (t) => {
    const { ok, send, add, pay, world } = await startShopWithHold(t);
    await add("Box", { uses: [{ name: "FishCo" }] });
    const box = await ok("POST /holds", { name: "Box", quantity: 1, expiresIn: 1 });
    world.market.tick(2);
    await ok("PATCH /stocks/Box", { uses: [{ name: "FishCo", units: 3 }] });
    await ok("POST /sales", { name: "drop", items: ["Rare"] });
    const replies = [
      await send(`POST /holds/${box.id}/confirm`, { ifExpired: "retake" }),
      await send(...pay()),
    ];
    assert.deepEqual(
      replies.map(({ data, error }) => data?.status ?? error.cause),
      ["contents-changed", "not-admitted"],
    );
  });

  test("a late payment needs no waiting-room ticket if its hold was made during the sale", async (t) => {
    const { ok } = await shopFor(t);
    await ok("POST /sales", { name: "drop", items: ["FishCo"] });
    const { id } = await ok(
      "POST /holds",
      { name: "FishCo", quantity: 1, skipQueue: true },
      localTokenHeaders,
    );
    await ok(`DELETE /holds/${id}`);
    await ok(`POST /holds/${id}/confirm`, { ifExpired: "retake" });
  });

  test("a hold of 14 days, as for a bank transfer, is accepted only if the operator has set --longest-hold", async (t) => {
    const long = { name: "FishCo", quantity: 1, expiresIn: 14 * 86_400 };
    assert.match(
      (await (await shopFor(t)).refused("malformed", "POST /holds", long)).message,
      /--longest-hold/,
    );
    const { ok } = await shopFor(t, { longestHold: long.expiresIn });
    assert.equal((await ok("POST /holds", long)).expiresAt, "2026-01-15T00:00:00.000Z");
  });
});
