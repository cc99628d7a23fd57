/**
 * Property tests for imports. In every file format, a row must match the same item regardless of the file's other rows.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { shopNames } from "../../../imports/interpret/shops/shop-header.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import {
  startWorldForTest,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import {
  allItems,
  exportItemsText,
  type Item,
  importErrorMessage,
  importSuccessfully,
  setStockQuery,
  withAnswer,
} from "./import.test-support.ts";
import { type FileFormat, fileFormats, renderShopFile, type Variant } from "./shop-files.test-support.ts";

const sizes = ["S", "M", "L", "XL"] as const;

const arbitraryProducts = fc.array(
  fc.record({ sizes: fc.subarray(sizes.slice(0, -1)), hasSkus: fc.boolean() }),
  {
    minLength: 2,
    maxLength: 3,
  },
);

/**
 * Generates a test step: edit one product in the simulated shop, and then import some of the shop's rows. `ranks` has
 * one element per row: null leaves the row out, and a number sets its place in the file.
 */
const arbitraryStep = fc.record({
  edit: fc.constantFrom("none", "title", "variant"),
  product: fc.nat(2),
  ranks: fc.array(fc.option(fc.nat(9), { freq: 2 }), { minLength: 12, maxLength: 12 }),
});
type ValueOf<Arbitrary> = Arbitrary extends fc.Arbitrary<infer Value> ? Value : never;

/**
 * Imports a shop's catalog, performs the steps, and checks the market's items after each. Each run has its own products
 * and prices, so that all runs can share one market. A variant is identified by its unique price.
 */
