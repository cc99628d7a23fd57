import assert from "node:assert/strict";
import { test } from "node:test";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { ByteReader, ByteWriter } from "../../../lib/bytes.ts";
import { itemId, position } from "../../../lib/units.ts";
import { createRenderer } from "../../../market/changes/renderer.ts";
import { type ItemRow, itemsTable } from "../../../market/tables/rows.ts";
import { createCachedUrlsFunction, type PreparedReply, prepareReply } from "../reads/cached-replies.ts";
import { ReplyCache } from "./reply-cache.ts";

setFlagsFromString("--expose-gc");
const collectGarbage: () => void = runInNewContext("gc");

function heapBytes(): number {
  collectGarbage();
  return getHeapStatistics().used_heap_size;
}

/** Builds a row by decoding it, as a front-end does, so that no two rows share a string. */
function decodedRow(id: number, fields: Partial<ItemRow>): ItemRow {
  const numbers = { priceMinor: 1_999, quantity: 1e10, volume: 12_345, supplied: 1e10, changed: position(1) };
  const body = new ByteWriter(256);
  itemsTable.row.write(body, { id: itemId(id), ...numbers, ...fields, name: `${fields.name} ${id}` });
  return itemsTable.row.read(new ByteReader(body.finish()));
}

const wideText = "店".repeat(100);
const stockAtLocation = (i: number) => ({
  location: `shop ${i}`,
  isAside: false,
  quantity: 5,
  held: 0,
  supplied: 5,
});

const cases: Record<string, { readonly fields: Partial<ItemRow>; readonly rows: number }> = {
  "plain items": { fields: { name: "item" }, rows: 1 },
  "items with long texts": { fields: { name: wideText, title: wideText, topic: wideText }, rows: 1 },
  "items at many locations": {
    fields: { name: "item", places: [1, 2, 3, 4, 5, 6].map(stockAtLocation) },
    rows: 1,
  },
  pages: { fields: { name: "item", title: "An ordinary title" }, rows: 100 },
};

for (const [name, { fields, rows }] of Object.entries(cases))
  test(`the real heap usage of a cache filled with ${name} is between 40 % and 100 % of the cache's own estimate`, () => {
    const bytes = 6 * 1024 * 1024;
    const renderer = createRenderer("USD");
    const before = heapBytes();
    const cache = new ReplyCache<PreparedReply>({ entries: 1e9, bytes }, createCachedUrlsFunction("stocks"));
    for (let i = 1; cache.evictions === 0; i++) {
      const key = rows === 1 ? i : `topic ${i}`;
      const read = Array.from({ length: rows }, (_, row) => decodedRow(i * rows + row, fields));
      const content = { position: position(1), rows: read, more: false };
      cache.fill(cache.session, key, content);
      const slot = cache.find(key);
      assert.ok(slot);
      prepareReply(renderer, slot, content);
    }
    const share = (heapBytes() - before) / cache.bytes;
    assert.ok(share > 0.4 && share <= 1, `${cache.entries} replies take ${share} of the estimate`);
  });
