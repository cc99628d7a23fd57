/** The law: the stock is what it was, plus the first file of each delivery's name, minus what was sold. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import * as fc from "fast-check";
import { DeliveryNote } from "../../../imports/plan/delivery-note.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { formatHash } from "../../../lib/hash128.ts";
import {
  startWorldForTest,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import {
  allItems,
  exportItemsText,
  importErrorMessage,
  importSuccessfully,
  postImport,
  setStockQuery,
} from "./import.test-support.ts";

const twelveMugs = "SKU,Qty Received\nMUG-1,12";

async function openMugShop(
  t: TestContext,
): Promise<{ world: World; stockOf(name?: string): Promise<unknown> }> {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price,quantity\nMug,MUG-1,5,500");
  const stockOf = async (name = "Mug") => (await world.get(`/stocks/${name}`)).body.data.quantity;
  return { world, stockOf };
}

test("the advice for a column of received units leads to a delivery, and never to a count", async (t) => {
  const { world, stockOf } = await openMugShop(t);
  const message = await importErrorMessage(world, twelveMugs, setStockQuery);
  assert.match(message, /use `bazaar receive --delivery NAME`/);
  assert.doesNotMatch(message, /--column/);
  assert.partialDeepStrictEqual((await postImport(world, twelveMugs, setStockQuery)).body.error, {
    problems: [{ remedies: [{ parameter: "job", value: "receive" }] }],
  });
  assert.match(
    await importErrorMessage(world, twelveMugs),
    /suggests a delivery.* `bazaar receive --delivery NAME`/,
  );
  assert.match(await importErrorMessage(world, "SKU,In\nMUG-1,12", setStockQuery), /"In", has integers/);
  assert.match(
    await importErrorMessage(world, twelveMugs, "?setStock=true&column=quantity=2"),
    /suggests a delivery/,
  );
  assert.match(
    await importErrorMessage(world, twelveMugs, "?setStock=true&delivery=A"),
    /setStock cannot be combined with delivery/,
  );
  await importSuccessfully(world, twelveMugs, "?delivery=A");
  assert.equal(await stockOf(), 512);
  assert.match(JSON.stringify((await world.get("/changes?name=Mug")).body), /"note":"Delivery A"/);
});

test("a refused delivery adds nothing, and leaves its name free", async (t) => {
  const { world, stockOf } = await openMugShop(t);
  await importSuccessfully(world, "name,price,uses,quantity @ north\nBox,9,Mug=2,\nHat,3,,1");
  for (const [file, expected] of [
    [`${twelveMugs}\nMUG-1,-2`, /is negative/],
    [`${twelveMugs}\nMUG-1,In stock`, /not a number/],
    [`${twelveMugs}\nMUG-1,3000\nMUG-1,3000`, /6012 units of "Mug" are too many/],
    ["name,price,qty\nNew,1,1", /a delivery adds no items/],
    ["name,qty\nBox,1", /no stock of its own/],
    ["name,qty\nHat,1", /Say where its units arrived/],
    ["name,qty,location\nHat,1,nroth", /Choose one of "default", "north"/],
    ["name,sku,qty\nMug,MUG-2,1", /has the sku "MUG-1"/],
    ["sku,qty,qty received\nMUG-1,12,", /qty received/],
    ["sku,shipped,received\nMUG-1,12,11", /shipped.*received/],
    ["sku,on hand\nMUG-1,500", /bazaar count/],
    [await exportItemsText(world), /bazaar count/],
  ] as const) {
    const message = await importErrorMessage(world, file, "?delivery=A");
    assert.match(message, expected);
    assert.doesNotMatch(message, /set-stock/);
  }
  for (const name of ["", "%20"])
    assert.equal((await postImport(world, twelveMugs, `?delivery=${name}`)).status, 400);
  await importSuccessfully(world, twelveMugs, "?delivery=A");
  assert.deepEqual([await stockOf(), await stockOf("Box")], [512, 256]);
});

test("a delivery changes only the stock, and finds variants by their options", async (t) => {
  const { world } = await openMugShop(t);
  await importSuccessfully(world, "name,size,price,quantity\nTee,S,9,1\nTee,M,9,1");
  const added: Record<string, number> = { "Tee - S": 5, "Tee - M": 4, Mug: 1 };
  const expected = (await allItems(world)).map((item) => ({
    ...item,
    quantity: item.quantity + (added[item.name] ?? 0),
  }));
  const rows = ["Tee,S,2", "Tee,M,4", "Tee,S,3", "Mug,,1"].map((row) => `${row},50,0.123,no,theirs,A7`);
  const headings = "name,size,qty received,quantity,price (JPY),active,description,location";
  await importSuccessfully(
    world,
    [headings, ...rows].join("\n"),
    "?delivery=A&column=quantity=3&column=ignore=active",
  );
  assert.deepEqual(await allItems(world), expected);
});

test("a repetition is recognized after its items have changed, and says what was skipped", async (t) => {
  const { world, stockOf } = await openMugShop(t);
  const file = `${twelveMugs}\n007,5`;
  await importSuccessfully(world, file, "?delivery=A&skipUnknown=true");
  await importSuccessfully(world, (await exportItemsText(world)).replace("MUG-1", "M1"));
  await importSuccessfully(world, "name,sku,price\nPen,007,1");
  const again = await importSuccessfully(world, file.replace("007", "7"), "?delivery=A");
  assert.partialDeepStrictEqual(again, { changed: 0, delivery: { units: 12, skippedUnits: 5 } });
  assert.deepEqual([await stockOf(), await stockOf("Pen")], [512, 0]);
});

test("the digest of a delivery stays what markets have stored", () => {
  const tally = new DeliveryNote("A", undefined);
  tally.addListedRow({ line: 2, sku: "007", stocks: [{ location: "default", quantity: 2 }] });
  tally.addListedRow({ line: 3, name: "Käse", stocks: [{ location: "North", quantity: 1 }] });
  assert.equal(formatHash(tally.deliveryToStore.contents), "2959014d44ae7183e1039cdffa6737ba");
});

test("each name adds its first file once, however the file is saved, and whatever is sold meanwhile", async (t) => {
  const world = await startWorldForTest(t);
  // A file is a list of single units, each for one of four shelves: two items at two locations.
  const files = fc.array(fc.array(fc.nat(3), { minLength: 1, maxLength: 6 }), { minLength: 2, maxLength: 2 });
  const step = fc.record({
    name: fc.constantFrom("ä", "Ä ", "b"),
    file: fc.nat(1),
    isResaved: fc.boolean(),
    dryRun: fc.boolean(),
    sold: fc.nat(3),
  });
  let run = 0;
  const property = fc.property(files, fc.array(step, { minLength: 6 }), async (lists, steps) => {
    const items = [`X${++run}`, `Y${run}`];
    const shelves = items.flatMap(
      (item) =>
        [
          [item, "east"],
          [item, "west"],
        ] as const,
    );
    await importSuccessfully(
      world,
      `name,sku,price,quantity @ east,quantity @ west\n${items.map((item) => `${item},${item},1,50,50`).join("\n")}`,
    );
    let expected = [50, 50, 50, 50];
    const firstFiles = new Map<string, string>();
    for (const { name, file, isResaved, dryRun, sold } of steps) {
      const units = lists[file] ?? [];
      const sums = shelves.map((_, i) => units.filter((unit) => unit === i).length);
      const text = isResaved
        ? `\ufeffMenge;SKU;Location\r\n${shelves.map(([sku, at], i) => `${sums[i]};"${sku}";${at.toUpperCase()}`).join("\r\n")}`
        : `sku,location,received\n${units.map((unit) => `${shelves[unit]},1`).join("\n")}`;
      const [item, from] = shelves[sold] ?? [];
      const [{ body }] = await Promise.all([
        postImport(
          world,
          text,
          `?delivery=${run}${encodeURIComponent(name)}&dryRun=${dryRun}&answer=delivery=new`,
        ),
        world.post("/orders", { name: item, quantity: 1, type: "buy", from: [from] }),
      ]);
      const key = name.trim().toLowerCase();
      const first = firstFiles.get(key);
      // A note that has only one location is the same note at any other.
      const hasOneLocation = new Set(units.map((unit) => unit % 2)).size === 1;
      const contents = hasOneLocation ? `${units.map((unit) => unit >> 1).sort()}` : `at ${sums}`;
      assert.equal(body.error?.reason, first && first !== contents ? "delivery-name-taken" : undefined);
      const adds = first === undefined && !dryRun;
      if (adds) firstFiles.set(key, contents);
      expected = expected.map((before, i) => before + (adds ? (sums[i] ?? 0) : 0) - Number(i === sold));
    }
    for (const [i, [item, name]] of shelves.entries())
      assert.partialDeepStrictEqual((await world.get(`/stocks/${item}`)).body.data, {
        locations: [{ name, quantity: expected[i] }],
      });
  });
  await fc.assert(property, { numRuns: byDepth(5, 15, 200) });
});
