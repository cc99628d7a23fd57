import assert from "node:assert/strict";
import { test } from "node:test";
import { shopFor } from "../../../processes/frontend/testing/shop.test-support.ts";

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
