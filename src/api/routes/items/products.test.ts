import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

async function startShopWithSneakers(t: Parameters<typeof shopFor>[0]) {
  const shop = await shopFor(t);
  for (const size of ["42", "43"])
    await shop.add(`Air${size}`, { quantity: 5, product: "Air", options: { size } });
  await shop.ok("PATCH /product-groups/air", { maxPerCustomer: 1 });
  const buy = (name: string) => ({ name, quantity: 1, customer: "ann" });
  const names = async (query: string) =>
    (await shop.ok(`GET /stocks?${query}`)).map(({ name }: { name: string }) => name);
  return { ...shop, buy, names };
}

describe("products (groups of variants)", { concurrency: true }, () => {
  test("a product's `maxPerCustomer` limit applies across all its variants and all of a customer's orders, except cancelled ones", async (t) => {
    const { ok, refused, buy } = await startShopWithSneakers(t);
    const both = await refused("customer-limit", "POST /orders", {
      ...bodyWithLines({ Air42: 1, Air43: 1 }),
      customer: "ann",
    });
    assert.deepEqual([both.product, both.requested, both.available], ["Air", 2, 1]);
    const { number } = await ok("POST /orders", buy("Air42"));
    await refused("customer-limit", "POST /holds", buy("Air43"));
    await ok(`POST /orders/${number}/cancel`);
    await ok("POST /holds", buy("Air43"));
    await refused("customer-limit", "POST /orders", buy("Air42"));
    await ok("POST /customers/forget", { customer: "ann", force: true });
    await ok("POST /orders", buy("Air42"));
  });

  test("a change of only a variant's options keeps its product and its counted purchases", async (t) => {
    const { ok, refused, add, buy } = await startShopWithSneakers(t);
    const options = { size: "42.5" };
    await ok("POST /orders", buy("Air42"));
    const [first, second] = await ok("GET /stocks?product=Air");
    await ok("PATCH /stocks/Air42", { options });
    assert.deepEqual(await ok("GET /stocks?product=Air"), [{ ...first, options }, second]);
    await refused("customer-limit", "POST /orders", buy("Air43"));
    assert.deepEqual((await ok("PATCH /stocks/Air42", { options: {} })).options, {});
    await refused("malformed", "PATCH /stocks/Air42", { options, product: null });
    await refused("item-not-found", "PATCH /stocks/Lace", { options });
    await add("Lace", { quantity: 1 });
    await refused("not-a-variant", "PATCH /stocks/Lace", { options });
  });

  test("a variant that joins a product gets the product's limits, and its earlier orders do not count towards them", async (t) => {
    const { ok, refused, add, buy } = await startShopWithSneakers(t);
    await add("Air44", { quantity: 5, maxPerOrder: 3 });
    const early = await ok("POST /orders", buy("Air44"));
    const joined = await ok("PATCH /stocks/Air44", { product: "AIR", options: { size: "44" } });
    const { product, options, maxPerOrder, maxPerCustomer, productTerms } = joined;
    assert.deepEqual(
      [product, options, maxPerOrder, maxPerCustomer, productTerms],
      ["Air", { size: "44" }, 3, 1, { maxPerCustomer: 1 }],
    );
    await ok("POST /orders", buy("Air42"));
    await ok(`POST /orders/${early.number}/cancel`);
    await refused("customer-limit", "POST /orders", buy("Air44"));
    await ok("PATCH /product-groups/Air", { maxPerCustomer: null });
    await ok("PATCH /stocks/Air44", { product: null });
    await ok("PATCH /product-groups/Air", { maxPerCustomer: 1 });
    await ok("POST /orders", buy("Air44"));
  });

  test("retiring a product or setting its sale dates applies to all of its variants", async (t) => {
    const { ok, refused, buy, names } = await startShopWithSneakers(t);
    await ok("POST /orders", buy("Air43"));
    assert.deepEqual(await names("product=air"), ["Air42", "Air43"]);
    assert.deepEqual(await names("product=Air&sort=stock"), ["Air43", "Air42"]);
    assert.deepEqual(await names("product=Air&q=43"), ["Air43"]);
    const terms = { maxPerCustomer: null, availableFrom: "2999-01-01T00:00:00.000Z" };
    await ok("PATCH /product-groups/Air", terms);
    assert.deepEqual(await ok("GET /product-groups/Air"), {
      name: "Air",
      variants: 2,
      availableFrom: terms.availableFrom,
    });
    await refused("not-on-sale", "POST /orders", buy("Air42"));
    await ok("PATCH /product-groups/Air", { retired: true });
    assert.deepEqual([await names("q=Air"), await names("retired=true")], [[], ["Air42", "Air43"]]);
    await refused("item-retired", "POST /orders", buy("Air42"));
    await refused("product-not-found", "GET /product-groups/Boot");
    await refused("product-not-found", "PATCH /product-groups/Boot", terms);
  });

  test("removing all variants from a product resets the purchases that count towards the product's per-customer limit", async (t) => {
    const { ok, buy } = await startShopWithSneakers(t);
    await ok("POST /orders", buy("Air42"));
    await ok("PATCH /product-groups/Air", { maxPerCustomer: null });
    for (const name of ["Air42", "Air43"]) await ok(`PATCH /stocks/${name}`, { product: null });
    await ok("PATCH /stocks/Air43", { product: "Air" });
    await ok("PATCH /product-groups/Air", { maxPerCustomer: 1 });
    await ok("POST /orders", buy("Air43"));
  });
});

test("with searchWords, q finds the items that have all of its words", async (t) => {
  const { add, ok } = await shopFor(t);
  await add("Hoodie - M / Red", { quantity: 1, sku: "HD-7" });
  for (const name of ["Hoodie - M / Blue", "Red cap"]) await add(name, { quantity: 1 });
  const names = async (query: string): Promise<readonly string[]> =>
    (await ok(`GET /stocks?${query}`)).map(({ name }: { name: string }) => name);
  for (const query of ["q=hoodie+red", "q=RED++hood&sort=name", "q=red+hd-7&searchSkus=true"]) {
    assert.deepEqual(await names(`${query}&searchWords=true`), ["Hoodie - M / Red"]);
    assert.deepEqual(await names(query), []);
  }
});
