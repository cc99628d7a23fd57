import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { idempotencyKeyId } from "../../../app/fixture.test-support.ts";
import { encodeCommand } from "../../../app/schema.ts";
import { byDepth, longTest } from "../../../lib/depth.test-support.ts";
import {
  startWorld,
  startWorldForTest,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import {
  allItems,
  exportItemsText,
  type Item,
  importErrorMessage,
  importSuccessfully,
  problemsWithDefaults,
  setStockQuery,
  withAnswer,
} from "./import.test-support.ts";

/** Returns the imported items. They are the only ones with the topic "T". */
const importedItems = async (world: World): Promise<readonly Item[]> =>
  (await allItems(world)).filter(({ topic }) => topic === "T");

const describeImportedItems = async (world: World): Promise<readonly string[]> =>
  (await importedItems(world)).map(({ name, price, quantity }) => `${name}: ${quantity} at ${price}`);

const csvWithHeadings =
  (headings: string): ((...rows: readonly string[]) => string) =>
  (...rows) =>
    [headings, ...rows.map((row) => `${row},T`)].join("\n");
const shopifyProductsFile = csvWithHeadings(
  "Handle,Title,Option1 Value,Variant SKU,Variant Price,Variant Inventory Qty,Type",
);
const shopifyInventoryFile = csvWithHeadings("Handle,Title,Option1 Value,SKU,Dock,HS Code,COO");
/**
 * Builds a file without a shop platform's product ids. Its items are stored without such an id, like all items that
 * version 0.3 imported.
 */
const plainFile = csvWithHeadings("name,price,quantity,topic");
const jugRows = ["jug-1,Jug,,,5,1", "jug,Jug,,,7,1"];

for (const isOld of [false, true])
  test(`re-importing two Shopify products with the same title in reverse order keeps them as two items${isOld ? ", even if their handles were not stored" : ""}`, async (t) => {
    const world = await startWorldForTest(t);
    await importSuccessfully(
      world,
      isOld ? plainFile("Jug,5,1", "Jug (jug),7,1") : shopifyProductsFile(...jugRows),
    );
    const { added, changed } = await importSuccessfully(
      world,
      shopifyProductsFile(...jugRows.toReversed()),
      "?answer=handles=same",
    );
    assert.deepEqual([added, changed], [0, 0]);
    await importSuccessfully(
      world,
      shopifyInventoryFile("jug,Jug,Default Title,,4", "jug-1,Jug,Default Title,,3"),
      setStockQuery,
    );
    await importSuccessfully(world, shopifyProductsFile("jug-1,Pitcher,,,6,"));
    assert.deepEqual(await describeImportedItems(world), ["Jug: 3 at 6", "Jug (jug): 4 at 7"]);
  });

test("product ids from WooCommerce, Square and PrestaShop keep two items with the same name apart", async (t) => {
  for (const [headings, kind] of [
    ["ID,Type,Name,Regular price,Categories,Parent", "simple"],
    ["Token,Variation Name,Item Name,Price,Category", ""],
    ["Product ID,Reference,Name,Price tax excluded,Category", ""],
  ] as const) {
    const world = await startWorldForTest(t);
    const rows = [`1,${kind},Jug,5`, `2,${kind},Jug,7`];
    for (const order of [rows, rows.toReversed()])
      await importSuccessfully(world, csvWithHeadings(headings)(...order));
    assert.deepEqual(await describeImportedItems(world), ["Jug: 0 at 5", "Jug (2): 0 at 7"]);
  }
});

test("re-imported WooCommerce variants are matched by their ids, in any order and even without their product's row", async (t) => {
  const world = await startWorldForTest(t);
  const woo = csvWithHeadings(
    "ID,Type,Name,Parent,Attribute 1 name,Attribute 1 value(s),Regular price,Categories",
  );
  const rows = [1, 3].flatMap((id) => [
    `${id},variable,Tee,,Size,S,`,
    `${id + 1},variation,Tee - S,id:${id},Size,S,${id}`,
  ]);
  await importSuccessfully(world, woo(...rows));
  for (const order of [rows.toReversed(), rows.slice(3), rows.slice(1, 2), rows])
    assert.partialDeepStrictEqual(await importSuccessfully(world, woo(...order)), { added: 0, changed: 0 });
});

test("a Shopify product with the same title as an existing item is imported separately only if their Shopify handles are known to differ", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, shopifyProductsFile("clock,Clock,,,900,1"));
  await importSuccessfully(world, shopifyProductsFile("clock-1,Clock,,,20,2"));
  assert.deepEqual(await describeImportedItems(world), ["Clock: 1 at 900", "Clock (clock-1): 2 at 20"]);
  await importSuccessfully(world, plainFile("Lamp,900,1"));
  assert.match(
    await importErrorMessage(world, shopifyProductsFile("lamp-1,Lamp,,,20,2")),
    /may be about "Lamp", or about another/,
  );
  await importSuccessfully(
    world,
    shopifyProductsFile("lamp-1,Lamp,,,20,2", "lamp,Lamp,,,900,1"),
    "?answer=handles=other",
  );
  assert.deepEqual((await describeImportedItems(world)).slice(2), [
    "Lamp: 1 at 900",
    "Lamp (lamp-1): 2 at 20",
  ]);
});

