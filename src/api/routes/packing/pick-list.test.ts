import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../../../scripts/test-seed.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { seededRandom } from "../../../lib/random.ts";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { locations, Shelves } from "./shelves.test-support.ts";

test("a parcel packed as the pick list says is accepted, and a true count afterwards changes nothing", async (t) => {
  const shop = await shopFor(t);
  for (const name of locations) await shop.ok("POST /locations", { name });
  for (let seed = testSeed; seed < testSeed + byDepth(1, 2, 40); seed++) {
    const shelves = new Shelves(shop, seededRandom(seed), `-${seed}`);
    try {
      await shelves.open();
      for (let step = 0; step < 40; step++) {
        await shelves.step();
        if (step % byDepth(8, 5, 3) === 0) await shelves.check();
      }
      await shelves.close();
    } catch (cause) {
      const replay = `BAZAAR_TEST_SEED=${seed} node --test src/api/routes/packing/pick-list.test.ts`;
      throw new Error(`Replay: ${replay}`, { cause });
    }
  }
  await assertMovementsAddUp(shop);
});

/** Sums the export of movements for each shelf, as an accountant would, and compares it with the units on hand. */
async function assertMovementsAddUp({ ok, world }: Awaited<ReturnType<typeof shopFor>>): Promise<void> {
  const sums = new Map<string, number>();
  for (const line of (await (await fetch(`${world.url}/changes?format=jsonl`)).text()).trim().split("\n")) {
    const row = JSON.parse(line);
    const shelf = `${row.item} at ${row.location ?? "default"}`;
    const units = row.quantity + row.held + (row.aside ?? 0) + (row.committed ?? 0) + (row.displaced ?? 0);
    sums.set(shelf, (sums.get(shelf) ?? 0) + units);
  }
  const items = (await ok("GET /stocks?limit=1000")).filter(
    ({ uses, locations }: Record<string, unknown>) => !uses && locations,
  );
  assert.notEqual(items.length, 0);
  for (const { name, locations: places } of items)
    for (const { name: location, onHand } of places)
      if (onHand !== undefined)
        assert.equal(sums.get(`${name} at ${location}`) ?? 0, onHand, `${name} at ${location}`);
}

/** Tea is north 1 and south 1, and a tin south 1. The e-book was only ever stocked at `default`. */
async function teaShop(t: TestContext, replayedRules?: number) {
  const shop = await shopFor(t, replayedRules === undefined ? {} : { replayedRules });
  const { ok, add, world } = shop;
  for (const name of ["north", "south"]) await ok("POST /locations", { name });
  const [north, south] = ["north", "south"].map((name) => ({ name, quantity: 1 }));
  await add("Tea", { requiresShipping: true, locations: [north, south] });
  await add("Tin", { requiresShipping: true, locations: [south] });
  await add("Ebook", { quantity: 9 });
  await add("Box", { uses: [{ name: "Tea" }, { name: "Tin" }] });
  await add("Set", { requiresShipping: true, uses: [{ name: "Tea" }, { name: "Ebook" }] });
  return {
    ...shop,
    /** Places order 0 in the south. Order 1, booked north, then takes its tea. */
    async cross(units: Record<string, number>): Promise<void> {
      await ok("POST /orders", { ...bodyWithLines(units), from: ["south"] });
      await ok("POST /orders", bodyWithLines({ Tea: 1 }));
      await ok("POST /orders/1/fulfillments", { location: "south" });
    },
    shelves: async (name: string): Promise<readonly number[]> =>
      (await ok(`GET /stocks/${name}`)).locations.map(({ onHand }: { onHand: number }) => onHand),
    download: async (path: string): Promise<string> => await (await fetch(world.url + path)).text(),
    upload: async (path: string, body: string) =>
      (await world.get(path, { method: "POST", headers: { "content-type": "text/csv" }, body })).body,
  };
}

