import assert from "node:assert/strict";
import { test } from "node:test";
import type { JournalChange } from "../../../src/app/schema.ts";
import { defaultAccess } from "../../../src/features/access/tables.ts";
import type { HoldRow } from "../../../src/features/holds/tables.ts";
import { itemId, position, ticks } from "../../../src/lib/units.ts";
import type { AccessKind } from "../../../src/market/definition/definition.ts";
import { findBuyerLimitViolation } from "./invariants.ts";

/**
 * Builds a journal in which Ann makes these holds of a lamp, and checks it against buyer limits of 4 units and 3
 * seconds. Returns the violation, or "".
 */
function checkHoldsAgainstLimits(
  kind: AccessKind,
  holds: readonly (readonly [from: number, expires: number, units: number])[],
): string {
  const access = { ...defaultAccess, kind, unitsPerBuyer: 4, secondsPerItem: 3 };
  const made = holds.map(([from, expires, quantity], i): JournalChange[] => {
    const hold: HoldRow = {
      ...{ hold: [i, 0, 0, 0], position: position(i + 2), shape: "single", customer: "ann", totalMinor: 0 },
      ...{ at: 0, tick: ticks(from), expires: ticks(expires) },
      lines: [{ id: itemId(1), name: "Lamp", quantity, priceMinor: 0 }],
    };
    return [
      { kind: "hold-made", hold },
      { kind: "acted", isBuyer: true },
    ];
  });
  const rows: JournalChange[][] = [[{ kind: "access-changed", access }], ...made];
  return (
    findBuyerLimitViolation({
      journal: rows.map((entries, i) => ({ position: position(i + 1), at: 0, entries })),
    }) ?? ""
  );
}

test("the invariant check fails if a buyer holds more than `unitsPerBuyer` units in a market that requires authentication", () => {
  assert.equal(
    checkHoldsAgainstLimits("shop", [
      [0, 2, 3],
      [1, 3, 1],
      [2, 4, 3],
    ]),
    "",
  );
  assert.match(
    checkHoldsAgainstLimits("shop", [
      [0, 2, 3],
      [1, 3, 2],
    ]),
    /too many units/,
  );
  assert.equal(checkHoldsAgainstLimits("open", [[0, 9, 5]]), "");
});

test("the invariant check fails if a buyer exceeds the time limit `secondsPerItem` by holding an item several times in quick succession", () => {
  assert.equal(
    checkHoldsAgainstLimits("shop", [
      [0, 4, 1],
      [7, 11, 1],
    ]),
    "",
  );
  assert.match(
    checkHoldsAgainstLimits("shop", [
      [0, 3, 1],
      [5, 7, 1],
    ]),
    /for more than 3 seconds/,
  );
});