async function runImportSteps(
  world: World,
  format: FileFormat,
  run: number,
  given: ValueOf<typeof arbitraryProducts>,
  steps: readonly ValueOf<typeof arbitraryStep>[],
): Promise<void> {
  const first = 1_000 + 100 * run;
  const variantOf = (product: number, size: string, title: string, hasSku: boolean): Variant => {
    const id = product + 2 + (sizes as readonly string[]).indexOf(size);
    return { product, id, title, size, sku: hasSku ? `s${id}` : "", units: 1 };
  };
  const shop = given.flatMap((one, i) =>
    (one.sizes.length === 0 || format.hasNoVariants ? [""] : one.sizes).map((size) =>
      variantOf(first + 10 * i, size, `Kettel ${first + i}`, one.hasSkus || format.needsSkus === true),
    ),
  );
  const catalog = format.catalog ?? format;
  const others = (await allItems(world)).length;
  const items = async () => (await allItems(world)).slice(others);
  await importSuccessfully(world, renderShopFile(catalog, shop));
  for (const [i, { edit, product, ranks }] of steps.entries()) {
    const edited = shop.filter((variant) => variant.product === first + 10 * (product % given.length));
    const last = edited.at(-1) as Variant;
    if (edit === "title")
      for (const variant of edited) variant.title = variant.title.replace("Kettel", "Kettle");
    const isAdded = edit === "variant" && !format.catalog && last.size !== "" && last.size !== "XL";
    if (isAdded) shop.push(variantOf(last.product, "XL", last.title, last.sku !== ""));
    const rankOf = (variant: Variant): number | null =>
      ranks[shop.indexOf(variant)] ?? (variant === shop.at(-1) && isAdded ? 0 : null);
    let rows = shop
      .filter((row) => rankOf(row) !== null)
      .sort((a, b) => Number(rankOf(a)) - Number(rankOf(b)));
    if (rows.length === 0) rows = [last];
    const before = await items();
    const send = (query = ""): Promise<string> => {
      for (const row of rows) row.units = 2 + i;
      return importErrorMessage(
        world,
        renderShopFile(format, rows),
        `${setStockQuery}&answer=ids=same${query}`,
      );
    };
    if (format.hasNoIds && rows.some(({ sku, title }) => sku === "" && title.startsWith("Kettle"))) {
      assert.match(await send("&similar=ask"), /adds .*"Kettle.*--similar new/);
      assert.deepEqual(await items(), before);
      for (const variant of shop.filter(({ sku }) => sku === ""))
        variant.title = variant.title.replace("Kettle", "Kettel");
    }
    let answer = await send();
    // Without an id, only the shop can tell a corrected title from a reused sku.
    if (/but the row calls it "Kettle/.test(answer)) {
      assert.deepEqual(await items(), before);
      const query = await withAnswer(
        world,
        renderShopFile(format, rows),
        `${setStockQuery}&answer=ids=same`,
        "name=same",
      );
      answer = await importErrorMessage(world, renderShopFile(format, rows), query);
    }
    assert.equal(answer, "none", renderShopFile(format, rows));
    const after = await items();
    assert.deepEqual(
      after.map(({ price, quantity }) => [price, quantity]),
      shop.map(({ id, units }) => [id, units]),
    );
    for (const [k, item] of before.entries()) {
      if (rows.some(({ id }) => id === item.price)) continue;
      // Correcting the title "Kettel" renames the whole product, which also affects variants that are not in the file.
      // Ignore that one difference.
      const product = after[k]?.product?.replace("Kettle", "Kettel");
      assert.deepEqual(
        { ...after[k], product },
        { ...item, product: item.product?.replace("Kettle", "Kettel") },
      );
    }
  }
}

/**
 * Fixed cases, so that every test run covers a one-row file, an added variant and a corrected title, with and without
 * skus.
 */
const fixedExamples = [false, true].map(
  (hasSkus): [ValueOf<typeof arbitraryProducts>, ValueOf<typeof arbitraryStep>[]] => [
    [
      { sizes: ["S", "M"], hasSkus },
      { sizes: ["S"], hasSkus },
    ],
    [
      { edit: "variant", product: 1, ranks: [null, 0] },
      { edit: "title", product: 0, ranks: [0, null, 1] },
    ],
  ],
);

test("re-importing a shop's file with fewer rows, a corrected title or a new variant neither duplicates items nor changes unrelated ones", async (t) => {
  assert.deepEqual(
    shopNames.filter((name) => !fileFormats.some((format) => format.name === name)),
    [],
  );
  for (const format of fileFormats)
    await t.test(
      `re-importing a file in the format ${format.name} duplicates no items (headings: ${format.headings.slice(0, 30)})`,
      async (t) => {
        const world = await startWorldForTest(t);
        const sample = renderShopFile(format, [
          { product: 1, id: 2, title: "A", size: "", sku: "a", units: 1 },
        ]);
        assert.equal((await importSuccessfully(world, sample, "?dryRun=true")).format, format.name);
        let runs = 0;
        const property = fc.property(
          arbitraryProducts,
          fc.array(arbitraryStep, { minLength: 1, maxLength: 4 }),
          (given, steps) => runImportSteps(world, format, runs++, given, steps),
        );
        await fc.assert(property, {
          examples: fixedExamples,
          numRuns: byDepth(1, 3, 40),
          endOnFailure: true,
        });
      },
    );
});

test("correcting a name in an exported file and importing the file renames the item instead of duplicating it", async (t) => {
  const world = await startWorldForTest(t);
  let runs = 0;
  const edits = fc.array(fc.constantFrom("omit", "keep", "title", "variant"), { minLength: 3, maxLength: 3 });
  const property = fc.property(edits, fc.boolean(), async (chosen, hasSkus) => {
    const title = `Kettel ${runs++}`;
    const added = chosen.map((_, i) => `${title},size=S${i},${hasSkus ? `${runs}-S${i}` : ""},9,1`);
    await importSuccessfully(world, ["product,options,sku,price,quantity", ...added].join("\n"));
    const expected = [...(await allItems(world))];
    const [headings, ...lines] = (await exportItemsText(world)).trim().split("\r\n");
    const rows = chosen.flatMap((edit, i) => {
      const at = lines.length - chosen.length + i;
      const [line = "", item = assert.fail()] = [lines[at], expected[at]];
      if (edit === "omit") return [];
      if (edit === "keep") return line;
      const change = (text: string): string =>
        edit === "title" ? text.replace("Kettel", "Kettle") : text.replaceAll(`S${i}`, `L${i}`);
      if (edit === "title") expected[at] = { ...item, name: change(item.name) };
      else expected.push({ ...(JSON.parse(change(JSON.stringify(item))) as Item), id: expected.length + 1 });
      // To add a variant, the user copies a row and empties its `as exported` cell.
      return edit === "title" ? change(line) : change(line).replace(/[^,]*$/, "");
    });
    await importSuccessfully(world, [headings, lines[0], ...rows].join("\n"));
    assert.deepEqual(await allItems(world), expected);
  });
  await fc.assert(property, {
    examples: [[["title", "omit", "variant"], false]],
    numRuns: byDepth(1, 4, 40),
  });
});
