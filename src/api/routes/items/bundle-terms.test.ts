import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

const pastTime = "2025-01-01T00:00:00.000Z";
const futureTime = "2026-01-01T00:01:00.000Z";
const orderForAnn = (units: Record<string, number>) => ({ ...bodyWithLines(units), customer: "ann" });

async function startShopWithBundles(t: TestContext, terms: object = {}) {
  const shop = await shopFor(t);
  await shop.add("LP", { quantity: 50, maxPerCustomer: 2, coversBundles: true, ...terms });
  await shop.add("Bundle", { uses: [{ name: "LP" }, { name: "FishCo" }] });
  await shop.add("Pair", { uses: [{ name: "LP", units: 2 }] });
  const left = async (): Promise<number> =>
    (await shop.refused("customer-limit", "POST /orders", orderForAnn({ LP: 9 }))).available;
  return { ...shop, left };
}

test("with `coversBundles`, an item's purchase limit and sale date also apply when it is bought inside a bundle", async (t) => {
  const { ok, refused, world } = await startShopWithBundles(t, { availableFrom: futureTime });
  assert.partialDeepStrictEqual(await ok("GET /stocks/Pair"), {
    maxPerCustomer: 1,
    availableFrom: futureTime,
  });
  await refused("not-on-sale", "POST /orders", orderForAnn({ Bundle: 1 }));
  world.market.tick(61);
  const refusal = await refused("customer-limit", "POST /orders", orderForAnn({ Bundle: 10 }));
  assert.partialDeepStrictEqual(refusal, { name: "LP", requested: 10, available: 2 });
  await refused("customer-limit", "POST /holds", orderForAnn({ LP: 1, Pair: 1 }));
  await refused("customer-required", "POST /orders", bodyWithLines({ Bundle: 1 }));
  assert.doesNotMatch(JSON.stringify(await ok("POST /orders", orderForAnn({ Bundle: 1, LP: 1 }))), /covered/);
  await ok("PATCH /stocks/LP", { coversBundles: false });
  assert.equal((await ok("GET /stocks/Pair")).maxPerCustomer, undefined);
  await ok("POST /orders", orderForAnn({ Bundle: 10 }));
});

test("a returned or cancelled bundle stops counting towards the customer's purchase limit, even if its items were edited since", async (t) => {
  const { ok, left } = await startShopWithBundles(t, { maxPerCustomer: 5, coversBundles: false });
  const earlier = await ok("POST /holds", orderForAnn({ Bundle: 1 }));
  await ok("PATCH /stocks/LP", { coversBundles: true });
  await ok(`PATCH /holds/${earlier.id}`, bodyWithLines({ Bundle: 2 }));
  const { number } = await ok("POST /orders", orderForAnn({ Pair: 2 }));
  assert.equal(await left(), 0);
  await ok(`DELETE /holds/${earlier.id}`);
  assert.equal(await left(), 1);
  await ok("PATCH /stocks/LP", { coversBundles: false });
  await ok("PATCH /stocks/Pair", { uses: [{ name: "FishCo" }], force: true });
  await ok(`POST /orders/${number}/return`, { lines: [{ line: 0, quantity: 1 }] });
  assert.equal(await left(), 3);
  await ok(`POST /orders/${number}/cancel`);
  assert.equal(await left(), 5);
});

test("if a product's purchase limit also covers bundles, the units in a multipack of that product are not counted twice", async (t) => {
  const { ok, refused, left } = await startShopWithBundles(t, {
    maxPerCustomer: null,
    coversBundles: false,
    product: "Album",
  });
  await ok("PATCH /stocks/Pair", { product: "Album" });
  await ok("PATCH /product-groups/Album", { coversBundles: true });
  await refused("item-protected", "PATCH /stocks/LP", { product: null });
  const { id } = await ok("POST /holds", orderForAnn({ Pair: 1 }));
  await ok("PATCH /product-groups/Album", { maxPerCustomer: 3 });
  await ok(`POST /holds/${id}/confirm`);
  assert.equal(await left(), 1);
});

