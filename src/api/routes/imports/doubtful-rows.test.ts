import assert from "node:assert/strict";
import { test } from "node:test";
import { startWorldForTest } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import {
  allItems,
  importErrorMessage,
  importSuccessfully,
  problemsWithDefaults,
  setStockQuery,
  withAnswer,
} from "./import.test-support.ts";

test("a row whose sku and options mean different items is refused", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,size,price,quantity\nSock,K1,S,3,5\nSock,K1,M,4,1\nHat,H1,M,9,2");
  const before = await allItems(world);
  for (const row of ["Sock,K1,M,9", "Sock,H1,M,9", "Sock,H1,,9", "Hat,K1,M,9"])
    assert.match(
      await importErrorMessage(world, `name,sku,size,quantity\n${row}`, setStockQuery),
      /The sku "[KH]1" belongs to .* but the row/,
    );
  assert.deepEqual(await allItems(world), before);
  const renamed = "name,sku,size,quantity\nSock,K1,Small,9";
  assert.equal((await importSuccessfully(world, renamed, setStockQuery)).added, 0);
});

test("variants whose parent may be either of two products are refused", async (t) => {
  const world = await startWorldForTest(t);
  const woo = (cap: string, hat: string): string =>
    [
      "ID,Type,SKU,Name,Regular price,Stock,Parent,Attribute 1 name,Attribute 1 value(s)",
      "1,variable,P,Cap,,,,Size,S",
      `2,variation,,Cap - S,5,1,${cap},Size,S`,
      "3,variable,P,Hat,,,,Size,M",
      `4,variation,,Hat - M,6,2,${hat},Size,M`,
    ].join("\n");
  const table = "name,sku,parent,size,price\nCap,P,,,\nHat,P,,,\n,C1,P,S,5";
  for (const file of [woo("P", "P"), table])
    assert.match(await importErrorMessage(world, file), /The parent "P" may mean several products/);
  await importSuccessfully(world, woo("id:1", "id:3"));
  assert.deepEqual(
    (await allItems(world)).flatMap(({ product }) => product ?? []),
    ["Cap", "Hat"],
  );
});

test("an error value in any column that is read refuses the file, but a text like it does not", async (t) => {
  const world = await startWorldForTest(t);
  for (const file of [
    "name,price,size\nA,1,S\nA,1,#N/A",
    "name,price,size\nA,1,#REF!",
    "name,price,unit\nA,1,#N/A",
    "name,price\n#NV,1",
  ])
    assert.match(await importErrorMessage(world, file), /is a spreadsheet's error value/);
  assert.equal((await importSuccessfully(world, "name,price,notes\n#SALE!,1,#N/A")).added, 1);
});

test("two columns with one meaning are accepted only if they agree in every row", async (t) => {
  const world = await startWorldForTest(t);
  const file = `name,price,qty,stock\n${Array.from({ length: 500 }, (_, i) => `Item ${i},1,2,2\n`).join("")}`;
  assert.match(await importErrorMessage(world, `${file}Last,1,2,3`), /"qty", is one of several/);
  assert.equal((await importSuccessfully(world, file)).added, 500);
});

test("the answer that was sent last decides, and covers only the name that was asked about", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price\nBuns,A,50\nMug,B,5");
  const file = "sku,name,price\nA,Rolls,40\nB,Cup,5";
  const aboutOne = await withAnswer(world, file, "", "name=same");
  await importSuccessfully(world, "sku,price\nB,6");
  const aboutBoth = await withAnswer(world, file, aboutOne, "name=same");
  await importSuccessfully(world, "sku,price\nB,5");
  const asked = [{ code: "uncertain-match" }];
  assert.partialDeepStrictEqual(await problemsWithDefaults(world, file, aboutBoth), asked);
  assert.equal((await importSuccessfully(world, file, `${aboutBoth}&answer=name=skip`)).skipped, 1);
  const again = await withAnswer(world, file, aboutBoth, "name=same");
  assert.partialDeepStrictEqual(
    await problemsWithDefaults(world, file.replace("Rolls", "Cola"), again),
    asked,
  );
  assert.equal((await importSuccessfully(world, file, again)).changed, 1);
});
