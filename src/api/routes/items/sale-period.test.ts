import assert from "node:assert/strict";
import { test } from "node:test";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

const [march, april] = ["2030-03-01T00:00:00.000Z", "2030-04-01T00:00:00.000Z"];

test("two edits cannot make the period of an item or a product end before it begins", async (t) => {
  const { ok, refused, add } = await shopFor(t);
  await add("Coat", { quantity: 1, product: "Coats" });
  for (const edit of ["PATCH /stocks/Coat", "PATCH /product-groups/Coats"]) {
    await ok(edit, { availableFrom: april });
    assert.partialDeepStrictEqual(await refused("period-reversed", edit, { availableUntil: march }), {
      availableFrom: april,
      availableUntil: march,
    });
    await ok(edit, { availableFrom: null, availableUntil: march });
    await refused("period-reversed", edit, { availableFrom: april });
  }
});

test("an item whose period was reversed under 1.0 can still be edited otherwise", async (t) => {
  const { ok, add, upgrade } = await shopFor(t, { replayedRules: 15 });
  await add("Coat", { quantity: 1, availableFrom: april });
  await ok("PATCH /stocks/Coat", { availableUntil: march });
  await upgrade();
  assert.equal((await ok("PATCH /stocks/Coat", { maxPerOrder: 2 })).maxPerOrder, 2);
});

test("an import that has only one date cannot reverse a period either", async (t) => {
  const { world, add } = await shopFor(t);
  await add("Coat", { quantity: 1, availableFrom: april });
  const importEnd = (end: string) =>
    world.get("/stocks/import", { method: "POST", body: `name,available until\nCoat,${end}` });
  assert.equal((await importEnd(march)).status, 422);
  assert.equal((await importEnd("2030-05-01T00:00:00Z")).status, 200);
});
