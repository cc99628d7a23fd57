import assert from "node:assert/strict";
import { test } from "node:test";
import { NameIndex } from "./name-index.ts";

for (const probesMax of [1, 3, undefined]) {
  test(`the name index finds renamed items, even if two briefly had the same name (hash table probe limit: ${probesMax ?? "many"})`, () => {
    const items: { readonly id: number; name: string }[] = [];
    const index = new NameIndex(items, probesMax);
    for (let id = 1; id <= 1_000; id++) {
      const item = { id, name: `Äz ${id - 1}` };
      items.push(item);
      index.add(item);
    }
    for (const item of items) assert.equal(index.get(item.name), item);
    for (const item of items) {
      index.delete(item);
      item.name = `ÄZ ${item.id}`;
      index.add(item);
    }
    for (const item of items) assert.equal(index.get(`Äz ${item.id}`), item);
    assert.deepEqual([index.has("Äz 0"), index.has("äz 1")], [false, false]);
    index.clear();
    assert.ok(items.every(({ name }) => !index.has(name)));
  });
}