test("the export of movements shows which shelf a parcel really left", async (t) => {
  const shop = await teaShop(t);
  await shop.cross({ Tea: 1 });
  await assertMovementsAddUp(shop);
  assert.match(await shop.download("/changes?format=csv"), /,committed,displaced\r?\n/);
});

test("a box whose tea has moved to another location ships from both shelves, and goes back to them", async (t) => {
  const { ok, refused, cross, shelves } = await teaShop(t);
  await cross({ Box: 1 });
  const { parts } = await ok("GET /to-ship/0");
  await refused("not-at-location", "POST /orders/0/fulfillments", { location: "south" });
  await refused("parts-mismatch", "POST /orders/0/fulfillments", { parts: parts.slice(1) });
  await refused("location-not-found", "POST /orders/0/fulfillments", {
    parts: [{ ...parts[0], location: "west" }],
  });
  const { fulfillments } = await ok("POST /orders/0/fulfillments", {});
  assert.partialDeepStrictEqual(fulfillments[0].parts, [{ location: "north" }, { location: "south" }]);
  assert.deepEqual([await shelves("Tea"), await shelves("Tin")], [[0, 0], [0]]);
  await ok("POST /orders/0/return", { lines: [{ line: 0, quantity: 1 }] });
  assert.deepEqual([await shelves("Tea"), await shelves("Tin")], [[1, 0], [1]]);
});

for (const location of ["north", undefined])
  test(`a mistaken parcel can be undone after the other parcel came back to ${location ?? "its shelf"}`, async (t) => {
    const { ok, refused, shelves, world } = await teaShop(t, 10);
    await ok("POST /orders", { name: "Tea", quantity: 2 });
    const lines = [{ line: 0, quantity: 1 }];
    for (const from of ["north", "south"]) await ok("POST /orders/0/fulfillments", { lines, location: from });
    await ok("POST /orders/0/return", { lines, location });
    await refused("fulfillment-returned", "POST /orders/0/fulfillments/cancel", { id: 2 });
    world.market.adoptLatestRules();
    await ok("POST /orders/0/fulfillments/cancel", { id: 2 });
    assert.deepEqual(await shelves("Tea"), [1, 1]);
    await refused("fulfillment-returned", "POST /orders/0/fulfillments/cancel", { id: 1 });
    await ok("POST /orders/0/fulfillments", { location: "south" });
    assert.deepEqual(await shelves("Tea"), [1, 0]);
  });

test("the filled-in export of two lines at two locations is accepted, once", async (t) => {
  const { cross, shelves, upload, download } = await teaShop(t);
  await cross({ Tea: 1, Tin: 1 });
  const filled = (await download("/orders?format=csv&shipping=true")).replace(/,,(?=,\r?\n)/g, ",DHL 1,");
  assert.partialDeepStrictEqual(await upload("/to-ship/import", filled), { data: { shipped: 1 } });
  assert.partialDeepStrictEqual(await upload("/to-ship/import", filled), { data: { unchanged: 1 } });
  assert.deepEqual([await shelves("Tea"), await shelves("Tin")], [[0, 0], [0]]);
});

test("both locations pick for a box that lies at both, and only one gets its label", async (t) => {
  const { ok, refused, cross, download } = await teaShop(t);
  await cross({ Box: 1 });
  const [[north], [south]] = [
    await ok("GET /to-ship?location=NORTH"),
    await ok("GET /to-ship?location=south"),
  ];
  assert.partialDeepStrictEqual(north, {
    parts: [{ name: "Tea" }],
    parcel: { parts: [{ name: "Tea" }, { name: "Tin" }] },
  });
  assert.deepEqual([north.parts.length, south.parts[0].name, south.parcel], [1, "Tin", undefined]);
  const path = "/orders?format=csv&shipping=true&location=";
  assert.match(await download(`${path}north`), /Box/);
  assert.doesNotMatch(await download(`${path}south`), /Box/);
  for (const wrong of [`${path}west`, "/to-ship?location=west", "/orders?format=csv&location=north"])
    await refused("malformed", `GET ${wrong}`);
});

