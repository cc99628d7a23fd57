/** The law: units are counted once, and following a remedy gives the right stock. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { buildWorkbook, sheetXml } from "../../../imports/read/xlsx/workbook.test-support.ts";
import {
  startWorldForTest,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import {
  allItems,
  importErrorMessage,
  importSuccessfully,
  postImport,
  problemsWithDefaults,
  withAnswer,
} from "./import.test-support.ts";

const mugs = async (world: World): Promise<number | undefined> =>
  (await allItems(world)).find(({ sku }) => sku === "M")?.quantity;

test("a count sheet does not undo what has left or arrived since its export", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price,quantity\nMug,M,5,20\nCup,C,5,20");
  const blank = await (await fetch(`${world.url}/stocks?format=csv&countSheet=true`)).text();
  const sheet = blank.replace("Mug,default,", "$&20").replace("Cup,default,", "$&19");
  const misplaced = blank.replace("Mug,default,,20", "Mug,default,,19");
  assert.partialDeepStrictEqual(await problemsWithDefaults(world, misplaced, "?job=count"), [
    { code: "invalid-value" },
  ]);
  await world.post("/orders", { name: "Mug", quantity: 2, type: "buy" });
  assert.partialDeepStrictEqual(await problemsWithDefaults(world, sheet, "?job=count"), [
    { code: "moved-stock", facts: { item: "Mug", before: 20, now: 18 } },
  ]);
  assert.equal((await importSuccessfully(world, sheet, "?job=count&answer=moved=skip")).changed, 1);
  assert.equal(await mugs(world), 18);
  await importSuccessfully(world, sheet, await withAnswer(world, sheet, "?job=count", "moved=counted"));
  assert.equal(await mugs(world), 20);
  assert.deepEqual(await problemsWithDefaults(world, sheet, "?job=count"), []);
});

/** Exports a count sheet of 20 mugs and 20 cups. `filled` returns it with the counts, the mug's in line 2. */
async function exportedSheet(t: TestContext) {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price,quantity\nMug,M,5,20\nCup,C,5,20");
  const lines = (await (await fetch(`${world.url}/stocks?format=csv&countSheet=true`)).text()).split("\r\n");
  const filled = (...counts: number[]): string =>
    [lines[0], ...counts.map((count, i) => lines.at(i - 3)?.replace(",,", `,${count},`))].join("\n");
  const sell = (name: string, quantity: number) => world.post("/orders", { name, quantity, type: "buy" });
  const stocks = async () => (await allItems(world)).slice(-2).map(({ quantity }) => quantity);
  return { world, filled, sell, stocks };
}

test("movements since a count sheet's export are asked about even if they cancel out, but a hold is not", async (t) => {
  const { world, filled, sell, stocks } = await exportedSheet(t);
  await sell("Mug", 5);
  await importSuccessfully(world, "sku,quantity\nM,5", "?delivery=A");
  assert.equal((await world.post("/holds", { lines: [{ name: "Cup", quantity: 1 }] })).body.error, undefined);
  const sheet = filled(15, 18);
  for (const file of [sheet, sheet.replace("on hand at export,", "").replaceAll(",20,v1", ",v1")])
    assert.partialDeepStrictEqual((await postImport(world, file, "?job=count")).body.error, {
      problemCount: 1,
      problems: [{ code: "moved-stock", facts: { item: "Mug", now: 20 } }],
    });
  await importSuccessfully(world, sheet, await withAnswer(world, sheet, "?job=count", "moved=skip"));
  assert.deepEqual(await stocks(), [20, 17]);
});

test("a count sheet of another market asks about each count that would change a stock", async (t) => {
  const { filled } = await exportedSheet(t);
  const { world } = await exportedSheet(t);
  const foreign = filled(15, 20).replaceAll(/v1:\w+/g, "v1:other");
  assert.match(await importErrorMessage(world, foreign, "?job=count"), /another market.*"Mug".*movement\?$/);
});

test("an answer about moved units covers neither another item nor a later movement", async (t) => {
  for (const name of ["Cup", "Mug"]) {
    const { world, filled, sell, stocks } = await exportedSheet(t);
    await sell("Mug", 2);
    const sheet = filled(17, 19);
    const answered = await withAnswer(world, sheet, "?job=count", "moved=counted");
    await sell(name, 4);
    const before = await stocks();
    for (const query of [answered, "?job=count&answer=moved=counted"])
      assert.match(await importErrorMessage(world, sheet, query), /earlier answer does not cover/);
    assert.deepEqual(await stocks(), before);
    await importSuccessfully(world, sheet, await withAnswer(world, sheet, answered, "moved=skip"));
    assert.deepEqual(await stocks(), name === "Cup" ? [18, 16] : [14, 19]);
  }
});

test("a question about moved units names its items, and each can have its own answer", async (t) => {
  const { world, filled, sell, stocks } = await exportedSheet(t);
  await sell("Mug", 2);
  await sell("Cup", 3);
  const sheet = filled(16, 19);
  assert.match(await importErrorMessage(world, sheet, "?job=count"), /"Mug".*also holds for "Cup" in line 3/);
  let query = "?job=count";
  for (const answer of ["moved=each", "moved-2=counted", "moved-3=skip"])
    query = await withAnswer(world, sheet, query, answer);
  await importSuccessfully(world, sheet, query);
  assert.deepEqual(await stocks(), [16, 17]);
});

