import assert from "node:assert/strict";
import { test } from "node:test";
import {
  setUpSharedWorld,
  statusAndReason,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

const world = setUpSharedWorld();

interface ErasureReply {
  readonly orders: number;
  readonly next?: string;
}

async function eraseCustomerFully(customer: string): Promise<readonly ErasureReply[]> {
  const parts: ErasureReply[] = [];
  for (let after: string | undefined = "0"; after !== undefined; after = parts.at(-1)?.next) {
    const { status, body } = await world.post("/customers/forget", { customer, after, force: true });
    assert.equal(status, 200);
    parts.push((body as unknown as { readonly data: ErasureReply }).data);
  }
  return parts;
}

test("erasing a customer may take several requests, after which no record names them", async () => {
  const names = ["Ann", "Bob", "Ann"];
  for (const customer of names)
    await world.post("/orders", { name: "FishCo", quantity: 1, customer, reference: `for ${customer}` });
  await world.post("/orders/0/cancel", {});
  world.market.scannedRowsMax = 2;
  const parts = await eraseCustomerFully("Ann");
  world.market.scannedRowsMax = Number.POSITIVE_INFINITY;
  assert.ok(parts.length > 2, "the market searched a little at a time");
  assert.equal(
    parts.reduce((sum, { orders }) => sum + orders, 0),
    2,
  );
  assert.equal(parts.at(-1)?.orders, 0);
  const shown = JSON.stringify([(await world.get("/orders")).body, (await world.get("/changes")).body]);
  assert.doesNotMatch(shown, /Ann/);
  assert.match(shown, /for Bob/);
  assert.deepEqual(await eraseCustomerFully("Ann"), [{ orders: 0 }]);
});

test("the reply to erasing a customer lists that customer's orders that still have units to ship", async (t) => {
  const { add, ok } = await shopFor(t);
  await add("Lamp", { quantity: 20, requiresShipping: true });
  for (const customer of ["ann@x.org", "bob", "ann@x.org", "ann@x.org", "ANN@x.org"])
    await ok("POST /orders", { name: "Lamp", quantity: 2, customer });
  await ok("POST /orders/2/cancel");
  await ok("POST /orders/3/fulfillments", {});
  await ok("POST /orders/4/fulfillments", { lines: [{ line: 0, quantity: 1 }] });
  const { orders, unshipped } = await ok("POST /customers/forget", { customer: "ann@x.org", force: true });
  assert.deepEqual([orders, unshipped], [4, [0, 4]]);
});

test("a malformed request to erase a customer gets 400 with a message that names the wrong field", async () => {
  for (const [body, message] of [
    [{}, /customer must be a text/],
    [{ customer: "Ann", after: 5 }, /after must be the value of the next field in an earlier reply; got 5/],
  ] as const) {
    const answer = await world.post("/customers/forget", body);
    assert.deepEqual(statusAndReason(answer), [400, "malformed"]);
    assert.match(answer.body.error?.message ?? "", message);
  }
});

test("each erasure that removes texts of an order raises its revision", async (t) => {
  const { add, ok, world } = await shopFor(t);
  await add("Teapot", { priceMinor: 64, quantity: 5 });
  await ok("POST /orders", { name: "Teapot", quantity: 1, customer: "ann", reference: "p" });
  await ok("POST /customers/forget", { customer: "ann", force: true });
  const { revision } = await ok("PATCH /orders/0", { metadata: { address: "Elm Street" } });
  // The repetition finds no texts.
  for (let i = 0; i < 2; i++) await ok("POST /customers/forget", { order: 0 });
  assert.partialDeepStrictEqual((await world.post("/orders/0/cancel", { ifRevision: revision })).body, {
    error: { reason: "order-changed", revision: revision + 1, changes: ["customer-erased"] },
  });
});
