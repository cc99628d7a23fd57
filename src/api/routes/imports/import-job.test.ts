/** The law: a delivery or count changes only stock, and only if the file has one meaning or the user has chosen one. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Choice } from "../../../imports/findings/finding.ts";
import { buildWorkbook, sheetXml } from "../../../imports/read/xlsx/workbook.test-support.ts";
import {
  startWorldForTest,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import {
  allItems,
  exportItemsText,
  importErrorMessage,
  importSuccessfully,
  importWarnings,
  postImport,
  setStockQuery,
} from "./import.test-support.ts";

type ShownProblem = {
  readonly line?: number;
  readonly problem: string;
  readonly choices?: readonly Choice[];
};

const count = "?job=count";
const receive = "?job=receive&delivery=A";
const shipped = "SKU,Quantity,Ship Qty,Backorder\nMUG-1,10,6,4";
const counted = "SKU,On Hand,Count\nCUP-1,100,93";
const priced = "SKU,Qty Received,Unit Price\nMUG-1,12,4.10";

interface Shop {
  readonly world: World;
  stocks(): Promise<number[]>;
  /** Expects each answer to be offered in turn, and nothing to change until the last. */
  answer(body: string | Uint8Array, query: string, ...answers: string[]): Promise<void>;
}

/** Opens a shop with 13 mugs and 50 cups. */
async function openShop(t: TestContext): Promise<Shop> {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price,quantity\nMug,MUG-1,12.90,13\nCup,CUP-1,5,50");
  const stocks = async () => (await allItems(world)).slice(-2).map(({ quantity }) => quantity);
  async function answer(body: string | Uint8Array, query: string, ...answers: string[]) {
    const before = await allItems(world);
    let path = `/stocks/import${query}`;
    const send = async () => (await world.get(path, { method: "POST", body })).body.error;
    for (const given of answers) {
      const { problems = [] } = ((await send()) ?? {}) as { problems?: ShownProblem[] };
      const choices = problems.flatMap((problem) => problem.choices ?? []);
      assert.ok(
        choices.some((choice) => choice.answer === given),
        `${given}: ${JSON.stringify(problems)}`,
      );
      assert.deepEqual(await allItems(world), before);
      path += `&answer=${encodeURIComponent(given)}`;
    }
    assert.equal((await send())?.message, undefined);
  }
  return { world, stocks, answer };
}

test("an import without a job asks what the job would ask, and changes nothing", async (t) => {
  const { world, stocks } = await openShop(t);
  const before = await stocks();
  assert.match(await importErrorMessage(world, shipped, "?delivery=A"), /"Ship Qty"/);
  assert.match(await importErrorMessage(world, counted, setStockQuery), /"Count"/);
  assert.match(await importErrorMessage(world, priced), /bazaar receive/);
  assert.deepEqual(await stocks(), before);
});

test("a delivery note changes a selling price only after the user insists on editing items", async (t) => {
  const { world, answer } = await openShop(t);
  const price = async () => (await world.get("/stocks/Mug")).body.data.price;
  await answer(priced, receive);
  await answer(priced, count, "job=count");
  assert.equal(await price(), 12.9);
  await answer(priced, "?job=edit", "job=edit");
  assert.equal(await price(), 4.1);
  await answer("Name,Qty Received,Price\nTeapot,12,4.10", "?job=edit&similar=new");
});

test("the hidden rows of a filtered workbook are a question", async (t) => {
  const { stocks, answer } = await openShop(t);
  const sheet = sheetXml(["SKU,Qty", "MUG-1,6", "CUP-1,150"].map((row) => row.split(",")));
  const book = buildWorkbook({ Note: sheet.replace('<row r="3"', '$& hidden="1"') });
  await answer(book, receive, "hidden=skip");
  await answer(book, receive, "hidden=skip");
  assert.deepEqual(await stocks(), [19, 50]);
});

