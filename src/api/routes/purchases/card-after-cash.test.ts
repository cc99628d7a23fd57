import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

test("cash that was entered by mistake, taken back, and then paid by card leaves nothing open", async (t) => {
  const shop = await shopFor(t);
  await shop.add("Vase", { quantity: 5_000, priceMinor: 10_000 });
  const entries = fc.array(fc.integer({ min: -3_000, max: 3_000 }), { minLength: 2, maxLength: 6 });
  const property = fc.property(entries, async (drawn) => {
    const { number } = await shop.ok("POST /orders", { name: "Vase", quantity: 1, paid: "unpaid" });
    let cashMinor = 0;
    for (const wanted of [9_999, ...drawn]) {
      const amountMinor = Math.min(9_999 - cashMinor, Math.max(-cashMinor, wanted));
      if (amountMinor === 0) continue;
      const movement = { amountMinor, method: "cash", ...(amountMinor < 0 && { correction: true }) };
      await shop.ok(`POST /orders/${number}/movements`, movement);
      cashMinor += amountMinor;
    }
    const card = { paid: "provider", reference: `pi_${number}`, amountMinor: 10_000 - cashMinor };
    await shop.ok(`POST /orders/${number}/payment`, card);
    const { balance, providerBalanceMinor, need } = await shop.ok(`GET /orders/${number}/purchase`);
    assert.deepEqual(
      [balance, providerBalanceMinor, need],
      [{ owedBy: "nobody" }, card.amountMinor, undefined],
    );
  });
  await fc.assert(property, { numRuns: byDepth(15, 50, 500) });
});

test("a card payment is dated rightly around refunds, and keeps its date when it is stated again", async (t) => {
  const { ok, add } = await shopFor(t);
  await add("Vase", { quantity: 2, priceMinor: 10_000 });
  const move = (order: number, amountMinor: number, more = {}) =>
    ok(`POST /orders/${order}/movements`, { amountMinor, method: "cash", ...more });
  const balance = async (order: number) => (await ok(`GET /orders/${order}/purchase`)).balance;

  await ok("POST /orders", { name: "Vase", quantity: 1, paid: "unpaid" });
  await move(0, 3_000);
  await ok("POST /orders/0/refunds", { refundMinor: 10_000 });
  await move(0, -3_000);
  await ok("POST /orders/0/refunds/correct", { refundId: 1, refundMinor: 0 });
  await ok("POST /orders/0/payment", { paid: "provider", reference: "pi_0" });
  const { amountMinor = 0, providerRefundsMinor = 0 } = await balance(0);
  assert.deepEqual([amountMinor, providerRefundsMinor], [0, 0]);

  const card = { paid: "provider", reference: "pi_1", amountMinor: 4_000 };
  await ok("POST /orders", { name: "Vase", quantity: 1, paid: "unpaid" });
  await ok("POST /orders/1/payment", card);
  await move(1, 6_000);
  await ok("POST /orders/1/refunds", { refundMinor: 2_000 });
  await move(1, -6_000, { correction: true });
  await ok("POST /orders/1/payment", { ...card, note: "Check again" });
  assert.deepEqual(await balance(1), { owedBy: "buyer", amountMinor: 6_000, providerRefundsMinor: 2_000 });
});
