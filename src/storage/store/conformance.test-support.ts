/**
 * The conformance tests of the `Store` interface, which are run against every implementation. The in-memory store
 * provides the expected results.
 */

import assert from "node:assert/strict";
import { after, afterEach, before, beforeEach, describe, it } from "node:test";
import { changedItems, withItems } from "../../app/fixture.test-support.ts";
import { schema } from "../../app/schema.ts";
import { byDepth, longTest } from "../../lib/depth.test-support.ts";
import { equalHash } from "../../lib/hash128.ts";
import { itemId, type LogIndex, logIndex, orderNumber, type Term, term } from "../../lib/units.ts";
import type { ChangesFilter } from "../../market/state/changes-page.ts";
import type { StoredReply } from "../../market/state/reply.ts";
import type { MarketState, RowChanges } from "../../market/state/state.ts";
import { buildTableFields } from "../../market/state/state.ts";
import { KeyedRows } from "../../market/tables/keyed-rows.ts";
import { rowsIn } from "../../market/tables/table.ts";
import { findAllChanges, findAllOrders } from "./all-pages.test-support.ts";
import { MemoryStore } from "./memory-store.ts";
import type { OrderFilter, Store } from "./port.ts";
import { sampleChangeKinds, sampleEntries, sampleKey } from "./sample-entries.test-support.ts";

export interface StoreUnderTest {
  /** A new, empty store. */
  open(): Promise<Store>;
  /** Opens the same store again after it was closed. Present only if the implementation is persistent. */
  reopen?(): Promise<Store>;
  /** Closes and deletes every store that was opened since the last call, whatever its state. */
  close(): Promise<void>;
}

/** The Raft term of the sample log entry at `index`. It increases every 40 entries. */
const sampleTerm = (index: LogIndex): Term => term(1 + Math.floor(index / 40));

/** Append the next `count` sample entries to every store. */
export function appendSampleEntries(
  entries: Iterator<RowChanges>,
  from: LogIndex,
  count: number,
  stores: readonly Store[],
): LogIndex {
  let index = from;
  for (let i = 0; i < count; i++) {
    index = logIndex(index + 1);
    const rows = entries.next().value as RowChanges;
    for (const store of stores) store.append(index, sampleTerm(index), rows);
  }
  return index;
}

/** Sorts the state's rows for comparison, because tables have no defined order. */
export function sortedState(state: MarketState | undefined): MarketState | undefined {
  if (state === undefined) return undefined;
  return {
    ...state,
    ...buildTableFields(schema, (table) => new KeyedRows(table, rowsIn(state, table)).all()),
    sessionAnswers: state.sessionAnswers.toSorted((a, b) => a.position - b.position),
  };
}

export async function assertSameState(store: Store, model: Store): Promise<void> {
  const [actual, expected] = [await store.load(), await model.load()];
  assert.equal(actual.index, expected.index);
  assert.equal(actual.term, expected.term);
  assert.equal(actual.copying, expected.copying);
  assert.deepEqual(sortedState(actual.state), sortedState(expected.state));
}

const sampleFilters: readonly Omit<OrderFilter, "limit">[] = [
  {},
  { item: 2 },
  { customer: "customer 1" },
  { reference: "reference 2" },
  { item: 3, customer: "customer 2" },
  { item: 1, reference: "reference 1", customer: "customer 3" },
  { item: 99 },
  { customer: "nobody" },
  { after: orderNumber(300) },
  { item: 2, after: orderNumber(40), before: orderNumber(900) },
  { customer: "customer 2", before: orderNumber(500) },
  { before: orderNumber(0) },
  { status: "cancelled" },
  { status: "filled", item: 2 },
  { since: 1_700_000_000_100, until: 1_700_000_000_300 },
  { since: 1_700_000_000_200, customer: "customer 1", status: "filled" },
  { until: 5 },
];

/** Asserts that both stores return the same orders for each sample filter, with each of the `limits`. */
export async function assertSameOrders(
  store: Store,
  model: Store,
  limits: readonly number[] = byDepth([7], [7], [1, 7, 100_000]),
): Promise<void> {
  for (const filter of sampleFilters) {
    for (const limit of limits) {
      const asked = { ...filter, limit };
      assert.deepEqual(
        await findAllOrders(store, asked),
        await findAllOrders(model, asked),
        JSON.stringify(asked),
      );
    }
  }
}

