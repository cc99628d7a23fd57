import assert from "node:assert/strict";
import { statSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, describe, it } from "node:test";
import { longTest } from "../../lib/depth.test-support.ts";
import { position } from "../../lib/units.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { appendEntryRange, sampleRows } from "../store/sample-entries.test-support.ts";
import { openDatabase } from "./databases.test-support.ts";
import { openReadOnlyView } from "./read-only-view.ts";
import { createFilledDatabase, failsWithWrongData, Scratch } from "./scratch.test-support.ts";
import { selectValue } from "./tables/statements.ts";

describe("a read-only view of a replica's database", () => {
  const scratch = new Scratch();
  beforeEach(() => scratch.begin());
  afterEach(() => scratch.end());

  function numbers(through: number): readonly number[] {
    const view = openReadOnlyView(scratch.dir);
    assert.ok(view !== undefined);
    const seen = [...view.orders(position(through))].map(({ order }) => order.number);
    view.close();
    return seen;
  }

  it("a read-only view keeps showing the state at which it was opened, while the replica writes more orders", async () => {
    const store = await scratch.open();
    const entries = sampleRows();
    appendEntryRange(entries, 0, 20, [store]);
    await store.flush();
    const view = openReadOnlyView(scratch.dir);
    assert.ok(view !== undefined);
    assert.equal(view.index, 20);
    appendEntryRange(entries, 20, 40, [store]);
    await store.flush();
    const seen = [...view.orders(view.position)];
    assert.equal(seen.length, view.nextOrder);
    view.close();
    assert.ok(numbers(Number.MAX_SAFE_INTEGER).length > seen.length);
  });

  longTest(
    "keeping a read-only view open during many writes does not make SQLite's write-ahead log grow",
    async () => {
      const store = await scratch.open({ checkpointPages: 20 });
      const entries = sampleRows();
      appendEntryRange(entries, 0, 100, [store]);
      await store.flush();
      const view = openReadOnlyView(scratch.dir);
      assert.ok(view !== undefined);
      const seen: OrderState[] = [];
      for (const state of view.orders(view.position)) {
        seen.push(state);
        if (seen.length !== 10) continue;
        for (let at = 100; at < 400; at += 10) {
          appendEntryRange(entries, at, at + 10, [store]);
          await store.flush();
        }
        const { size } = statSync(`${scratch.file}-wal`);
        assert.ok(size < 100 * 4_096, `the write-ahead log has ${size} bytes`);
      }
      assert.deepEqual(
        seen.map(({ order }) => order.number),
        Array.from({ length: view.nextOrder }, (_, i) => i),
      );
      view.close();
    },
  );

  it("a read-only view lists exactly the orders up to a given position, in ascending order of number", async () => {
    await createFilledDatabase(scratch, 30);
    const all = numbers(Number.MAX_SAFE_INTEGER);
    assert.deepEqual(
      all,
      Array.from(all, (_, i) => i),
    );
    const view = openReadOnlyView(scratch.dir);
    const tenth = [...(view?.orders(position(1_000_000)) ?? [])][10]?.order;
    view?.close();
    assert.ok(tenth !== undefined);
    assert.deepEqual(numbers(tenth.position), all.slice(0, 11));
    assert.deepEqual(numbers(tenth.position - 1), all.slice(0, 10));
  });

  longTest(
    "a read-only view shows a cancelled order as not cancelled at a position before its cancellation",
    async () => {
      await createFilledDatabase(scratch, 60);
      const view = openReadOnlyView(scratch.dir);
      assert.ok(view !== undefined);
      const cancelled = [...view.orders(view.position)].filter(
        ({ cancellation }) => cancellation !== undefined,
      );
      assert.ok(cancelled.length > 3);
      for (const { order, cancellation } of cancelled) {
        assert.ok(cancellation !== undefined);
        const before = position(cancellation.position - 1);
        const stood: OrderState | undefined = [...view.orders(before)].find(
          (state) => state.order.number === order.number,
        );
        assert.deepEqual(stood, { order, cancellation: undefined });
      }
      view.close();
    },
  );

  it("`openReadOnlyView` returns undefined if there is no state yet, and throws if the file is not a database", async () => {
    assert.equal(openReadOnlyView(scratch.dir), undefined);
    await (await scratch.open()).close();
    assert.equal(openReadOnlyView(scratch.dir), undefined);
    writeFileSync(scratch.file, "x".repeat(10_000));
    assert.throws(() => openReadOnlyView(scratch.dir), failsWithWrongData(/damaged/));
  });

  it("`openReadOnlyView` closes its SQLite connection when it fails to read the database", async () => {
    await createFilledDatabase(scratch, 5);
    const database = openDatabase(scratch.file, { timeout: 0 });
    database.exec("UPDATE state SET hashes = '['");
    assert.throws(() => openReadOnlyView(scratch.dir), failsWithWrongData(/cannot be read/));
    // This proves that the view closed its connection: the journal mode can be changed only while no other connection
    // is open.
    assert.equal(selectValue(database, "PRAGMA journal_mode = DELETE"), "delete");
    database.close();
  });
});
