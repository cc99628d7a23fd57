import assert from "node:assert/strict";
import { test } from "node:test";
import { readRecords } from "../../../imports/cells/table-records.ts";
import {
  startWorldForTest,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import {
  exportItemsText,
  importErrorMessage,
  importSuccessfully,
  postImport,
  withAnswer,
} from "./import.test-support.ts";

/**
 * Exports the market's items as CSV, and returns each item's non-empty cells by heading, except the `as exported`
 * column.
 */
async function exportedCellsByItem(
  world: World,
): Promise<Readonly<Record<string, Readonly<Record<string, string>>>>> {
  const [headings = [], ...rows] = Array.from(
    readRecords([await exportItemsText(world)], ","),
    ({ cells }) => cells,
  );
  const cellsOf = (row: readonly string[]) =>
    Object.fromEntries(
      row.slice(0, -1).flatMap((cell, i) => (i > 0 && cell ? [[headings[i] ?? "", cell]] : [])),
    );
  return Object.fromEntries(rows.map((row) => [row[0] ?? "", cellsOf(row)]));
}

const shopCsv = [
  "name,price,product,options,product terms,uses,quantity,quantity @ north,not for sale @ damaged,quantity @ empty",
  "Family,60,,,,Hall=4; Pen\\; blue=1,,,,",
  "Early,10,,,,Hall=1,20,,,",
  "Hall,0,,,,,100,,,",
  "Pen; blue,1,,,,,,9,,",
  ",99,Air,size=42; fit=a\\=b,max per customer=1,,3,5,1,",
  ",99,Air,size=43,,,0,2,,",
].join("\n");

test("importing one market's export into another market creates the same products, bundles and locations", async (t) => {
  const [first, second] = await Promise.all([startWorldForTest(t), startWorldForTest(t)]);
  const plain = await exportItemsText(first);
  assert.match(plain, /^name,sku,title,topic,price,quantity,retired,[a-z ,]*,unit,as exported\r\n.*,v1:/);
  const outcome = await importSuccessfully(first, shopCsv);
  assert.deepEqual(outcome.addedLocations, [
    { name: "north", sells: true },
    { name: "damaged", sells: false },
    { name: "empty", sells: true },
  ]);
  const items = await exportedCellsByItem(first);
  assert.deepEqual(items.Family, { price: "60", uses: "Hall=4; Pen\\; blue=1" });
  assert.deepEqual(items.Early, { price: "10", "quantity @ default": "20", uses: "Hall=1" });
  assert.deepEqual(items["Air - 43"], {
    ...{ price: "99", "quantity @ default": "0", "quantity @ north": "2" },
    ...{ product: "Air", options: "size=43", "product terms": "max per customer=1" },
  });
  assert.equal((await first.get("/stocks/Family")).body.data.quantity, 9);
  const file = await exportItemsText(first);
  const again = await importSuccessfully(first, file);
  assert.deepEqual([again.format, again.added, again.changed], ["bazaar", 0, 0]);
  assert.equal((await importSuccessfully(first, plain)).changed, 0, "an export from before the locations");
  assert.deepEqual((await importSuccessfully(second, file)).addedLocations, outcome.addedLocations);
  assert.deepEqual(await exportedCellsByItem(second), items);
});

test("importing an edited export applies only the edits, exactly once, even after units were sold", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, shopCsv);
  const before = await exportedCellsByItem(world);
  const file = await exportItemsText(world);
  const order = { lines: [{ name: "Air - 42 / a=b", quantity: 1 }], from: ["north"], customer: "c" };
  assert.equal((await world.post("/orders", order)).body.error, undefined);
  const edited = file
    .replace(",99,3,5,1,", ",99,3,8,0,6")
    .replace(",Air,size=43,", ",,,")
    .replace(/^Hall,/m, "Arena,")
    .replace(",Hall=1,", ",Arena=2,");
  assert.match(await importErrorMessage(world, edited), /"Air - 43" would escape the limits/);
  const limit = (maxPerCustomer: number | null) =>
    world.get("/product-groups/Air", {
      method: "PATCH",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ maxPerCustomer }),
    });
  await limit(null);
  assert.equal((await importSuccessfully(world, edited)).changed, 4);
  await limit(1);
  const after = await exportedCellsByItem(world);
  const quantities = { "quantity @ north": "7", "not for sale @ damaged": "0", "quantity @ empty": "6" };
  assert.deepEqual(after["Air - 42 / a=b"], { ...before["Air - 42 / a=b"], ...quantities });
  assert.deepEqual(after["Air - 43"], { price: "99", "quantity @ default": "0", "quantity @ north": "2" });
  assert.deepEqual([after.Early?.uses, after.Family?.uses], ["Arena=2", "Arena=4; Pen\\; blue=1"]);
  const again = await withAnswer(world, edited, "", "applied=yes");
  assert.equal((await importSuccessfully(world, edited, again)).changed, 0);
  assert.match(
    await importErrorMessage(world, edited.replace(",3,8,0,", ",3,6,0,"), again),
    /"north" was changed since/,
  );
  assert.match(
    await importErrorMessage(world, edited.replace("customer=1", "customer=2"), again),
    /PATCH \/product-groups/,
  );
  assert.match(
    await importErrorMessage(world, edited.replace(",60,,", ",60,5,"), again),
    /"Family" has no stock of its own/,
  );
  assert.match(await importErrorMessage(world, file, "?location=north"), /each location has its own column/);
});

