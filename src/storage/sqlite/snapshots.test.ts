import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { afterEach, beforeEach, describe, it } from "node:test";
import { MemoryStore } from "../store/memory-store.ts";
import { appendEntryRange, sampleRows } from "../store/sample-entries.test-support.ts";
import { snapshotState } from "../store/snapshot-state.ts";
import { executeSql, openDatabase } from "./databases.test-support.ts";
import { openFileSnapshot } from "./file-snapshot.ts";
import { createFilledDatabase, failsWith, Scratch, sampleIdentity } from "./scratch.test-support.ts";
import { selectValue } from "./tables/statements.ts";

describe("snapshots of the SQLite store", () => {
  const scratch = new Scratch();
  beforeEach(() => scratch.begin());
  afterEach(() => scratch.end());

  it("a store allows two open snapshots, and refuses a third until one is closed", async () => {
    const store = await scratch.open();
    appendEntryRange(sampleRows(), 0, 10, [store]);
    const [first] = await Promise.all([store.openSnapshot(), store.openSnapshot()]);
    await assert.rejects(store.openSnapshot(), failsWith("unavailable", /2 snapshots are open/));
    await first.close();
    await first.close();
    await assert.rejects(first.rows("orders", 0, 100), failsWith("unavailable", /closed/));
    const third = await store.openSnapshot();
    assert.equal(third.index, 10);
  });

  it("a snapshot that fails to open does not count towards the limit of two open snapshots", async () => {
    const store = await scratch.open();
    for (let i = 0; i < 3; i++)
      await assert.rejects(store.openSnapshot(), failsWith("unavailable", /is empty/));
    appendEntryRange(sampleRows(), 0, 10, [store]);
    await store.openSnapshot();
    assert.equal(scratch.failures.length, 0);
  });

  it("opening a third snapshot is refused unless one of the two open snapshots has been idle long enough to be closed", async (t) => {
    const store = await scratch.open({ snapshotIdleMs: 200 });
    appendEntryRange(sampleRows(), 0, 10, [store]);
    await store.flush();
    // Start the fake clock at an integer: with a fraction, rounding could make a difference of 200 ms slightly smaller.
    let nowMs = Math.ceil(performance.now());
    t.mock.method(performance, "now", () => nowMs);
    const [asked, left] = [await store.openSnapshot(), await store.openSnapshot()];
    nowMs += 199;
    await asked.rows("answers", 0, 100);
    await assert.rejects(store.openSnapshot(), failsWith("unavailable", /2 snapshots are open/));
    nowMs += 1;
    await left.rows("orders", 0, 100);
    nowMs += 199;
    await asked.rows("orders", 0, 100);
    nowMs += 1;
    const third = await store.openSnapshot();
    await assert.rejects(left.rows("orders", 0, 100), failsWith("unavailable", /it had been idle/));
    await asked.rows("orders", 0, 100);
    await third.rows("orders", 0, 100);
  });

  it("an open snapshot holds no transaction between reads, so SQLite's write-ahead log stays small", async () => {
    const store = await scratch.open({ checkpointPages: 20 });
    const [entries, model] = [sampleRows(), new MemoryStore()];
    appendEntryRange(entries, 0, 100, [store, model]);
    const [snapshot, expected] = [await store.openSnapshot(), await model.openSnapshot()];
    const first = await snapshot.rows("orders", 0, 100);
    let written = 0;
    for (let at = 100; at < 400; at += 10) {
      appendEntryRange(entries, at, at + 10, [store]);
      await store.flush();
      written += 10;
    }
    const { size } = statSync(`${scratch.file}-wal`);
    assert.ok(size < 100 * 4_096, `after ${written} entries the write-ahead log has ${size} bytes`);
    assert.deepEqual(first, await expected.rows("orders", 0, 100));
    const all = 10_000_000;
    assert.deepEqual(await snapshot.rows("orders", 0, all), await expected.rows("orders", 0, all));
    assert.deepEqual(await snapshot.rows("answers", 0, all), await expected.rows("answers", 0, all));
  });

  it("a snapshot's items are sent between threads in parts of limited size, so that the event loop is not blocked", async () => {
    await createFilledDatabase(scratch, 20);
    const count = 5_000;
    const database = openDatabase(scratch.file);
    const first = Number(selectValue(database, "SELECT next_item FROM state"));
    database.exec(
      `WITH RECURSIVE ids(id) AS (VALUES(${first}) UNION ALL SELECT id + 1 FROM ids WHERE id < ${count})
      INSERT INTO items (id, name, title, price_minor, quantity, volume, supplied, changed)
        SELECT id, 'Item ' || id, 'Title ' || id, 1, 1, 0, 1, 1 FROM ids;
      DELETE FROM state_seal;
      UPDATE state SET next_item = ${count + 1}`,
    );
    database.close();
    const snapshot = await (await scratch.open()).openSnapshot(10_000);
    assert.ok(snapshot.stateParts.every(({ length }) => length < 10_500));
    const state = snapshotState(snapshot);
    assert.deepEqual(
      state.items.map(({ id }) => id),
      Array.from({ length: count }, (_, i) => i + 1),
    );
  });

  it("whoever decodes a snapshot refuses tables that contradict each other", async () => {
    await createFilledDatabase(scratch, 20);
    const store = await scratch.open();
    executeSql(scratch.file, "UPDATE items SET name = 'Lamp'");
    const snapshot = await store.openSnapshot();
    assert.throws(() => snapshotState(snapshot), /two items have the same name/);
    assert.throws(() => openFileSnapshot(scratch.dir, sampleIdentity), /is damaged.*the same name/);
  });

  it("closing the store closes its open snapshots", async () => {
    const store = await scratch.open();
    appendEntryRange(sampleRows(), 0, 10, [store]);
    const snapshot = await store.openSnapshot();
    await store.close();
    await assert.rejects(snapshot.rows("orders", 0, 100), failsWith("unavailable", /closed/));
  });
});
