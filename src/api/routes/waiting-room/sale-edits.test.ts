import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { BazaarClient } from "../../../client/index.ts";
import { fetchAnswer } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { addKey, bearer, buyerTokenHeaders } from "../access/access.test-support.ts";

const opensAt = "2026-01-01T00:10:00Z";
const annsOrder = { sku: "r-41", quantity: 1, customer: "ann" };
const shopifyFile = (title: string): string =>
  "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Tracker,Variant Inventory Qty,Variant Price\n" +
  `runner,${title},Size,41,r-41,shopify,5,90\nrunner,,,42,r-42,shopify,5,90\n`;

async function startShopWithImports(t: TestContext) {
  const shop = await shopFor(t);
  return {
    ...shop,
    importFile: async (body: string) =>
      (await fetchAnswer(`${shop.world.url}/stocks/import?similar=new`, { method: "POST", body })).body.error,
    why: async (...request: Parameters<typeof shop.ok>) => (await shop.send(...request)).error?.why,
  };
}

for (const way of ["an import", "a change of the product", "an edit of its only variant"])
  test(`a product that is renamed by ${way} keeps its purchase limit, its customers' purchase counts and its running sale`, async (t) => {
    const { ok, add, refused, importFile } = await startShopWithImports(t);
    if (way === "an import") assert.equal(await importFile(shopifyFile("Runer")), undefined);
    else await add("Shoe", { sku: "r-41", quantity: 5, product: "Runer" });
    await ok("PATCH /product-groups/Runer", { maxPerCustomer: 1 });
    const { id } = await ok("POST /holds", annsOrder);
    await ok("POST /sales", { name: "drop", products: ["Runer"], opensAt });
    if (way === "an import") assert.equal(await importFile(shopifyFile("Runner")), undefined);
    else if (way === "a change of the product") await ok("PATCH /product-groups/Runer", { name: "Runner" });
    else {
      await refused("name-taken", "PATCH /stocks/Shoe", { product: "Wrong", name: "FishCo" });
      await ok("GET /product-groups/Runer");
      await ok("PATCH /stocks/Shoe", { product: "Runner" });
    }
    assert.deepEqual((await ok("GET /sales/drop")).products, ["Runner"]);
    await refused("not-admitted", "POST /holds", { ...annsOrder, customer: "bob" });
    await ok("POST /sales/drop/end");
    assert.equal((await ok("PATCH /product-groups/Runner", { name: "RUNNER" })).formerName, "Runner");
    await refused("customer-limit", "POST /orders", annsOrder);
    await ok(`DELETE /holds/${id}`);
    await ok("POST /orders", annsOrder);
  });

test("an edit or import is refused if it would take an item out of its running sale, or put it into two sales", async (t) => {
  const { ok, add, refused, why, importFile } = await startShopWithImports(t);
  for (const name of ["A1", "A2", "B1"]) await add(name, { quantity: 2, product: name[0] });
  await add("Gift", { uses: [{ name: "A1" }, { name: "FishCo" }] });
  await ok("POST /sales", { name: "a", products: ["A"], items: ["BoarCo"] });
  await ok("POST /sales", { name: "b", products: ["B"] });
  for (const product of [null, "B", "C"])
    assert.equal(await why("PATCH /stocks/A2", { product }), "leaves-sale");
  assert.equal(await why("PATCH /stocks/Gift", { uses: [{ name: "FishCo" }] }), "leaves-sale");
  for (const name of ["BoarCo", "FishCo", "Gift"])
    assert.equal(await why(`PATCH /stocks/${name}`, { product: "B" }), "two-sales");
  assert.equal(
    await why("POST /stocks", { name: "Both", priceMinor: 1, product: "B", uses: [{ name: "A1" }] }),
    "two-sales",
  );
  await refused("product-exists", "PATCH /product-groups/A", { name: "b" });
  assert.partialDeepStrictEqual(
    await importFile("name,price,product,options\nA1,1,B,n=1\nA2,1,B,n=2\nB1,1,A,n=3"),
    {
      why: "leaves-sale",
    },
  );
  assert.partialDeepStrictEqual(
    await importFile("name,price,quantity,product,options,uses\nPool,1,1,B,n=4,\nSet,1,1,A,n=5,Pool=1"),
    { why: "two-sales" },
  );
  await ok("PATCH /stocks/BoarCo", { name: "Boar", product: "A" });
  assert.deepEqual((await ok("GET /sales/a")).items, ["Boar"]);
});

test("a variant cannot leave its product if that would let buyers bypass the product's purchase limit", async (t) => {
  const { ok, add, why } = await startShopWithImports(t);
  for (const name of ["A1", "A2", "A3"]) await add(name, { quantity: 2, product: "A" });
  await ok("PATCH /product-groups/A", { maxPerCustomer: 1 });
  assert.equal(await why("PATCH /stocks/A1", { product: "B", maxPerCustomer: 2 }), "loses-terms");
  await ok("PATCH /stocks/A1", { product: null, maxPerCustomer: 1 });
  await ok("POST /orders", { name: "A2", quantity: 1, customer: "ann" });
  assert.equal(await why("PATCH /stocks/A2", { product: null, maxPerCustomer: 1 }), "loses-terms");
});