test("a download ignores `from` and `split`, is on no pick list, and stays off the shelves when it is returned", async (t) => {
  const { ok, refused } = await teaShop(t);
  const whole = { from: ["north", "south"], split: false };
  await ok("POST /orders", { ...bodyWithLines({ Set: 1, Ebook: 1 }), ...whole });
  assert.deepEqual(
    (await ok("GET /to-ship/0")).parts.map(({ name }: { name: string }) => name),
    ["Tea"],
  );
  await ok("POST /orders/0/fulfillments", { location: "north" });
  await ok("POST /orders/0/return", {
    lines: [0, 1].map((line) => ({ line, quantity: 1 })),
    location: "north",
  });
  const { quantity, locations: places } = await ok("GET /stocks/Ebook");
  assert.deepEqual([quantity, places], [9, undefined]);
  await refused("insufficient-stock", "POST /orders", { ...bodyWithLines({ Ebook: 10 }), ...whole });
  const hold = await ok("POST /holds", { ...bodyWithLines({ Ebook: 1 }), ...whole });
  await ok(`PATCH /holds/${hold.id}`, bodyWithLines({ Ebook: 1, Tin: 1 }));
  const { lines } = await ok("POST /orders", {
    ...bodyWithLines({ Tea: 1, Ebook: 1 }),
    from: ["default", "south"],
  });
  assert.equal(lines[0].from[0].location, "south");
});

test("`from` still limits tickets that are allotted by location, and the goods of a bundle that alone requires shipping", async (t) => {
  const { ok, add, refused } = await teaShop(t);
  await add("Ticket", { quantity: 5 });
  await ok("POST /transfers", { from: "default", to: "north", lines: [{ name: "Ticket", quantity: 1 }] });
  await refused("insufficient-stock", "POST /orders", { name: "Ticket", quantity: 2, from: ["north"] });
  await add("Cup", { quantity: 5 });
  await add("Gift", { requiresShipping: true, uses: [{ name: "Cup" }] });
  await refused("insufficient-stock", "POST /orders", { name: "Gift", quantity: 1, from: ["north"] });
  await ok("POST /orders", { name: "Gift", quantity: 1 });
  assert.partialDeepStrictEqual((await ok("GET /to-ship/0")).parts, [{ name: "Cup" }]);
});

test("a count below the committed units advises a return, which takes the unit from the shelf that lacks it", async (t) => {
  const { ok, refused, shelves, upload } = await teaShop(t);
  await ok("PATCH /stocks/Tea", { location: "south", delta: 1 });
  await ok("POST /orders", { name: "Tea", quantity: 2, from: ["south"] });
  await ok("POST /orders", { name: "Tea", quantity: 1 });
  await ok("POST /orders/1/fulfillments", { location: "south" });
  const advice =
    /return 1 of the unshipped units, or just enough bundles that contain them, with "restock": false and "missingAt": "north"/;
  const count = { location: "north", onHand: 0, expected: 1 };
  assert.match((await refused("insufficient-stock", "PATCH /stocks/Tea", count)).message, advice);
  const { error } = await upload("/stocks/import?setStock=true", "name,location,on hand\nTea,north,0\n");
  assert.match(JSON.stringify(error).replaceAll("\\", ""), advice);
  const missing = { lines: [{ line: 0, quantity: 1 }], missingAt: "north" };
  await refused("malformed", "POST /orders/0/return", missing);
  await ok("POST /orders/0/return", { ...missing, restock: false });
  assert.deepEqual(await shelves("Tea"), [0, 1]);
});

test("under rules 10, `from` applies to downloads, and a parcel leaves from one shelf or as booked", async (t) => {
  const { refused, cross } = await teaShop(t, 10);
  await refused("insufficient-stock", "POST /orders", { name: "Ebook", quantity: 1, from: ["north"] });
  await cross({ Box: 1 });
  await refused("not-at-location", "POST /orders/0/fulfillments", {});
});

