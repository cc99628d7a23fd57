import assert from "node:assert/strict";
import { test } from "node:test";
import { itemChangeBody } from "./item-change.ts";

test("the item form's edited fields are converted to a request body, with null for each emptied field", () => {
  const typed = {
    price: "3,5",
    options: "size: 42\n\nfit : a: b",
    uses: '[{"name":"Seat","units":4},{"name":"2 Euro coin","units":1}]',
    maxPerOrder: "2",
  };
  assert.deepEqual(itemChangeBody({ ...typed, retired: "" }, 2, "Boot"), {
    priceMinor: 350,
    options: { size: "42", fit: "a: b" },
    uses: [
      { name: "Seat", units: 4 },
      { name: "2 Euro coin", units: 1 },
    ],
    maxPerOrder: 2,
    retired: null,
  });
  assert.deepEqual(itemChangeBody({ product: "", options: "" }, 2, "Boot"), { product: null });
  for (const product of [undefined, "Boot"])
    assert.throws(() => itemChangeBody({ options: "size: 42", product: "" }, 2, product), /Only a variant/);
  assert.throws(() => itemChangeBody({ price: "1,234" }, 2), /such as 12\.00/);
  assert.throws(() => itemChangeBody({ options: "42" }, 2, "Boot"), /with a colon/);
  const swapped = { availableFrom: "2030-01-02T09:00", availableUntil: "2030-01-01T09:00" };
  assert.throws(() => itemChangeBody(swapped, 2), /end before it begins/);
});
