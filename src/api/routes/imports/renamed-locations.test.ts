/** The law: counting the same shelf under another name creates no stock unless the user was told, or has said so. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startWorldForTest } from "../../../processes/frontend/testing/fake-world.test-support.ts";
import {
  importErrorMessage,
  importSuccessfully,
  importWarnings,
  setStockQuery,
} from "./import.test-support.ts";

const asking = { config: { importLocations: "ask" } };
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
    const world = await startWorldForTest(t, asking);
    const total = async (): Promise<unknown> => (await world.get("/stocks/Bag")).body.data.quantity;
    await importSuccessfully(world, bagAt("Shop location"));
    // An import that changes no stock would still add the location, and the next count would pass unasked.
    for (const [units, query] of [
      [23, setStockQuery],
      [0, setStockQuery],
      [23, ""],
    ] as const)
      assert.match(
        await importErrorMessage(world, count("Mall", units), query),
        /--new-location Mall, .* --same-location 'Mall=Shop location'.* newLocation, .* sameLocation\./,
      );
    const answered = await importSuccessfully(world, count("Mall", 21), same("mall=shop location"));
    assert.deepEqual([answered.addedLocations, await total()], [[], 21]);
    await importSuccessfully(world, count("Mall", 4), `${setStockQuery}&newLocation=mall`);
    assert.equal(await total(), 25);
    await importSuccessfully(world, count("Mall", 5), setStockQuery);
    assert.equal(await total(), 26);
  });

test("by default such a count is imported, with a warning that has each total", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, `${bagAt("Shop location")}\nHat,H1,5,2`);
  const file = `${counts["Shopify's rows"]("Mall", 23)}\nhat,Hat,H1,Mall,1`;
  assert.match(
    await importWarnings(world, file, setStockQuery),
    /"Mall", and does not name "Shop location".*\n.*"Bag" goes from 23 to 46\.\n.*"Hat" goes from 2 to 3\./,
  );
  assert.equal((await world.get("/stocks/Bag")).body.data.quantity, 46);
});

test("there is no question if the file names the old location, however late, or its items have no stock there", async (t) => {
  const world = await startWorldForTest(t, asking);
  await importSuccessfully(world, `${bagAt("Shop")}\nHat,H1,5,0`);
  const others = Array.from({ length: 300 }, (_, i) => `New ${i},1,Mall,1\n`).join("");
  const doubts = async (rows: string): Promise<unknown> => {
    const query = `${setStockQuery}&dryRun=true&column=location=location`;
    return (await importSuccessfully(world, `name,price,location,quantity\n${rows}`, query))
      .doubtfulLocations;
  };
  assert.deepEqual(await doubts(`Bag,,Mall,1\n${others}`), ["Mall"]);
  assert.equal(await doubts(`Bag,,Mall,1\n${others}Hat,,Shop,1`), undefined);
  assert.equal(await doubts("Hat,,Mall,1"), undefined);
});

for (const old of ["default", "a=b"])
  test(`a count under another name treats held units as it does at "${old}"`, async (t) => {
    const world = await startWorldForTest(t, asking);
    await importSuccessfully(world, bagAt(old));
    await world.post("/holds", { name: "Bag", quantity: 3 });
    for (const [heading, free] of [
      ["on hand", 7],
      ["available", 10],
    ] as const) {
      const file = `sku,${heading} @ x=y\nB1,10`;
      assert.match(await importErrorMessage(world, file, setStockQuery), /count twice/);
      await importSuccessfully(world, file, same(`x=y=${old}`));
      assert.equal((await world.get("/stocks/Bag")).body.data.quantity, free);
    }
  });

test("an unusable answer is refused", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, bagAt("Shop"));
  for (const [query, cause] of [
    [same("Mall"), /must be NAME=EXISTING/],
    [same("Mall=Shopp"), /Did you mean "Shop"/],
    [same("default=Shop"), /Use --location/],
    [`${same("Mall=Shop")}&newLocation=Mall`, /two answers/],
    [same("Mall=Shop"), /two quantities for "Shop"/],
  ] as const)
    assert.match(await importErrorMessage(world, "sku,on hand @ Mall,on hand @ Shop\nB1,1,2", query), cause);
});
