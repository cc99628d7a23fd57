/** Tests the production SQLite store on the simulator's stand-ins for its threads and its database file. */
import assert from "node:assert/strict";
import { beforeEach, describe, it } from "node:test";
import { OperatingFailure } from "../../../src/lib/failure.ts";
import { seededRandom } from "../../../src/lib/random.ts";
import { orderNumber } from "../../../src/lib/units.ts";
import type { SqliteStoreOptions } from "../../../src/storage/sqlite/open-sqlite-store.ts";
import type { Store } from "../../../src/storage/store/port.ts";

// Load the module hooks first, so that they apply to the production modules imported below.
await import("../hooks.ts");
const {
  assertSameOrders,
  assertSameState,
  describeStoreConformance: describeStore,
  sortedState: sorted,
} = await import("../../../src/storage/store/conformance.test-support.ts");
const { copyNextRange: copyRange, describeCopying } = await import(
  "../../../src/storage/store/copying.test-support.ts"
);
const { snapshotState } = await import("../../../src/storage/store/snapshot-state.ts");
const { MemoryStore } = await import("../../../src/storage/store/memory-store.ts");
const { appendEntryRange: appendRange, sampleRows } = await import(
  "../../../src/storage/store/sample-entries.test-support.ts"
);
const { openSqliteStore } = await import("../../../src/storage/sqlite/open-sqlite-store.ts");
const { OneMachine } = await import("../machines/one-machine.test-support.ts");
const { StoreDamage } = await import("../machines/store-file.ts");

/** A machine with a store, for one test. */
class StoreMachine extends OneMachine {
  readonly failures: OperatingFailure[] = [];
  readonly diskFullReports: boolean[] = [];

  open(options: Partial<SqliteStoreOptions> = {}) {
    return this.run(() =>
      openSqliteStore({
        dir: "/order-1",
        identity: { cluster: "sample", replica: 1 },
        create: false,
        onFatal: (failure) => this.failures.push(failure),
        onFull: (full) => this.diskFullReports.push(full),
        ...options,
      }),
    );
  }

  async openStore(): Promise<Store & { readonly full: boolean }> {
    return (await this.open()).store;
  }
}

const isFailureMatching = (code: string, message: RegExp) => (error: unknown) => {
  assert.ok(error instanceof OperatingFailure, String(error));
  assert.equal(error.code, code);
  assert.match(error.message, message);
  return true;
};

let machine: StoreMachine;
const storeUnderTest = {
  open: () => {
    machine = new StoreMachine();
    return machine.openStore();
  },
  reopen: () => machine.openStore(),
  close: async () => machine.crash(),
};
describeStore("simulated", storeUnderTest);
describeCopying("simulated", storeUnderTest);