test("a Shopify row whose handle or option changed is matched by its sku, and is refused as ambiguous if it has no sku", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, shopifyProductsFile("tee,Tee,S,,9,1", "cap,Cap,S,c,9,1"));
  assert.match(
    await importErrorMessage(world, shopifyProductsFile("tee,Tee,Small,,9,1"), "?similar=ask"),
    /adds "Tee - Small"/,
  );
  assert.match(
    await importErrorMessage(world, shopifyProductsFile("pot,Pot,,c,9,1")),
    /another handle and another title/,
  );
  for (const row of ["cap,Cap,Small,c,9,1", "hat,Cap,Small,c,9,1", "hat,Cap,Small,,9,1"])
    assert.equal((await importSuccessfully(world, shopifyProductsFile(row))).added, 0);
  assert.equal(
    (await importSuccessfully(world, shopifyProductsFile("tee,Tee,M,,9,1", "tee,,S,,9,1"))).added,
    1,
  );
});

for (const heading of ["sku", "size"])
  test(`an import whose ${heading} column would split an existing item into variants is asked about`, async (t) => {
    const world = await startWorldForTest(t);
    await importSuccessfully(world, plainFile("Tee,9,5"));
    const split = csvWithHeadings(`name,${heading},price,quantity,topic`)("Tee,S,9,2", "Tee,M,9,3");
    assert.match(
      await importErrorMessage(world, split, "?similar=ask"),
      /adds "Tee.* No skus tell them apart/,
    );
    await importSuccessfully(world, csvWithHeadings("name,retired,topic")("Tee,yes"));
    for (const added of [2, 0]) assert.equal((await importSuccessfully(world, split)).added, added);
  });

test("of several imported rows with an existing item's name, only the row with the same sku is matched to that item", async (t) => {
  const world = await startWorldForTest(t);
  const sizes = csvWithHeadings("name,sku,size,price,quantity,topic");
  await importSuccessfully(world, sizes("Tee,s,,9,2"));
  assert.equal((await importSuccessfully(world, sizes("Tee,m,M,9,3", "Tee,s,S,9,2"))).added, 1);
});

test("if two rows of a Shopify file have the same sku, re-importing them in any order keeps the same two items", async (t) => {
  const world = await startWorldForTest(t);
  const rows = ["a,A,,x,1,1", "b,B,,x,2,2"];
  for (const order of [rows, rows.toReversed(), rows.slice(1)])
    await importSuccessfully(world, shopifyProductsFile(...order));
  assert.deepEqual(await describeImportedItems(world), ["A: 1 at 1", "B: 2 at 2"]);
});

test("a Shopify file with a new title for only one variant renames the product for all its variants", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, shopifyProductsFile("r,Runer,41,,9,1", "r,,42,,9,1"));
  await importSuccessfully(world, shopifyProductsFile("r,Runner,42,,9,1"));
  assert.deepEqual(
    (await importedItems(world)).map(({ product }) => product),
    ["Runner", "Runner"],
  );
});

test("if the market would refuse an import, a dry run reports the same error message as the real import", async (t) => {
  const world = await startWorldForTest(t);
  const variants = csvWithHeadings("name,price,product,product terms,topic");
  await importSuccessfully(world, variants("A,1,Air,max per customer=1", "B,1,Air,"));
  const escaping = variants("B,1,Other,");
  const { problems } = await importSuccessfully(world, escaping, "?dryRun=true");
  assert.deepEqual(
    problems.map(({ problem }) => problem),
    [await importErrorMessage(world, escaping)],
  );
});

test("if an item is edited during an import's dry run, the reply warns that the dry run could not check everything", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, plainFile("Jug,5,1"));
  const edit = encodeCommand({
    kind: "edit-item",
    id: idempotencyKeyId(1),
    item: { kind: "name", name: "Jug" },
    delta: 1,
  });
  for (const replica of world.replicas)
    replica.corruptsReplyTo = ({ kind }) => {
      if (kind === "stage-import") world.market.submit([edit]);
      return false;
    };
  const outcome = await importSuccessfully(world, plainFile("Mug,5,1"), "?dryRun=true");
  assert.match(JSON.stringify(outcome), /"added":1,.*edited or imported during this dry run/);
  assert.deepEqual(await describeImportedItems(world), ["Jug: 2 at 5"]);
});

