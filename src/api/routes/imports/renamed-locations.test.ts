/** The law: counting the same shelf under another name creates no stock unless the user has said so. */
import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { startWorldForTest } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { allItems, importErrorMessage, importSuccessfully, setStockQuery } from "./import.test-support.ts";

const bagAt = (location: string): string => `name,sku,price,quantity @ ${location}\nBag,B1,5,23`;
const same = (pair: string): string => `${setStockQuery}&sameLocation=${encodeURIComponent(pair)}`;

const counts = {
  "Shopify's rows": (at, units) => `Handle,Title,SKU,Location,On hand\nbag,Bag,B1,${at},${units}`,
  "Shopify's columns": (at, units) => `Handle,Title,SKU,HS Code,COO,${at}\nbag,Bag,B1,,,${units}`,
  Square: (at, units) => `Token,Item Name,Variation Name,SKU,Current Quantity ${at}\n1,Bag,,B1,${units}`,
  Magento: (at, units) => `source_code,sku,status,quantity\n${at},B1,1,${units}`,
  "a table": (at, units) => `sku,on hand @ ${at}\nB1,${units}`,
} satisfies Record<string, (at: string, units: number) => string>;

for (const [format, count] of Object.entries(counts))
  test(`a count of a renamed store is refused until the user answers: ${format}`, async (t) => {
    const world = await startWorldForTest(t);
    const total = async (): Promise<unknown> => (await world.get("/stocks/Bag")).body.data.quantity;
    await importSuccessfully(world, bagAt("Shop location"));
    // An import that changes no stock would still add the location, which cannot be removed.
    for (const [units, query] of [
      [23, setStockQuery],
      [0, setStockQuery],
      [23, ""],
    ] as const)
      assert.match(
        await importErrorMessage(world, count("Mall", units), query),
        /--new-location Mall, .* --same-location 'Mall=Shop location'.* newLocation, .* sameLocation\./,
      );
    const answered = await importSuccessfully(world, count("Mall", 21), same("mall=shop location"));
    assert.deepEqual([answered.addedLocations, await total()], [[], 21]);
    await importSuccessfully(world, count("Mall", 4), `${setStockQuery}&newLocation=mall`);
    assert.equal(await total(), 25);
    await importSuccessfully(world, count("Mall", 5), setStockQuery);
    assert.equal(await total(), 26);
  });

for (const [format, count] of Object.entries(counts)) {
  test(`the advice undoes a stock that a wrong answer has doubled: ${format}`, async (t) => {
    const world = await startWorldForTest(t);
    await importSuccessfully(world, bagAt("Shop"));
    const file = count("Mall", 23);
    const pair = "Mall=Shop";
    await importSuccessfully(world, file, `${setStockQuery}&newLocation=Mall`);
    const advice = await importErrorMessage(world, file, same(pair));
    const [, heading] = /23 at "Mall".* 0 under "(.*?)"/.exec(advice) ?? [];
    assert.equal(heading, "on hand @ Mall");
    await importSuccessfully(world, `sku,${heading}\nB1,0`, setStockQuery);
    await importSuccessfully(world, file, same(pair));
    assert.equal((await world.get("/stocks/Bag")).body.data.quantity, 23);
    assert.match(await importErrorMessage(world, file, setStockQuery), /first stock at "Mall"/);
  });

  test(`an item's first stock at an existing location needs an answer too: ${format}`, async (t) => {
    const world = await startWorldForTest(t);
    await importSuccessfully(world, bagAt("Shop"));
    await importSuccessfully(world, "name,price,quantity @ Mall\nHat,5,2");
    assert.match(await importErrorMessage(world, count("Mall", 23), setStockQuery), /first stock at "Mall"/);
    assert.match(await importErrorMessage(world, "sku,on hand\nB1,23", setStockQuery), /--location Shop/);
    for (const [query, total] of [
      [same("Mall=Shop"), 21],
      [`${setStockQuery}&newLocation=Mall`, 42],
    ] as const) {
      await importSuccessfully(world, count("Mall", 21), query);
      assert.equal((await world.get("/stocks/Bag")).body.data.quantity, total);
    }
    // Restocking a store that has sold out needs no answer.
    await world.post("/orders", { name: "Bag", quantity: 21, type: "buy", from: ["Mall"] });
    assert.equal((await importSuccessfully(world, count("Mall", 21), setStockQuery)).changed, 1);
  });
}

test("such a count is refused with each total that it would lead to", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, `${bagAt("Shop location")}\nHat,H1,5,2`);
  const file = `${counts["Shopify's rows"]("Mall", 23)}\nhat,Hat,H1,Mall,1`;
  const { problems } = await importSuccessfully(world, file, `${setStockQuery}&dryRun=true`);
  assert.match(
    problems.map(({ problem }) => problem).join("\n"),
    /"Mall", and does not name "Shop location".*\n.*"Bag" goes from 23 to 46\.\n.*"Hat" goes from 2 to 3\./,
  );
  assert.match(await importErrorMessage(world, file, setStockQuery), /count twice/);
  assert.equal((await world.get("/stocks/Bag")).body.data.quantity, 23);
});

