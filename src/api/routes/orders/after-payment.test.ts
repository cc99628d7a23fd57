import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

const firstLineUnits = (quantity: number, more: object = {}) => [{ line: 0, quantity, ...more }];
const idempotencyHeader = { "idempotency-key": "once" };

async function startHoodieShop(t: TestContext, quantity = 120) {
  const shop = await shopFor(t);
  await shop.ok("PATCH /item-defaults", { requiresShipping: true });
  for (const name of ["M", "L"]) await shop.add(name, { quantity, priceMinor: 2500, product: "Hoodie" });
  const buy = (lines: Record<string, number>, more: object = {}) =>
    shop.ok("POST /orders", { ...bodyWithLines(lines), customer: "ann", ...more });
  /** Returns an item's available, committed and on-hand units. */
  const shelf = async (name = "M") => {
    const item = await shop.ok(`GET /stocks/${name}`);
    return [item.quantity, item.committed, item.onHand];
  };
  const swap = (lines: Record<string, number>, more: object = {}, number = 0) =>
    [
      `POST /orders/${number}/exchange`,
      { return: firstLineUnits(1), ...bodyWithLines(lines), ...more },
    ] as const;
  return { ...shop, buy, shelf, swap };
}

describe("shipping of orders", { concurrency: true }, () => {
  test("a stocktake that counts sold but unshipped units does not put them back on sale", async (t) => {
    const { ok, refused, buy, shelf } = await startHoodieShop(t);
    await buy({ M: 116 });
    await ok("PATCH /stocks/M", { onHand: 120, expected: 120 });
    assert.deepEqual(await shelf(), [4, 116, 120]);
    assert.equal((await ok("GET /changes?after=0")).at(-1).counted, true);
    await refused("insufficient-stock", "PATCH /stocks/M", { onHand: 115, expected: 120 });
    const ship = [
      "POST /orders/0/fulfillments",
      { lines: firstLineUnits(16), tracking: "DHL 1" },
      idempotencyHeader,
    ] as const;
    const first = await ok(...ship);
    assert.deepEqual(
      [await ok(...ship), first.fulfillment, await shelf()],
      [first, "partial", [4, 100, 104]],
    );
    await refused("stock-changed", "PATCH /stocks/M", { onHand: 120, expected: 120 });
    await refused("fulfillment-too-large", "POST /orders/0/fulfillments", { lines: firstLineUnits(101) });
    assert.equal((await ok("POST /orders/0/fulfillments")).fulfillment, "fulfilled");
    await refused("nothing-to-fulfill", "POST /orders/0/fulfillments");
    assert.deepEqual(await shelf(), [4, 0, 4]);
  });

  test("a fulfillment can be cancelled only once, and shipped units get back into stock only through a return", async (t) => {
    const { ok, refused, buy, shelf } = await startHoodieShop(t, 3);
    await buy({ M: 3 });
    await ok("POST /orders/0/fulfillments");
    await ok("POST /orders/0/fulfillments/cancel", { id: 1 });
    await refused("fulfillment-not-found", "POST /orders/0/fulfillments/cancel", { id: 1 });
    await ok("POST /orders/0/fulfillments", { lines: firstLineUnits(1) });
    await refused("order-fulfilled", "POST /orders/0/cancel");
    await refused("return-ambiguous", "POST /orders/0/return", { lines: firstLineUnits(1) });
    await ok("POST /orders/0/return", { lines: firstLineUnits(1, { fulfilled: true }) });
    await refused("fulfillment-returned", "POST /orders/0/fulfillments/cancel", { id: 2 });
    assert.deepEqual(await shelf(), [1, 2, 3]);
    await ok("POST /orders/0/cancel");
    assert.deepEqual(await shelf(), [3, 0, 3]);
  });

  test("a sold bundle's components stay reserved at their location until shipped, even if `requiresShipping` is turned off meanwhile", async (t) => {
    const { ok, add, buy, shelf } = await startHoodieShop(t, 1);
    await ok("POST /locations", { name: "north" });
    await ok("PATCH /stocks/M", { location: "north", delta: 2 });
    const pair = await add("Pair", { uses: [{ name: "M", units: 2 }], requiresShipping: false });
    assert.equal(pair.requiresShipping, undefined);
    await buy({ Pair: 1 });
    await ok("PATCH /stocks/M", { location: "north", onHand: 2, expected: 2, requiresShipping: false });
    assert.deepEqual(await shelf(), [1, 2, 3]);
    await ok("POST /orders/0/fulfillments");
    await ok("PATCH /stocks/M", { location: "north", onHand: 0, expected: 0 });
  });

  test("a large order that has reached its limit of partial shipments can still ship all its remaining units at once", async (t) => {
    const { ok, refused, add, shelf } = await startHoodieShop(t);
    const uses = Array.from({ length: 9 }, (_, i) => ({ name: `Part${i}`, units: 1 }));
    for (const { name } of uses) await add(name, { quantity: 2_000 });
    await add("Kit", { uses });
    const each = (quantity: number, more: object = {}) => ({
      lines: Array.from({ length: 100 }, (_, line) => ({ line, quantity, ...more })),
    });
    await ok("POST /orders", { lines: Array(100).fill({ name: "Kit", quantity: 20 }) });
    for (let i = 0; i < 6; i++) {
      await ok("POST /orders/0/fulfillments", each(1));
      await ok("POST /orders/0/return", each(1, { fulfilled: false }));
    }
    await refused("too-many-changes", "POST /orders/0/fulfillments", each(1));
    await refused("too-many-changes", "POST /orders/0/fulfillments/cancel", { id: 1 });
    await refused("out-of-range", "POST /orders/0/return", each(1, { fulfilled: false }));
    await ok("POST /orders/0/return", { lines: firstLineUnits(8, { fulfilled: false }) });
    await ok("POST /orders/0/fulfillments");
    assert.deepEqual(await shelf("Part0"), [608, 0, 608]);
  });

  test("the CSV export of stock movements shows units being committed by an order and shipped by a fulfillment", async (t) => {
    const { ok, buy, world } = await startHoodieShop(t);
    await buy({ M: 3 });
    await ok("POST /orders/0/fulfillments", { lines: firstLineUnits(2) });
    const exported = await (await fetch(`${world.url}/changes?format=csv`)).text();
    assert.match(exported, /,note,committed\r\n/);
    assert.match(exported, /,order-placed,.*,3\r\n.*,order-fulfilled,\d+,M,,0,0,0,.*,-2\r\n$/);
  });

  test("importing a stock count subtracts the sold but unshipped units to get the available quantity", async (t) => {
    const { buy, shelf, world } = await startHoodieShop(t);
    const load = async (body: string, query = "") => {
      const init = { method: "POST", headers: { "content-type": "text/csv" }, body };
      return (await world.get(`/stocks/import${query}`, init)).status;
    };
    await buy({ M: 116 });
    assert.deepEqual(
      [await load("name,quantity\nM,119\n", "?setStock=true"), await shelf()],
      [200, [3, 116, 119]],
    );
    assert.equal(await load("name,quantity\nM,100\n", "?setStock=true"), 422);
    const exported = await (await fetch(`${world.url}/stocks?format=csv`)).text();
    assert.match(exported, /^M,,,,25,3,116,119,/m);
    assert.deepEqual([await load(exported, "?setStock=true"), await shelf()], [200, [3, 116, 119]]);
    await load("name,price,quantity,requires shipping\nCap,1,1,\nPass,1,1,no\n", "?similar=new");
    assert.deepEqual(
      [await shelf("Cap"), await shelf("Pass")],
      [
        [1, 0, 1],
        [1, undefined, undefined],
      ],
    );
  });
});