test("an import refuses a name that contains terminal colour codes", async (t) => {
  const world = await startWorldForTest(t);
  const name = "\u001b[32mTop\u001b[0m";
  const sizes = csvWithHeadings("name,size,price,topic");
  for (const body of [
    plainFile(`${name},5,1`),
    sizes(`${name},S,5`, ",M,5"),
    shopifyProductsFile(`top,${name},S,,5,1`),
  ])
    assert.match(await importErrorMessage(world, body), /Line 2: .*control character/);
});

for (const heading of ["quantity", "quantity @ north"])
  test(`importing an export twice applies an edit to the "${heading}" column only once, even if units were written off after the export`, async (t) => {
    const world = await startWorldForTest(t);
    await importSuccessfully(world, csvWithHeadings(`name,price,${heading},topic`)("Jug,5,12"));
    await world.post("/orders", { name: "Jug", quantity: 1, type: "buy" });
    await world.post("/orders", { name: "Jug", quantity: 1, type: "buy" });
    const edited = (await exportItemsText(world, "csv")).replace(/^(Jug,.*?),10,/m, "$1,9,");
    const { body } = await world.post("/orders/0/return", {
      lines: [{ line: 0, quantity: 1 }],
      restock: false,
    });
    assert.equal(body.error?.message, undefined);
    assert.equal((await world.post("/orders/1/cancel", { restock: false })).status, 200);
    assert.equal((await importSuccessfully(world, edited)).changed, 1);
    const again = await withAnswer(world, edited, "", "applied=yes");
    assert.equal((await importSuccessfully(world, edited, again)).changed, 0);
    assert.deepEqual(await describeImportedItems(world), ["Jug: 9 at 5"]);
  });

test("an edited quantity that equals a delivery since the export is neither dropped nor added unasked", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,price,quantity\nJug,5,10");
  const edited = (await exportItemsText(world)).replace(/^(Jug,.*?),10,/m, "$1,15,");
  await importSuccessfully(world, "name,quantity\nJug,5", "?job=receive&delivery=Acme");
  assert.partialDeepStrictEqual(await problemsWithDefaults(world, edited), [{ code: "repeated-edit" }]);
  const answered = await withAnswer(world, edited, "", "applied=no");
  await importSuccessfully(world, edited, answered);
  assert.match(await importErrorMessage(world, edited, answered), /adjusted by 10/);
  assert.equal((await allItems(world)).at(-1)?.quantity, 20);
});

test("an export of another market, or from before a restore, overwrites nothing unasked", async (t) => {
  const [before, world] = [await startWorldForTest(t), await startWorldForTest(t)];
  await importSuccessfully(before, "name,sku,price\nJug,J,5\nPot,P,6");
  const file = (await exportItemsText(before)).replaceAll(/v1:\w+/g, "v1:other");
  assert.equal((await importSuccessfully(world, file)).added, 2);
  await importSuccessfully(world, "sku,price\nP,7");
  const edited = file.replace(/^(Jug,.*?),5,/m, "$1,4,");
  const prices = async () => (await allItems(world)).slice(-2).map(({ price }) => price);
  assert.partialDeepStrictEqual(await problemsWithDefaults(world, edited), [{ code: "foreign-export" }]);
  assert.deepEqual(await prices(), [5, 7]);
  await importSuccessfully(world, edited, "?answer=export=all");
  assert.deepEqual(await prices(), [4, 6]);
});

test("an item that was imported with its product id as its SKU gets its real SKU from a later file that has both columns", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, csvWithHeadings("Product ID,Name,Price,Category")("71,Jug,5"));
  const both = csvWithHeadings("Product ID,Product Code/SKU,Name,Price,Category,Product UPC/EAN");
  assert.match(await importErrorMessage(world, both("71,J,Pitcher,5")), /id is the sku of "Jug"/);
  const bigCommerce = csvWithHeadings("Item Type,Product ID,Product Code/SKU,Product Name,Price,Category");
  assert.match(
    await importErrorMessage(world, bigCommerce("Product,71,J,Pitcher,5")),
    /id is the sku of "Jug"/,
  );
  assert.partialDeepStrictEqual(
    await importSuccessfully(world, bigCommerce("Product,71,J,Jug,5"), "?dryRun=true"),
    {
      added: 0,
      changed: 1,
    },
  );
  await importSuccessfully(world, both("71,J,Jug,5", "72,M,Mug,3"));
  assert.deepEqual(
    (await importedItems(world)).map(({ sku }) => sku),
    ["J", "M"],
  );
});

