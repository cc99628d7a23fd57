/**
 * Tests a front-end's cached reads under a lease, against a simulated leader. Each test controls when frames are
 * delivered.
 */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import * as fc from "fast-check";
import type { CacheableRead } from "../../../api/http/reads/item-read.ts";
import { cacheLimits } from "../../../api/http/request/limits.ts";
import { itemId } from "../../../lib/units.ts";
import type { InvalidationScope } from "../../../protocol/lease.ts";
import { leaseTimes } from "../../../replication/raft/lease-times.ts";
import { step, weighted } from "../test-support/steps.test-support.ts";
import { itemIds, LeaseWorld, type Read } from "./leased-reads.test-support.ts";

const readById = (id: number): CacheableRead => ({ kind: "id", id });
const itemsScope = (...touched: readonly number[]): InvalidationScope => ({
  kind: "items",
  items: touched.map(itemId),
});

/** Creates a simulated front-end that holds a lease and has cached item 1. */
function worldWithWarmCache(): LeaseWorld {
  const world = new LeaseWorld(8);
  world.tick();
  world.deliver(false);
  world.deliver(true);
  assert.equal(world.read(readById(1))?.answered, "no");
  world.answerFill(0, 0, false);
  assert.equal(world.read(readById(1))?.answered, "shown");
  return world;
}

const readOutcomes = (...reads: readonly (Read | undefined)[]) => reads.map((read) => read?.answered);

describe("a read under a lease", () => {
  test("a read of a cached item that is being changed waits for the leader's update instead of querying a catalog", () => {
    const world = worldWithWarmCache();
    world.append(itemsScope(1), [1]);
    world.deliver(true);
    const waiting = [world.read(readById(1)), world.read({ kind: "name", name: "ITEM1" })];
    assert.deepEqual([world.pendingFillCount, ...readOutcomes(...waiting)], [0, "no", "no"]);
    world.deliver(false);
    world.commit();
    world.deliver(true);
    assert.deepEqual(readOutcomes(...waiting, world.read(readById(1))), ["shown", "shown", "shown"]);
  });

  test("after a cached item is invalidated but not changed, one catalog request answers all the reads that wait for the item", () => {
    const world = worldWithWarmCache();
    world.append(itemsScope(1), []);
    world.deliver(true);
    const waiting = [world.read(readById(1)), world.read(readById(1))];
    world.deliver(false);
    world.commit();
    world.deliver(true);
    assert.equal(world.pendingFillCount, 1);
    world.answerFill(0, 0, false);
    assert.deepEqual(readOutcomes(...waiting), ["shown", "shown"]);
  });

  test("a front-end fetches a changed item from a catalog if the leader does not send the new value in time", () => {
    const world = worldWithWarmCache();
    world.append(itemsScope(1), [1]);
    world.deliver(true);
    world.read(readById(1));
    world.advanceTime(cacheLimits.pushTimeoutMs - 1);
    world.tick();
    assert.equal(world.pendingFillCount, 0);
    world.advanceTime(1);
    world.tick();
    assert.equal(world.pendingFillCount, 1);
  });

  test("if the front-end's cache lease expires while a read is waiting, the read is answered without using the cache", () => {
    const world = worldWithWarmCache();
    world.append(itemsScope(1), [1]);
    world.deliver(true);
    const read = world.read(readById(1));
    world.advanceTime(leaseTimes.leaseMs);
    world.tick();
    assert.equal(read?.answered, "unleased");
    assert.equal(world.reads.cache.entries, 0);
  });

  test("an uncached read is retried only if the front-end's cache lease ends before the answer arrives", () => {
    for (const isLost of [true, false]) {
      const world = worldWithWarmCache();
      const unknown = world.read({ kind: "name", name: "nothing" });
      const called: string[] = [];
      const answered = world.reads.whileHeld<[string]>(
        (answer) => called.push(answer),
        () => called.push("unleased"),
      );
      if (isLost) world.reconnect(true, 1);
      world.answerFill(0, 0, false);
      answered("answered");
      world.reconnect(true, 0);
      assert.deepEqual(
        [unknown?.answered, ...called],
        isLost ? ["unleased", "unleased"] : ["shown", "answered"],
      );
    }
  });

  test("a front-end that stops at any stage of its lease request delays no write, and answers no read", () => {
    for (const stage of [0, 1, 2]) {
      const world = new LeaseWorld(4);
      world.tick();
      if (stage >= 1) world.deliver(false);
      if (stage >= 2) world.deliver(true);
      world.reads.stop();
      for (const toHolder of [false, false, true]) world.deliver(toHolder);
      world.append(itemsScope(1), [1]);
      world.commit();
      assert.ok(world.committedPosition > 0, `stage ${stage}`);
      assert.equal(world.read(readById(1)), undefined);
    }
  });

  test("a read fails if the catalog request for its item fails", () => {
    const world = worldWithWarmCache();
    const read = world.read(readById(2));
    world.answerFill(0, 0, true);
    assert.equal(read?.answered, "failed");
  });

  test("if an item is invalidated in the cache during a read, the read returns the old value without caching it", () => {
    const world = worldWithWarmCache();
    world.append(itemsScope(2), [2]);
    world.deliver(true);
    world.deliver(false);
    world.commit();
    world.deliver(true);
    world.read(readById(2));
    world.answerFill(0, 0, false);
    world.append(itemsScope(3), [3]);
    const early = world.read(readById(3));
    world.deliver(true);
    world.answerFill(0, 0, false);
    assert.equal(early?.answered, "shown");
    assert.equal(world.read(readById(3))?.answered, "no", "what it was shown is not kept");
  });
});

