import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { afterEach, beforeEach, describe, it } from "node:test";
import { assertSameOrders, assertSameState } from "../store/conformance.test-support.ts";
import { copyWholeSnapshot } from "../store/copying.test-support.ts";
import { MemoryStore } from "../store/memory-store.ts";
import type { Store } from "../store/port.ts";
import { appendEntryRange, sampleRows } from "../store/sample-entries.test-support.ts";
import type { SqliteStoreOptions } from "./open-sqlite-store.ts";
import { failsWith, Scratch } from "./scratch.test-support.ts";

/** A fake disk that the test can fill and free, by limiting the number of pages in the database file. */
class LimitedDisk {
  readonly #pagesMax = new Int32Array(new SharedArrayBuffer(4));
  /** The values that the store has passed to its `onFull` callback, in order. */
  readonly fullReports: boolean[] = [];
  #nextReport = Promise.withResolvers<void>();

  readonly options: Partial<SqliteStoreOptions> = {
    pagesMax: this.#pagesMax,
    retryMs: 5,
    onFull: (full) => {
      this.fullReports.push(full);
      this.#nextReport.resolve();
      this.#nextReport = Promise.withResolvers();
    },
  };

  /** Makes the disk full: the file cannot grow beyond its current size. */
  fill(file: string): void {
    this.#pagesMax[0] = Math.max(1, statSync(file).size / 4_096);
  }

  free(): void {
    this.#pagesMax[0] = 0;
  }

  async waitForReport(full: boolean): Promise<void> {
    while (this.fullReports.at(-1) !== full) await this.#nextReport.promise;
  }
}

describe("the SQLite store on a full disk", () => {
  const scratch = new Scratch();
  let disk: LimitedDisk;
  beforeEach(() => {
    scratch.begin();
    disk = new LimitedDisk();
  });
  afterEach(() => scratch.end());

  it("the store reports a full disk, still answers reads, and writes its buffered rows once space is freed", async () => {
    const store = await scratch.open(disk.options);
    const model = new MemoryStore();
    const entries = sampleRows();
    appendEntryRange(entries, 0, 20, [store, model]);
    await store.flush();
    disk.fill(scratch.file);
    appendEntryRange(entries, 20, 300, [store, model]);
    const flushed = store.flush();
    await disk.waitForReport(true);
    assert.equal(store.full, true);
    await assertSameOrders(store, model);
    appendEntryRange(entries, 300, 320, [store, model]);
    await assert.rejects(store.openSnapshot(), failsWith("unavailable", /disk is full/));
    disk.free();
    await flushed;
    await store.flush();
    assert.equal(store.full, false);
    assert.deepEqual(disk.fullReports, [true, false]);
    await assertSameState(store, model);
    await assertSameOrders(store, model);
    assert.deepEqual((await store.digest()).problems, []);
    assert.deepEqual(scratch.failures, []);
  });

  it("on a full disk, the store stops accepting entries when its write buffer is full, and resumes once space is freed", async () => {
    const store = await scratch.open(disk.options);
    const model = new MemoryStore();
    const entries = sampleRows();
    appendEntryRange(entries, 0, 1, [store, model]);
    await store.flush();
    disk.fill(scratch.file);
    let at = 1;
    const backgroundWaits = new Set<boolean>();
    while (at < 50_000) {
      appendEntryRange(entries, at, at + 1_000, [store, model]);
      at += 1_000;
      if (await isStillPending(store.waitForCapacity())) break;
      backgroundWaits.add(await isStillPending(store.waitForCapacity("background")));
    }
    assert.deepEqual([...backgroundWaits], [false, true], "background work stops before orders do");
    await disk.waitForReport(true);
    const room = store.waitForCapacity();
    assert.ok(await isStillPending(room), "there is no room while the disk is full");
    disk.free();
    await room;
    await store.flush();
    await assertSameState(store, model);
  });

  it("closing the store on a full disk drops the unwritten rows, which the log can replay", async () => {
    const store = await scratch.open(disk.options);
    const entries = sampleRows();
    appendEntryRange(entries, 0, 20, [store]);
    await store.flush();
    disk.fill(scratch.file);
    appendEntryRange(entries, 20, 300, [store]);
    const flush = assert.rejects(store.flush(), failsWith("unavailable", /the disk is full/));
    await disk.waitForReport(true);
    await store.close();
    await flush;
    assert.equal((await scratch.open()).flushed, 20);
    assert.deepEqual(scratch.failures, []);
  });

  it("if the disk fills up while the store is closing, the store drops its unwritten rows and still closes", async () => {
    const store = await scratch.open(disk.options);
    const entries = sampleRows();
    appendEntryRange(entries, 0, 20, [store]);
    await store.flush();
    disk.fill(scratch.file);
    appendEntryRange(entries, 20, 300, [store]);
    await store.close();
    assert.deepEqual(disk.fullReports, [true]);
    assert.equal((await scratch.open()).flushed, 20);
  });

  it("a state copy that was paused by a full disk continues when space is freed", async () => {
    const source = new MemoryStore();
    appendEntryRange(sampleRows(), 0, 300, [source]);
    const snapshot = await source.openSnapshot();
    const store = await scratch.open(disk.options);
    const copy = await store.beginCopy();
    disk.fill(scratch.file);
    const adding = copy.add("orders", await snapshot.rows("orders", copy.progress.orders, 1_000_000));
    await disk.waitForReport(true);
    disk.free();
    await adding;
    await copyWholeSnapshot(snapshot, copy, 1_000_000);
    await assertSameState(store, source);
    assert.deepEqual(await store.digest(), await source.digest());
  });

  it("SQLite's write-ahead log stays near the configured checkpoint size while the store writes much more than that", async () => {
    const pages = 50;
    const store = await scratch.open({ checkpointPages: pages });
    const entries = sampleRows();
    for (let at = 0; at < 3_000; at += 50) {
      appendEntryRange(entries, at, at + 50, [store]);
      await store.flush();
    }
    const bytes = statSync(`${scratch.file}-wal`).size;
    assert.ok(statSync(scratch.file).size > 4 * pages * 4_096, "much more was written than that");
    assert.ok(bytes < 4 * pages * 4_096, `${bytes} bytes`);
  });
});

/** Whether the promise is still pending after the event loop has run everything that was waiting. */
async function isStillPending(promise: ReturnType<Store["waitForCapacity"]>): Promise<boolean> {
  let open = true;
  void promise.then(() => {
    open = false;
  });
  await new Promise((resolve) => setImmediate(resolve));
  return open;
}
