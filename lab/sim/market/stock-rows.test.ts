import assert from "node:assert/strict";
import { test } from "node:test";
import type { JournalChange } from "../../../src/app/schema.ts";
import { orderNumber, position } from "../../../src/lib/units.ts";
import type { OrderRow } from "../../../src/market/tables/rows.ts";
import { fakeReplicaRows, lamp } from "./replica-rows.test-support.ts";
import { tradedUnits } from "./stock-rows.ts";

test("undoing a parcel after a return leaves a unit unshipped, which can then be returned too", () => {
  const [order, unit] = [orderNumber(0), { line: 0, quantity: 1 }];
  const row: OrderRow = {
    ...{ number: order, position: position(4), side: "buy", shape: "single", totalMinor: 10, at: 0 },
    lines: [{ id: lamp.id, name: lamp.name, quantity: 2, priceMinor: 5 }],
  };
  const changes: readonly JournalChange[] = [
    { kind: "order-fulfilled", order, id: 1, lines: [unit], moved: [] },
    { kind: "order-fulfilled", order, id: 2, lines: [unit], moved: [] },
    { kind: "units-returned", order, restocked: true, lines: [{ ...unit, id: lamp.id, fulfilled: true }] },
    { kind: "fulfillment-cancelled", order, id: 2, moved: [] },
    { kind: "units-returned", order, restocked: true, lines: [{ ...unit, id: lamp.id }] },
  ];
  const { kept, returned } = tradedUnits(fakeReplicaRows({}, changes, [row]));
  assert.deepEqual([kept.length, returned.length], [0, 2]);
});
