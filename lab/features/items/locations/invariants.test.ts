import assert from "node:assert/strict";
import { test } from "node:test";
import { itemId, orderNumber, position } from "../../../../src/lib/units.ts";
import type { OrderRow } from "../../../../src/market/tables/rows.ts";
import { lamp, madeUpRows } from "../../../sim/market/replica-rows.test-support.ts";
import { accountingProblem, oversoldProblem } from "./invariants.ts";

const use = { id: lamp.id, name: "Lamp", units: 3, from: [{ location: "north", quantity: 3 }] };
const order: OrderRow = {
  ...{ number: orderNumber(0), position: position(5), side: "buy", shape: "single", totalMinor: 9, at: 0 },
  lines: [{ id: itemId(2), name: "Set", quantity: 1, priceMinor: 9, from: [], uses: [use] }],
};

/**
 * Builds replica rows with `quantity` free lamps at the location "north". Ten lamps were supplied, four of them to
 * north, where an ordered bundle took three. Seven are free at all locations together.
 */
function rowsWithFreeAtNorth(quantity: number) {
  const places = [{ location: "north", isAside: false, quantity, held: 0, supplied: 4 }];
  return madeUpRows({ items: [{ ...lamp, places }] }, [], [order]);
}

test("units booked at the wrong location are detected even if the item's totals are correct", () => {
  assert.equal(accountingProblem(rowsWithFreeAtNorth(1)), undefined);
  assert.match(
    accountingProblem(rowsWithFreeAtNorth(4)) ?? "",
    /Lamp at default has 3 free .* but 6 were supplied/,
  );
});

test("an oversold location is detected even if the item's totals are correct", () => {
  assert.equal(oversoldProblem(rowsWithFreeAtNorth(7)), undefined);
  assert.match(oversoldProblem(rowsWithFreeAtNorth(8)) ?? "", /Lamp at default is oversold/);
});
