import assert from "node:assert/strict";
import { test } from "node:test";
import type { Hold } from "./market-data.ts";
import { type Change, movedUnits, noHistory, withChanges } from "./movements.ts";

const change = (id: number, kind: string, hold?: string, lines: Hold["lines"] = [{ id: 1 }]): Change => {
  const held = { status: kind === "hold-ended" ? "released" : "active", expiresAt: "", lines } as const;
  return { id: `${id}`, at: "", kind, stock: [], ...(hold !== undefined && { hold: { id: hold, ...held } }) };
};

test("a history keeps the changes that are shown, and every hold until it ends", () => {
  const begun = withChanges(1, noHistory, [change(1, "hold-made", "a"), change(2, "hold-made", "b")], "2");
  const orders = Array.from({ length: 1_000 }, (_, i) => change(i + 3, "order-placed"));
  const later = withChanges(1, begun, orders, "1002");
  assert.equal(later.changes.length, 200);
  assert.equal(later.changes.at(-1)?.id, "1002");
  assert.deepEqual([...later.holds.keys()], ["a", "b"]);
  assert.deepEqual(
    [...withChanges(1, later, [change(1_003, "hold-ended", "a")], "1003").holds.keys()],
    ["b"],
  );
});

test("a changed hold is shown while its lines have the item, or use it", () => {
  const changes = [
    ...["a", "b"].map((hold, i) => change(i, "hold-made", hold)),
    change(2, "hold-changed", "a", [{ id: 2 }]),
    change(3, "hold-changed", "b", [{ id: 2, uses: [{ id: 1 }] }]),
  ];
  assert.deepEqual([...withChanges(1, noHistory, changes, "3").holds.keys()], ["b"]);
});

test("a change shows the sum of an item's movements", () => {
  const stock = [1, 2, 1].map((id) => ({ id, quantity: -3, held: 3 }));
  assert.deepEqual(movedUnits({ ...change(1, "hold-made"), stock }, 1), { quantity: -6, held: 6 });
});