test("an order's refunds never add up to more than was paid, and a cancellation refunds exactly the rest", async (t) => {
  const { ok, refused, buy } = await startHoodieShop(t);
  await buy(
    { M: 2 },
    {
      adjustments: [
        { kind: "discount", amountMinor: -2500 },
        { kind: "shipping", amountMinor: 490 },
      ],
    },
  );
  assert.equal((await ok("POST /orders/0/return", { lines: firstLineUnits(1) })).refundedMinor, 1250);
  for (const _ of [1, 2])
    assert.equal(
      (await ok("POST /orders/0/refunds", { refundMinor: 740 }, idempotencyHeader)).refundedMinor,
      1990,
    );
  await refused("refund-too-large", "POST /orders/0/refunds", { refundMinor: 1001 });
  await refused("refund-too-large", "POST /orders/0/return", { lines: firstLineUnits(1), refundMinor: 1001 });
  assert.partialDeepStrictEqual(await ok("POST /orders/0/cancel"), {
    refundMinor: 1000,
    refundedMinor: 2990,
  });
  await refused("already-cancelled", "POST /orders/0/refunds", { refundMinor: 1 });
});

describe("exchanges", { concurrency: true }, () => {
  test("an exchange returns units and places the new order atomically, and each order refers to the other", async (t) => {
    const { ok, refused, buy, shelf, swap } = await startHoodieShop(t, 1);
    const metadata = { address: "1 High St" };
    await buy({ M: 1 }, { metadata, adjustments: [{ kind: "discount", amountMinor: -500 }] });
    const none = { adjustments: [] };
    await refused("insufficient-stock", ...swap({ L: 2 }, none));
    await refused("insufficient-stock", ...swap({ M: 1 }, { ...none, restock: false }));
    await refused("difference-changed", ...swap({ L: 1 }, { ...none, differenceMinor: -1 }));
    assert.deepEqual(await shelf(), [0, 1, 1]);
    const order = await ok(...swap({ L: 1 }, none), idempotencyHeader);
    assert.partialDeepStrictEqual(order, {
      customer: "ann",
      metadata,
      exchange: { of: 0, creditMinor: 2000, differenceMinor: 500 },
    });
    assert.deepEqual(
      [await ok(...swap({ L: 1 }, none), idempotencyHeader), await shelf(), await shelf("L")],
      [order, [1, 0, 1], [0, 1, 1]],
    );
    assert.equal((await ok("GET /orders/0")).returns[0].exchangedFor, 1);
    const kinds = async (path: string) => (await ok(`GET ${path}`)).map(({ kind }: { kind: string }) => kind);
    assert.deepEqual((await kinds("/changes?after=0")).slice(-3), [
      "units-returned",
      "order-placed",
      "payment-changed",
    ]);
    assert.deepEqual(await kinds("/orders/0/history"), ["order-placed", "units-returned"]);
    assert.deepEqual(await kinds("/orders/1/history"), ["order-placed"]);
  });

  test("an exchange is refused if it would put the customer who receives the new units over a purchase limit", async (t) => {
    const { ok, refused, buy, swap } = await startHoodieShop(t);
    await ok("PATCH /product-groups/Hoodie", { maxPerCustomer: 1 });
    await buy({ M: 1 }, { reference: "pay-1", metadata: { address: "1 High St" } });
    await buy({ M: 1 }, { customer: "bob" });
    await refused("customer-limit", ...swap({ L: 2 }));
    await refused("customer-limit", ...swap({ M: 1 }, { customer: "bob" }));
    await ok(...swap({ L: 1 }, { restock: false }));
    const { customer, reference, metadata } = await ok(...swap({ L: 1 }, { customer: "cy" }, 2));
    assert.deepEqual([customer, reference, metadata], ["cy", undefined, undefined]);
    await buy({ M: 1 });
  });

  test("during a sale, an exchange needs a waiting-room ticket only if the buyer ends up with more units of the sale's items", async (t) => {
    const { ok, refused, buy, swap } = await startHoodieShop(t);
    await buy({ M: 1 });
    await buy({ FishCo: 1 });
    await ok("POST /sales", { name: "drop", products: ["Hoodie"], opensAt: "2030-01-01T00:00:00Z" });
    await refused("not-admitted", ...swap({ L: 2 }));
    await refused("not-admitted", ...swap({ L: 1 }, {}, 1));
    await ok(...swap({ L: 1 }));
  });

  test("an exchange may buy back the units that it returns, but cannot take units reserved for a waiting list", async (t) => {
    const { ok, refused, buy, swap } = await startHoodieShop(t, 1);
    await buy({ M: 1 });
    await ok("POST /waiting-list", { name: "M", customer: "bob" });
    await ok("PATCH /waiting-list/offers", { paused: true });
    await ok("PATCH /stocks/M", { delta: 1 });
    await refused("insufficient-stock", ...swap({ M: 2 }));
    await refused("insufficient-stock", ...swap({ M: 1 }, { restock: false }));
    await ok(...swap({ M: 1 }, { customer: "cy" }));
  });
});

