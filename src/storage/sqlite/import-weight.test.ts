import assert from "node:assert/strict";
import { test } from "node:test";
import { stageImportCommand } from "../../../lab/features/imports/generator.test-support.ts";
import { goods, openShop, requestIdInSession } from "../../app/fixture.test-support.ts";
import { itemId, logIndex, term } from "../../lib/units.ts";
import { WriteBuffer } from "./write-buffer.ts";

test("a count of 5,000 items fills a group, but not the whole write buffer", () => {
  const [parts, partRows] = [20, 250];
  const items = Array.from({ length: parts * partRows }, (_, i) => ({
    name: `I${i}`,
    priceMinor: 1,
    quantity: 1,
  }));
  const shop = openShop({ ...goods, items });
  const edits = items.map(
    (_, i) =>
      ({ kind: "edit-item", item: { kind: "id", id: itemId(i + 1) }, delta: -1, supplied: 1 }) as const,
  );
  for (let part = 0; part < parts; part++)
    shop.run([stageImportCommand(requestIdInSession(part), part, edits.splice(0, partRows))]);
  const counted = shop.run([
    { kind: "commit-import", id: requestIdInSession(parts), import: [1, 2, 3, 4], parts },
  ]);
  assert.equal(counted.items.length, items.length);
  const buffer = new WriteBuffer();
  buffer.add(logIndex(1), term(1), counted.rows);
  assert.deepEqual([buffer.isGroupFull, buffer.hasCapacity], [true, true]);
});