test('the "covers bundles" column of an import turns on `coversBundles`, and importing an older export does not turn it off again', async (t) => {
  const world = await startWorldForTest(t);
  const covered = async (): Promise<readonly string[]> =>
    Object.entries(await exportedCellsByItem(world)).flatMap(([name, cells]) =>
      cells["covers bundles"] ? name : [],
    );
  await importSuccessfully(world, "name,price\nLP,9");
  const earlier = await exportItemsText(world);
  const headers = { "content-type": "application/json" };
  await world.get("/item-defaults", { method: "PATCH", headers, body: '{"coversBundles":true}' });
  await importSuccessfully(world, "name,price,covers bundles\nLP,9,yes\nCD,5,no\nMC,4,");
  assert.deepEqual(await covered(), ["LP", "MC"]);
  const file = await exportItemsText(world);
  for (const unedited of [earlier, file])
    assert.equal((await importSuccessfully(world, unedited)).changed, 0);
  await importSuccessfully(world, file.replace(/^(LP,.*),yes,/m, "$1,,"));
  assert.deepEqual(await covered(), ["MC"]);
});

test("imported units go to the location named in their row, or else to the one in the `location` parameter", async (t) => {
  const world = await startWorldForTest(t);
  const file = "name,price,location,quantity\nA,1,NORTH,2\nB,1,,3\n";
  assert.match(await importErrorMessage(world, file), /"location", may name locations/);
  assert.match(await importErrorMessage(world, file, "?location=south"), /no location "south"/);
  await world.post("/locations", { name: "south" });
  assert.match(await importErrorMessage(world, file), /There is no location "NORTH".* --new-location NORTH/);
  await importSuccessfully(world, file, "?newLocation=north&location=South");
  const count = "name,location,quantity\nA,north,5\nB,north,1\nA,south,4\n";
  assert.equal((await importSuccessfully(world, count)).keptStocks, 2);
  await importSuccessfully(world, count, "?setStock=true&newLocation=north");
  const { A, B } = await exportedCellsByItem(world);
  const stock = (south: string, north: string): object => ({
    ...{ price: "1", "quantity @ default": "0" },
    ...{ "quantity @ south": south, "quantity @ NORTH": north },
  });
  assert.deepEqual([A, B], [stock("4", "5"), stock("3", "1")]);
});

test("importing a Shopify inventory file replaces the stock from Shopify's products file, instead of adding to it", async (t) => {
  const world = await startWorldForTest(t);
  const products =
    "Handle,Title,Option1 Name,Option1 Value,Variant Inventory Qty,Variant Price\nt,Tee,Size,S,5,9\nt,,,M,1,\n";
  const inventory =
    "Handle,Title,Option1 Name,Option1 Value,SKU,HS Code,COO,Dock,Mall\nt,Tee,Size,S,,,,4,1\n";
  assert.match(await importErrorMessage(world, inventory), /no item "Tee - S".* products first/);
  const { format, added, skipped } = await importSuccessfully(world, products);
  assert.deepEqual([format, added, skipped], ["shopify-products", 1, 1]);
  const square = "Token,Item Name,Variation Name,Price,Archived\n1,Bun,,2,Y\n2,Pie,,3,N\n";
  await importSuccessfully(world, square);
  const { Bun, Pie } = await exportedCellsByItem(world);
  assert.deepEqual([Bun?.retired, Pie?.retired], ["yes", undefined]);
  const { warnings } = await importSuccessfully(world, inventory, "?setStock=true");
  assert.match(warnings[0]?.warning ?? "", /replace the units .* at "default"/);
  assert.deepEqual((await exportedCellsByItem(world))["Tee - S"], {
    ...{ price: "9", "quantity @ default": "0", "quantity @ Dock": "4", "quantity @ Mall": "1" },
    ...{ product: "Tee", options: "Size=S" },
  });
});

