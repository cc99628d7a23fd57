import assert from "node:assert/strict";
import { test } from "node:test";
import { shopFor } from "../../../../processes/frontend/test-support/shop.test-support.ts";

async function exportedNumbers(url: string, query: string): Promise<readonly number[]> {
  const text = await (await fetch(`${url}/orders?format=csv&${query}`)).text();
  return text
    .split("\r\n")
    .slice(1, -1)
    .map((row) => Number.parseInt(row, 10));
}

const ascendingOrderNumbers = (listed: readonly { number: number }[]): readonly number[] =>
  listed.map(({ number }) => number).reverse();

test("each filter selects the same orders in GET /orders and in its CSV export", async (t) => {
  const { world, add, ok, refused } = await shopFor(t);
  await add("Blue M", {
    quantity: 9,
    sku: "HD-M",
    product: "Hoodie",
    options: { size: "M" },
    requiresShipping: true,
  });
  await add("Ticket", { quantity: 9 });
  for (const customer of ["Ann@example.com", "bob", "joanna1"])
    await ok("POST /orders", { name: "Blue M", quantity: 2, customer });
  const hold = await ok("POST /holds", { name: "Ticket", quantity: 1, reference: "cart-x" });
  await ok(`POST /holds/${hold.id}/confirm`, { reference: "pay-x" });
  await ok("POST /orders/3/cancel");
  await ok("POST /orders/0/fulfillments", {});
  await ok("POST /orders/1/fulfillments", { lines: [{ line: 0, quantity: 1 }] });
  for (const [query, numbers] of Object.entries({
    "fulfillment=unfulfilled,partial": [1, 2],
    "fulfillment=fulfilled&q=ann": [0],
    "q=ANN": [0, 2],
    "q=1": [1, 2],
    "q=%231": [1],
    "q=%230": [0],
    "q=%232&before=1": [],
    "q=hd-m": [0, 1, 2],
    "q=hoodie": [0, 1, 2],
    "q=tick": [3],
    "q=cart": [3],
    "q=%25": [],
    "reference=cart-x": [3],
    "reference=pay-x": [3],
    "status=cancelled": [3],
    "customer=bob": [1],
    "name=Nothing": [],
    "after=0&before=3": [1, 2],
  })) {
    assert.deepEqual(ascendingOrderNumbers(await ok(`GET /orders?${query}`)), numbers, query);
    assert.deepEqual(await exportedNumbers(world.url, query), numbers, query);
  }
  for (const query of ["fulfillment=partial,shipped", "format=jsonl&payments=true"])
    await refused("malformed", `GET /orders?${query}`);
});

test("searching orders with `q` matches their current metadata values and tracking texts, but not earlier ones", async (t) => {
  const { add, ok } = await shopFor(t);
  await add("Lamp", { quantity: 9, requiresShipping: true });
  for (const address of ["12 Élm Street", "3 Oak Road"])
    await ok("POST /orders", { name: "Lamp", quantity: 1, metadata: { address } });
  await ok("PATCH /orders/1", { metadata: { address: "4 Ash Lane" } });
  await ok("POST /orders/0/fulfillments", { tracking: "typo" });
  await ok("POST /orders/0/fulfillments/tracking", { id: 1, tracking: "DHL-0034" });
  const cases = { "élm s": [0], oak: [], typo: [], ASH: [1], "dhl-00": [0], address: [] };
  for (const [q, numbers] of Object.entries(cases))
    assert.deepEqual(ascendingOrderNumbers(await ok(`GET /orders?q=${encodeURIComponent(q)}`)), numbers, q);
});

test("orders can be filtered by an item that they contain, even within a bundle, and by whether they were placed before it required shipping", async (t) => {
  const { world, add, ok, refused } = await shopFor(t);
  await add("Shirt", { quantity: 20 });
  await add("LP", { quantity: 20, requiresShipping: true });
  await add("Set", { uses: ["Shirt", "LP"].map((name) => ({ name, units: 1 })) });
  for (const name of ["Shirt", "Set", "LP", "Shirt", "Shirt"])
    await ok("POST /orders", { name, quantity: 1 });
  await ok("POST /orders/3/cancel");
  await ok("POST /orders/4/return", { lines: [{ line: 0, quantity: 1 }] });
  await ok("POST /orders", { name: "Shirt", quantity: 1, type: "sell" });
  await ok("PATCH /stocks/Shirt", { requiresShipping: true });
  await ok("POST /orders", { name: "Set", quantity: 1 });
  await ok("PATCH /stocks/Set", { uses: [{ name: "LP", units: 1 }] });
  await ok("POST /orders", { name: "Set", quantity: 1 });
  for (const [query, numbers] of Object.entries({
    "uses=shirt": [0, 1, 3, 4, 5, 6],
    "uses=Shirt&q=set&status=filled": [1, 6],
    "uses=Shirt&shippingMissed=true": [0, 1],
    "uses=Set&shippingMissed=true": [1],
    "uses=LP&shippingMissed=true": [],
    "uses=Nothing": [],
  })) {
    assert.deepEqual(ascendingOrderNumbers(await ok(`GET /orders?${query}`)), numbers, query);
    assert.deepEqual(await exportedNumbers(world.url, query), numbers, query);
  }
  await refused("malformed", "GET /orders?shippingMissed=true");
});

test("an export of orders includes all matches, even if they come after a long run of orders that do not match", async (t) => {
  const { world, add, ok } = await shopFor(t);
  await add("Ticket", { quantity: 9 });
  for (const customer of ["bob", "bob", "ann", "ann", "ann"])
    await ok("POST /orders/batch", {
      orders: Array.from({ length: 500 }, (_, i) => ({
        name: "Ticket",
        quantity: 1,
        customer,
        type: i % 2 === 0 ? "buy" : "sell",
      })),
    });
  assert.deepEqual(
    await exportedNumbers(world.url, "customer=ann"),
    Array.from({ length: 1_500 }, (_, i) => 1_000 + i),
  );
});
