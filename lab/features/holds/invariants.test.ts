import assert from "node:assert/strict";
import { test } from "node:test";
import type { JournalChange } from "../../../src/app/schema.ts";
import type { HoldEnd, HoldRow } from "../../../src/features/holds/tables.ts";
import { itemId, orderNumber, position, ticks } from "../../../src/lib/units.ts";
import type { ItemRow, OrderRow } from "../../../src/market/tables/rows.ts";
import { lamp, madeUpRows } from "../../sim/market/replica-rows.test-support.ts";
import type { ReplicaRows } from "../../sim/market/replica-rows.ts";
import { holdProblem, journalProblem } from "./invariants.ts";

const line = { id: itemId(1), name: "Lamp", quantity: 3, priceMinor: 5 };
const made: HoldRow = {
  ...{ hold: [1, 0, 0, 0], position: position(5), shape: "single", lines: [line], totalMinor: 15 },
  ...{ at: 0, tick: ticks(1), expires: ticks(9) },
};
const end = (how: HoldEnd["how"]): HoldEnd => ({ how, position: position(7), at: 0, tick: ticks(2) });
const released: HoldRow = { ...made, end: end("released") };
const confirmed: HoldRow = { ...made, end: { ...end("confirmed"), order: orderNumber(0) } };
const order: OrderRow = {
  ...{ number: orderNumber(0), position: position(7), side: "buy", shape: "single", lines: [line] },
  ...{ totalMinor: 15, at: 0 },
};

function rows(
  item: ItemRow,
  hold: HoldRow,
  journal: readonly JournalChange[],
  orders: readonly OrderRow[] = [],
): ReplicaRows {
  return madeUpRows({ items: [item], holds: [hold] }, journal, orders);
}

const begun: JournalChange = { kind: "hold-made", hold: made };

test("the hold invariant fails if an item's held units differ from its active holds, or if a hold is active after its expiry", () => {
  assert.equal(holdProblem(rows({ ...lamp, held: 3 }, made, [])), undefined);
  assert.match(holdProblem(rows(lamp, made, [])) ?? "", /Lamp has 0 held units, and its active holds have 3/);
  assert.match(holdProblem(rows({ ...lamp, held: 3 }, released, [])) ?? "", /has 3 held units/);
  const late = { ...made, expires: ticks(3) };
  assert.match(holdProblem(rows({ ...lamp, held: 3 }, late, [])) ?? "", /was to expire at tick 3/);
});

test("the journal invariant fails unless the journal shows each hold made once, ended at most once, and in its current state", () => {
  const problem = (...state: Parameters<typeof rows>): string => journalProblem(rows(...state)) ?? "none";
  const ended: JournalChange = { kind: "hold-ended", hold: released };
  const ordered: JournalChange = { kind: "hold-ended", hold: confirmed };
  assert.equal(problem(lamp, released, [begun, ended]), "none");
  assert.equal(problem(lamp, confirmed, [begun, ordered], [order]), "none");
  assert.match(problem(lamp, released, [begun]), /not as the journal says/);
  assert.match(problem(lamp, released, [begun, begun, ended]), /was not made once/);
  assert.match(problem(lamp, released, [begun, ended, ended]), /changed after its end/);
  assert.match(problem(lamp, released, []), /lacks the hold/);
  assert.match(problem(lamp, confirmed, [begun, ordered]), /became no order of its own/);
  const dearer = { ...order, lines: [{ ...line, priceMinor: 9 }] };
  assert.match(problem(lamp, confirmed, [begun, ordered], [dearer]), /became another order/);
});

test("the journal invariant requires a hold's link to a sale in the journal only once the hold has ended", () => {
  const marks = { sales: [position(2)] };
  const ended: JournalChange = { kind: "hold-ended", hold: released };
  assert.equal(journalProblem(rows(lamp, { ...made, marks }, [begun])), undefined);
  assert.match(
    journalProblem(rows(lamp, { ...released, marks }, [begun, ended])) ?? "",
    /not as the journal says/,
  );
  assert.match(
    journalProblem(rows(lamp, { ...made, marks: { isOffer: true } }, [begun])) ?? "",
    /not as the journal says/,
  );
});