test("importing several stock counts from Shopify and Square in sequence never counts a unit twice", async (t) => {
  const world = await startWorldForTest(t);
  const products = "Handle,Title,Variant Inventory Qty,Variant Price\nt,Tee,10,9\n";
  const inventory = "Handle,Title,Option1 Value,SKU,HS Code,COO,Dock,Mall\nt,Tee,Default Title,,,,6,4\n";
  const count = "?setStock=true";
  const total = async (): Promise<unknown> => (await world.get("/stocks/Tee")).body.data.quantity;
  await importSuccessfully(world, products);
  assert.equal((await importSuccessfully(world, inventory)).keptStocks, 1);
  await world.post("/transfers", { from: "default", to: "Dock", lines: [{ name: "Tee", quantity: 1 }] });
  await importSuccessfully(world, inventory, count);
  assert.equal(await total(), 10, "after a transfer");
  assert.match(
    await importErrorMessage(world, products, count),
    /stocked at "Dock", "Mall".* --location NAME/,
  );
  await importSuccessfully(world, products, `${count}&location=default`);
  assert.equal(await total(), 20, "as the user said");
  const oneStore = "name,location,quantity\nTee,Dock,6\n";
  assert.match(
    (await importSuccessfully(world, oneStore, count)).warnings[0]?.warning ?? "",
    /keeps its units at "default"/,
  );
  await importSuccessfully(world, "Token,Item Name,Variation Name,Current Quantity Dock\n1,Tee,,6\n", count);
  assert.equal(await total(), 10, "from Square");
  await importSuccessfully(world, products, `${count}&location=default`);
  await world.post("/holds", { name: "Tee", quantity: 10 });
  assert.match(
    await importErrorMessage(world, inventory, count),
    /10 units are held or committed at "default"/,
  );
});

test("a row with an invalid `uses`, `options` or `product terms` cell is refused with its line number", async (t) => {
  const world = await startWorldForTest(t);
  const cases: readonly (readonly [rows: string, cause: RegExp])[] = [
    ["A,1,,,,Nothing=1", /Line 2: The row uses "Nothing", but neither/],
    ["A,1,,,,B=1\nB,1,,,,FishCo=1", /Line 2: "B" cannot be used/],
    ["A,1,,,,FishCo=1\nFishCo,,,,,B=1\nB,1,,,,", /Line 3: This item cannot use other items/],
    ["FishCo,,,,,fishco=1", /Line 2: "FishCo" cannot be used/],
    ["A,1,,,,FishCo=0", /Line 2: The use of "FishCo" needs/],
    ["A,1,,,,FishCo=1; fishco=2", /Line 2: The row uses an item twice/],
    ["A,1,,size=1,,", /Line 2: .* but no product/],
    ["A,1,P,size=1; Size=2,,", /Line 2: The row has an option twice/],
    ["A,1,P,size=1; red,,", /Line 2: The option "red" needs a name and a value/],
    ["A,1,P,,max per order=1.5,", /Line 2: .* is not a product term/],
    ["A,1,P,,,\nB,1,P,,retired=yes,", /Line 3: The product "P" has other terms/],
  ];
  for (const [rows, cause] of cases)
    assert.match(
      await importErrorMessage(world, `name,price,product,options,product terms,uses\n${rows}\n`),
      cause,
    );
});

test("an import finds all matching items even if the catalog returns only one item per reply", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price\nA,a,1\nB,b,1\nC,c,1\n");
  world.market.rowsMax = 1;
  assert.equal(
    (await importSuccessfully(world, "name,sku,price\nA,a,2\nB,,2\n,c,2\n", "?dryRun=true")).changed,
    3,
  );
});

test("if two Shopify products have the same title, importing a file with only the second product updates that product, not the first", async (t) => {
  const world = await startWorldForTest(t);
  const headings = "Handle,Title,Option1 Name,Option1 Value,Variant Price\n";
  const second = (price: number): string => `mug-2,Mug,,,${price}\ntee-2,Tee,Size,S,${price}\n`;
  await importSuccessfully(world, `${headings}mug,Mug,,,1\ntee,Tee,Size,S,1\n${second(2)}`);
  await importSuccessfully(world, headings + second(3));
  const items = await exportedCellsByItem(world);
  const prices = ["Mug", "Tee - S", "Mug (mug-2)", "Tee (tee-2) - S"].map((name) => items[name]?.price);
  assert.deepEqual(prices, ["1", "1", "3", "3"]);
  assert.equal(items["Tee (tee-2) - S"]?.product, "Tee (tee-2)");
});