test("there is no question if the file counts the item at its old location, however late, or its items have no stock there", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, `${bagAt("Shop")}\nHat,H1,5,0`);
  const others = Array.from({ length: 300 }, (_, i) => `New ${i},1,Mall,1\n`).join("");
  const doubts = async (rows: string): Promise<unknown> => {
    const query = `${setStockQuery}&dryRun=true&column=location=location`;
    return (await importSuccessfully(world, `name,price,location,quantity\n${rows}`, query))
      .doubtfulLocations;
  };
  assert.deepEqual(await doubts(`Bag,,Mall,1\n${others}`), ["Mall"]);
  assert.deepEqual(await doubts(`Bag,,Mall,1\n${others}Hat,,Shop,1`), ["Mall"]);
  assert.equal(await doubts(`Bag,,Mall,1\n${others}Bag,,Shop,1`), undefined);
  assert.equal(await doubts("Hat,,Mall,1"), undefined);
});

for (const old of ["default", "a=b"])
  test(`a count under another name treats held units as it does at "${old}"`, async (t) => {
    const world = await startWorldForTest(t);
    await importSuccessfully(world, bagAt(old));
    await world.post("/holds", { name: "Bag", quantity: 3 });
    for (const [heading, free] of [
      ["on hand", 7],
      ["available", 10],
    ] as const) {
      const file = `sku,${heading} @ x=y\nB1,10`;
      assert.match(await importErrorMessage(world, file, setStockQuery), /count twice/);
      await importSuccessfully(world, file, same(`x=y=${old}`));
      assert.equal((await world.get("/stocks/Bag")).body.data.quantity, free);
    }
  });

/** What a file says about an item at a location: a count, nothing, or that the item is not carried there. */
type Cell = number | "" | "not stocked";
/** A store at which the item is not enabled is not counted, whatever its quantity. */
const squareCells = (cell: Cell): string => (cell === "" ? "N,7" : `Y,${Number(cell) || 0}`);
const drawnFormats: readonly [
  string,
  string[],
  string,
  (sku: string, cells: Cell[], places: string[]) => string[],
][] = [
  [
    "Magento",
    ["default", "B", "C"],
    "source_code,sku,status,quantity",
    (sku, cells, places) =>
      cells.flatMap((cell, i) => (cell === "" ? [] : `${places[i]},${sku},1,${Number(cell) || 0}`)),
  ],
  [
    "Shopify's rows",
    ["A", "B", "C"],
    "Handle,Title,SKU,Location,On hand",
    (sku, cells, places) => cells.map((cell, i) => `${sku},${sku},${sku},${places[i]},${cell}`),
  ],
  [
    "Shopify's columns",
    ["A", "B", "C"],
    "Handle,Title,SKU,HS Code,COO,A,B,C",
    (sku, cells) => [`${sku},${sku},${sku},,,${cells}`],
  ],
  [
    "Square",
    ["A", "B", "C"],
    `Token,Item Name,Variation Name,SKU,${[..."ABC"].map((at) => `Enabled ${at},Current Quantity ${at}`)}`,
    (sku, cells) => [`${sku},${sku},,${sku},${cells.map(squareCells)}`],
  ],
];

for (const [format, places, headings, write] of drawnFormats)
  test(`exactly the items that gain a location and keep an uncounted one are questioned: ${format}`, async (t) => {
    const world = await startWorldForTest(t);
    const shelf = fc.record({
      had: fc.constantFrom(0, 4),
      cell: fc.constantFrom<Cell>("", "", "not stocked", 0, 4, 9),
    });
    const books = fc.sample(fc.tuple(shelf, shelf, shelf), { numRuns: 60, seed: 1 }).map((shelves, i) => ({
      sku: `s${i}`,
      shelves,
      before: shelves.reduce((sum, { had }) => sum + had, 0),
      after: shelves.reduce((sum, { had, cell }) => sum + (cell === "" ? had : Number(cell) || 0), 0),
      isDoubtful:
        shelves.some(({ had, cell }) => had === 0 && Number(cell) > 0) &&
        shelves.some(({ had, cell }) => had > 0 && cell === ""),
    }));
    const items = books.map(({ sku, shelves }) => `${sku},${sku},1,${shelves.map(({ had }) => had)}`);
    await importSuccessfully(
      world,
      [`name,sku,price,${places.map((at) => `quantity @ ${at}`)}`, ...items].join("\n"),
    );
    const file = [
      headings,
      ...books.flatMap(({ sku, shelves }) =>
        write(
          sku,
          shelves.map(({ cell }) => cell),
          places,
        ),
      ),
    ].join("\n");
    assert.match(await importErrorMessage(world, file, setStockQuery), /count twice/);
    const { problems, doubtfulLocations = [] } = await importSuccessfully(
      world,
      file,
      `${setStockQuery}&dryRun=true`,
    );
    assert.deepEqual(
      problems.slice(doubtfulLocations.length).map(({ problem }) => problem),
      books
        .filter((book) => book.isDoubtful)
        .map(({ sku, before, after }) => `The total of "${sku}" goes from ${before} to ${after}.`),
    );
    await importSuccessfully(world, file, [setStockQuery, ...doubtfulLocations].join("&newLocation="));
    assert.deepEqual(
      (await allItems(world)).slice(-books.length).map(({ quantity }) => quantity),
      books.map(({ after }) => after),
    );
  });

