import assert from "node:assert/strict";
import { test } from "node:test";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { startWorldForTest } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { importLimits } from "../../imports/findings/limits.ts";
import { NameCorrectionDetector } from "../../imports/match/corrected-names.ts";
import { lookupWithoutSources } from "../../imports/match/market-lookup.test-support.ts";
import type { MarketLookup } from "../../imports/match/market-lookup.ts";
import { buildSpellingIndex } from "../../imports/match/spelling-index.ts";
import {
  allItems,
  exportItemsText,
  importErrorMessage,
  importSuccessfully,
  importWarnings,
  setStockQuery,
} from "./import.test-support.ts";

test("the spelling index matches titles that differ by a typo, but not those with a different number, size or word", async () => {
  const others = [..."bcdfghjklm"].flatMap((letter) => [
    `${letter.repeat(5)} kettle`,
    `Steel ${letter.repeat(5)}`,
  ]);
  const find = await buildSpellingIndex([
    ...others,
    "Steel kettle",
    "Café mug",
    "T-shirt XXL",
    "Seat A12",
    "Cap",
    "Чайник",
  ]);
  for (const title of ["Steel kettel", "Tseel kettle", "steel ketle", "Steelkettle"])
    assert.equal(find(title), "Steel kettle", title);
  assert.deepEqual(["Cafe mgu", "Tshirt XXL", "Чайнек"].map(find), ["Café mug", "T-shirt XXL", "Чайник"]);
  for (const title of ["STEEL KETTLE", "Steel bottle", "T-shirt XXXL", "Seat A21", "Seat B12", "Cup"])
    assert.equal(find(title), undefined, title);
});

test("an import is refused if a new row's name is almost that of an existing item which is not in the file", async (t) => {
  const world = await startWorldForTest(t);
  const headings = "name,color,sku,price,quantity,retired\n";
  const others = Array.from({ length: 260 }, (_, i) => `Pin ${i},,,1,1\n`).join("");
  await importSuccessfully(
    world,
    `${headings}${others}Kettel,,,9,5\nPolo,gren,,9,1\nPolo,red,,9,1\nLantren,,,9,1,yes\nTaepot,,A,9,1`,
  );
  const answer = (rows: string) => importErrorMessage(world, headings + rows);
  for (const row of ["Kettle,,,8,5", "Kettle,,K,8,5", "Kettal,,,30,5", "Kettel.,,,8,5", "Kett-el,,,8,5"])
    assert.match(await answer(row), /"Kett.*" may be "Kettel"/);
  assert.match(await answer("Polo,green,,9,1"), /"Polo - green" may be "Polo - gren"/);
  for (const rows of ["Kettle,,,9,5\nKettel,,,9,5", "Teapot,,B,9,5", "Lantern,,,9,1", "Polo,blue,,9,1"])
    assert.doesNotMatch(
      JSON.stringify(await importSuccessfully(world, headings + rows, "?dryRun=true")),
      /added beside|--similar/,
      rows,
    );
  for (const query of ["?similar=same", ""])
    assert.equal((await importSuccessfully(world, `${headings}Polo,green,,9,1`, query)).added, 0);
  assert.equal((await importSuccessfully(world, `${headings}Kettle,,,9,5`, "?similar=new")).added, 1);
  assert.match(
    await importErrorMessage(world, `${headings}Kettl,,,9,5`, "?similar=same"),
    /"Kettel" or "Kettle"/,
  );
});

test("a row whose name resembles an existing item's is added only with `similar=new`", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,price\nShirt,9\nBlue LP,9");
  for (const name of ["Skirt", "Ｂｌｕｅ ＬＰ", "Blue LP."]) {
    const file = `name,price,quantity\n${name},9,1`;
    const before = await allItems(world);
    for (const query of ["", "?similar=ask", "?job=edit", setStockQuery])
      assert.match(await importErrorMessage(world, file, query), /with a corrected title/);
    assert.match(await importErrorMessage(world, file, "?similar=warn"), /similar must be .*ask.*same.*new/);
    assert.deepEqual(await allItems(world), before);
    await importSuccessfully(world, file, "?similar=new");
    assert.equal((await allItems(world)).at(-1)?.name, name);
  }
});

test("an import detects product names that differ only by a trailing period or full-width letters, and merges them on request", async (t) => {
  const world = await startWorldForTest(t);
  for (const stray of ["Vest.", "Ｖｅｓｔ"]) {
    const file = `name,size,price\n${stray},S,9\nVest,XL,12`;
    assert.match(await importErrorMessage(world, file), /Line 2: The file has both .* and "Vest"/);
    assert.deepEqual((await importSuccessfully(world, file, "?similar=new&dryRun=true")).problems, []);
    await importSuccessfully(world, file, "?similar=same");
    assert.deepEqual(
      (await allItems(world)).slice(-2).map(({ name }) => name),
      ["Vest - S", "Vest - XL"],
    );
  }
  for (const query of ["?similar=new", ""])
    await importSuccessfully(world, "name,price\nCap,1\nCap.,2", query);
});