test("a count adds distinct bins, and asks about rows that may be recounts or subtotals", async (t) => {
  const { world, stocks, answer } = await openShop(t);
  const cases: readonly [rows: string, units: number, ...answers: string[]][] = [
    ["A,6 B,8", 14],
    ["A, B,", 14],
    ["A,0 A,0", 0],
    ["A,6 A, C,0 Total,", 6],
    ["A,5 B,5", 10, "rows=add"],
    ["A,5 Zw,5", 5, "rows=each", "rows-2=parts"],
    ["A,6 B,7 Total,13", 13, "rows=parts"],
    ["A,6 ,7", 13, "rows=add"],
    ["A,6 B,2 a,7", 9, "rows=last"],
  ];
  const toFile = (rows: string) => `SKU,Bin,Count\nMUG-1,${rows.replaceAll(" ", "\nMUG-1,")}\nCUP-1,C,50`;
  for (const [rows, units, ...answers] of cases) {
    await answer(toFile(rows), count, ...answers);
    assert.deepEqual(await stocks(), [units, 50], rows);
  }
  const scattered = toFile("A1,2 B1,4 A2,3 A,5");
  for (const unfit of ["rows=parts", "rows=last", "rows-2=2%2B3", "rows=add&answer=rows-2=x"])
    assert.match(await importErrorMessage(world, scattered, `${count}&answer=${unfit}`), /add up/, unfit);
  await answer(`${toFile("A,1 B,2 AB,3")}\nCUP-1,C,49`, count, "rows=last", "rows-2=parts");
  assert.deepEqual(await stocks(), [3, 49]);
  await answer(`${toFile("A,6 B,7 Total,13")}\nCUP-1,D,50\nGONE-1,E,`, count, "rows=parts", "rows-5=add");
  assert.deepEqual(await stocks(), [13, 100]);
  const recountAndTotal = toFile("A,6 B,7 A,5 Total,12");
  assert.match(
    await importErrorMessage(world, recountAndTotal, `${count}&answer=rows=last`),
    /one row for each bin/,
  );
  assert.match(await importErrorMessage(world, toFile("A,6 B,"), count), /Line 3: This bin .* write 0/);
});

test("held units are deducted once from the sum of the bins, and from a count typed into an export", async (t) => {
  const { world, stocks, answer } = await openShop(t);
  await world.post("/holds", { name: "Mug", quantity: 3 });
  const file = "SKU,Name,Bin,Count\nMUG-1,,A,2\n,Mug,B,12";
  assert.match(
    await importWarnings(world, file, `${count}&dryRun=true`),
    /^A count replaces all of an item's bins/,
  );
  await answer(file, count);
  assert.deepEqual(await stocks(), [11, 50]);
  const exported = (await exportItemsText(world)).replace(",11,", ",9,");
  assert.match(await importErrorMessage(world, exported, setStockQuery), /use `bazaar count`/);
  await answer(exported, count, "job=count");
  assert.deepEqual(await stocks(), [6, 50]);
});

test("the advice for a count in bins leads to the counted units", async (t) => {
  const { world, stocks, answer } = await openShop(t);
  const bins = "SKU,Bin,Qty\nMUG-1,A1,6\nMUG-1,B2,7";
  const located = bins.replace("Bin", "Location");
  const advice = /use `bazaar count` with --column location=/;
  assert.match(
    await importErrorMessage(world, bins, setStockQuery),
    /For a count, use `bazaar count`.* job=count/,
  );
  assert.match(await importErrorMessage(world, located, setStockQuery), /may name locations/);
  for (const file of [bins, located]) await answer(file, count);
  assert.deepEqual(await stocks(), [13, 50]);
  await importSuccessfully(world, "sku,quantity @ north\nCUP-1,0", "?newLocation=north");
  assert.match(await importErrorMessage(world, located, setStockQuery), advice);
  assert.doesNotMatch(await importWarnings(world, located, `${count}&dryRun=true`), /no row has/);
  const namesakes = "SKU,Name,Qty\nMUG-1,Ware,13\nCUP-1,Ware,50";
  assert.doesNotMatch(await importWarnings(world, namesakes, `${count}&dryRun=true`), /sku is added/);
  await answer(located, `${count}&column=location=`);
  assert.deepEqual(await stocks(), [13, 50]);
  assert.match(await importErrorMessage(world, located, `${setStockQuery}&column=location=Location`), advice);
  assert.deepEqual(await stocks(), [13, 50]);
});

