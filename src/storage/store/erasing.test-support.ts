/** The conformance tests for erasing customers' data. They are run against every implementation of `Store`. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { equalHash } from "../../lib/hash128.ts";
import { logIndex, position } from "../../lib/units.ts";
import { findAllChanges } from "./all-pages.test-support.ts";
import {
  appendSampleEntries,
  assertSameOrders,
  assertSameState,
  type StoreUnderTest,
} from "./conformance.test-support.ts";
import { copyNextRange, copyWholeSnapshot } from "./copying.test-support.ts";
import { MemoryStore } from "./memory-store.ts";
import type { Store } from "./port.ts";
import { sampleEntries } from "./sample-entries.test-support.ts";

const sampleEntriesWithErasures = () => sampleEntries({ seed: 5, ordersPerEntry: 8, erases: true });

/** The sample customers that are still mentioned anywhere in the store's change feed, sorted. */
async function listMentionedCustomers(store: Store): Promise<readonly string[]> {
  const { state } = await store.load();
  const through = state?.counters.position ?? position(0);
  const changes = await findAllChanges(store, { through, limit: 500 });
  return [...new Set(JSON.stringify(changes).match(/customer \d/g))].sort();
}

async function assertConsistent(store: Store): Promise<void> {
  const { stored, computed, problems } = await store.digest();
  assert.ok(equalHash(stored, computed));
  assert.deepEqual(problems, []);
}

export function describeErasing(name: string, subject: StoreUnderTest): void {
  describe(`a ${name} store from which customers are erased`, () => {
    it("a store returns no data of an erased customer, both before and after the erasure is flushed", async () => {
      const [store, model] = [await subject.open(), new MemoryStore()];
      const entries = sampleEntriesWithErasures();
      let last = appendSampleEntries(entries, logIndex(0), 150, [store, model]);
      await store.flush();
      last = appendSampleEntries(entries, last, 60, [store, model]);
      await assertSameOrders(store, model);
      assert.deepEqual(await listMentionedCustomers(store), await listMentionedCustomers(model));
      await store.flush();
      await assertSameOrders(store, model);
      await assertSameState(store, model);
      await assertConsistent(store);
      await subject.close();
    });

    it("customers erased at the source during a state copy are also erased in the receiving store", async () => {
      const [target, source] = [await subject.open(), new MemoryStore()];
      const entries = sampleEntriesWithErasures();
      const both = appendSampleEntries(entries, logIndex(0), 60, [target, source]);
      let last = appendSampleEntries(entries, both, 80, [source]);
      await target.flush();
      const copy = await target.beginCopy();
      const first = await source.openSnapshot();
      for (let ranges = 0; ranges < 5; ranges++) assert.ok(await copyNextRange(first, copy));
      last = appendSampleEntries(entries, last, 80, [source]);
      await copyWholeSnapshot(await source.openSnapshot(), copy);
      await assertSameOrders(target, source);
      assert.deepEqual(await listMentionedCustomers(target), await listMentionedCustomers(source));
      appendSampleEntries(entries, last, 40, [target, source]);
      await target.flush();
      await assertSameState(target, source);
      await assertConsistent(target);
      await subject.close();
    });
  });
}
