/** The law: rows match by id, by sku, or by exact name and options, and no doubt about an item is settled unasked. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { byDepth } from "../../../lib/depth.test-support.ts";
import {
  startWorld,
  startWorldForTest,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import {
  allItems,
  exportItemsText,
  importSuccessfully,
  problemsWithDefaults,
} from "./import.test-support.ts";

const itemsNamed = async (world: World, pattern: RegExp): Promise<string[]> =>
  (await allItems(world)).flatMap(({ name, price, quantity }) =>
    pattern.test(name) ? `${name} ${price} ${quantity}` : [],
  );

test("a corrected name without a sku is asked about once, however much it differs", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,price,quantity\nSteel kettel,9,5");
  for (const name of ["Steel kettle", "Boiler"]) {
    const problems = await problemsWithDefaults(world, `name,price,quantity\n${name},9,5\nPot,1,1`);
    assert.partialDeepStrictEqual(problems, [{ code: "similar-title", facts: { added: [name, "Pot"] } }]);
    assert.equal(problems.length, 1);
  }
  assert.partialDeepStrictEqual(await problemsWithDefaults(world, "name,sku,price\nSteel kettle,K1,9"), [
    { code: "similar-title", facts: { added: ["Steel kettle"] } },
  ]);
  assert.deepEqual(await itemsNamed(world, /Steel|Boiler/), ["Steel kettel 9 5"]);
});

test("the advice for a corrected name leaves the stock as it is", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,price,quantity\nSteel kettel,9,5");
  const [question] = await problemsWithDefaults(world, "name,price,quantity\nSteel kettle,9,5");
  assert.match(
    question?.problem ?? "",
    /the name and options that the item has now\. To rename an item, export/,
  );
  assert.deepEqual(await problemsWithDefaults(world, "name,sku,price,quantity\nSteel kettel,K1,9,5"), []);
  const renamed = (await exportItemsText(world)).replace("Steel kettel", "Steel kettle");
  assert.deepEqual(await problemsWithDefaults(world, renamed), []);
  assert.deepEqual(await itemsNamed(world, /Steel/), ["Steel kettle 9 5"]);
});

test("new items are asked about exactly if the file deals with items without a sku, and leaves one out", async () => {
  const presence = fc.constantFrom("absent", "without sku", "with sku");
  const goods = fc.record({ inMarket: presence, inFile: presence });
  type Goods = typeof goods extends fc.Arbitrary<infer Drawn> ? Drawn : never;
  const property = fc.property(fc.array(goods, { minLength: 2, maxLength: 5 }), async (drawn) => {
    const world = await startWorld();
    try {
      const table = (place: keyof Goods): string[] =>
        drawn.flatMap((one, i) =>
          one[place] === "absent" ? [] : `Pot ${i},${one[place] === "with sku" ? `P${i}` : ""},1,`,
        );
      // A retired item is never asked about.
      const builtIn = (await allItems(world)).map(({ name }) => `${name},,,yes`);
      const file = (place: keyof Goods): string =>
        ["name,sku,price,retired", ...builtIn, ...table(place)].join("\n");
      await importSuccessfully(world, file("inMarket"));
      const has = (inMarket: Goods["inMarket"], inFile?: Goods["inFile"]): boolean =>
        drawn.some((one) => one.inMarket === inMarket && one.inFile === (inFile ?? one.inFile));
      const dealsWithThem =
        has("absent", "without sku") || has("without sku", "with sku") || !has("with sku");
      const addsItems = has("absent", "without sku") || has("absent", "with sku");
      const isInDoubt = dealsWithThem && addsItems && has("without sku", "absent");
      assert.deepEqual(
        (await problemsWithDefaults(world, file("inFile"))).map(({ code }) => code),
        isInDoubt ? ["similar-title"] : [],
      );
      const expected = drawn.filter(
        (one) => one.inMarket !== "absent" || (one.inFile !== "absent" && !isInDoubt),
      );
      assert.equal((await itemsNamed(world, /^Pot/)).length, expected.length);
    } finally {
      await world.close();
    }
  });
  const pair = (inMarket: Goods["inMarket"], inFile: Goods["inFile"]): Goods => ({ inMarket, inFile });
  const corrected = [pair("without sku", "absent"), pair("absent", "with sku")];
  const other = pair("with sku", "absent");
  const examples: [Goods[]][] = [
    [corrected],
    [[...corrected, other]],
    [[...corrected, other, pair("without sku", "with sku")]],
    [[...corrected, other, pair("absent", "without sku")]],
  ];
  await fc.assert(property, { examples, numRuns: byDepth(8, 20, 200) });
});

test("two skus are two items, whatever other rows the file has", async (t) => {
  const blouses = "name,sku,size,price,quantity\nBlouse,B1,S,10,1\nBlouse,B2,S,20,2";
  for (const file of [blouses, `${blouses}\nCoat,C1,S,30,3\nCoat,C2,M,40,4`]) {
    const world = await startWorldForTest(t);
    await importSuccessfully(world, "name,sku,price\nCap,CAP,1");
    for (const _ of [1, 2]) assert.deepEqual(await problemsWithDefaults(world, file), []);
    const found = (await allItems(world)).filter(({ name }) => name.startsWith("Blouse"));
    assert.deepEqual(
      found.map(({ sku, price, quantity }) => `${sku} ${price} ${quantity}`),
      ["B1 10 1", "B2 20 2"],
    );
  }
});

test("a column of unknown meaning is asked about before a row changes an item that only its name finds", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,Flavour,price\nTea,mint,3");
  const cocoa = "name,Flavour,price\nTea,cocoa,5";
  assert.partialDeepStrictEqual(await problemsWithDefaults(world, cocoa), [
    { code: "which-columns", facts: { columns: [{ heading: "Flavour", doubt: "variants" }] } },
  ]);
  const asOptions = "?column=options=Flavour";
  assert.partialDeepStrictEqual(await problemsWithDefaults(world, cocoa, asOptions), [
    { choices: [{ answer: "options=same" }, { answer: "options=other" }] },
  ]);
  await importSuccessfully(world, cocoa, `${asOptions}&answer=options=other`);
  assert.deepEqual(await itemsNamed(world, /^Tea/), ["Tea 3 0", "Tea - cocoa 5 0"]);
  assert.deepEqual(await problemsWithDefaults(world, "name,Flavour,price\nTea,mint,3"), []);
  assert.deepEqual(await problemsWithDefaults(world, "name,Flavour,price\nTea,,4"), []);
  assert.deepEqual(await problemsWithDefaults(world, cocoa, "?column=ignore=Flavour"), []);
});

test("a row without options beside its variants is what the user says, whatever its quantity is", async (t) => {
  for (const [units, answer, items] of [
    [3, "item", 3],
    [7, "skip", 2],
  ] as const) {
    const world = await startWorldForTest(t);
    const file = `name,size,price,quantity\nPolo,,9,${units}\nPolo,S,9,1\nPolo,M,9,2`;
    assert.partialDeepStrictEqual(await problemsWithDefaults(world, file), [
      { code: "ambiguous-item", line: 2 },
    ]);
    await importSuccessfully(world, file, `?answer=product-row=${answer}`);
    assert.equal((await itemsNamed(world, /^Polo/)).length, items);
  }
});

test("a variant is found by its product and options, in any order and under any name", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,product,options,sku,price\nRunner,Shoe,size=42; color=red,A,9");
  for (const file of [
    "product,options,price\nShoe,color=red; size=42,9",
    "name,Größe,color,price\nShoe,42,red,9",
  ])
    assert.equal((await importSuccessfully(world, file, "?dryRun=true")).added, 0, file);
  assert.partialDeepStrictEqual(await problemsWithDefaults(world, "name,price\nShoe,9"), [
    { code: "similar-title", facts: { added: ["Shoe"] } },
  ]);
});