test("a count keeps locations apart, and asks where their units may be the same", async (t) => {
  const { world, stocks, answer } = await openShop(t);
  await importSuccessfully(world, "sku,quantity @ north\nCUP-1,0", "?newLocation=north");
  const north = "SKU,Location,Bin,Count\nMUG-1,north,A,6\nMUG-1,North,B,1";
  await answer(north, count);
  assert.deepEqual(await stocks(), [20, 50]);
  assert.match(
    await importErrorMessage(world, `${north}\nMUG-1,,,7`, count),
    /Line 4: The row names no location/,
  );
  assert.match(await importErrorMessage(world, "SKU,Count\nMUG-1,20", count), /--location NAME/);
  assert.match(await importErrorMessage(world, `${north}\nMUG-1,NORTH,C,`, count), /Line 4: This bin/);
  await answer("SKU,Location,Bin,Count\nMUG-1,default,A,13\nMUG-1,north,B,", count);
  await answer(`${north}\nMUG-1,default,A,6`, count);
  assert.deepEqual(await stocks(), [13, 50]);
});

test("variants are counted by their options, in a plain table and in a shop's inventory", async (t) => {
  const { world, stocks, answer } = await openShop(t);
  const headings = "Handle,Title,Option1 Name,Option1 Value";
  await importSuccessfully(
    world,
    `${headings},Variant Price,Variant Inventory Qty\ncap,Cap,Size,S,9,1\ncap,,,M,9,1`,
  );
  await answer("Name,Size,Bin,Count\nCap,S,A,2\nCap,M,A,4\nCap,S,B,3", count);
  assert.deepEqual(await stocks(), [5, 4]);
  const inventory = `${headings},SKU,Location,On hand\ncap,Cap,Size,S,,Shop,7\ncap,Cap,Size,M,,Shop,not stocked`;
  await answer(inventory, `${count}&sameLocation=Shop=default`);
  assert.deepEqual(await stocks(), [7, 0]);
});

test("the chosen column decides a row that names different items, and no other row", async (t) => {
  const { stocks, answer } = await openShop(t);
  const file = "SKU,Description,Qty\nMUG-1,Cup,6\nMUG-1,Stoneware,1";
  await answer(file, receive, "item=Description");
  await answer(file, receive);
  assert.deepEqual(await stocks(), [14, 56]);
  await answer("SKU,Name,Count\nMUG-1,Cup,6", count, "item=SKU");
  assert.deepEqual(await stocks(), [6, 56]);
  await answer("Item,Description,Qty\nMUG-1,Blue mug,8", count);
  const foreign = "Barcode,Description,Qty\n4006381333931,Cup,9";
  await answer(foreign, `${count}&skipUnknown=true`, "item=Barcode");
  assert.deepEqual(await stocks(), [8, 56]);
  await answer(foreign, count, "item=Description");
  assert.deepEqual(await stocks(), [8, 9]);
});

test("a delivery or count adds no item, sku or location", async (t) => {
  const { world, answer } = await openShop(t);
  await importSuccessfully(world, "name,price,quantity\nTray,1,1");
  for (const job of [count, receive]) {
    const file = "Name,SKU,Price,Qty\nTeapot,TEA-1,9.50,2\nTray,TRAY-1,9.50,2";
    assert.match(await importErrorMessage(world, file, job), /adds no items/);
    for (const [text, query] of [
      ["sku,quantity @ east\nMUG-1,1", ""],
      ["sku,site,qty\nMUG-1,east,1", "&column=location=site"],
    ] as const) {
      const preview = await importSuccessfully(world, text, `${job}${query}&newLocation=east&dryRun=true`);
      assert.match(preview.problems[0]?.problem ?? "", /no location "east"/);
      assert.deepEqual([preview.addedLocations, preview.doubtfulLocations], [[], ["east"]]);
    }
    await answer(file, `${job}&skipUnknown=true`);
  }
  const { name, sku, price, quantity } = (await allItems(world)).at(-1) ?? {};
  assert.deepEqual([name, sku, price, quantity], ["Tray", undefined, 1, 4]);
});

test("parameters that contradict the job are malformed", async (t) => {
  const world = await startWorldForTest(t);
  const extras = [
    "setStock=true",
    "delivery=A",
    "column=price=Count",
    "answer=rows",
    "answer=rows=add&answer=rows=last",
  ];
  for (const query of ["?job=receive", ...extras.map((extra) => `${count}&${extra}`)])
    assert.equal((await postImport(world, counted, query)).status, 400, query);
});
