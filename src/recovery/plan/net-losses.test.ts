import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { itemId, position } from "../../lib/units.ts";
import type { StockEdit } from "./later-history.ts";
import { planNetLosses } from "./net-losses.ts";

const [ids, locations] = [
  [itemId(1), itemId(2)],
  ["default", "north"],
] as const;
const histories = fc
  .array(
    fc.record({
      id: fc.constantFrom(...ids),
      location: fc.constantFrom(...locations),
      units: fc.integer({ min: -12, max: 12 }),
    }),
    { maxLength: 20 },
  )
  .map((edits) => edits.map((edit, i): StockEdit => ({ ...edit, origin: position(i + 1) })));

test("each restored shelf has the lesser of what it had and what it really has, also from a later backup", async () => {
  const property = fc.property(histories, fc.nat(20), (edits, laterBackup) => {
    const { writeOffs, nettedItems } = planNetLosses(edits);
    for (const id of ids) {
      let isNetted = false;
      for (const location of locations) {
        const shelfAfter = (applied: readonly StockEdit[]): number =>
          applied.reduce(
            (sum, each) => sum + (each.id === id && each.location === location ? each.units : 0),
            500,
          );
        assert.equal(shelfAfter(writeOffs), Math.min(500, shelfAfter(edits)));
        isNetted ||= shelfAfter(writeOffs) !== shelfAfter(edits.filter(({ units }) => units < 0));
        const [kept, later] = [edits.slice(0, laterBackup), edits.slice(laterBackup)];
        assert.ok(shelfAfter([...kept, ...planNetLosses(later).writeOffs]) <= shelfAfter(edits));
      }
      assert.equal(nettedItems.includes(id), isNetted);
    }
  });
  await fc.assert(property, { seed: 144, numRuns: 500 });
});
