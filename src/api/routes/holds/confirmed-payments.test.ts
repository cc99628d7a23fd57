/** No second payment is accepted, and no only payment is refunded, whichever optional fields the shop sends. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import type { WorldOptions } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

const coat = { name: "Coat", quantity: 1 };
const vat = { kind: "tax", amountMinor: 1900 };
const paidWith = (tax: object) => ({ totalMinor: 11_900, grandTotalMinor: 11_900, adjustments: [tax] });

async function startShop(t: TestContext, options?: WorldOptions) {
  const shop = await shopFor(t, options);
  await shop.add("Coat", { quantity: 1000, priceMinor: 11_900 });
  const newHold = async (fields: object = {}): Promise<string> =>
    `POST /holds/${(await shop.ok("POST /holds", { ...coat, ...fields })).id}/confirm`;
  const refusedPayments = async (): Promise<string[]> =>
    (await shop.ok("GET /changes?after=0&limit=1000")).flatMap((change: Record<string, string>) =>
      change.kind === "payment-refused" ? change.reference : [],
    );
  return { ...shop, newHold, refusedPayments };
}

const callback = (reference: string, more: object = {}) => ({ ifExpired: "retake", reference, ...more });

test("after a confirmation without ifExpired, another reference is refused until the shop says that it paid the order", async (t) => {
  const { ok, refused, newHold, refusedPayments } = await startShop(t);
  const confirm = await newHold();
  const [order, key] = [await ok(confirm, { reference: "basket-1" }), { "idempotency-key": "callback" }];
  for (const more of [{ totalMinor: 1 }, {}])
    assert.equal((await refused("payment-in-doubt", confirm, callback("pay-1", more))).order, order.number);
  await refused("payment-in-doubt", confirm, callback("pay-1"), key);
  assert.deepEqual(await ok(confirm, callback("basket-1")), order);
  await ok(`POST /orders/${order.number}/payment`, { paid: "provider", reference: "pay-1" });
  assert.equal((await ok(confirm, callback("pay-1"), key)).reference, "pay-1");
  await refused("payment-in-doubt", confirm, callback("pay-2"));
  assert.deepEqual(await refusedPayments(), []);
});

test("a confirmation that keeps or repeats the hold's reference, or comes from a stranger, names no payment", async (t) => {
  const token = "the-shop-s-token";
  const { ok, refused } = await shopFor(t, { token });
  const asShop = { authorization: `Bearer ${token}` };
  for (const [reference, caller] of [
    ["basket-1", asShop],
    [undefined, asShop],
    ["a stranger's text", {}],
  ] as const) {
    const { id } = await ok("POST /holds", { name: "FishCo", quantity: 1, reference: "basket-1" });
    const { number } = await ok(`POST /holds/${id}/confirm`, { reference }, caller);
    const confirm = `POST /holds/${id}/confirm`;
    assert.equal((await refused("payment-in-doubt", confirm, callback("pay-1"), asShop)).order, number);
    assert.equal((await ok(confirm, callback(reference ?? "basket-1"), asShop)).number, number);
    await ok(`POST /orders/${number}/payment`, { paid: "provider", reference: "pay-1" }, asShop);
    assert.equal((await ok(confirm, callback("pay-1"), asShop)).reference, "pay-1");
  }
});

test("after an upgrade, only the payment that bought an order under the rules of 1.0 is answered with it", async (t) => {
  const { ok, refused, newHold, upgrade } = await startShop(t, { rules: 15 });
  const [confirmed, settled] = [await newHold(), await newHold()];
  await ok(confirmed, { reference: "pay-1" });
  await ok(settled, callback("pay-1"));
  for (const confirm of [confirmed, settled])
    assert.equal((await ok(confirm, callback("pay-2"))).reference, "pay-1");
  await upgrade();
  await refused("payment-in-doubt", confirmed, callback("pay-2"));
  await refused("refund-due", settled, callback("pay-2"));
  for (const confirm of [confirmed, settled]) await ok(confirm, callback("pay-1"));
});

test("a forgotten `included` is refused with both sums, and the corrected call succeeds under the same key", async (t) => {
  const { ok, refused, newHold, refusedPayments } = await startShop(t);
  const [confirm, key] = [await newHold(), { "idempotency-key": "callback" }];
  assert.partialDeepStrictEqual(
    await refused("invalid-adjustments", confirm, callback("pay-1", paidWith(vat)), key),
    { why: "grand-total", grandTotalMinor: 13_800, expectedMinor: 11_900 },
  );
  const order = await ok(confirm, callback("pay-1", paidWith({ ...vat, included: true })), key);
  assert.deepEqual([order.reference, await refusedPayments()], ["pay-1", []]);
});

test("a refusal that the rules of 1.0 have stored stays final", async (t) => {
  const { refused, newHold, upgrade } = await startShop(t, { rules: 15 });
  const confirm = await newHold();
  await refused("hold-changed", confirm, callback("pay-1", paidWith(vat)));
  await upgrade();
  await refused("hold-changed", confirm, callback("pay-1", paidWith({ ...vat, included: true })));
});

test("in drawn checkouts, a hold keeps the first right payment, and the feed has each certain second one once", async (t) => {
  const { send, newHold, refusedPayments } = await startShop(t);
  const [random, toRefund] = [seededRandom(132), new Set<string>()];
  for (let i = 0; i < byDepth(25, 60); i++) {
    const confirm = await newHold(random() < 0.5 ? { reference: `basket-${i}` } : {});
    let kept: string | undefined;
    let isInDoubt = false;
    for (let calls = integerBetween(random, 2, 5); calls > 0; calls--) {
      const reference = `pay-${i}-${integerBetween(random, 1, 3)}`;
      const [isRight, isPlain] = [random() < 0.7, kept === undefined && random() < 0.5];
      const amounts = isRight && random() < 0.5 ? {} : paidWith({ ...vat, included: isRight });
      const body = isPlain ? { reference, ...amounts } : callback(reference, amounts);
      const { data, error } = await send(confirm, body);
      isInDoubt ||= isRight && isPlain;
      if (isRight) kept ??= reference;
      if (isRight && reference !== kept && !isInDoubt) toRefund.add(reference);
      const answer = error?.reason ?? (data.reference === reference ? "ordered" : "other order");
      const ofOther = toRefund.has(reference) ? "refund-due" : "invalid-adjustments";
      assert.equal(
        answer,
        reference === kept ? "ordered" : isInDoubt ? "payment-in-doubt" : ofOther,
        reference,
      );
    }
  }
  assert.ok(toRefund.size > 5);
  assert.deepEqual(await refusedPayments(), [...toRefund]);
});
