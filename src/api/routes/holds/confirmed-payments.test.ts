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
  const paymentsInFeed = (kind: string) => async (): Promise<string[]> =>
    (await shop.ok("GET /changes?after=0&limit=1000")).flatMap((change: Record<string, string>) =>
      change.kind === kind ? change.reference : [],
    );
  return {
    ...shop,
    newHold,
    refusedPayments: paymentsInFeed("payment-refused"),
    doubtedPayments: paymentsInFeed("payment-doubted"),
  };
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

test("without ifExpired, another payment's id has its own answer and is in the feed once, and a repeat keeps its answer", async (t) => {
  const { ok, refused, newHold, refusedPayments, doubtedPayments } = await startShop(t);
  for (const [i, first] of [{ reference: "pay-1" }, callback("pay-1")].entries()) {
    const [confirm, other] = [await newHold({ reference: "basket" }), { reference: `other-${i}` }];
    const { number } = await ok(confirm, first);
    for (const headers of [{}, {}, { "idempotency-key": `key-${i}` }, { "idempotency-key": `key-${i}` }])
      assert.equal((await refused("payment-in-doubt", confirm, other, headers)).order, number);
    for (const reference of ["pay-1", "basket", undefined])
      await refused("hold-confirmed", confirm, { reference });
    for (const reference of [other.reference, `corrected-${i}`]) {
      await ok(`POST /orders/${number}/payment`, { paid: "provider", reference });
      await refused("hold-confirmed", confirm, { reference });
    }
  }
  assert.deepEqual([await doubtedPayments(), await refusedPayments()], [["other-0", "other-1"], []]);
});

test("under the rules of 2.0, another payment's id is answered as a repeat, and after the upgrade it is in doubt", async (t) => {
  const { ok, refused, newHold, upgrade, doubtedPayments } = await startShop(t, { rules: 16 });
  const confirm = await newHold();
  await ok(confirm, { reference: "pay-1" });
  await refused("hold-confirmed", confirm, { reference: "pay-2" });
  await refused("payment-in-doubt", confirm, callback("pay-3"));
  assert.deepEqual(await doubtedPayments(), []);
  await upgrade();
  await refused("payment-in-doubt", confirm, { reference: "pay-2" });
  assert.deepEqual(await doubtedPayments(), ["pay-2"]);
});

test("a stranger puts no payment in doubt into the feed, the shop at most 16 for a hold, and an erasure clears them", async (t) => {
  const asShop = { authorization: "Bearer the-shop-s-token" };
  const { ok, refused } = await shopFor(t, { token: "the-shop-s-token" });
  const { id } = await ok("POST /holds", { name: "FishCo", quantity: 1, customer: "ada" });
  const confirm = `POST /holds/${id}/confirm`;
  const doubted = async (): Promise<string[]> =>
    (await ok("GET /changes?after=0&limit=1000", undefined, asShop)).flatMap(
      ({ kind, reference }: Record<string, string>) => (kind === "payment-doubted" ? reference : []),
    );
  await ok(confirm, { reference: "paid" }, asShop);
  await refused("hold-confirmed", confirm, { reference: "a stranger's text" });
  await refused("payment-in-doubt", confirm, callback("a stranger's text"));
  const references = Array.from({ length: 16 }, (_, i) => `pay-${i}`);
  for (const reference of references) await refused("payment-in-doubt", confirm, { reference }, asShop);
  await refused("too-many-payments", confirm, { reference: "pay-16" }, asShop);
  assert.deepEqual(await doubted(), references);
  await ok("POST /customers/forget", { customer: "ada", force: true }, asShop);
  await refused("payment-in-doubt", confirm, { reference: "pay-0" }, asShop);
  assert.deepEqual(await doubted(), Array(16).fill(""));
});

test("in drawn confirmations, the feed names each payment, and only the first is ever answered as a repeat", async (t) => {
  const { send, newHold, refusedPayments, doubtedPayments } = await startShop(t);
  const [random, toRefund, toCheck] = [seededRandom(145), new Set<string>(), new Set<string>()];
  for (let i = 0; i < byDepth(25, 60); i++) {
    const confirm = await newHold(random() < 0.5 ? { reference: `basket-${i}` } : {});
    let first: { readonly reference: string; readonly isPlain: boolean } | undefined;
    for (let calls = integerBetween(random, 2, 7); calls > 0; calls--) {
      const [reference, isPlain] = [`pay-${i}-${integerBetween(random, 1, 3)}`, random() < 0.5];
      const { data, error } = await send(confirm, isPlain ? { reference } : callback(reference));
      let expected = first !== undefined && isPlain ? "hold-confirmed" : reference;
      first ??= { reference, isPlain };
      if (reference !== first.reference) {
        const isCertain = toRefund.has(reference) || !(isPlain || first.isPlain);
        (isCertain ? toRefund : toCheck).add(reference);
        expected = isCertain ? "refund-due" : "payment-in-doubt";
      }
      assert.equal(error?.reason ?? data.reference, expected, reference);
    }
  }
  assert.ok(toRefund.size > 3 && toCheck.size > 10);
  assert.deepEqual([await refusedPayments(), await doubtedPayments()], [[...toRefund], [...toCheck]]);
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
  const { ok, refused, newHold, upgrade } = await startShop(t, { replayedRules: 15 });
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
  const { refused, newHold, upgrade } = await startShop(t, { replayedRules: 15 });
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