test("`not stocked` removes only free units, only in a count, and adds no location", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, bagAt("Shop"));
  await world.post("/holds", { name: "Bag", quantity: 3 });
  const file =
    "Handle,Title,SKU,Location,Available\nbag,Bag,B1,shop,Not stocked\nbag,Bag,B1,Mall,not stocked";
  assert.partialDeepStrictEqual(await importSuccessfully(world, file), { changed: 0, keptStocks: 1 });
  assert.deepEqual((await importSuccessfully(world, file, setStockQuery)).addedLocations, []);
  assert.partialDeepStrictEqual((await world.get("/stocks/Bag")).body.data, { quantity: 0, held: 3 });
});

test("a count without a location is told to use --location", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, bagAt("Shop"));
  const file = "sku,quantity\nB1,23";
  assert.match(await importErrorMessage(world, file, setStockQuery), /--location Shop/);
  const confirmed = await importSuccessfully(world, file, `${same("default=default")}&dryRun=true`);
  assert.partialDeepStrictEqual(confirmed, { changed: 1, problemCount: 0 });
  for (const [at, changed] of [
    ["Shop", 0],
    ["default", 1],
  ])
    assert.equal((await importSuccessfully(world, file, `${setStockQuery}&location=${at}`)).changed, changed);
});

test("a count without a location is asked about a store that has sold out, whose next count would double it", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, bagAt("Shop"));
  await world.post("/orders", { name: "Bag", quantity: 23, type: "buy" });
  const file = "sku,quantity\nB1,20";
  assert.match(await importErrorMessage(world, file, setStockQuery), /--location Shop/);
  await importSuccessfully(world, file, `${setStockQuery}&location=Shop`);
  await importSuccessfully(world, counts["a table"]("Shop", 20), setStockQuery);
  assert.equal((await world.get("/stocks/Bag")).body.data.quantity, 20);
});

test("a sold-out store is not advised while another has stock, nor asked about if the item has lain at default", async (t) => {
  const world = await startWorldForTest(t);
  const headings = "name,price,quantity @ default,quantity @ Fair,quantity @ Shop";
  await importSuccessfully(world, `${headings}\nHat,5,,2,\nBag,5,,2,20\nCap,5,1,2,`);
  for (const name of ["Hat", "Bag", "Cap"])
    await world.post("/orders", { name, quantity: 2, type: "buy", from: ["Fair"] });
  await world.post("/orders", { name: "Cap", quantity: 1, type: "buy" });
  assert.match(
    await importErrorMessage(world, "name,quantity\nHat,1\nBag,20", setStockQuery),
    /--location Shop/,
  );
  assert.equal((await importSuccessfully(world, "name,quantity\nCap,9", setStockQuery)).changed, 1);
});

test("rows that differ in an ignored column of stores are told to select it", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, bagAt("Shop"));
  const file = "sku,Store,quantity\nB1,Shop,2\nB1,Mall,3";
  assert.match(await importErrorMessage(world, file), /--column location="?Store/);
  await importSuccessfully(world, file, `${setStockQuery}&column=location=Store`);
  assert.equal((await world.get("/stocks/Bag")).body.data.quantity, 5);
});

test("an unusable answer is refused", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, bagAt("Shop"));
  for (const [query, cause] of [
    [same("Mall"), /must be NAME=EXISTING/],
    [same("Mall=Shopp"), /Did you mean "Shop"/],
    [same("default=Shop"), /Use --location/],
    [`${same("Mall=Shop")}&newLocation=Mall`, /two answers/],
    [same("Mall=Shop"), /two quantities for "Shop"/],
  ] as const)
    assert.match(await importErrorMessage(world, "sku,on hand @ Mall,on hand @ Shop\nB1,1,2", query), cause);
});

test("a store's new name may stand in a column, or in the parameter `location`", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, bagAt("Shop"));
  for (const [file, query, total] of [
    ["sku,location,counted\nB1,Mall,19", "", 19],
    ["sku,counted\nB1,17", "&location=Mall", 17],
  ] as const) {
    assert.match(await importErrorMessage(world, file, setStockQuery + query), /--same-location/);
    await importSuccessfully(world, file, same("Mall=Shop") + query);
    assert.equal((await world.get("/stocks/Bag")).body.data.quantity, total);
  }
});
