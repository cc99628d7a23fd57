import assert from "node:assert/strict";
import { test } from "node:test";
import { itemId, orderNumber, position } from "../../../../src/lib/units.ts";
import type { OrderRow } from "../../../../src/market/tables/rows.ts";
import { fakeReplicaRows, lamp } from "../../../sim/market/replica-rows.test-support.ts";
import { findOversoldItem, findUnaccountedUnits } from "./invariants.ts";

const bundleComponent = { id: lamp.id, name: "Lamp", units: 3, from: [{ location: "north", quantity: 3 }] };
const order: OrderRow = {
  ...{ number: orderNumber(0), position: position(5), side: "buy", shape: "single", totalMinor: 9, at: 0 },
  lines: [{ id: itemId(2), name: "Set", quantity: 1, priceMinor: 9, from: [], uses: [bundleComponent] }],
};

/**
 * Builds a replica's rows in which the location "north" has `quantity` free lamps. The correct value is 1: north got
 * four of the ten supplied lamps, and an ordered bundle took three there. The item's total is always correct, with
 * seven free lamps.
 */
function rowsWithFreeAtNorth(quantity: number) {
  const places = [{ location: "north", isAside: false, quantity, held: 0, supplied: 4 }];
  return fakeReplicaRows({ items: [{ ...lamp, places }] }, [], [order]);
}

test("units booked at the wrong location are detected even if the item's totals are correct", () => {
  assert.equal(findUnaccountedUnits(rowsWithFreeAtNorth(1)), undefined);
  assert.match(
    findUnaccountedUnits(rowsWithFreeAtNorth(4)) ?? "",
    /Lamp at default has 3 free .* but 6 were supplied/,
  );
});

test("an oversold location is detected even if the item's totals are correct", () => {
  assert.equal(findOversoldItem(rowsWithFreeAtNorth(7)), undefined);
  assert.match(findOversoldItem(rowsWithFreeAtNorth(8)) ?? "", /Lamp at default is oversold/);
});
