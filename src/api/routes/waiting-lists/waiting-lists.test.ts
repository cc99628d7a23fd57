import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { BazaarClient } from "../../../client/index.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import {
  addKey,
  bearer,
  buyerTokenHeaders,
  localTokenHeaders,
  setAccess,
} from "../access/access.test-support.ts";

async function startShopWithSoldOutItem(t: TestContext, fields: object = {}) {
  const shop = await shopFor(t);
  await shop.add("Rare", { quantity: 0, ...fields });
  const join = async (customer: string, more: object = {}) =>
    (await shop.ok("POST /waiting-list", { name: "Rare", customer, ...more }, localTokenHeaders))
      .id as string;
  const restock = (delta: number, name = "Rare") =>
    shop.ok(`PATCH /stocks/${name}`, { delta }, localTokenHeaders);
  const offered = async (): Promise<string[]> =>
    (await shop.ok("GET /holds?limit=1000", undefined, localTokenHeaders)).flatMap(
      (hold: { offer?: true; customer: string }) => (hold.offer ? hold.customer : []),
    );
  const waiting = async (query = ""): Promise<string[]> =>
    (await shop.ok(`GET /waiting-list${query}`)).map(
      (entry: Record<string, string>) => `${entry.place} ${entry.customer} ${entry.quantity} ${entry.name}`,
    );
  return { ...shop, join, waiting, restock, offered };
}

describe("waiting lists for sold-out items", { concurrency: true }, () => {
  test("a cancelled order's unit is offered to the first waiting customer, and to the next if the offer is declined or expires", async (t) => {
    const { ok, refused, join, offered, world } = await startShopWithSoldOutItem(t, { quantity: 1 });
    await refused("item-available", "POST /waiting-list", { name: "Rare", customer: "ann" });
    const { number } = await ok("POST /orders", { name: "Rare", quantity: 1 });
    const [ann, , cy] = [
      await join("ann"),
      await join("bob", { expiresIn: 2 }),
      await join("cy", { reference: "w3" }),
    ];
    await refused("already-waiting", "POST /waiting-list", { name: "rare", customer: " ann" });
    assert.equal((await ok(`GET /waiting-list/${cy}`)).place, 3);
    const after = world.market.position;
    await ok(`POST /orders/${number}/cancel`, {}, localTokenHeaders);
    const [cancelled, offer] = await ok(`GET /changes?after=${after}`);
    assert.deepEqual(
      [cancelled.kind, offer.kind, offer.position, offer.hold.id, offer.by, offer.stock[0].held],
      ["order-cancelled", "hold-offered", cancelled.position, ann, undefined, 1],
    );
    await refused("already-waiting", "POST /waiting-list", { name: "Rare", customer: "ann" });
    await ok(`DELETE /holds/${ann}`);
    assert.deepEqual(await offered(), ["bob"]);
    world.market.tick(3);
    assert.equal((await ok(`GET /waiting-list/${cy}`)).hold.status, "active");
    const { customer, reference } = await ok(`POST /holds/${cy}/confirm`);
    assert.deepEqual([customer, reference, await ok("GET /waiting-list")], ["cy", "w3", []]);
  });

  test("after a restock, at most 100 waiting customers get an offer per clock tick, and units stay reserved for the rest", async (t) => {
    const { ok, refused, join, restock, offered, world } = await startShopWithSoldOutItem(t);
    const names = Array.from({ length: 105 }, (_, i) => `c${i}`);
    for (const name of names) await join(name);
    await restock(107);
    assert.deepEqual(await offered(), names.slice(0, 100));
    const { available, held } = await refused("insufficient-stock", "POST /holds", {
      name: "Rare",
      quantity: 3,
    });
    assert.deepEqual([available, held], [2, 105]);
    await ok("POST /orders", { name: "Rare", quantity: 2 });
    await join("late");
    world.market.tick();
    assert.deepEqual(await offered(), names);
  });

  test("a waiting customer who wants more units than are available is skipped, but keeps their place in the list", async (t) => {
    const { ok, refused, join, restock, offered, quantities } = await startShopWithSoldOutItem(t, {
      maxPerCustomer: 3,
    });
    await refused("customer-limit", "POST /waiting-list", { name: "Rare", customer: "ann", quantity: 4 });
    await join("ann", { quantity: 3 });
    await join("bob");
    await join("cy", { quantity: 2 });
    await restock(2);
    assert.deepEqual([await offered(), await quantities("Rare")], [["bob"], [1]]);
    await ok("POST /holds", { name: "Rare", quantity: 1, customer: "ann" });
    await restock(3);
    assert.deepEqual(
      [await offered(), (await ok("GET /waiting-list?name=Rare"))[0].customer],
      [["bob", "cy"], "ann"],
    );
  });

  test("customers on a waiting list are offered an item only once its `availableFrom` time has passed, and before anyone else can buy it", async (t) => {
    const { ok, refused, join, restock, offered, world } = await startShopWithSoldOutItem(t);
    await join("ann");
    await ok("PATCH /stocks/Rare", { availableFrom: "2026-01-01T00:00:05Z" });
    await restock(1);
    world.market.tick(5);
    assert.deepEqual(await offered(), []);
    await refused("insufficient-stock", "POST /orders", { name: "Rare", quantity: 1 });
    world.market.tick();
    assert.deepEqual(await offered(), ["ann"]);
  });

  test("bundles that use the same item's stock share one waiting list, which is served in order of joining", async (t) => {
    const { add, refused, join, restock, offered } = await startShopWithSoldOutItem(t);
    for (const name of ["Adult", "Child"]) await add(name, { uses: [{ name: "Rare" }] });
    await join("ann", { name: "Child" });
    await join("bob", { name: "Adult" });
    await join("cy", { name: "Child" });
    await restock(2);
    assert.deepEqual(await offered(), ["ann", "bob"]);
    await refused("already-waiting", "POST /waiting-list", { name: "Adult", customer: "ann" });
  });

  test("a waiting list skips a buyer who already holds the maximum number of units", async (t) => {
    const { ok, refused, add, join, restock, offered, world } = await startShopWithSoldOutItem(t);
    await add("Tea", { quantity: 5 });
    const key = await addKey(world, "checkout");
    await setAccess(world, { kind: "shop", unitsPerBuyer: 2, requestsPerBuyer: 0 });
    const [ann, bob] = [await buyerTokenHeaders(key, "ann"), await buyerTokenHeaders(key, "bob")];
    await refused("forbidden", "POST /waiting-list", { name: "Rare", expiresIn: 9 }, ann);
    const { id } = await ok("POST /waiting-list", { name: "Rare" }, ann);
    for (const method of ["GET", "DELETE"])
      await refused("entry-not-found", `${method} /waiting-list/${id}`, undefined, bob);
    assert.deepEqual(await ok("GET /waiting-list", undefined, bob), []);
    await ok("POST /holds", { name: "Tea", quantity: 2 }, ann);
    await join("cy");
    const offer = await join("dee", { expiresIn: 60 });
    await ok("POST /customers/forget", { customer: "cy" }, localTokenHeaders);
    await restock(1);
    assert.deepEqual(await offered(), ["dee"]);
    await refused(
      "hold-too-long",
      `PATCH /holds/${offer}`,
      { expiresIn: 600 },
      await buyerTokenHeaders(key, "dee"),
    );
    assert.equal((await ok(`DELETE /waiting-list/${id}`, undefined, ann)).status, "left");
    world.market.tick();
    const changes = await ok("GET /changes?after=0", undefined, localTokenHeaders);
    assert.deepEqual(
      [changes.at(-1).kind, await ok("GET /waiting-list", undefined, bearer(key.secret))],
      ["waiting-list-left", []],
    );
    assert.doesNotMatch(JSON.stringify(changes), /"cy"/);
  });
});