test("a hidden component's `maxPerOrder` still limits its bundles, and the refusal does not reveal the component", async (t) => {
  const { ok, refused } = await startShopWithBundles(t, { retired: true, hidden: true, maxPerOrder: 3 });
  const refusal = await refused("max-quantity-exceeded", "POST /orders", orderForAnn({ Pair: 2 }));
  assert.partialDeepStrictEqual(refusal, { name: "Pair", requested: 2, available: 1 });
  await ok("POST /orders", orderForAnn({ Pair: 1 }));
});

test("a waiting list offers no bundle to a customer who has reached the purchase limit of one of its components", async (t) => {
  const { ok, refused, world } = await startShopWithBundles(t, { quantity: 2, maxPerCustomer: 3 });
  await ok("POST /orders", orderForAnn({ LP: 2 }));
  await refused("customer-limit", "POST /waiting-list", { name: "Pair", customer: "ann" });
  const join = (customer: string) => ok("POST /waiting-list", { name: "Bundle", customer });
  const [ann, bob] = [await join("ann"), await join("bob")];
  await ok("PATCH /stocks/LP", { delta: 1, maxPerCustomer: 2 });
  world.market.tick();
  assert.equal((await ok(`GET /waiting-list/${ann.id}`)).status, "waiting");
  assert.equal((await ok(`GET /waiting-list/${bob.id}`)).status, "offered");
});

for (const shape of ["a product with a date", "variants with dates", "separate items"])
  test(`after the sale period of ${shape} has ended, an order can still be exchanged, but only for equivalent goods`, async (t) => {
    const { ok, add, refused } = await shopFor(t);
    const product = shape === "separate items" ? undefined : "Shirt";
    for (const name of ["S", "M"]) await add(name, { quantity: 5, product, coversBundles: true });
    await add("Pair", { uses: [{ name: "M", units: 2 }] });
    await add("Old", { quantity: 5, availableUntil: "2024-01-01T00:00:00Z" });
    const { number } = await ok("POST /orders", orderForAnn({ S: 3, FishCo: 1 }));
    for (const path of shape === "a product with a date"
      ? ["product-groups/Shirt"]
      : ["stocks/S", "stocks/M"])
      await ok(`PATCH /${path}`, { availableUntil: pastTime });
    const swap = (line: number, quantity: number, units: Record<string, number>) =>
      [`POST /orders/${number}/exchange`, { return: [{ line, quantity }], ...bodyWithLines(units) }] as const;
    for (const units of [{ M: 2 }, { S: 1, M: 1 }, { Pair: 1 }, { Old: 1 }])
      await refused("not-on-sale", ...swap(0, 1, units));
    await refused("not-on-sale", ...swap(1, 1, { M: 1 }));
    await ok(...swap(0, 1, { M: 1 }));
    await ok(...swap(0, 2, { Pair: 1 }));
  });

test("a bundle of two variants shows how many bundles their product's limit allows", async (t) => {
  const { ok, add, refused } = await shopFor(t);
  for (const name of ["S", "M"]) await add(name, { quantity: 9, product: "Shirt" });
  await ok("PATCH /product-groups/Shirt", { maxPerOrder: 3, coversBundles: true });
  assert.equal((await add("Both", { uses: [{ name: "S" }, { name: "M" }] })).maxPerOrder, 1);
  await refused("max-quantity-exceeded", "POST /orders", orderForAnn({ Both: 2 }));
  await ok("POST /orders", orderForAnn({ Both: 1 }));
  await ok("PATCH /product-groups/Shirt", { maxPerOrder: 1 });
  const { maxPerOrder, retired } = await ok("GET /stocks/Both");
  assert.deepEqual([maxPerOrder, retired], [0, undefined]);
});