test("an item cannot start using another item's stock while some of its own units are held", async (t) => {
  const { ok, add, why } = await startShopWithImports(t);
  await add("Hall", { quantity: 10 });
  await add("Adult", { quantity: 50 });
  const { id } = await ok("POST /holds", { name: "Adult", quantity: 4 });
  assert.equal(await why("PATCH /stocks/Adult", { uses: [{ name: "Hall" }] }), "held");
  await ok(`DELETE /holds/${id}`);
  await ok("PATCH /stocks/Adult", { uses: [{ name: "Hall" }] });
  await ok("POST /holds", { name: "Adult", quantity: 4 });
  await ok("PATCH /stocks/Adult", { uses: [{ name: "Hall" }] });
  assert.equal(await why("PATCH /stocks/Adult", { uses: [{ name: "Hall", units: 2 }] }), "held");
});

test("when several bundles in a sale use the same item, the sale's `available` counts that item's stock only once", async (t) => {
  const { ok, add } = await startShopWithImports(t);
  await add("Hall", { quantity: 5, retired: true });
  await add("Family", { uses: [{ name: "Hall", units: 4 }] });
  await add("Couple", { uses: [{ name: "Hall", units: 2 }] });
  for (const items of [["Family", "Couple"], ["Couple", "Family"], ["Hall"]]) {
    await ok("POST /sales", { name: "drop", items });
    assert.equal((await ok("GET /sales/drop")).available, 2);
    await ok("POST /sales/drop/end");
  }
  await ok("POST /orders", { name: "Family", quantity: 1 });
  await ok("POST /sales", { name: "drop", items: ["Hall"] });
  assert.equal((await ok("POST /sales/drop/queue", { customer: "ann" })).status, "sold-out");
});

test("a postponed sale keeps the buyers' places in the queue, and admits nobody before the new opening", async (t) => {
  const { ok, refused, why, world } = await startShopWithImports(t);
  await ok("POST /sales", { name: "drop", items: ["FishCo"], opensAt: "2026-01-01T00:01:00Z" });
  const { ticket } = await ok("POST /sales/drop/queue", { customer: "ann" });
  const order = { name: "FishCo", quantity: 1, customer: "ann", ticket };
  await new BazaarClient({ url: world.url }).changeSale("drop", { opensAt });
  world.market.tick(70);
  const { status, seed } = await ok("GET /sales/drop");
  assert.deepEqual([status, seed, await why("POST /orders", order)], ["scheduled", undefined, "waiting"]);
  assert.equal((await ok("PATCH /sales/drop", { opensAt: "2020-01-01T00:00:00Z" })).status, "open");
  await refused("sale-opened", "PATCH /sales/drop", { opensAt });
  for (let rounds = 0; (await ok("POST /sales/drop/queue", { ticket })).status !== "admitted"; rounds++) {
    assert.ok(rounds < 100, "never admitted");
    await sleep(100);
    world.market.tick();
  }
  await ok("POST /orders", order);
});

test("in a presale, the shop's server can admit a customer past the queue, for a single purchase", async (t) => {
  const { ok, refused, why, world } = await startShopWithImports(t);
  await ok("POST /sales", { name: "plain", items: ["BoarCo"] });
  await refused("no-presale", "POST /sales/plain/admissions", { customer: "ann" });
  await ok("POST /sales", { name: "drop", items: ["FishCo"], opensAt, presale: true, admissionSeconds: 10 });
  const web = await addKey(world, "checkout");
  await refused(
    "forbidden",
    "POST /sales/drop/admissions",
    { customer: "ann" },
    await buyerTokenHeaders(web, "ann"),
  );
  const issue = () =>
    ok(
      "POST /sales/drop/admissions",
      { customer: "ann" },
      { ...bearer(web.secret), "idempotency-key": "the-admission-of-ann" },
    );
  const { ticket } = await issue();
  const order = { name: "FishCo", quantity: 1, customer: "ann", ticket };
  assert.equal(await why("POST /orders", { ...order, customer: "bob" }), "other-customer");
  const { id } = await ok("POST /holds", order);
  await ok(`PATCH /holds/${id}`, { ...bodyWithLines({ FishCo: 2 }), ticket });
  assert.deepEqual(await issue(), { ticket, expiresIn: 10 });
  assert.equal(await why("POST /orders", order), "used");
  const place = await ok("POST /sales/drop/queue", { ticket });
  assert.equal(await why("POST /orders", { ...order, ticket: place.ticket }), "waiting");
  assert.partialDeepStrictEqual(await new BazaarClient({ url: world.url }).issueAdmission("drop", "ann"), {
    admission: { ticket },
  });
  world.market.tick(11);
  assert.equal(await why("POST /orders", order), "missed");
  await ok("POST /sales/drop/pause");
  await refused("sale-paused", "POST /sales/drop/admissions", { customer: "bob" });
  await ok("POST /sales/drop/end");
  assert.equal((await ok("GET /sales/drop")).issued, 2);
});