/** Fills in the tracking column of an export for labels. */
const withTracking = (table: string, text: string): string => table.replace(/,,(?=,\r?\n)/g, `,${text},`);
const exportAt = "/orders?format=csv&shipping=true&location=";

test("a table without locations ships from the shelves of the pick list", async (t) => {
  const { ok, upload, shelves } = await teaShop(t);
  await ok("PATCH /stocks/Tea", { location: "south", delta: 1 });
  for (const at of ["north", "south", "south"])
    await ok("POST /orders", { name: "Tea", quantity: 1, from: [at] });
  await ok("POST /orders/0/fulfillments", { location: "south" });
  await upload("/to-ship/import", "order,tracking\n2,A1");
  assert.deepEqual(await shelves("Tea"), [0, 1]);
});

test("a location's table with a corrected tracking text or quantity ships nothing more", async (t) => {
  const { ok, upload, download, shelves } = await teaShop(t);
  for (const location of ["north", "south"]) await ok("PATCH /stocks/Tea", { location, delta: 4 });
  await ok("POST /orders", { name: "Tea", quantity: 7 });
  const table = await download(`${exportAt}south`);
  await upload("/to-ship/import", withTracking(table, "T1x"));
  for (const [corrected, problem] of [
    [withTracking(table, "T1"), /pick list does not have these units at ..south/],
    ["order,tracking,location,line,quantity\n0,T1x,south,0,1", /this tracking text and other units/],
  ] as const)
    assert.match(JSON.stringify(await upload("/to-ship/import", corrected)), problem);
  assert.deepEqual(await shelves("Tea"), [5, 3]);
});

test("a location's next share may equal its last one, so its table asks before it ships", async (t) => {
  const { ok, upload, download, shelves } = await teaShop(t);
  await ok("PATCH /stocks/Tin", { location: "north", delta: 2 });
  await ok("POST /orders", { name: "Box", quantity: 2, from: ["north", "south"] });
  for (const name of ["Tea", "Tin"]) await ok(`PATCH /stocks/${name}`, { location: "south", delta: 1 });
  // Another order takes north's tins, so both boxes' tins now lie south.
  await ok("POST /orders", { name: "Tin", quantity: 2 });
  await ok("POST /orders/1/fulfillments", { location: "north" });
  const table = await download(`${exportAt}south`);
  const send = (text: string, query = "") => upload(`/to-ship/import${query}`, withTracking(table, text));
  assert.partialDeepStrictEqual(await send("T1"), { data: { shipped: 1 } });
  assert.equal(await download(`${exportAt}south`), table);
  assert.match(JSON.stringify(await send("T2")), /"shipped":0,.*"further-parcel"/);
  assert.partialDeepStrictEqual(await send("T2", "?answer=parcel-0=further"), { data: { shipped: 1 } });
  assert.deepEqual(await shelves("Tea"), [1, 0]);
});

test("a parcel without a text that has more than a row's units raises no question", async (t) => {
  const { ok, upload } = await teaShop(t);
  await ok("POST /orders", bodyWithLines({ Tea: 2, Tin: 1 }));
  await ok("POST /orders/0/fulfillments", { lines: [0, 1].map((line) => ({ line, quantity: 1 })) });
  const { data } = await upload("/to-ship/import", "order,tracking,line,quantity\n0,T1,0,1");
  assert.match(JSON.stringify(data), /"shipped":1,.*"warnings":\[\]/);
});

test("a row with only some lines of an earlier parcel is no reprint of its label", async (t) => {
  const { ok, upload, shelves } = await teaShop(t);
  await ok("POST /orders", bodyWithLines({ Tea: 2, Tin: 1 }));
  const lines = [0, 1].map((line) => ({ line, quantity: 1 }));
  await ok("POST /orders/0/fulfillments", { lines, location: "south", tracking: "A1" });
  const send = (rows: string) => upload("/to-ship/import", `order,tracking,line,quantity\n${rows}`);
  assert.partialDeepStrictEqual(await send("0,A2,0,1"), { data: { shipped: 1 } });
  assert.deepEqual(await shelves("Tea"), [0, 0]);
});