test("if there are too many titles to check for typos, the import warns or refuses, and never skips the check silently", async () => {
  const many = importLimits.comparedNamesMax + 1;
  const check = async (similar: "ask" | "new", rows: number, items: number): Promise<string> => {
    const titles = new NameCorrectionDetector(false, similar);
    for (let line = 1; line <= rows; line++)
      titles.recordNewRow({ line, name: line < rows ? `${line}` : "Kettle", sku: `${line}` });
    const find: MarketLookup["items"] = async ({ ids }) =>
      ids.filter((id) => id <= items).map((id) => ({ id, name: id < items ? `${id}` : "Kettel" }) as ItemRow);
    return JSON.stringify(await titles.check(() => false, lookupWithoutSources(find)));
  };
  assert.match(await check("ask", 1, many), /"similar-title".*Kettle.* may be .*Kettel/);

  assert.match(await check("ask", many, 1), /"too-large".*too many to check.*say --similar new/);
  assert.match(await check("new", 1, many), /"incomplete-check".*Only 20000 titles/);
  assert.equal(await check("ask", many, 0), "[]");
});

test("an import with `similar=same` adds a new size to an existing product whose name is spelled slightly differently", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,size,price\nCalender,S,5\nCalender,M,6");
  const file = "name,size,price\nCalendar,XL,9\nCalendar,M,6";
  assert.partialDeepStrictEqual(await importSuccessfully(world, file, "?similar=same"), {
    added: 1,
    changed: 0,
  });
  assert.equal((await allItems(world)).at(-1)?.product, "Calender");
});

test('different goods with similar titles, such as "Part VII" and "Part VIII", are imported without being refused as typos', async (t) => {
  const world = await startWorldForTest(t);
  const file = (...rows: readonly string[]) => `name,size,price\n${rows.map((row) => `${row},9`).join("\n")}`;
  await importSuccessfully(
    world,
    file("Row AB,", "Part VII,", "Grade A,", "红色衬衫,", "Shirt,S", "Shirt,M", "Skirt,S"),
  );
  assert.equal(
    (await importSuccessfully(world, file("Row BA,", "Part VIII,", "Grade A+,", "蓝色衬衫,", "Skirt,M")))
      .added,
    5,
  );
});

test("an Etsy listing with a reworded title is recognised as an existing item by its description and price", async (t) => {
  const world = await startWorldForTest(t);
  const file = (title: string) =>
    `TITLE,DESCRIPTION,PRICE,CURRENCY_CODE,MATERIALS,IMAGE1\n${title},Thrown by hand,9`;
  await importSuccessfully(world, file("Mug"));
  assert.match(await importErrorMessage(world, file("Stoneware cup")), /"Stoneware cup" may be "Mug"/);
  assert.equal((await importSuccessfully(world, file("Stoneware cup"), "?similar=same")).added, 0);
  await importSuccessfully(world, (await exportItemsText(world)).replace("Mug", "Stoneware cup"));
  assert.equal((await importSuccessfully(world, file("Stoneware cup"))).added, 0);
});

test("an import recognises an existing variant even if its options are reordered or written differently, such as size 42.0 for 42", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "product,options,sku,price\nShoe,size=42; color=red,A,9");
  for (const file of [
    "product,options,price\nShoe,color=red; size=42,9",
    "name,size,color,price\nShoe,42.0,red,9",
  ])
    assert.equal((await importSuccessfully(world, file, "?dryRun=true")).added, 0, file);
  for (const file of ["name,price\nShoe,9", "product,options,sku,price\nShoes,size=43; color=red,B,9"])
    assert.match(await importWarnings(world, file, "?dryRun=true"), /added beside "Shoe - 42 \/ red"/, file);
});

test("an import refuses a likely typo of an existing item's name, even if the row has a Square product id", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,size,price\nKettel,S,2\nKettel,L,3");
  const file = "Token,Item Name,Variation Name,Price\nA,Kettle,S,2\nB,Kettle,L,3";
  assert.match(await importErrorMessage(world, file), /may be "Kettel - S"/);
  for (const query of ["?similar=same", ""])
    assert.equal((await importSuccessfully(world, file, query)).added, 0);
});

test("the spelling index reads at most 250 titles in one turn of the event loop", async () => {
  let [inThisTurn, most] = [0, 0];
  function* titles() {
    for (let i = 0; i < 2_000; i++) {
      if (inThisTurn === 0)
        setImmediate(() => {
          inThisTurn = 0;
        });
      most = Math.max(most, ++inThisTurn);
      yield `Kettle ${i}`;
    }
  }
  const find = await buildSpellingIndex(titles());
  assert.deepEqual([most, find("Ketle 1999")], [250, "Kettle 1999"]);
});
