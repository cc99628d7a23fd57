import assert from "node:assert/strict";
import { describe, test } from "node:test";
import * as fc from "fast-check";
import type { ItemReadResult } from "../../../api/http/reads/item-read.ts";
import { itemId, type Position, position } from "../../../lib/units.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { step, weighted } from "../test-support/steps.test-support.ts";
import { type CacheKey, ReplyCache } from "./reply-cache.ts";

function itemRow(id: number, changed: number, topic?: string): ItemRow {
  const row = {
    id: itemId(id),
    name: `Item${id}`,
    priceMinor: 100,
    quantity: changed,
    volume: 0,
    supplied: 0,
    changed: position(changed),
  };
  return topic === undefined ? row : { ...row, topic };
}

function readResult(at: number, ...rows: readonly ItemRow[]): ItemReadResult {
  return { position: position(at), rows, more: false };
}

function createCache(entries = 10, start = 10, bytes = Number.POSITIVE_INFINITY): ReplyCache<string> {
  const cache = new ReplyCache<string>({ entries, bytes }, (key) => [`/${key}`, `/api/${key}`]);
  cache.beginSession(position(start));
  return cache;
}

const itemsScope = (...ids: readonly number[]) => ({ kind: "items", items: ids.map(itemId) }) as const;
const listsScope = (...ids: readonly number[]) => ({ kind: "lists", items: ids.map(itemId) }) as const;
const allScope = { kind: "all" } as const;

/** Offers a value to the cache, and returns whether it was cached. */
function fill(cache: ReplyCache<string>, key: CacheKey, what: ItemReadResult): boolean {
  return cache.fill(cache.session, key, what);
}