const someIds = fc.subarray(itemIds);
const randomRead = fc.oneof(
  fc.constantFrom(...itemIds).map(readById),
  fc.constantFrom(...itemIds).map((id): CacheableRead => ({ kind: "name", name: `Item${id}` })),
  fc.constant<CacheableRead>({ kind: "page", topic: undefined }),
  fc.constant<CacheableRead>({ kind: "name", name: "nothing" }),
);
const randomEvent = fc.oneof(
  weighted(8, step("deliver", { toHolder: fc.boolean() })),
  weighted(3, step("pass", { ms: fc.nat(60) })),
  weighted(4, step("tick")),
  weighted(
    4,
    step("append", {
      scope: fc.constantFrom("items", "items", "items", "lists", "all"),
      touched: someIds,
      changed: someIds,
    }),
  ),
  weighted(5, step("commit")),
  weighted(8, step("read", { cacheable: randomRead })),
  weighted(6, step("answer", { pick: fc.nat(5), behind: fc.nat(2), fails: fc.nat(19).map((n) => n === 0) })),
  weighted(1, step("lead", { anew: fc.boolean(), lost: fc.nat(2) })),
  weighted(1, step("recall")),
);

test("for any event sequence, a read sees every write acknowledged before it began, and no uncommitted write", async () => {
  let shown = 0;
  await fc.assert(
    fc.property(
      fc.array(randomEvent, { maxLength: 300, size: "max" }),
      fc.integer({ min: 1, max: 6 }),
      (course, bound) => {
        const world = new LeaseWorld(bound);
        world.tick();
        world.deliver(false);
        world.deliver(true);
        for (const one of course) {
          switch (one.kind) {
            case "deliver":
              world.deliver(one.toHolder);
              break;
            case "pass":
              world.advanceTime(one.ms);
              break;
            case "tick":
              world.tick();
              break;
            case "append": {
              const changed = one.changed.filter((id) => one.scope === "all" || one.touched.includes(id));
              const items = one.touched.map(itemId);
              const scope = one.scope === "all" ? { kind: "all" } : { kind: one.scope, items };
              world.append(scope as InvalidationScope, changed);
              break;
            }
            case "commit":
              world.commit();
              break;
            case "read":
              world.read(one.cacheable);
              break;
            case "answer":
              world.answerFill(one.pick, one.behind, one.fails);
              break;
            case "lead":
              world.reconnect(one.anew, one.lost);
              break;
            case "recall":
              world.recall();
              break;
          }
          assert.ok(world.reads.cache.entries <= bound);
        }
        world.reconnect(true, 0);
        assert.deepEqual(world.waitingReads, [], "with the lease over, nobody waits for what it promised");
        shown += world.answeredReads.length;
      },
    ),
    { numRuns: 500 },
  );
  assert.ok(shown > 500, `the courses say something: ${shown} reads were answered`);
});