longTest(
  "an inventory file that reduces the stock of over 5,000 items is refused in a dry run, but one that reduces none is imported",
  async (t) => {
    const world = await startWorldForTest(t);
    const rows = (end: string) =>
      Array.from({ length: 5_001 }, (_, i) => `p${i},P${i},Default Title,,${end}`);
    await importSuccessfully(world, shopifyProductsFile(...rows("5,2")));
    const { problems } = await importSuccessfully(
      world,
      shopifyInventoryFile(...rows("1")),
      `${setStockQuery}&dryRun=true`,
    );
    assert.match(problems[0]?.problem ?? "", /at most 5,000/);
    assert.equal(
      (await importSuccessfully(world, shopifyInventoryFile(...rows("2")), setStockQuery)).changed,
      5_001,
    );
    assert.partialDeepStrictEqual((await world.get("/stocks/P5000")).body.data, {
      quantity: 2,
      locations: [{ name: "Dock", quantity: 2 }],
    });
  },
);

/**
 * Generates rows of a Shopify file. Each variant has a unique price, by which the test identifies it whatever its name.
 */
const arbitraryShopifyRows = fc
  .array(
    fc.tuple(
      fc.constantFrom("Jug", "JUG", "Jug - S", "Tee", "42"),
      fc.subarray(["S", "M", "L"]),
      fc.boolean(),
    ),
    { minLength: 2, maxLength: 5 },
  )
  .map((all) =>
    all.flatMap(([title, sizes, hasSkus], p) =>
      (sizes.length === 0 ? ["Default Title"] : sizes).map((size, v) => ({
        handle: p,
        cells: `h-${p},${title},${size},${hasSkus ? `s${p}-${v}` : ""}`,
        price: 10 * p + v + 1,
      })),
    ),
  );

/** Generates rows of a plain spreadsheet. It has no handles, so each product needs a unique name. */
const arbitraryPlainRows = fc
  .array(fc.tuple(fc.subarray(["S", "M", "L"]), fc.boolean()), { minLength: 2, maxLength: 5 })
  .map((all) =>
    all.flatMap(([sizes, hasSkus], p) =>
      (sizes.length === 0 ? [""] : sizes).map((size, v) => ({
        handle: p,
        cells: `Top ${p},${size},${hasSkus ? `s${p}-${v}` : ""}`,
        price: 10 * p + v + 1,
      })),
    ),
  );

const formats = [
  ["Shopify's files", arbitraryShopifyRows, shopifyProductsFile, shopifyInventoryFile],
  [
    "plain tables",
    arbitraryPlainRows,
    csvWithHeadings("name,size,sku,price,quantity,topic"),
    csvWithHeadings("name,size,sku,quantity,topic"),
  ],
] as const;

for (const [format, someRows, withPrices, withCounts] of formats)
  test(`importing ${format} gives the same items, prices and stock when the rows are shuffled, repeated or split across files`, async () => {
    const cases = someRows.chain((rows) => {
      const pass = fc.tuple(
        fc.shuffledSubarray(rows, { minLength: rows.length }),
        fc.integer({ min: 1, max: 5 }),
      );
      return fc.tuple(fc.constant(rows), fc.array(pass, { minLength: 3, maxLength: 3 }));
    });
    const property = fc.property(cases, async ([rows, passes]) => {
      const world = await startWorld();
      try {
        for (const [pass, [order, files]] of passes.entries()) {
          const isCount = pass === 2;
          const units = (price: number): number => (isCount ? 50 - price : price + 1);
          for (const part of Map.groupBy(order, ({ handle }) => handle % files).values()) {
            const lines = part.map(({ cells, price }) =>
              [cells, ...(isCount ? [] : [price]), units(price)].join(),
            );
            const { changed } = await importSuccessfully(
              world,
              (isCount ? withCounts : withPrices)(...lines),
              setStockQuery,
            );
            assert.equal(changed, isCount ? part.length : 0);
          }
          const items = (await importedItems(world)).toSorted((a, b) => a.price - b.price);
          assert.deepEqual(
            items.map(({ price, quantity, product }, i) => [
              price,
              quantity,
              product ? items.findIndex((one) => one.product === product) : i,
            ]),
            rows.map(({ price, handle }) => [
              price,
              units(price),
              rows.findIndex((one) => one.handle === handle),
            ]),
          );
        }
      } finally {
        await world.close();
      }
    });
    await fc.assert(property, { numRuns: byDepth(6, 6, 300) });
  });