test("a count sheet's moved rows are asked about with `setStock`, and if its record is hidden", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price,quantity @ default,quantity @ north\nMug,M,5,20,7");
  await importSuccessfully(world, "sku,quantity\nM,3", "?delivery=A&location=north");
  const sheet = "sku,name,location,counted,on hand at export\nM,Mug,default,19,20\nM,Mug,North,7,7";
  const moved = [{ code: "moved-stock", facts: { location: "north", before: 7, now: 10 } }];
  const xml = sheetXml(sheet.split("\n").map((line) => line.split(",")));
  const body = buildWorkbook({
    A: xml.replace("<sheetData>", '<cols><col min="5" max="5" hidden="1"/></cols>$&'),
  });
  for (const query of ["job=count", "job=count&answer=hidden-columns=skip", "setStock=true"]) {
    const { error } = (await world.get(`/stocks/import?${query}`, { method: "POST", body })).body;
    assert.partialDeepStrictEqual(error, { problemCount: 1, problems: moved }, query);
  }
  await importSuccessfully(world, sheet, "?setStock=true&answer=moved=skip");
  assert.equal(await mugs(world), 29);
});

test("an invoice without totals sets no selling prices unasked, and is received without a question", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price,quantity\nMug,M,12.50,20");
  const invoice = "Invoice 17\nSKU,Qty,Unit Price\nM,10,4.10";
  const order = "SKU,Qty Ordered,Unit Price\nM,10,4.10";
  for (const file of [invoice, order, "Invoice No,SKU,Qty,Unit Price\n17,M,10,4.10"])
    assert.partialDeepStrictEqual(await problemsWithDefaults(world, file), [{ code: "other-job" }]);
  await importSuccessfully(world, invoice, "?delivery=17");
  assert.partialDeepStrictEqual(await allItems(world), [{ sku: "M", price: 12.5, quantity: 30 }]);
});

test("a note is added once, whatever its name and location are the second time", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price,quantity @ north\nMug,M,5,1");
  const note = "sku,quantity\nM,4";
  const receive = (query: string) => problemsWithDefaults(world, note, `?job=receive&delivery=${query}`);
  for (const query of ["Acme 142&location=north", "Acme 142", "acme 142&location=default"])
    assert.deepEqual(await receive(query), []);
  for (const location of ["north", "default"])
    assert.partialDeepStrictEqual(await receive(`Acme-142&location=${location}`), [
      { code: "repeated-delivery", facts: { delivery: "Acme 142" } },
    ]);
  assert.equal(await mugs(world), 5);
  assert.deepEqual(await receive("Acme 143&location=north&answer=delivery=new"), []);
  assert.equal(await mugs(world), 9);
});

test("a count is advised of a location only if that leaves every item with exactly its counted units", async (t) => {
  const world = await startWorldForTest(t);
  const places = [",,", "9,,", ",9,", ",,9", "4,5,", ",4,5"];
  const headings = "name,sku,price,quantity @ default,quantity @ north,quantity @ south";
  const advised: string[] = [];
  for (const [i, first] of places.entries())
    for (const [j, second] of places.slice(i).entries()) {
      const [a, b] = [`A${i}${j}`, `B${i}${j}`];
      await importSuccessfully(world, `${headings}\n${a},${a},1,${first}\n${b},${b},1,${second}`);
      const file = `sku,counted\n${a},10\n${b},10`;
      const problems = await problemsWithDefaults(world, file, "?job=count");
      assert.ok(problems.length <= 1, "one question for the whole file");
      const [, location] = /--location (\w+)/.exec(problems[0]?.problem ?? "") ?? [];
      if (location === "NAME") continue;
      if (location !== undefined) {
        advised.push(location);
        await importSuccessfully(world, file, `?job=count&location=${location}`);
      }
      for (const name of [a, b]) assert.equal((await world.get(`/stocks/${name}`)).body.data.quantity, 10);
    }
  assert.deepEqual(advised, ["north", "south", "north", "south"]);
});

test("a cell of any length gives a finding of bounded size", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price,quantity @ north\nMug,M,5,9");
  const long = "x".repeat(100_000);
  for (const [file, query] of [
    [`sku,location,counted\nM,${long},1`, "?job=count"],
    [`sku,counted\n${long},1`, "?job=count"],
    [`sku,quantity,unit\nM,1,${long}`, "?delivery=A&location=north"],
    [`sku,uses\nM,${long}`, ""],
    [`sku,available from\nM,${long}`, ""],
    [`sku,max per order\nM,${long}`, ""],
  ] as const) {
    const { length } = JSON.stringify(await problemsWithDefaults(world, file, query));
    assert.ok(length > 100 && length < 5_000, `${length} characters for ${file.slice(0, 30)}`);
  }
});
