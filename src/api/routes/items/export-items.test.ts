import assert from "node:assert/strict";
import { test } from "node:test";
import { BazaarClient } from "../../../client/client.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

test("an export spreads items with many locations over several turns of the event loop, and omits none", async (t) => {
  const { ok, add, textsByTurn } = await shopFor(t);
  const locations = Array.from({ length: 150 }, (_, i) => ({ name: `Store ${i}`, quantity: 1 }));
  const names = Array.from({ length: 20 }, (_, i) => `Mug ${i}`);
  for (const { name } of locations) await ok("POST /locations", { name });
  for (const name of names) await add(name, { locations });

  for (const format of ["csv", "jsonl"]) {
    const parts = (await textsByTurn(`/stocks?format=${format}`)).map((text) => text.match(/Mug \d+/g) ?? []);
    assert.deepEqual(parts.flat(), names);
    assert.ok(Math.max(...parts.map(({ length }) => length)) < 10, format);
  }
});

test("a count sheet lists each shelf, keeps users' text as text, and comes back without a question or warning", async (t) => {
  const { ok, add, world } = await shopFor(t);
  await ok("POST /locations", { name: "@north" });
  await add("=Mug", {
    sku: "00424",
    locations: ["default", "@north"].map((name) => ({ name, quantity: 5 })),
  });
  await add("Cup; small", { quantity: 0 });
  await ok("POST /stocks", { name: "Set", priceMinor: 1, uses: [{ name: "=Mug", units: 2 }] });
  const client = new BazaarClient({ url: world.url });
  t.after(() => client.close());

  const sheet = await client.exportCountSheet();
  assert.ok(sheet.startsWith("\ufeffsku,name,location,counted,on hand at export,moment of export\r\n"));
  assert.deepEqual(sheet.split(/,v1:\w+:\d+\r\n/).slice(-4), [
    "00424,'=Mug,default,,5",
    "00424,'=Mug,'@north,,5",
    ',"Cup; small",default,,0',
    "",
  ]);
  for (const [decimal, count] of [
    ["point", 7],
    ["comma", 9],
  ] as const) {
    const filled = (await client.exportCountSheet({ decimal })).replace(
      /(?<=[,;])(?=[,;]\d+[,;]v1:)/g,
      `${count}`,
    );
    const { body } = await world.get("/stocks/import?job=count", { method: "POST", body: filled });
    assert.partialDeepStrictEqual(body, { data: { problemCount: 0, warningCount: 0 } });
    assert.equal((await ok("GET /stocks/=Mug")).quantity, 2 * count);
  }
  assert.equal((await world.get("/stocks?format=jsonl&countSheet=true")).body.error?.reason, "malformed");
});
