/** The law of `ifRevision`: a request is refused exactly if the order has changed since, and otherwise acts as without it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../../../../scripts/test-seed.ts";
import { integerBetween, seededRandom } from "../../../../lib/random.ts";
import { shopFor } from "../../../../processes/frontend/test-support/shop.test-support.ts";

const mug = { name: "Mug", quantity: 1 };
const lines = [{ line: 0, quantity: 1 }];
const unshipped = [{ ...lines[0], fulfilled: false }];

/** Each action's route, its body, and the change that it is for others. They succeed in this sequence. */
const actionsAt = (step: number): readonly (readonly [string, object, string?])[] => [
  ["PATCH /orders/N", { metadata: { address: `${step} High St` } }, "order-changed"],
  ["POST /orders/N/fulfillments", { lines }, "order-fulfilled"],
  ["POST /to-ship/N/fulfillments/tracking", { id: 1, tracking: "DHL" }, "tracking-changed"],
  ["POST /to-ship/N/fulfillments/cancel", { id: 1 }, "fulfillment-cancelled"],
  ["POST /orders/N/refunds", { refundMinor: 5 }, "order-refunded"],
  ["POST /orders/N/refunds/correct", { refundId: 1, refundMinor: 3 }, "refund-corrected"],
  ["POST /orders/N/return", { lines: unshipped }, "units-returned"],
  ["POST /orders/N/exchange", { return: unshipped, lines: [mug] }, "units-returned"],
  ["POST /orders/N/payment", { paid: "provider", reference: `pi_${step}` }, "payment-changed"],
  ["POST /orders/N/movements", { amountMinor: 1, method: "cash", overpaid: true }, "book-changed"],
  ["POST /orders/N/cancel", {}, "order-cancelled"],
];

test("a request from an old page names what has changed, one from a current page acts, and repeats agree", async (t) => {
  const { ok, add, send } = await shopFor(t);
  const random = seededRandom(testSeed);
  await add("Mug", { quantity: 999, requiresShipping: true });
  for (let round = 0; round < 3; round++) {
    const { number } = await ok("POST /orders", { ...mug, quantity: 9 });
    const twin = await ok("POST /orders", { ...mug, quantity: 9 });
    const pages = [{ revision: 0, missed: new Set<string>() }];
    const { length } = actionsAt(0);
    for (let step = 0; step < length; step++) {
      const [route, body, change] =
        actionsAt(step)[round ? integerBetween(random, 0, length - 1) : step] ?? assert.fail();
      const path = route.replace("N", number);
      const old = pages[integerBetween(random, 0, pages.length - 1)] ?? assert.fail();
      if (old.missed.size > 0) {
        const { error } = await send(path, { ...body, ifRevision: old.revision });
        assert.deepEqual([error?.reason, error?.changes], ["order-changed", [...old.missed]], path);
      }
      const { revision } = pages.find(({ missed }) => missed.size === 0) ?? assert.fail();
      const act = () =>
        send(path, { ...body, ifRevision: revision }, { "idempotency-key": `k-${round}-${step}` });
      const [reply, plain] = [await act(), await send(route.replace("N", twin.number), body)];
      assert.equal(reply.error?.reason, round ? plain.error?.reason : undefined, path);
      assert.equal(reply.data?.revision, plain.data?.revision, path);
      assert.deepEqual(await act(), reply, path);
      if (reply.data && change) for (const { missed } of pages) missed.add(change);
      const shown = await ok(`GET /${step % 2 ? "orders" : "to-ship"}/${number}`);
      pages.push({ revision: shown.revision ?? 0, missed: new Set() });
    }
  }
});

test("an erasure and a revision that the order has not reached refuse a request and its dry run, but a payout program's copy does not", async (t) => {
  const { ok, add, refused } = await shopFor(t);
  await add("Mug", { quantity: 9 });
  await ok("POST /orders", { ...mug, customer: "ann", reference: "pi_1" });
  const seen = { ifRevision: 0 };
  const { version } = await ok("GET /orders/0/purchase");
  await ok("POST /orders/0/purchase/copy", { version, payments: [] });
  await ok("POST /orders/0/cancel?dryRun=true", seen);
  await ok("POST /customers/forget", { customer: "ann", force: true });
  for (const path of ["POST /orders/0/cancel", "POST /orders/0/cancel?dryRun=true"]) {
    assert.deepEqual((await refused("order-changed", path, seen)).changes, ["customer-erased"]);
    assert.match(
      (await refused("order-changed", path, { ifRevision: 7 })).message,
      /only reached revision 1/,
    );
  }
  await refused("order-not-found", "POST /orders/5/cancel", seen);
});
