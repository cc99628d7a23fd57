import assert from "node:assert/strict";
import { test } from "node:test";
import {
  fetchAnswer,
  startWorldForTest,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import {
  allItems,
  exportItemsText,
  importErrorMessage,
  importSuccessfully,
  importWarnings,
} from "./import.test-support.ts";

test("an import warns when it adds a free item, or makes a retired or hidden item available", async (t) => {
  const world = await startWorldForTest(t);
  assert.match(await importWarnings(world, "name,price,quantity\nPin,0,4"), /new item has the price 0/);
  assert.equal(await importWarnings(world, "name,price,quantity,retired,hidden\nCap,0,4,yes,yes"), "");
  assert.match(
    await importWarnings(world, "Handle,Title,Variant Price,Status\ncap,Cap,5,active"),
    /on sale again.*becomes visible/s,
  );
  await importSuccessfully(world, "name,hidden\nCap,yes");
  assert.match(await importWarnings(world, "name,hidden\nCap,no"), /becomes visible/);
});

test("if a spreadsheet turned the sku 12E3 into 12000, the item keeps its sku, and is not added again", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price\nBolt,12E3,1");
  for (const file of [(await exportItemsText(world)).replace("12E3", "12000"), "name,sku\nBolt,12000"])
    await importSuccessfully(world, file);
  assert.match(await importErrorMessage(world, "name,sku,price\nNut,12000,1"), /"12E3" .* number "12000"/);
  assert.equal((await world.get("/stocks/Bolt")).body.data.sku, "12E3");
});

const filesWithShippingColumn = [
  "Handle,Title,Variant Price,Variant Requires Shipping\nlp,LP,5,TRUE\nmp3,MP3,5,FALSE",
  'ID,Type,Name,Regular price,Parent\n1,"simple, downloadable",LP,5,\n2,"simple, downloadable, virtual",MP3,5,',
  "sku,product_type,name,price,product_online\nL,simple,LP,5,1\nM,downloadable,MP3,5,1",
  "Product ID [Non Editable],Product Type [Non Editable],Title,SKU,Price\na,PHYSICAL,LP,L,5\nb,SERVICE,MP3,M,5",
  "Item,ID,Name,Type,Price,Options,Inventory Tracking\nProduct,1,LP,physical,5,,\nProduct,2,MP3,digital,5,,",
  "Item Type,Product Name,Product Type,Product Code/SKU,Price\nProduct,LP,P,L,5\nProduct,MP3,D,M,5",
] as const;

test("an import sets `requiresShipping` from the physical or digital product type in each shop system's export", async (t) => {
  const world = await startWorldForTest(t);
  for (const file of filesWithShippingColumn) {
    await importSuccessfully(world, "name,price,requires shipping\nLP,5,no\nMP3,5,yes");
    assert.match(await importWarnings(world, file), /no longer requires shipping/);
    const shipped = (await allItems(world)).filter((item) => item.requiresShipping);
    assert.deepEqual(
      shipped.map(({ name }) => name),
      ["LP"],
      file,
    );
  }
});

test('an imported WooCommerce variation marked "virtual" needs no shipping, even if the market\'s default for new items is to ship', async (t) => {
  const world = await startWorldForTest(t);
  const body = '{"requiresShipping":true}';
  const headers = { "content-type": "application/json" };
  assert.equal(
    (await fetchAnswer(`${world.url}/item-defaults`, { method: "PATCH", headers, body })).status,
    200,
  );
  await importSuccessfully(
    world,
    'ID,Type,Name,Regular price,Stock,Parent\n1,variable,Gig,,9,\n2,"variation, virtual",Mobile,5,,id:1\n3,variation,Paper,6,,id:1',
  );
  const order = async (name: string) =>
    JSON.stringify((await world.post("/orders", { lines: [{ name, quantity: 1 }] })).body.data);
  assert.doesNotMatch(await order("Mobile"), /unfulfilled/);
  assert.match(await order("Paper"), /unfulfilled/);
});

test("an import that turns on `requiresShipping` warns about the item's earlier orders, and gives a URL that lists them", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,price,quantity,uses\nLP,5,9,\nCD,5,9,\nBox,9,,LP=1");
  await world.post("/orders", { lines: [{ name: "Box", quantity: 1 }] });
  const warnings = await importWarnings(world, "name,requires shipping\nLP,yes\nCD,yes");
  const [, path = ""] = /^"LP" now requires shipping.* GET (\S+)\.$/.exec(warnings) ?? assert.fail(warnings);
  assert.match(JSON.stringify((await world.get(path)).body.data), /"Box"/);
});