describe("a store on a simulated disk", () => {
  beforeEach(() => {
    machine = new StoreMachine(9);
  });

  async function fill(entries = 50): Promise<void> {
    const store = await machine.openStore();
    appendRange(sampleRows(), 0, entries, [store]);
    await store.close();
  }

  it("after a crash, the store recovers a consistent state that includes every flushed log entry", async () => {
    let lost = 0;
    let kept = 0;
    for (let seed = 1; seed <= 25; seed++) {
      machine = new StoreMachine(seed);
      const random = seededRandom(seed + 500);
      let flushed = 0;
      for (let boot = 0; boot < 4; boot++) {
        const store = await machine.openStore();
        const { index, state } = await store.load();
        assert.ok(index >= flushed, `seed ${seed}: ${index} is loaded, ${flushed} had been flushed`);
        if (index > flushed) kept++;
        const model = new MemoryStore();
        const entries = sampleRows();
        appendRange(entries, 0, index, [model]);
        assert.deepEqual(sorted(state), sorted((await model.load()).state));
        appendRange(entries, index, index + 20, [store]);
        if (random() < 0.5) void store.flush().catch(() => {});
        await machine.advanceTime(random() * 4);
        appendRange(entries, index + 20, index + 40, [store]);
        void store.flush().catch(() => {});
        await machine.advanceTime(random() * 4);
        flushed = store.flushed;
        if (flushed < index + 40) lost++;
        machine.crash(random() < 0.5 ? "die" : "losePower");
      }
    }
    assert.ok(lost > 20 && kept > 5, `${lost} times something was not flushed, ${kept} times more was there`);
  });

  it("after a power failure, the store resumes copying another replica's state without losing any completed step", async () => {
    const source = new MemoryStore();
    appendRange(sampleRows(), 0, 300, [source]);
    const snapshot = await source.openSnapshot();
    for (let boot = 0; ; boot++) {
      const store = await machine.openStore();
      assert.equal((await store.load()).copying, boot > 0);
      const copy = await store.beginCopy();
      let resolved = copy.progress;
      let isDone = false;
      const copying = (async () => {
        while (await copyRange(snapshot, copy, 3_000)) {
          resolved = copy.progress;
        }
        await copy.install(snapshot.index, snapshot.term, snapshotState(snapshot));
        isDone = true;
      })();
      await Promise.race([copying, machine.advanceTime(2 + 2 * boot)]);
      if (isDone) {
        assert.ok(boot > 2, `it broke off ${boot} times`);
        assert.equal(store.flushed, 300);
        machine.crash();
        await assertSameState(await machine.openStore(), source);
        return;
      }
      machine.crash("losePower");
      const { orders, answers } = (await (await machine.openStore()).beginCopy()).progress;
      assert.ok(orders >= resolved.orders && answers >= resolved.answers);
      machine.crash();
    }
  });

  it("a store cannot be opened a second time until the process that has it open ends", async () => {
    await machine.openStore();
    await assert.rejects(machine.open(), isFailureMatching("wrong-data", /in use by another process/));
    machine.crash();
    await machine.openStore();
  });

  it("opening a damaged store quarantines its file, and reopening the store still reports the quarantine", async () => {
    await fill();
    machine.disk.store.corrupt();
    await assert.rejects(machine.open({ create: true }), (error) => error instanceof StoreDamage);
    const { store, setAside } = await machine.open();
    assert.equal(store.flushed, 0);
    assert.match(setAside?.reason ?? "", /damaged/);
    assert.equal(setAside?.file, "/order-1/orders.sqlite.set-aside-1");
    await store.close();
    assert.deepEqual((await machine.open()).setAside, setAside);
  });

  it("after a read finds the database damaged, the store stops working, and the file is quarantined at the next start", async () => {
    await fill();
    const store = await machine.openStore();
    machine.disk.store.corrupt();
    await assert.rejects(store.order(orderNumber(1)), (error) => error instanceof StoreDamage);
    assert.equal(machine.failures.length, 1);
    await assert.rejects(store.flush(), (error) => error instanceof StoreDamage);
    machine.crash();
    assert.ok((await machine.open()).setAside !== undefined);
  });

  it("after its disk was wiped, the store opens empty, and reports no quarantined file", async () => {
    await fill();
    machine.disk.loseEverything();
    const { store, setAside } = await machine.open();
    assert.deepEqual([store.flushed, setAside], [0, undefined]);
    assert.equal((await store.load()).state, undefined);
  });

  it("an existing store cannot be opened by another replica, or created a second time", async () => {
    await fill();
    const other = { cluster: "sample", replica: 2 };
    await assert.rejects(
      machine.open({ identity: other }),
      isFailureMatching("wrong-data", /belongs to replica 1/),
    );
    await assert.rejects(
      machine.open({ create: true }),
      isFailureMatching("wrong-data", /already contains a market/),
    );
    assert.equal((await machine.openStore()).flushed, 50);
  });

  it("a failed transaction is fatal to the store: it reports the failure, and rejects pending calls", async () => {
    const store = await machine.openStore();
    machine.disk.store.failsToWrite = true;
    appendRange(sampleRows(), 0, 2, [store]);
    await assert.rejects(store.flush(), isFailureMatching("storage", /disk I\/O error/));
    await assert.rejects(store.waitForCapacity(), isFailureMatching("storage", /disk I\/O error/));
    assert.equal(machine.failures.length, 1);
    machine.crash();
    assert.equal((await machine.openStore()).flushed, 0);
  });

  it("on a full disk, the store keeps answering reads, and writes all pending changes once there is space", async () => {
    const store = await machine.openStore();
    const model = new MemoryStore();
    const entries = sampleRows();
    appendRange(entries, 0, 20, [store, model]);
    await store.flush();
    machine.disk.store.full = true;
    appendRange(entries, 20, 300, [store, model]);
    const flushed = store.flush();
    await machine.advanceTime(600);
    assert.equal(store.full, true);
    assert.equal(store.flushed, 20);
    await assertSameOrders(store, model);
    machine.disk.recover();
    await flushed;
    assert.equal(store.full, false);
    assert.deepEqual(machine.diskFullReports, [true, false]);
    await assertSameState(store, model);
  });

  it("closing the store on a full disk succeeds, and discards only the changes that were not flushed", async () => {
    for (const isKnown of [true, false]) {
      machine = new StoreMachine(4);
      const store = await machine.openStore();
      const entries = sampleRows();
      appendRange(entries, 0, 20, [store]);
      await store.flush();
      machine.disk.store.full = true;
      appendRange(entries, 20, 60, [store]);
      if (isKnown) await machine.advanceTime(500);
      assert.equal(store.full, isKnown);
      await store.close();
      machine.disk.recover();
      assert.equal((await machine.openStore()).flushed, 20);
      assert.deepEqual(machine.failures, []);
    }
  });

  it("creating a store on a full disk waits until there is space", async () => {
    machine.disk.store.full = true;
    const opening = machine.openStore();
    await machine.advanceTime(2_000);
    assert.deepEqual(machine.diskFullReports, [true]);
    machine.disk.recover();
    assert.equal((await opening).flushed, 0);
    assert.deepEqual(machine.diskFullReports, [true, false]);
  });
});