describe("the cache", () => {
  test("the cache can still resolve an item's name to its id after that item is invalidated", () => {
    const cache = createCache();
    assert.equal(cache.keyOf({ kind: "name", name: "ITEM1" }), undefined);
    assert.equal(cache.keyOf({ kind: "id", id: 1 }), undefined);
    fill(cache, 1, readResult(10, itemRow(1, 3)));
    cache.invalidate(position(11), itemsScope(1));
    cache.beginSession(position(11));
    assert.equal(cache.keyOf({ kind: "name", name: "iTEM1" }), 1);
    assert.equal(cache.keyOf({ kind: "id", id: 1 }), 1);
  });

  test("the cache does not allow a newly added item to be read from a state that predates the item", () => {
    const cache = createCache();
    cache.invalidate(position(12), listsScope());
    fill(cache, 5, readResult(14, itemRow(5, 12)));
    assert.equal(cache.minPositionOf(5), 12);
    cache.invalidate(position(15), itemsScope(5));
    assert.equal(cache.minPositionOf(5), 15);
  });

  test("finds a cached reply by each of its URLs, until the reply is evicted or the cache is cleared", () => {
    const cache = createCache(1);
    fill(cache, 1, readResult(10, itemRow(1, 3)));
    assert.equal(cache.byUrl("/1"), cache.find(1));
    assert.equal(cache.byUrl("/api/1"), cache.find(1));
    fill(cache, 2, readResult(10, itemRow(2, 3)));
    assert.equal(cache.byUrl("/1"), undefined);
    assert.ok(cache.byUrl("/2"));
    cache.clear();
    assert.equal(cache.byUrl("/2"), undefined);
  });

  test("the cache drops an invalidated item and every page that contains it, and keeps the other items and pages", () => {
    const cache = createCache();
    for (const id of [1, 2]) fill(cache, id, readResult(10, itemRow(id, 3)));
    fill(cache, "", readResult(10, itemRow(1, 3), itemRow(2, 3)));
    fill(cache, "ds", readResult(10, itemRow(2, 3)));
    const slot = cache.find(1);
    assert.ok(slot);
    slot.reply = "ready";
    cache.invalidate(position(12), itemsScope(1));
    assert.deepEqual(
      [1, 2, "", "ds"].map((key) => cache.find(key) !== undefined),
      [false, true, false, true],
    );
    assert.equal(slot.reply, undefined);
    assert.equal(cache.entries, 2);
    assert.equal(cache.acknowledged, 12);
  });

  test("an item is not cached if it may have changed since it was read", () => {
    const cache = createCache();
    assert.equal(fill(cache, 1, readResult(9, itemRow(1, 3))), false);
    assert.equal(fill(cache, 1, readResult(10, itemRow(1, 3))), true);
    assert.equal(cache.find(1)?.content?.rows[0]?.quantity, 3);
    cache.invalidate(position(12), itemsScope(1));
    assert.equal(cache.minPositionOf(1), 12);
    assert.equal(fill(cache, 1, readResult(11, itemRow(1, 3))), false);
    assert.equal(fill(cache, 1, readResult(12, itemRow(1, 12))), true);
  });

  test("a page of items is not cached if a change has made it stale since it was read", () => {
    const cache = createCache();
    cache.invalidate(position(12), itemsScope(2));
    assert.equal(fill(cache, "", readResult(11, itemRow(1, 3), itemRow(2, 3))), false);
    assert.equal(fill(cache, "", readResult(11, itemRow(1, 3))), true);
    cache.invalidate(position(14), listsScope());
    assert.equal(cache.find(""), undefined);
    assert.equal(fill(cache, "", readResult(13, itemRow(1, 3))), false);
    assert.equal(fill(cache, "", readResult(14, itemRow(1, 3))), true);
    assert.equal(cache.minPositionOf(""), 14);
    assert.equal(cache.minPositionOf(1), 10);
  });

  test("invalidating all items empties the cache, and values that were read before the invalidation are not cached", () => {
    const cache = createCache();
    fill(cache, 1, readResult(10, itemRow(1, 3)));
    fill(cache, "", readResult(10, itemRow(1, 3)));
    cache.invalidate(position(15), allScope);
    assert.equal(cache.entries, 0);
    assert.equal(fill(cache, 1, readResult(14, itemRow(1, 3))), false);
    assert.equal(fill(cache, "", readResult(14, itemRow(1, 3))), false);
    assert.equal(fill(cache, 1, readResult(15, itemRow(1, 3))), true);
  });

  test("the cache does not store empty results, or replies to requests sent before the cache was reset", () => {
    const cache = createCache();
    const { session } = cache;
    for (const key of [1, "ds"]) assert.equal(fill(cache, key, readResult(20)), false);
    cache.clear();
    cache.beginSession(position(10));
    assert.equal(cache.fill(session, 1, readResult(20, itemRow(1, 3))), false);
  });

  test("the cache ignores item data pushed by the leader if the item was never cached, or has changed again since", () => {
    const cache = createCache();
    fill(cache, 1, readResult(10, itemRow(1, 3)));
    cache.invalidate(position(12), itemsScope(1, 2));
    cache.invalidate(position(13), itemsScope(1));
    assert.equal(cache.expectsPush(1), true);
    cache.applyPushedRows(position(12), [itemRow(1, 12), itemRow(2, 12)]);
    assert.equal(cache.find(1), undefined);
    assert.equal(cache.find(2), undefined, "nobody asked for it");
    assert.equal(cache.expectsPush(1), true);
    cache.applyPushedRows(position(13), [itemRow(1, 13)]);
    assert.equal(cache.find(1)?.content?.rows[0]?.quantity, 13);
    assert.equal(cache.expectsPush(1), false);
  });

  test("keeps the newer value if an older answer for the same item arrives later", () => {
    const cache = createCache();
    fill(cache, 1, readResult(20, itemRow(1, 3)));
    assert.equal(fill(cache, 1, readResult(12, itemRow(1, 3))), true);
    assert.equal(cache.find(1)?.content?.position, 20);
  });

  test("a full cache evicts its least recently used entry, and the eviction metric ignores entries that were already invalidated", () => {
    const cache = createCache(2);
    fill(cache, 1, readResult(10, itemRow(1, 3)));
    fill(cache, 2, readResult(10, itemRow(2, 3)));
    const one = cache.find(1);
    assert.ok(one);
    cache.touch(one);
    fill(cache, 3, readResult(10, itemRow(3, 3)));
    assert.ok(cache.find(1));
    assert.equal(cache.find(2), undefined);
    assert.equal(cache.evictions, 1);
    cache.invalidate(position(11), itemsScope(1));
    fill(cache, 2, readResult(11, itemRow(2, 3)));
    fill(cache, 4, readResult(11, itemRow(4, 3)));
    assert.equal(cache.entries, 2);
    assert.equal(cache.evictions, 2);
  });

  test("when a cached item grows, the cache evicts other items to stay within its size limit", () => {
    const cache = createCache(100, 10, 10_000);
    for (let id = 1; id <= 20; id++) fill(cache, id, readResult(10, itemRow(id, 3)));
    const before = cache.entries;
    assert.ok(before > 3 && before < 20 && cache.bytes <= 10_000);
    cache.invalidate(position(11), itemsScope(20));
    cache.applyPushedRows(position(11), [itemRow(20, 11, "t".repeat(1_000))]);
    assert.ok(cache.find(20) && cache.entries < before - 1 && cache.bytes <= 10_000);
    for (let id = 1; id <= 20; id++) cache.forget({ kind: "id", id });
    assert.equal(cache.bytes, 0);
  });

  test("`forget()` evicts an item under all its URLs, and the next read caches the item again", () => {
    const cache = createCache();
    assert.equal(cache.forget({ kind: "id", id: 1 }), false);
    fill(cache, 1, readResult(10, itemRow(1, 3)));
    const url = cache.find(1)?.urls[0] ?? "";
    assert.equal(cache.forget({ kind: "id", id: 1 }), true);
    assert.equal(cache.forget({ kind: "id", id: 1 }), false);
    assert.deepEqual([cache.find(1), cache.byUrl(url), cache.entries], [undefined, undefined, 0]);
    fill(cache, 1, readResult(10, itemRow(1, 3)));
    assert.ok(cache.find(1));
  });
});

