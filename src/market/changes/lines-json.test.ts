import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { itemId } from "../../lib/units.ts";
import { createLinesSerializer } from "./lines-json.ts";

test("order lines are serialized to the correct JSON even if different lines share a slot in the serializer's cache", () => {
  // Numbers that differ by a large power of two share a cache slot.
  const number = fc.constantFrom(1, 1 + 2 ** 16);
  const line = fc.record({
    id: number.map(itemId),
    name: fc.constantFrom("a", "b"),
    quantity: number,
    priceMinor: number,
  });
  const toJson = createLinesSerializer((each) => [JSON.stringify(each)]);
  fc.assert(fc.property(fc.array(line), (lines) => assert.equal(toJson(lines), JSON.stringify(lines))));
});
