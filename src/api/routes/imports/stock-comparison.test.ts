import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  startWorldForTest,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import {
  exportItemsText,
  importErrorMessage,
  importSuccessfully,
  importWarnings,
  setStockQuery,
} from "./import.test-support.ts";

/** Starts a market with ten mugs on the shelf, of which three are held, or sold but not yet shipped. */
async function startMarketWithMugs(
  t: TestContext,
  heading = "quantity",
  path = "/orders",
): Promise<{ world: World; count(file: string, query?: string): Promise<unknown>; sheet: string }> {
  const world = await startWorldForTest(t);
  await importSuccessfully(
    world,
    `name,sku,price,${heading},requires shipping\nMug,M,5,10,${path === "/orders"}`,
  );
  await world.post(path, { lines: [{ name: "Mug", quantity: 3 }] });
  const count = async (file: string, query = ""): Promise<unknown> => {
    await importSuccessfully(world, file, setStockQuery + query);
    return (await world.get("/stocks/Mug")).body.data.quantity;
  };
  return { world, count, sheet: (await exportItemsText(world)).replace(/,[^,]*\r\n/g, "\n") };
}

test("importing a stock count that matches the market changes nothing, whether the column lists available units or units on hand", async (t) => {
  const { world, count, sheet } = await startMarketWithMugs(t);
  for (const heading of ["Available", "Qty available", "Stock disponible", "available @ default"])
    assert.equal(await count(`sku,${heading}\nM,7`), 7, heading);
  for (const heading of [
    "quantity",
    "On hand",
    "Bestand",
    "counted",
    "Gezählt",
    "counted @ default",
    "on hand @ default",
  ])
    assert.equal(await count(`sku,${heading}\nM,10`), 7, heading);
  assert.equal(await count(sheet, "&column=quantity=on hand read-only"), 7);
  assert.match(await importWarnings(world, "sku,stock\nM,7", setStockQuery), /read as the units on hand/);
  assert.match(
    await importWarnings(world, "sku,available\nM,7", setStockQuery),
    /read as what can be bought/,
  );
});

for (const [heading, path] of [
  ["quantity", "/orders"],
  ["quantity @ north", "/orders"],
  ["quantity", "/holds"],
] as const)
  test(`importing an export with edited stock counts is refused if it may put held or sold units back on sale (${heading}, ${path})`, async (t) => {
    const { world, count, sheet } = await startMarketWithMugs(t, heading, path);
    const counted = (units: number): string => sheet.replace(/^(Mug,.*?),7,/m, `$1,${units},`);
    assert.equal(await count(sheet), 7);
    assert.match(
      await importErrorMessage(world, counted(10), setStockQuery),
      /3 units are held or sold.* by "on hand"/,
    );
    assert.equal(await count(counted(10).replaceAll("quantity", "on hand")), 7);
    assert.equal(await count(counted(6)), 6);
  });

test("an import reads stock from a `counted` column, but asks if the file also has a `quantity` or `stock` column", async (t) => {
  const { world, count } = await startMarketWithMugs(t);
  for (const other of ["quantity", "stock"])
    assert.match(await importErrorMessage(world, `sku,${other},counted\nM,10,9`, setStockQuery), /"counted"/);
  assert.equal(await count("sku,counted\nM,9"), 6);
  const sheet = (await exportItemsText(world)).replace("quantity", "counted");
  assert.match(await importErrorMessage(world, sheet, setStockQuery), /Delete the column "as exported"/);
});

test("an import with `setStock` is refused if a quantity in the file includes units that are sold but not yet shipped", async (t) => {
  const { world } = await startMarketWithMugs(t);
  const counted = (await exportItemsText(world)).replace(/^(Mug,.*?),7,/m, "$1,10,");
  assert.match(
    await importErrorMessage(world, counted, setStockQuery),
    /ends with 13 units.* without --set-stock/,
  );
  assert.match(await importWarnings(world, counted), /must leave out the committed units/);
});

test("importing Shopify's inventory deducts sold but unshipped units exactly once, whether or not Shopify also counts them as committed", async (t) => {
  const { world, count } = await startMarketWithMugs(t, "quantity @ Dock");
  await world.post("/locations", { name: "Mall" });
  const inventory = "Handle,SKU,Location,Committed,Available,On hand\nmug,M,Mall,1,0,1\nmug,M,Dock,";
  for (const cells of ["3,7,10", "0,10,10", "1,9,10"]) assert.equal(await count(inventory + cells), 7);
  assert.equal(await count("Handle,SKU,Location,Available\nmug,M,Dock,7"), 7);
  assert.match(await importErrorMessage(world, `${inventory}n/a,7,10`), /"n\/a" at "Dock" is not a number/);
});