export function describeStoreConformance(name: string, subject: StoreUnderTest): void {
  let store: Store;
  let model: Store;
  let entries: Iterator<RowChanges>;
  let last = logIndex(0);
  const append = (count: number): void => {
    last = appendSampleEntries(entries, last, count, [store, model]);
  };
  const open = async (): Promise<void> => {
    store = await subject.open();
    model = new MemoryStore();
    entries = sampleEntries({ seed: 1, ordersPerEntry: 8 });
    last = logIndex(0);
  };
  const nextOrder = async (): Promise<number> => (await model.load()).state?.counters.nextOrder ?? 0;

  describe(`a new ${name} store`, () => {
    beforeEach(open);
    afterEach(() => subject.close());

    it("a new store has no state, orders or stored replies, and refuses to append the same log entry twice", async () => {
      assert.deepEqual(await store.load(), { index: 0, term: 0, state: undefined, copying: false });
      assert.equal(store.flushed, 0);
      assert.equal(await store.order(orderNumber(0)), undefined);
      assert.deepEqual(await findAllOrders(store, { limit: 10 }), []);
      assert.deepEqual(await store.answers([sampleKey(0)]), [undefined]);
      await store.flush();
      await store.waitForCapacity();
      append(1);
      await assertSameState(store, model);
      const rows = entries.next().value as RowChanges;
      const again = (): void => store.append(logIndex(1), term(1), rows);
      assert.throws(again, /cannot append entry 1: the store is at index 1/);
    });

    it("verifying a store reports an item whose stock is negative and does not match its orders", async () => {
      append(20);
      let rows = entries.next().value as RowChanges;
      while (changedItems(rows).length === 0) rows = entries.next().value as RowChanges;
      const oversold = changedItems(rows).map((item, i) => (i === 0 ? { ...item, quantity: -1 } : item));
      store.append(logIndex(21), term(1), withItems(rows, oversold));
      await store.flush();
      const problems = (await store.digest()).problems.join("\n");
      assert.match(problems, /oversold/);
      assert.match(problems, /supplied/);
    });
  });

  describe(`a ${name} store with rows on disk and rows that were just appended`, () => {
    before(async () => {
      await open();
      append(200);
      await store.flush();
    });
    beforeEach(() => append(30));
    after(() => subject.close());

    it("when `flush()` resolves, every log entry appended before the call is durable", async () => {
      const index = last;
      const flushed = store.flush();
      append(1);
      await flushed;
      assert.ok(store.flushed >= index);
    });

    it("a store returns each order by its number, both before and after the order is written to disk", async () => {
      const next = await nextOrder();
      for (const when of ["at once", "after a flush"]) {
        for (let number = 0; number < next; number += byDepth(37, 37, 3)) {
          const order = await store.order(orderNumber(number));
          assert.deepEqual(order, await model.order(orderNumber(number)), when);
        }
        assert.equal(await store.order(orderNumber(next)), undefined);
        await store.flush();
      }
    });

    it("`ordersNumbered` returns the requested orders in sequence, with their cancellations, and undefined for unknown numbers", async () => {
      const next = await nextOrder();
      const numbers = Array.from({ length: next + 1 }, (_, number) => orderNumber(next - number));
      for (const asked of [numbers, [numbers[3], numbers[0], numbers[3]], []] as (typeof numbers)[]) {
        const orders = await store.ordersNumbered(asked);
        assert.deepEqual(
          orders.map((state) => state?.order.number),
          asked.map((number) => (number < next ? number : undefined)),
        );
        assert.deepEqual(orders, await model.ordersNumbered(asked));
      }
      const cancelled = (await store.ordersNumbered(numbers)).filter(
        (state) => state?.cancellation !== undefined,
      );
      assert.ok(cancelled.length > 10, "the sample has cancellations");
    });

    it("filtered order lists are correct whether the orders are on disk, in the write buffer, or in both", async () => {
      const limits = byDepth([7], [7, 100_000], [1, 7, 100_000]);
      await assertSameOrders(store, model, limits);
      await store.flush();
      await assertSameOrders(store, model, limits);
    });

    it("paging through the change feed returns every change exactly once, in order of position", async () => {
      const { position: through } = (await model.load()).state?.counters ?? {};
      assert.ok(through !== undefined);
      for (const item of [undefined, itemId(2)]) {
        const filter: Omit<ChangesFilter, "after"> = {
          through,
          limit: 30,
          ...(item !== undefined && { item }),
        };
        const all = await findAllChanges(store, filter);
        assert.deepEqual(all, await findAllChanges(model, { ...filter, limit: 1_000_000 }));
        assert.ok(all.every(({ position }, i) => position > (all[i - 1]?.position ?? 0)));
        const kinds = new Set(all.flatMap(({ changes }) => changes.map(({ kind }) => kind)));
        for (const kind of sampleChangeKinds) assert.ok(kinds.has(kind), kind);
      }
    });

    it("filtering the change feed by a key, such as a hold's id, returns only the changes with that key", async () => {
      const { position: through } = (await model.load()).state?.counters ?? {};
      assert.ok(through !== undefined);
      const keyed = (await findAllChanges(model, { through, limit: 1_000_000 })).flatMap((row) =>
        row.changes.flatMap((change) => {
          const key = schema.kindOfChange(change).key?.(change);
          return key === undefined ? [] : [{ key, row: { ...row, changes: [change] } }];
        }),
      );
      assert.ok(keyed.length > 1);
      for (const { key, row } of [...keyed.slice(0, 5), ...keyed.slice(-5)]) {
        assert.deepEqual(await findAllChanges(store, { through, key, limit: 30 }), [row]);
        assert.deepEqual(await findAllChanges(store, { through, key: [key[0], 0, 0, 0], limit: 30 }), []);
      }
    });

    it("paging through an item's orders with `before` returns every order exactly once", async () => {
      const paged = [];
      let before = orderNumber(Number.MAX_SAFE_INTEGER);
      for (;;) {
        const page = await findAllOrders(store, { item: 2, before, limit: 10 });
        paged.push(...page);
        const oldest = page.at(-1);
        if (oldest === undefined) break;
        before = oldest.order.number;
      }
      assert.deepEqual(paged, await findAllOrders(model, { item: 2, limit: 100_000 }));
    });

    it("a stored reply is found by its idempotency key at any moment while it moves from the write buffer to disk", async () => {
      const known = async (): Promise<number> => {
        const answers = await model.answers(Array.from({ length: 2_000 }, (_, n) => sampleKey(n)));
        return answers.filter((answer) => answer !== undefined).length;
      };
      const before = await known();
      const keys = Array.from({ length: 100 }, (_, n) => sampleKey(before - 20 + n));
      const pending: Promise<void>[] = [];
      for (let i = 0; i < 60; i++) {
        append(1);
        const expected = await model.answers(keys);
        // Start the lookup immediately after the append, so that it races with the store's disk writes and with later
        // appends.
        const asked = store.answers(keys).then((answers) => {
          for (const [n, answer] of expected.entries()) if (answer) assert.deepEqual(answers[n], answer);
        });
        pending.push(asked);
        if (i % 7 === 0) pending.push(store.flush());
        if (i % 20 === 0) await Promise.all(pending.splice(0));
      }
      await Promise.all(pending);
      assert.ok((await known()) > before + 25, "the new entries have keys");
    });

    it("looking up several idempotency keys returns their replies in the same order, with undefined for unknown keys", async () => {
      const asked = [sampleKey(5), sampleKey(1_000_000), sampleKey(0), sampleKey(5)];
      const answers = await store.answers(asked);
      assert.deepEqual(answers, await model.answers(asked));
      assert.ok(answers[3] !== undefined);
    });

    it("if an expired idempotency key is reused, looking up the key returns the newer reply", async () => {
      const [old] = await model.answers([sampleKey(0)]);
      const rows = entries.next().value as RowChanges;
      assert.ok(old !== undefined);
      const again: StoredReply = { ...old, position: rows.counters.position, body: [9, 9, 9, 9] };
      last = logIndex(last + 1);
      for (const each of [store, model]) {
        each.append(last, term(9), { ...rows, answers: [...rows.answers, again] });
      }
      for (const when of ["at once", "after a flush"]) {
        assert.deepEqual(await store.answers([sampleKey(0)]), [again], when);
        await store.flush();
      }
      assert.deepEqual(await store.digest(), await model.digest());
    });

    const { reopen } = subject;
    if (reopen === undefined) return;

    it("a store has the same contents after it is closed and reopened, and accepts further log entries", async () => {
      await store.close();
      store = await reopen();
      assert.equal(store.flushed, last);
      await assertSameState(store, model);
      await assertSameOrders(store, model);
      append(30);
      await assertSameState(store, model);
      await assertSameOrders(store, model);
      await store.flush();
      assert.deepEqual(await store.digest(), await model.digest());
    });
  });

  longTest(
    `verifying a healthy ${name} store reproduces its stored state hash, and reports no problems`,
    async () => {
      await open();
      append(300);
      await store.flush();
      const digest = await store.digest();
      assert.deepEqual(digest.problems, []);
      assert.ok(equalHash(digest.computed, digest.stored));
      assert.deepEqual(digest, await model.digest());
      await assertSameState(store, model);
      await subject.close();
    },
  );
}
