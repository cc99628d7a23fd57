/** The law: counting the same shelf under another name creates no stock unless the user has said so. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startWorldForTest } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { importErrorMessage, importSuccessfully, setStockQuery } from "./import.test-support.ts";

const bagAt = (location: string): string => `name,sku,price,quantity @ ${location}\nBag,B1,5,23`;
const same = (pair: string): string => `${setStockQuery}&sameLocation=${encodeURIComponent(pair)}`;

const counts = {
  "Shopify's rows": (at, units) => `Handle,Title,SKU,Location,On hand\nbag,Bag,B1,${at},${units}`,
  "Shopify's columns": (at, units) => `Handle,Title,SKU,HS Code,COO,${at}\nbag,Bag,B1,,,${units}`,
  Square: (at, units) => `Token,Item Name,Variation Name,SKU,Current Quantity ${at}\n1,Bag,,B1,${units}`,
  Magento: (at, units) => `source_code,sku,status,quantity\n${at},B1,1,${units}`,
  "a table": (at, units) => `sku,on hand @ ${at}\nB1,${units}`,
} satisfies Record<string, (at: string, units: number) => string>;

for (const [format, count] of Object.entries(counts))
  test(`a count of a renamed store is refused until the user answers: ${format}`, async (t) => {
    const world = await startWorldForTest(t);
    const total = async (): Promise<unknown> => (await world.get("/stocks/Bag")).body.data.quantity;
    await importSuccessfully(world, bagAt("Shop location"));
    // An import that changes no stock would still add the location, which cannot be removed.
    for (const [units, query] of [
      [23, setStockQuery],
      [0, setStockQuery],
      [23, ""],
    ] as const)
      assert.match(
        await importErrorMessage(world, count("Mall", units), query),
        /--new-location Mall\. .*"Shop location", use --same-location.* newLocation=Mall, .* sameLocation=Mall=/,
      );
    const answered = await importSuccessfully(world, count("Mall", 21), same("mall=shop location"));
    assert.deepEqual([answered.addedLocations, await total()], [[], 21]);
    await importSuccessfully(world, count("Mall", 4), `${setStockQuery}&newLocation=mall`);
    assert.equal(await total(), 25);
    await importSuccessfully(world, count("Mall", 5), setStockQuery);
    assert.equal(await total(), 26);
  });

for (const [format, count] of Object.entries(counts)) {
  test(`the advice undoes a stock that a wrong answer has doubled: ${format}`, async (t) => {
    const world = await startWorldForTest(t);
    await importSuccessfully(world, bagAt("Shop"));
    const file = count("Mall", 23);
    const pair = "Mall=Shop";
    await importSuccessfully(world, file, `${setStockQuery}&newLocation=Mall`);
    const advice = await importErrorMessage(world, file, same(pair));
    const [, heading] = /23 at "Mall".* 0 under "(.*?)"/.exec(advice) ?? [];
    assert.equal(heading, "on hand @ Mall");
    await importSuccessfully(world, `sku,${heading}\nB1,0`, setStockQuery);
    await importSuccessfully(world, file, same(pair));
    assert.equal((await world.get("/stocks/Bag")).body.data.quantity, 23);
  });
}

for (const old of ["default", "a=b"])
  test(`a count under another name treats held units as it does at "${old}"`, async (t) => {
    const world = await startWorldForTest(t);
    await importSuccessfully(world, bagAt(old));
    await world.post("/holds", { name: "Bag", quantity: 3 });
    for (const [heading, free] of [
      ["on hand", 7],
      ["available", 10],
    ] as const) {
      const file = `sku,${heading} @ x=y\nB1,10`;
      assert.match(await importErrorMessage(world, file, setStockQuery), /no location "x=y"/);
      await importSuccessfully(world, file, same(`x=y=${old}`));
      assert.equal((await world.get("/stocks/Bag")).body.data.quantity, free);
    }
  });

test("`not stocked` removes only free units, only in a count, and adds no location", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, bagAt("Shop"));
  await world.post("/holds", { name: "Bag", quantity: 3 });
  const file =
    "Handle,Title,SKU,Location,Available\nbag,Bag,B1,shop,Not stocked\nbag,Bag,B1,Mall,not stocked";
  assert.partialDeepStrictEqual(await importSuccessfully(world, file), { changed: 0, keptStocks: 1 });
  assert.deepEqual((await importSuccessfully(world, file, setStockQuery)).addedLocations, []);
  assert.partialDeepStrictEqual((await world.get("/stocks/Bag")).body.data, { quantity: 0, held: 3 });
});

test("a count without a location is told to use --location", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, bagAt("Shop"));
  const file = "sku,quantity\nB1,23";
  assert.match(await importErrorMessage(world, file, setStockQuery), /--location Shop/);
  for (const [at, changed] of [
    ["Shop", 0],
    ["default", 1],
  ])
    assert.equal((await importSuccessfully(world, file, `${setStockQuery}&location=${at}`)).changed, changed);
});

test("a count without a location is asked about a store that has sold out, whose next count would double it", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, bagAt("Shop"));
  await world.post("/orders", { name: "Bag", quantity: 23, type: "buy" });
  const file = "sku,quantity\nB1,20";
  assert.match(await importErrorMessage(world, file, setStockQuery), /--location Shop/);
  await importSuccessfully(world, file, `${setStockQuery}&location=Shop`);
  await importSuccessfully(world, counts["a table"]("Shop", 20), setStockQuery);
  assert.equal((await world.get("/stocks/Bag")).body.data.quantity, 20);
});

test("an unusable answer is refused", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, bagAt("Shop"));
  for (const [query, cause] of [
    [same("Mall"), /must be NAME=EXISTING/],
    [same("Mall=Shopp"), /no location "Shopp"/],
    [same("default=Shop"), /as in --location Shop/],
    [`${same("Mall=Shop")}&newLocation=Mall`, /two answers/],
    [same("Mall=Shop"), /two quantities for "Shop"/],
  ] as const)
    assert.match(await importErrorMessage(world, "sku,on hand @ Mall,on hand @ Shop\nB1,1,2", query), cause);
});

test("a store's new name may stand in a column, or in the parameter `location`", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, bagAt("Shop"));
  for (const [file, query, total] of [
    ["sku,location,counted\nB1,Mall,19", "", 19],
    ["sku,counted\nB1,17", "&location=Mall", 17],
  ] as const) {
    assert.match(await importErrorMessage(world, file, setStockQuery + query), /--same-location/);
    await importSuccessfully(world, file, same("Mall=Shop") + query);
    assert.equal((await world.get("/stocks/Bag")).body.data.quantity, total);
  }
});
