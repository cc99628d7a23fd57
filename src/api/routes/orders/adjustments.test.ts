import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

const sampleAdjustments = [
  { kind: "shipping", amountMinor: 490 },
  { kind: "discount", amountMinor: -1250, label: "HALF" },
  { kind: "tax", amountMinor: 200, line: 0, included: true },
];
const hoodieOrder = { name: "Hoodie", quantity: 1 };

async function startShopWithHold(t: TestContext, more: object = {}) {
  const shop = await shopFor(t);
  await shop.add("Hoodie", { quantity: 5, priceMinor: 2500 });
  const hold = await shop.ok("POST /holds", { ...hoodieOrder, expiresIn: 1, ...more });
  const pay = (body: object) =>
    [`POST /holds/${hold.id}/confirm`, { ifExpired: "retake", reference: "pay-1", ...body }] as const;
  return { ...shop, hold, pay };
}

describe("adjustments (shipping charges, discounts, fees and taxes)", { concurrency: true }, () => {
  test("an order's adjustments are included in its grand total, which a cancellation refunds in full", async (t) => {
    const { ok } = await startShopWithHold(t);
    const amounts = { adjustments: sampleAdjustments, totalMinor: 2500, grandTotalMinor: 1740 };
    assert.partialDeepStrictEqual(
      await ok("POST /orders", { ...hoodieOrder, adjustments: sampleAdjustments }),
      amounts,
    );
    assert.equal((await ok("POST /orders/0/cancel")).refundMinor, 1740);
    const orders = [
      { ...hoodieOrder, adjustments: sampleAdjustments },
      { ...hoodieOrder, adjustments: [] },
    ];
    const [adjusted, plain] = await ok("POST /orders/batch", { orders });
    assert.partialDeepStrictEqual(adjusted.data, amounts);
    assert.equal(plain.data.adjustments, undefined);
  });

  test("an order or payment with invalid adjustments is refused, and takes no units", async (t) => {
    const { ok, refused, pay, quantities } = await startShopWithHold(t);
    for (const wrong of [
      { kind: "discount", amountMinor: -2501 },
      { kind: "fee", amountMinor: 1, line: 1 },
    ]) {
      await refused("invalid-adjustments", "POST /orders", { ...hoodieOrder, adjustments: [wrong] });
      await refused("invalid-adjustments", ...pay({ adjustments: [wrong] }));
    }
    await refused("malformed", "POST /orders", {
      ...hoodieOrder,
      type: "sell",
      adjustments: sampleAdjustments,
    });
    await refused("malformed", "POST /holds", { ...hoodieOrder, adjustments: sampleAdjustments });
    assert.deepEqual(await quantities("Hoodie"), [4]);
    assert.equal((await ok(...pay({ adjustments: sampleAdjustments }))).grandTotalMinor, 1740);
  });

  test("adjustments sent with a late payment are stored on its order, and repeating the payment does not change them", async (t) => {
    const { ok, refused, pay, world } = await startShopWithHold(t);
    world.market.tick(2);
    const wrong = pay({ adjustments: sampleAdjustments, grandTotalMinor: 2500 });
    assert.equal((await refused("invalid-adjustments", ...wrong)).grandTotalMinor, 1740);
    const order = await ok(...pay({ adjustments: sampleAdjustments, grandTotalMinor: 1740 }));
    assert.deepEqual(order.adjustments, sampleAdjustments);
    assert.deepEqual(await ok(...pay({ adjustments: [{ kind: "discount", amountMinor: -9999 }] })), order);
  });

  test("anonymous callers cannot set adjustments in a market that has an operator token", async (t) => {
    const { ok, refused } = await shopFor(t, { token: "a-token-of-the-market" });
    const order = { name: "FishCo", quantity: 1 };
    const discount = { adjustments: [{ kind: "discount", amountMinor: -1 }] };
    await refused("unauthorized", "POST /orders", { ...order, ...discount });
    for (const paid of ["elsewhere", "unpaid"])
      await refused("unauthorized", "POST /orders", { ...order, paid });
    await refused("unauthorized", "POST /orders/batch", { orders: [order, { ...order, ...discount }] });
    await refused("unauthorized", `POST /holds/${(await ok("POST /holds", order)).id}/confirm`, discount);
  });
});

describe("the metadata of a hold", { concurrency: true }, () => {
  test("a hold's metadata is copied to its order, and the confirmation's metadata overrides keys with the same name", async (t) => {
    const { ok, pay, hold } = await startShopWithHold(t, {
      reference: "cart-7",
      metadata: { a: "1", b: "2" },
    });
    assert.deepEqual(hold.metadata, { a: "1", b: "2" });
    const { metadata, holdReference } = await ok(...pay({ metadata: { b: "3", c: "4" } }));
    assert.deepEqual([metadata, holdReference], [{ a: "1", b: "3", c: "4" }, "cart-7"]);
  });

  test("a payment still creates its order if its metadata and the hold's together exceed the limit of 20 keys", async (t) => {
    const full = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`key ${i}`, "x"]));
    const { ok, pay, hold } = await startShopWithHold(t, { metadata: full });
    const { metadata } = await ok(...pay({ metadata: { street: "High St" } }));
    assert.deepEqual([Object.keys(metadata).length, metadata.street], [20, "High St"]);
    assert.deepEqual((await ok(`GET /holds/${hold.id}`)).metadata, full);
  });
});
