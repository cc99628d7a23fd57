import assert from "node:assert/strict";
import { test } from "node:test";
import { itemId } from "../../lib/units.ts";
import {
  addToItemTable,
  emptyItemTable,
  lookUpByCleanName,
  lookUpItem,
  type NamedItem,
} from "./item-table.ts";

function tableOf(...names: readonly string[]) {
  const table = emptyItemTable<NamedItem>();
  for (const [i, name] of names.entries())
    addToItemTable(table, {
      id: itemId(i + 1),
      name,
      title: undefined,
      topic: undefined,
      sku: undefined,
      terms: undefined,
      links: undefined,
    });
  return table;
}

test("a name with superfluous white space finds its item, unless another item has exactly that name", () => {
  const table = tableOf("FishCo", "BoarCo", "BoarCo ");
  const find = (name: string) => lookUpByCleanName(table, { kind: "name", name })?.id;
  for (const name of ["FishCo", "FishCo ", "\u00a0fishco"]) assert.equal(find(name), 1, name);
  assert.equal(find("BoarCo"), 2);
  assert.equal(find("boarco "), 3);
  assert.equal(find("BoarCo  "), 2);
  assert.equal(find("Boar Co"), undefined);
  assert.equal(lookUpByCleanName(table, { kind: "id", id: itemId(4) }), undefined);
});

test("`lookUpItem` does not trim white space from a name, because that would change the outcome of old orders when the log is replayed", () => {
  assert.equal(lookUpItem(tableOf("FishCo"), { kind: "name", name: "FishCo " }), undefined);
});