describe("a customer's place in a waiting list", { concurrency: true }, () => {
  test("a customer keeps their place in the waiting list when the unit that was offered to them is written off", async (t) => {
    const { ok, refused, join, restock, offered, waiting, world } = await startShopWithSoldOutItem(t, {
      quantity: 2,
    });
    const one = { name: "Rare", quantity: 1 };
    const [hold, order] = [await ok("POST /holds", one), await ok("POST /orders", one)];
    const ann = await join("ann");
    await join("bob");
    const advice = await refused("insufficient-stock", "PATCH /stocks/Rare", { delta: -1 });
    assert.match(advice.message, /"restock": false/);
    const after = world.market.position;
    await ok(`DELETE /holds/${hold.id}`, { restock: false });
    await ok(`POST /orders/${order.number}/cancel`, { restock: false });
    const changes: { kind: string; stock: [{ quantity: number }] }[] = await ok(
      `GET /changes?after=${after}`,
    );
    assert.deepEqual(
      changes.map(({ kind, stock }) => `${kind} ${stock[0].quantity}`),
      ["hold-ended 1", "units-written-off -1", "order-cancelled 1", "units-written-off -1"],
    );
    assert.equal((await ok(`GET /orders/${order.number}/history`)).at(-1).kind, "units-written-off");
    await restock(1);
    await ok("POST /holds/release", { ids: [ann], restock: false });
    assert.deepEqual(await waiting(), ["1 ann 1 Rare", "2 bob 1 Rare"]);
    await refused("refund-due", `POST /holds/${ann}/confirm`, {
      ifExpired: "retake",
      reference: "p1",
      totalMinor: 100,
    });
    const [{ id }] = await ok("GET /waiting-list");
    await restock(1);
    assert.deepEqual(await offered(), ["ann"]);
    assert.equal((await ok(`POST /holds/${id}/confirm`)).customer, "ann");
  });

  test("a customer keeps their place in the waiting list if their offer is withdrawn while offers are paused", async (t) => {
    const { ok, send, refused, join, restock, offered, waiting, world } = await startShopWithSoldOutItem(t);
    const client = new BazaarClient({ url: world.url });
    t.after(() => client.close());
    for (const name of ["ann", "bob", "cy"]) await join(name);
    await restock(2);
    assert.partialDeepStrictEqual(await client.setOffers({ paused: true }), { offers: { paused: true } });
    for (const remaining of [1, 0])
      assert.deepEqual(await ok("POST /holds/release", { name: "Rare" }), { released: 1, remaining });
    world.market.tick();
    assert.deepEqual([await client.offerState(), await offered()], [{ paused: true }, []]);
    const { next } = await send("GET /waiting-list?limit=1");
    assert.deepEqual(await waiting(`?after=${next}`), ["2 bob 1 Rare", "3 cy 1 Rare"]);
    await refused("insufficient-stock", "POST /orders", { name: "Rare", quantity: 1 });
    await restock(-1);
    await client.setOffers({ paused: false });
    world.market.tick();
    assert.deepEqual(await offered(), ["ann"]);
    assert.partialDeepStrictEqual(await client.removeWaitingListEntries({ name: "Rare", customer: "bob" }), {
      removed: 1,
      remaining: 0,
    });
    await refused("item-not-found", "POST /waiting-list/remove", { name: "Rar" });
    assert.deepEqual(await waiting(), ["1 cy 1 Rare"]);
  });

  test("items that share stock share one queue, but customers waiting for a retired item take up no place in that queue", async (t) => {
    const { ok, add, join, waiting } = await startShopWithSoldOutItem(t);
    await add("Hall", { quantity: 9 });
    for (const name of ["Adult", "Child"]) await add(name, { uses: [{ name: "Rare" }] });
    for (const name of ["A1", "A2"]) await add(name, { quantity: 0, uses: [{ name: "Hall" }] });
    for (const name of ["Child", "A1", "A2"]) await join("ann", { name });
    assert.equal((await ok("POST /waiting-list", { name: "Adult", customer: "bob" })).place, 2);
    await ok("PATCH /stocks/Child", { name: "Kid", retired: true });
    assert.deepEqual(await waiting(), ["1 ann 1 Kid", "1 ann 1 A1", "1 ann 1 A2", "1 bob 1 Adult"]);
  });

  test("a customer who buys the item in a sale is taken off its waiting list, so a cancelled unit goes to the next customer", async (t) => {
    const { ok, join, restock, offered, waiting, world } = await startShopWithSoldOutItem(t);
    await join("ann", { quantity: 3 });
    await join("bob");
    await ok("POST /sales", { name: "drop", items: ["Rare"], opensAt: "2030-01-01T00:00:00Z" });
    await restock(3);
    const one = { name: "Rare", quantity: 1, customer: "ann", skipQueue: true };
    const { number } = await ok("POST /orders", one, localTokenHeaders);
    const [first, second] = [
      await ok("POST /holds", one, localTokenHeaders),
      await ok("POST /holds", one, localTokenHeaders),
    ];
    assert.deepEqual(await waiting(), ["1 ann 2 Rare", "2 bob 1 Rare"]);
    await ok(`POST /holds/${first.id}/confirm`);
    await ok(`POST /holds/${second.id}/confirm`, { ifExpired: "retake", reference: "p1", totalMinor: 100 });
    await ok("POST /sales/drop/end");
    await ok(`POST /orders/${number}/cancel`);
    world.market.tick();
    assert.deepEqual([await offered(), await waiting()], [["bob"], []]);
  });
});

test("cancelling with `restock: false` writes off a bundle's components, and is refused for sell orders", async (t) => {
  const { ok, refused, add, quantities, world } = await startShopWithSoldOutItem(t, { quantity: 9 });
  await add("Pair", { uses: [{ name: "Rare", units: 2 }] });
  const { number } = await ok("POST /orders", { name: "Pair", quantity: 3 });
  await ok(`POST /orders/${number}/return`, { lines: [{ line: 0, quantity: 1 }] });
  await ok(`POST /orders/${number}/cancel`, { restock: false });
  assert.deepEqual(await quantities("Rare", "Pair"), [5, 2]);
  const sold = await ok("POST /orders", { name: "Rare", quantity: 1, type: "sell" });
  await refused("nothing-to-write-off", `POST /orders/${sold.number}/cancel`, { restock: false });
  await refused("malformed", "POST /holds/release", { name: "Rare", restock: false });
  const ann = await buyerTokenHeaders(await addKey(world, "checkout"), "ann");
  await setAccess(world, { kind: "shop", requestsPerBuyer: 0 });
  const { id } = await ok("POST /holds", { name: "Rare", quantity: 1 }, ann);
  await refused("forbidden", `DELETE /holds/${id}`, { restock: false }, ann);
});