test("the error for an unknown location stays short, however many locations the market has", async (t) => {
  const world = await startWorldForTest(t);
  const message = () => importErrorMessage(world, "name,price,quantity\nA,1,1\n", "?location=nowhere");
  assert.match(await message(), /Choose one of "default"/);
  for (let i = 0; i < 40; i++) await world.post("/locations", { name: `warehouse number ${i}` });
  assert.match(await message(), /Choose one of the market's 41 locations/);
});

test("a count must say where the units lie of an item that has other locations", async (t) => {
  const world = await startWorldForTest(t);
  const items = "name,price,quantity @ default,quantity @ north\nTea,1,,5\nTin,1,,1\nMug,1,2,3\nPen,1,4,";
  await importSuccessfully(world, items);
  await world.post("/orders", { name: "Tin", quantity: 1 });
  const strict = "?setStock=true";
  for (const row of ["Tea,5", "Tea,0\nMug,5", "Tin,5", "Mug,5"]) {
    const file = `name,quantity\n${row}`;
    assert.partialDeepStrictEqual((await postImport(world, file, strict)).body.error, {
      problems: [{ remedies: [{ parameter: "location", input: "location" }] }],
    });
    const advice = row.includes("Mug") ? /--location NAME/ : /--location north/;
    assert.match(await importErrorMessage(world, file, "?setStock=true"), advice);
    for (const location of ["north", "default"])
      await importSuccessfully(world, file, `${strict}&location=${location}&dryRun=true`);
  }
  const withColumn = (rows: string): string => `name,location,quantity\n${rows}`;
  for (const rows of ["Tea,,5", "Tea,north,4\nTea,,1"])
    assert.match(await importErrorMessage(world, withColumn(rows), strict), /Say where/);
  for (const rows of ["Tea,default,5", "Tea,north,4\nTea,Default,1"])
    assert.equal((await importSuccessfully(world, withColumn(rows), `${strict}&dryRun=true`)).changed, 1);
  for (const [file, answer] of [
    ["name,quantity\nPen,9", ""],
    ["name,location,quantity\nTea,north,6", ""],
    ["name,quantity @ default\nTea,1", "&newLocation=default"],
  ] as const)
    assert.equal((await importSuccessfully(world, file, strict + answer)).changed, 1);
});

test("with `skipUnknown`, a count adds no items, and lists every row that it skips", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price\nBag,B1,5");
  const skipping = "?setStock=true&skipUnknown=true";
  for (const [size, headings, row] of [
    [1_780, "sku,quantity", (sku: string) => sku],
    [2, "Handle,Title,SKU,Location,On hand", (sku: string) => `${sku},${sku},${sku},default`],
    [3, "name,sku,price,quantity", (sku: string) => `${sku},${sku},5`],
  ] as const) {
    const unknown = Array.from({ length: size }, (_, i) => ({ line: i + 2, sku: `X${i}` }));
    const file = [headings, ...[...unknown, { sku: "B1" }].map(({ sku }) => `${row(sku)},${size}`)].join(
      "\n",
    );
    if (!headings.includes("price")) assert.match(await importErrorMessage(world, file), /skipUnknown=true/);
    const { added, skipped, unknownCount, unknownItems } = await importSuccessfully(world, file, skipping);
    assert.deepEqual([added, skipped, unknownCount], [0, size, size]);
    assert.partialDeepStrictEqual(unknownItems, unknown);
    assert.equal((await world.get("/stocks/Bag")).body.data.quantity, size);
  }
  // A damaged code may be that of a known item.
  assert.match(await importErrorMessage(world, "sku,quantity\n4.00638E+12,1", skipping), /was shortened/);
});

test("with `skipUnknown`, a bad value refuses the file only in the row of a known item", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price\nB1,B1,5");
  const skipping = "?setStock=true&skipUnknown=true";
  for (const [file, cause] of [
    ["sku,quantity\n@,2.5", /Line 2: .*not an integer/],
    ["sku,quantity\n@,#N/A", /Line 2: .*#N\/A/],
    ["sku,price\n@,ask us", /not a number/],
    ["sku,price,currency\n@,5,CHF", /market's currency/],
    ["sku,price,available from,available until\n@,5,2031-01-01T00:00Z,2030-01-01T00:00Z", /Line 2/],
    [
      "Handle,Title,SKU,Location,On hand\n@,@,@,default,1\n@,@,@,A,0.5\n@,@,@,B,x",
      /Line 3: .*not an integer/,
    ],
  ] as const) {
    const result = await importSuccessfully(world, file.replaceAll("@", "X1"), skipping);
    assert.partialDeepStrictEqual(result, { added: 0, changed: 0, unknownItems: [{ line: 2, sku: "X1" }] });
    assert.match(await importErrorMessage(world, file.replaceAll("@", "B1"), skipping), cause);
  }
});