test("the metadata of an order or hold is hidden from strangers, and erased together with its customer", async (t) => {
  const token = "a-token-of-the-market";
  const shop = await shopFor(t, { token });
  const authorization = `Bearer ${token}`;
  const ok = (request: string, body?: object, headers = {}) =>
    shop.ok(request, body, { authorization, ...headers });
  await ok("PATCH /stocks/FishCo", { requiresShipping: true });
  const body = {
    name: "FishCo",
    quantity: 1,
    customer: "ann",
    reference: "PRIVATE",
    metadata: { a: "PRIVATE" },
  };
  const hold = await ok("POST /holds", body, idempotencyHeader);
  assert.deepEqual(await ok("POST /holds", body, idempotencyHeader), hold);
  assert.equal((await ok(`PATCH /holds/${hold.id}`, { metadata: { b: "PRIVATE" } })).version, 1);
  await ok(`POST /holds/${hold.id}/confirm`, { reference: "pay-1" });
  const { metadata } = await ok("PATCH /orders/0", { metadata: { a: null, c: "PRIVATE" } });
  assert.deepEqual(Object.keys(metadata), ["b", "c"]);
  const many = Object.fromEntries(Array.from({ length: 19 }, (_, i) => [`key ${i}`, ""]));
  await shop.refused("metadata-too-large", "PATCH /orders/0", { metadata: many }, { authorization });
  await ok("POST /orders/0/fulfillments", { tracking: "PRIVATE" });
  await ok("POST /orders/0/refunds", { refundMinor: 1, paidElsewhere: true, reference: "PRIVATE" });
  await ok("POST /orders/0/exchange", { return: firstLineUnits(1), ...bodyWithLines({ FishCo: 1 }) });
  await ok("POST /orders/0/cancel");
  assert.doesNotMatch(
    JSON.stringify([await shop.ok("GET /orders/0"), await shop.ok("GET /orders/1")]),
    /PRIVATE/,
  );
  for (let after: string | undefined = "0"; after !== undefined;)
    after = (await ok("POST /customers/forget", { customer: "ann", after, force: true })).next;
  const seen = [
    await ok("PATCH /orders/0", { metadata: { d: "new" } }),
    await ok("POST /holds", body, idempotencyHeader),
  ];
  for (const path of ["orders", "changes?after=0", `holds/${hold.id}`]) seen.push(await ok(`GET /${path}`));
  assert.doesNotMatch(JSON.stringify(seen), /PRIVATE/);
});