const itemIds = [1, 2, 3, 4, 5];
const topicOfItem = (id: number): string => (id % 2 === 0 ? "even" : "odd");

test("for any event sequence, the cache holds no invalidated value and stays within its limit", async () => {
  const some = fc.subarray(itemIds, { minLength: 1 });
  const key = fc.constantFrom<CacheKey>(...itemIds, "", "even", "odd");
  const happening = fc.oneof(
    weighted(4, step("entry", { touched: some, changed: some })),
    weighted(1, step("lists", { touched: some })),
    weighted(1, step("all")),
    weighted(4, step("push")),
    weighted(6, step("fill", { key, back: fc.nat(3), early: fc.nat(9) })),
    weighted(1, step("session")),
  );
  await fc.assert(
    fc.property(fc.array(happening, { maxLength: 80 }), fc.integer({ min: 1, max: 6 }), (course, bound) => {
      const cache = createCache(bound, 0);
      /** For each item, the positions at which it changed. `log` records which items each entry changed. */
      const history = new Map(itemIds.map((id) => [id, [0]]));
      const log: { readonly at: number; readonly changed: readonly number[] }[] = [];
      let at = 0;
      let pushed = 0;
      let sessions = [cache.session];
      const rowAt = (id: number, when: number): ItemRow =>
        itemRow(id, history.get(id)?.findLast((changed) => changed <= when) ?? 0, topicOfItem(id));
      const stateAt = (key: CacheKey, when: number): ItemReadResult => {
        const on = itemIds.filter((id) => id === key || key === "" || topicOfItem(id) === key);
        return readResult(when, ...on.map((id) => rowAt(id, when)));
      };
      const append = (changed: readonly number[]): Position => {
        at += 2;
        for (const id of changed) history.get(id)?.push(at);
        log.push({ at, changed });
        return position(at);
      };
      for (const one of course) {
        switch (one.kind) {
          case "entry": {
            const changed = one.changed.filter((id) => one.touched.includes(id));
            cache.invalidate(append(changed), itemsScope(...one.touched));
            break;
          }
          case "lists":
            cache.invalidate(append(one.touched), listsScope(...one.touched));
            break;
          case "all":
            cache.invalidate(append(itemIds), allScope);
            break;
          case "push": {
            const entry = log[pushed];
            if (entry === undefined) break;
            pushed++;
            cache.applyPushedRows(
              position(entry.at),
              entry.changed.map((id) => rowAt(id, entry.at)),
            );
            break;
          }
          case "fill": {
            // Simulate a delayed reply: it shows an older state, and may have been requested in the previous lease
            // session.
            const session = sessions[Math.max(0, sessions.length - 1 - (one.early === 0 ? 1 : 0))] as number;
            cache.fill(session, one.key, stateAt(one.key, Math.max(0, at - one.back)));
            break;
          }
          case "session":
            cache.clear();
            cache.beginSession(position(at));
            sessions = [...sessions, cache.session];
            break;
        }
        let entries = 0;
        for (const key of [...itemIds, "", "even", "odd"]) {
          const kept = cache.find(key)?.content;
          if (kept === undefined) continue;
          entries++;
          assert.deepEqual(kept.rows, stateAt(key, at).rows, `${key} at ${at}`);
        }
        assert.equal(cache.entries, entries);
        assert.ok(entries <= bound);
      }
    }),
    { numRuns: 1_000 },
  );
});
