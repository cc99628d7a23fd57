import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { goods, idempotencyKeyId, named, Shop } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { logIndex, term } from "../../lib/units.ts";
import { counters } from "../../market/state/market.ts";
import { allocationsSince } from "../../market/versions.ts";
import { copyWholeSnapshot } from "../store/copying.test-support.ts";
import { openDatabase } from "./databases.test-support.ts";
import { Scratch } from "./scratch.test-support.ts";
import { readRecords } from "./tables/record-blocks.ts";
import { selectValue } from "./tables/statements.ts";

async function openStore(t: TestContext) {
  const scratch = new Scratch();
  scratch.begin();
  t.after(() => scratch.end());
  const countRecords = () => {
    const database = openDatabase(scratch.file, { readOnly: true });
    const counts = (["journal", "answers"] as const).map((table) => {
      const count = readRecords(database, table, 1).toArray().length;
      assert.ok(Number(selectValue(database, `SELECT count(*) FROM ${table}`)) < count / 10);
      return count;
    });
    assert.equal(selectValue(database, "PRAGMA integrity_check"), "ok");
    database.close();
    return counts;
  };
  return { store: await scratch.open(), file: scratch.file, countRecords };
}

test("holds are stored in blocks under any rules, and are read, erased and copied", async (t) => {
  const [{ store, file, countRecords }, copy] = await Promise.all([openStore(t), openStore(t)]);
  const shop = new Shop();
  const write = (...commands: readonly Command[]): Promise<void> => {
    store.append(logIndex(shop.market.position + 1), term(1), shop.run(commands).rows);
    return store.flush();
  };
  const cart = {
    kind: "hold",
    shape: "single",
    lines: [named("Lamp", 1)],
    ticks: 9,
    ticksMax: 9,
    unitsMax: 1,
  } as const;
  const releasedHolds = (from: number): Command[] =>
    Array.from({ length: 100 }, (_, i) => from + 2 * i).flatMap((n): Command[] => [
      {
        ...cart,
        id: idempotencyKeyId(n),
        hold: [n, 0, 0, 1],
        customer: n % 3 ? "Bob Example" : "Ann Example",
      },
      { kind: "release-hold", id: idempotencyKeyId(n + 1), hold: [n, 0, 0, 1] },
    ]);
  await write({ kind: "found", rules: allocationsSince - 1, definition: goods }, ...releasedHolds(1_000));
  assert.deepEqual(countRecords(), [200, 200]);
  await write({ kind: "adopt-rules", version: allocationsSince }, ...releasedHolds(2_000));
  assert.deepEqual(countRecords(), [400, 400]);
  const changes = shop.journal.map(({ position }) => position);
  assert.deepEqual(await store.journalRows(changes), shop.journal);
  await write({ kind: "forget-customer", customer: "Ann Example", orders: [], changes });

  const snapshot = await store.openSnapshot();
  await copyWholeSnapshot(snapshot, await copy.store.beginCopy());
  await snapshot.close();
  assert.deepEqual(copy.countRecords(), [401, 400]);
  assert.deepEqual((await copy.store.digest()).computed, counters(shop.market).hash);
  await store.close();
  assert.deepEqual(
    ["Ann Example", "Bob Example"].map((name) => readFileSync(file).includes(name)),
    [false, true],
  );
});