test("two locations can each ship their share of an order under the same text, once", async (t) => {
  const { ok, upload, download, shelves } = await teaShop(t);
  await ok("POST /orders", { name: "Tea", quantity: 2 });
  const tables = [
    withTracking(await download(`${exportAt}south`), "untracked"),
    "order,tracking,location\n0,untracked,NORTH",
  ];
  for (const data of [{ shipped: 1 }, { unchanged: 1 }])
    for (const table of tables)
      assert.partialDeepStrictEqual(await upload("/to-ship/import", table), { data });
  assert.deepEqual(await shelves("Tea"), [0, 0]);
});

test("a row's location ships its share of an order, or the whole order if it has no share", async (t) => {
  const { ok, upload, shelves } = await teaShop(t);
  await ok("POST /orders", { name: "Tea", quantity: 2 });
  const table = (row: string) => upload("/to-ship/import", `order,tracking,location\n${row}`);
  assert.partialDeepStrictEqual(await table("0,A1,south"), { data: { partial: [0] } });
  await ok("PATCH /stocks/Tea", { location: "north", delta: 1 });
  await ok("POST /orders", { name: "Tea", quantity: 1 });
  await ok("PATCH /stocks/Tea", { location: "south", delta: 1 });
  await table("1,B1,south");
  assert.deepEqual(await shelves("Tea"), [2, 0]);
});

test("a label whose location was corrected in the table is not shipped a second time", async (t) => {
  const { ok, upload, shelves } = await teaShop(t);
  await ok("POST /orders", { name: "Tea", quantity: 2 });
  await upload("/to-ship/import", "order,tracking,location\n0,K1,north");
  const corrected = await upload("/to-ship/import", "order,tracking,location\n0,K1,south");
  assert.partialDeepStrictEqual(corrected, { data: { shipped: 0, problems: [{ order: 0 }] } });
  assert.deepEqual(await shelves("Tea"), [0, 1]);
});

test("placeholders in the tracking column ship nothing, and a long cell of parts is no obstacle", async (t) => {
  const { ok, upload } = await teaShop(t);
  await ok("POST /orders", { name: "Tea", quantity: 1 });
  const rows = ["storniert", "FALSCH", "nein", "ausstehend", "offen", "open"].map((word) => `0,${word},,,`);
  const table = ["order,tracking,line,quantity,parts", ...rows, `0,A1,0,1,${"1 x ".repeat(40_000)}`];
  assert.partialDeepStrictEqual(await upload("/to-ship/import", table.join("\n")), {
    data: { skipped: 6, shipped: 1 },
  });
});

test("a download stays one wherever it is returned, and is not for sale at a location that does not sell", async (t) => {
  const { ok, quantities } = await teaShop(t);
  await ok("POST /locations", { name: "damaged", sells: false });
  await ok("POST /orders", bodyWithLines({ Ebook: 1, Tea: 1 }));
  await ok("POST /orders", bodyWithLines({ Ebook: 1 }));
  for (const [number, location] of ["damaged", "north"].entries())
    await ok(`POST /orders/${number}/return`, { lines: [{ line: 0, quantity: 1 }], location });
  assert.deepEqual(await quantities("Ebook"), [8]);
  await ok("POST /orders", { name: "Ebook", quantity: 8, from: ["south"] });
});

test("units cannot be missing at an empty shelf", async (t) => {
  const { refused, cross, shelves } = await teaShop(t);
  await cross({ Tea: 1 });
  const lines = [{ line: 0, quantity: 1 }];
  const missing = { restock: false, missingAt: "south" };
  await refused("write-off-too-large", "POST /orders/0/return", { lines, ...missing });
  await refused("write-off-too-large", "POST /orders/0/exchange", {
    return: lines,
    ...bodyWithLines({ Tin: 1 }),
    ...missing,
  });
  assert.deepEqual(await shelves("Tea"), [1, 0]);
});

