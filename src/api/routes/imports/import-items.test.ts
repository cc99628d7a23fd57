import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeCommand } from "../../../app/schema.ts";
import { FindingList } from "../../../imports/findings/finding-list.ts";
import {
  type Answer,
  fetchAnswer,
  setUpSharedWorld,
  startWorldForTest,
  statusAndReason,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { withAnswer } from "./import.test-support.ts";

const world = setUpSharedWorld();

interface ImportReply {
  readonly added: number;
  readonly changed: number;
  readonly unchanged: number;
  readonly keptStocks: number;
  readonly problems: readonly { readonly line?: number; readonly problem: string }[];
  readonly warningCount: number;
  readonly warnings: readonly { readonly line?: number; readonly warning: string }[];
  readonly columns: object;
  readonly changes: readonly { readonly values: object }[];
}

async function postImport(
  file: string,
  query = "",
): Promise<{ readonly answer: Answer; readonly reply: ImportReply }> {
  const answer = await fetchAnswer(`${world.url}/stocks/import?similar=new${query.replace("?", "&")}`, {
    method: "POST",
    body: file,
  });
  return { answer, reply: answer.body.data as unknown as ImportReply };
}

const importCounts = ({ added, changed, unchanged }: ImportReply): readonly number[] => [
  added,
  changed,
  unchanged,
];

async function readStockPriceAndSku(name: string): Promise<readonly unknown[]> {
  const { data } = (await world.get(`/stocks/${encodeURIComponent(name)}`)).body;
  return [data.quantity, data.priceMinor, data.sku];
}

test("importing a file adds and updates items, and importing it again changes nothing", async () => {
  const file = "Artikel;EAN;Preis;Bestand\nKäse;4006381333931;3,50;12\nFishCo;;18,99;999\n";
  const trial = await postImport(file, "?dryRun=true");
  assert.deepEqual(importCounts(trial.reply), [1, 1, 0]);
  assert.equal((await world.get("/stocks/K%C3%A4se")).status, 404);
  assert.deepEqual(importCounts((await postImport(file)).reply), [1, 1, 0]);
  assert.deepEqual(await readStockPriceAndSku("Käse"), [12, 350, "4006381333931"]);
  const [stock, price] = await readStockPriceAndSku("FishCo");
  assert.equal(price, 1_899);
  assert.notEqual(stock, 999, "the quantity may be old, so the stock is kept");
  // Count only import commands, because the front-end may submit others at any time, such as acknowledgements.
  const importCommands = (): number =>
    [...world.market.commandCounts.keys()].filter((hex) =>
      decodeCommand(Buffer.from(hex, "hex")).kind.endsWith("-import"),
    ).length;
  const submitted = importCommands();
  assert.ok(submitted > 0);
  const again = await postImport(file);
  assert.deepEqual(importCounts(again.reply), [0, 0, 2]);
  assert.equal(again.reply.keptStocks, 1);
  assert.equal(importCommands(), submitted, "nothing was submitted");
  assert.deepEqual((await postImport(file, "?setStock=true")).reply.changed, 1);
  assert.equal((await readStockPriceAndSku("FishCo"))[0], 999);
});

test("an import tolerates a sku that a spreadsheet mangled (such as 4.00638E+12) for an existing item, but refuses it for a new item", async () => {
  await postImport("name,sku,price\nA,00423,1\nB,4006381333948,1\n");
  assert.deepEqual(
    importCounts((await postImport("name,sku,price\nA,423,1\nB,4.00638E+12,1\n")).reply),
    [0, 0, 2],
  );
  const { answer } = await postImport("name,sku,price\nNew,4.00638E+12,1\n");
  assert.match(
    answer.body.error?.message ?? "",
    /^Nothing was imported\. Line 2: The sku .* shortened by a spreadsheet/,
  );
});

test("an import with invalid rows imports nothing, and a dry run lists every problem with its line number", async () => {
  const file = "name,sku,price\nGood,,1\n,S-1,1\nFree,,\nGood,,2\n..,,1\nA,4006381333931,1\n";
  const { answer } = await postImport(file);
  assert.deepEqual(statusAndReason(answer), [422, "file-refused"]);
  const { reply } = await postImport(file, "?dryRun=true");
  assert.deepEqual(reply.problems.map(({ line }) => line).sort(), [3, 4, 5, 6, 7]);
  assert.equal((await world.get("/stocks/Good")).status, 404);
});

const importErrorMessage = async (file: string, query = ""): Promise<string> =>
  (await postImport(file, query)).answer.body.error?.message ?? "none";

const importWarnings = async (file: string, query = ""): Promise<string> =>
  (await postImport(file, query)).reply.warnings
    .map(({ line, warning }) => `${line ?? "file"}: ${warning}`)
    .join("\n");

test("an import takes price and quantity from the columns that the user names", async () => {
  const file = "SKU,Name,Sale price,Regular price,In stock?,Stock On Hand\nC-1,Cap,16,18,1,40\n";
  const { reply } = await postImport(file, "?column=price=Regular+price&column=quantity=6&column=ignore=5");
  assert.deepEqual(reply.columns, {
    name: "Name",
    sku: "SKU",
    price: "Regular price",
    quantity: "Stock On Hand",
  });
  assert.deepEqual([reply.warnings, await readStockPriceAndSku("Cap")], [[], [40, 1_800, "C-1"]]);
  await postImport(file.replace("C-1", "other"), "?column=price=Sale+price&column=sku%3D&column=quantity=");
  assert.deepEqual(await readStockPriceAndSku("Cap"), [40, 1_600, "C-1"]);
  assert.deepEqual(statusAndReason((await postImport(file, "?column=cost=SKU")).answer), [400, "malformed"]);
  assert.match(
    await importErrorMessage("name,Cost\nHat,5\n"),
    /without a price.* --column price=.* column=price=HEADING/,
  );
});

test('with `setStock`, stock is replaced only from a column that clearly holds unit counts, not from a 0/1 "In stock" column', async () => {
  await postImport("name,sku,price,quantity\nMug,M-1,5,40\n");
  const setStock = "?setStock=true";
  for (const heading of ["In stock?", "In stock"])
    assert.match(await importErrorMessage(`SKU,${heading}\nM-1,1\n`, setStock), /has cells that do not fit/);
  for (const file of ["sku,price\nM-1,5\n", "sku,quantity\nM-1,\n"])
    assert.equal(
      await importWarnings(file, setStock),
      "file: No stock is replaced, because no row has a quantity.",
    );
  assert.equal((await readStockPriceAndSku("Mug"))[0], 40);
  assert.equal(await importWarnings("SKU,In stock\nM-1,1\n", `${setStock}&column=quantity=In+stock`), "");
  assert.equal((await readStockPriceAndSku("Mug"))[0], 1);
});

test("an import warns how many new items start with a stock of 0", async () => {
  const trial = "?dryRun=true";
  assert.match(
    await importWarnings("name,price,Shelf\nX,1,5\nY,1,6\nFishCo,1,7\n", trial),
    /^file: 2 new items start with a stock of 0, because no column .* --column quantity=/,
  );
  assert.equal(
    await importWarnings("name,price,quantity\nX,1,\nY,1,0\n", trial),
    "file: 1 new item starts with a stock of 0, because the quantity is empty.",
  );
});

test("an import refuses a row whose `Product ID` belongs to an item with a different name, and asks if the column is headed `SKU`", async () => {
  await postImport("Product ID,Name,Price\n901,Grüner Tee,18\n");
  const hose = "Product ID,Name,Price\n901,Garden Hose,99\n";
  assert.match(
    await importErrorMessage(hose),
    /The id "901" belongs to "Grüner Tee", but the row calls it "Garden Hose"/,
  );
  assert.deepEqual(importCounts((await postImport(hose, "?column=sku=")).reply), [1, 0, 0]);
  assert.deepEqual(await readStockPriceAndSku("Grüner Tee"), [0, 1_800, "901"]);
  assert.equal(await importWarnings("Product ID,Name,Price\n901,GRÜNER  TEE,19\n"), "");
  const asked = /Line 2: The sku "901" belongs to "Grüner Tee", but the row calls it "Sencha"/;
  assert.match(await importErrorMessage("SKU,Name,Price\n901,Sencha,20\n"), asked);
  assert.equal(
    await importErrorMessage("SKU,Name,Price\n901,Sencha,19\n"),
    "none",
    "a row that changes nothing",
  );
  const [sencha, named] = ["Product ID,Name,Price\n901,Sencha,21\n", "?column=sku=Product+ID"];
  assert.match(await importErrorMessage(sencha, named), asked);
  assert.deepEqual(await readStockPriceAndSku("Grüner Tee"), [0, 1_900, "901"]);
  await postImport(sencha, await withAnswer(world, sencha, named, "name=same"));
  assert.deepEqual(await readStockPriceAndSku("Grüner Tee"), [0, 2_100, "901"]);
});

test("an import with an empty body, no recognised columns or invalid parameters is refused", async () => {
  assert.match((await postImport("")).answer.body.error?.message ?? "", /body is empty/);
  assert.match((await postImport("a,b\n1,2\n")).answer.body.error?.message ?? "", /No column is known/);
  assert.equal((await postImport("name\nA\n", "?dryrun=true")).answer.status, 400);
  assert.equal((await postImport("name\nA\n", "?decimal=dot")).answer.status, 400);
  const foreign = { origin: "http://elsewhere.example", "content-type": "text/plain" };
  const { status } = await fetchAnswer(`${world.url}/stocks/import`, {
    method: "POST",
    body: "name\nA\n",
    headers: foreign,
  });
  assert.equal(status, 415, "a page of another site may send this without asking");
});

test("an import gets 401 without the operator's token", async (t) => {
  const guarded = await startWorldForTest(t, { token: "secret" });
  const url = "/stocks/import";
  assert.equal(
    (await fetchAnswer(guarded.url + url, { method: "POST", body: "name,price\nA,1\n" })).status,
    401,
  );
});

test("an exception during an import fails that request without ending the process", async (t) => {
  const broken = t.mock.method(FindingList.prototype, "addUrgent", () => {
    throw new RangeError("broken");
  });
  assert.deepEqual(statusAndReason((await postImport("name,price\nE,1\n")).answer), [500, "internal"]);
  broken.mock.restore();
  assert.deepEqual(importCounts((await postImport("name,price\nE,1\n")).reply), [1, 0, 0]);
});
