import assert from "node:assert/strict";
import { test } from "node:test";
import { itemsWithoutQueue, type ListedSale, salesByItem } from "./sales.ts";

const items = [
  { name: "Set", uses: [{ name: "Shoe 42" }] },
  { name: "Shoe 42", product: "Shoe" },
  { name: "Hall" },
  { name: "Early bird", uses: [{ name: "Hall" }] },
  { name: "Regular", uses: [{ name: "Hall" }] },
  { name: "Cap" },
];
const sales: readonly ListedSale[] = [
  { name: "drop", status: "scheduled", items: [], products: ["Shoe"] },
  { name: "show", status: "paused", items: ["Early bird"], products: [] },
  { name: "past", status: "ended", items: ["Cap"], products: [] },
];

test("a sale that has not ended covers its listed items, all variants of its listed products, and bundles that contain any of them", () => {
  const found = Array.from(salesByItem(items, sales), ([item, { name }]) => [item, name]);
  assert.deepEqual(Object.fromEntries(found), { Set: "drop", "Shoe 42": "drop", "Early bird": "show" });
});

test("`itemsWithoutQueue` omits items that share stock with a sale or a waiting list", () => {
  assert.deepEqual(itemsWithoutQueue(items, sales, new Set()), [{ name: "Cap" }]);
  assert.deepEqual(itemsWithoutQueue(items, [], new Set(["Set", "Hall"])), [{ name: "Cap" }]);
});
