import assert from "node:assert/strict";
import { test } from "node:test";
import type { JournalChange } from "../../../src/app/schema.ts";
import type { HoldEnd, HoldRow } from "../../../src/features/holds/tables.ts";
import { itemId, orderNumber, position, ticks } from "../../../src/lib/units.ts";
import type { ItemRow, OrderRow } from "../../../src/market/tables/rows.ts";
import { fakeReplicaRows, lamp } from "../../sim/market/replica-rows.test-support.ts";
import type { ReplicaRows } from "../../sim/market/replica-rows.ts";
import { findHeldUnitsViolation, findHoldJournalViolation } from "./invariants.ts";

const line = { id: itemId(1), name: "Lamp", quantity: 3, priceMinor: 5 };
const activeHold: HoldRow = {
  ...{ hold: [1, 0, 0, 0], position: position(5), shape: "single", lines: [line], totalMinor: 15 },
  ...{ at: 0, tick: ticks(1), expires: ticks(9) },
};
const holdEnd = (how: HoldEnd["how"]): HoldEnd => ({ how, position: position(7), at: 0, tick: ticks(2) });
const releasedHold: HoldRow = { ...activeHold, end: holdEnd("released") };
const confirmedHold: HoldRow = { ...activeHold, end: { ...holdEnd("confirmed"), order: orderNumber(0) } };
const order: OrderRow = {
  ...{ number: orderNumber(0), position: position(7), side: "buy", shape: "single", lines: [line] },
  ...{ totalMinor: 15, at: 0 },
};

function buildReplicaRows(
  item: ItemRow,
  hold: HoldRow,
  journal: readonly JournalChange[],
  orders: readonly OrderRow[] = [],
): ReplicaRows {
  return fakeReplicaRows({ items: [item], holds: [hold] }, journal, orders);
}

const holdMadeEntry: JournalChange = { kind: "hold-made", hold: activeHold };

test("the hold invariant fails if an item's held units differ from its active holds, or if a hold is active after its expiry", () => {
  assert.equal(findHeldUnitsViolation(buildReplicaRows({ ...lamp, held: 3 }, activeHold, [])), undefined);
  assert.match(
    findHeldUnitsViolation(buildReplicaRows(lamp, activeHold, [])) ?? "",
    /Lamp has 0 held units, and its active holds have 3/,
  );
  assert.match(
    findHeldUnitsViolation(buildReplicaRows({ ...lamp, held: 3 }, releasedHold, [])) ?? "",
    /has 3 held units/,
  );
  const late = { ...activeHold, expires: ticks(3) };
  assert.match(
    findHeldUnitsViolation(buildReplicaRows({ ...lamp, held: 3 }, late, [])) ?? "",
    /was to expire at tick 3/,
  );
});

test("the invariant check reports a hold that was created twice, ended twice, or differs from its recorded history", () => {
  const problem = (...state: Parameters<typeof buildReplicaRows>): string =>
    findHoldJournalViolation(buildReplicaRows(...state)) ?? "none";
  const ended: JournalChange = { kind: "hold-ended", hold: releasedHold };
  const ordered: JournalChange = { kind: "hold-ended", hold: confirmedHold };
  assert.equal(problem(lamp, releasedHold, [holdMadeEntry, ended]), "none");
  assert.equal(problem(lamp, confirmedHold, [holdMadeEntry, ordered], [order]), "none");
  assert.match(problem(lamp, releasedHold, [holdMadeEntry]), /not as the journal says/);
  assert.match(problem(lamp, releasedHold, [holdMadeEntry, holdMadeEntry, ended]), /was not made once/);
  assert.match(problem(lamp, releasedHold, [holdMadeEntry, ended, ended]), /changed after its end/);
  assert.match(problem(lamp, releasedHold, []), /lacks the hold/);
  assert.match(problem(lamp, confirmedHold, [holdMadeEntry, ordered]), /became no order of its own/);
  const dearer = { ...order, lines: [{ ...line, priceMinor: 9 }] };
  assert.match(problem(lamp, confirmedHold, [holdMadeEntry, ordered], [dearer]), /became another order/);
});

test("the invariant check reports a hold that differs from its recorded changes, but ignores `marks.sales` while the hold is active", () => {
  const marks = { sales: [position(2)] };
  const ended: JournalChange = { kind: "hold-ended", hold: releasedHold };
  assert.equal(
    findHoldJournalViolation(buildReplicaRows(lamp, { ...activeHold, marks }, [holdMadeEntry])),
    undefined,
  );
  assert.match(
    findHoldJournalViolation(buildReplicaRows(lamp, { ...releasedHold, marks }, [holdMadeEntry, ended])) ??
      "",
    /not as the journal says/,
  );
  assert.match(
    findHoldJournalViolation(
      buildReplicaRows(lamp, { ...activeHold, marks: { isOffer: true } }, [holdMadeEntry]),
    ) ?? "",
    /not as the journal says/,
  );
});
