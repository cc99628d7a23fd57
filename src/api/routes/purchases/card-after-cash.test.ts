import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

test("cash that was entered by mistake, taken back, and then paid by card leaves nothing open", async (t) => {
  const shop = await shopFor(t);
  await shop.add("Vase", { quantity: 5_000, priceMinor: 10_000 });
  const entries = fc.array(fc.integer({ min: -3_000, max: 3_000 }), { minLength: 2, maxLength: 6 });
  const property = fc.asyncProperty(entries, async (drawn) => {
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