test("only a loss of committed units gets the advice to write them off", async (t) => {
  const { ok, refused } = await teaShop(t);
  await ok("POST /orders", { name: "Tea", quantity: 1 });
  const lines = [{ name: "Tea", quantity: 1 }];
  for (const [request, body, expected] of [
    [
      "POST /transfers",
      { from: "north", to: "south", lines },
      /it has no units free\. Ask for fewer[^.]*\.$/,
    ],
    ["PATCH /stocks/Tea", { location: "south", delta: -30 }, /it has 1 unit free\. Ask for fewer[^.]*\.$/],
    [
      "PATCH /stocks/Tea",
      { location: "north", delta: -1 },
      /free\. It has 1 unit committed to orders: .* return 1 /,
    ],
  ] as const)
    assert.match((await refused("insufficient-stock", request, body)).message, expected);
});

test("cancelling again after a reversed refund advises a correction", async (t) => {
  const { ok, refused, reverse } = await teaShop(t);
  await ok("POST /orders", { name: "Tea", quantity: 1 });
  await ok("POST /orders/0/cancel");
  await reverse(1);
  assert.match(
    (await refused("already-cancelled", "POST /orders/0/cancel")).message,
    /use `refunds\/correct`/,
  );
  assert.equal((await ok("POST /orders/0/refunds/correct", { refundId: 1 })).refundedMinor, 100);
});

test("the row of a location that only supplies parts is refused, unless it names its lines", async (t) => {
  const { ok, upload, shelves } = await teaShop(t);
  await ok("PATCH /stocks/Tea", { location: "south", delta: -1 });
  await ok("POST /orders", { name: "Box", quantity: 1, from: ["north", "south"] });
  await ok("PATCH /stocks/Tea", { location: "south", delta: 1 });
  for (const row of ["0,SL,south,", "0,SL,south,1"]) {
    const reply = await upload("/to-ship/import", `order,tracking,location,quantity\n${row}`);
    assert.match(JSON.stringify(reply), /"shipped":0,.*only supplies parts/);
  }
  await upload("/to-ship/import", "order,tracking,location,line,quantity\n0,SL,south,0,1");
  assert.deepEqual(await shelves("Tea"), [1, 0]);
});

test("the tables of two locations ship again after both parcels were undone", async (t) => {
  const { ok, upload, shelves } = await teaShop(t);
  await ok("POST /orders", { name: "Tea", quantity: 2 });
  for (const undone of [[], [1, 2], [4, 3]]) {
    for (const id of undone) await ok("POST /orders/0/fulfillments/cancel", { id });
    for (const row of ["0,N1,north", "0,S1,south"])
      await upload("/to-ship/import", `order,tracking,location\n${row}`);
    assert.deepEqual(await shelves("Tea"), [0, 0]);
  }
});

test("a packer's row for a cancelled order gets advice about the parcel", async (t) => {
  const { ok, upload } = await teaShop(t);
  await ok("POST /orders", { name: "Tea", quantity: 1 });
  await ok("POST /orders/0/cancel");
  assert.match(
    JSON.stringify(await upload("/to-ship/import", "order,tracking\n0,A1")),
    /Do not send its parcel/,
  );
});

test("no more bundles can be missing at a location than it takes to empty one of its shelves", async (t) => {
  const { ok, add, refused } = await teaShop(t);
  const shelves = [
    { name: "north", quantity: 2 },
    { name: "south", quantity: 9 },
  ];
  for (const name of ["Tube", "Tire"]) await add(name, { requiresShipping: true, locations: shelves });
  await add("Kit", { uses: [{ name: "Tube", units: 2 }, { name: "Tire" }] });
  await ok("POST /orders", { name: "Kit", quantity: 4, from: ["south"] });
  const missing = (quantity: number) => ({
    lines: [{ line: 0, quantity }],
    restock: false,
    missingAt: "north",
  });
  await refused("write-off-too-large", "POST /orders/0/return", missing(3));
  await ok("POST /orders/0/return", missing(2));
});
