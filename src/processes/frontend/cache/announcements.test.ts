/**
 * Tests cached reads while the front-end has open announcements: advance acknowledgements of the invalidations that its own
 * writes will cause. The test acts as the leader.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { CacheableRead } from "../../../api/http/reads/item-read.ts";
import { itemId, logIndex, position } from "../../../lib/units.ts";
import type { ItemReference } from "../../../market/items/item-reference.ts";
import { announcementLimits } from "../../../protocol/lease.ts";
import { leaseTimes } from "../../../replication/raft/lease-times.ts";
import { LeaseWorld, type Read } from "./leased-reads.test-support.ts";

const link = 1;
const itemById = (id: number) => ({ kind: "id", id: itemId(id) }) as const;
const pageRead: CacheableRead = { kind: "page", topic: undefined };

/** Creates a simulated front-end that holds a lease and has cached the replies to these reads. */
function worldWithWarmCache(...cached: readonly CacheableRead[]) {
  const world = new LeaseWorld(8);
  world.tick();
  world.deliver(false);
  world.deliver(true);
  for (const cacheable of cached) {
    world.read(cacheable);
    world.answerFill(0, 0, false);
  }
  const { reads } = world;
  return {
    world,
    announce: (...items: readonly ItemReference[]) => reads.announce(world.nowMs, link, items),
    cover: (id: number) => {
      const scope = { kind: "items", items: [itemId(id)] } as const;
      reads.covered(world.nowMs, link, { index: logIndex(1), position: position(7), scope });
    },
    end: (through: number) => reads.announcementsEnded(world.nowMs, link, { session: 1, through }),
    /**
     * Starts a read that bypasses the cache. The returned array receives the position that the read may use, or
     * "unleased" if the lease is lost first.
     */
    readPastCache: () => {
      const told: (number | string)[] = [];
      reads.whenCurrent(
        world.nowMs,
        (at) => told.push(at),
        () => told.push("unleased"),
      );
      return told;
    },
  };
}

test("while a front-end is writing an item, cached reads of that item and of lists that contain it wait, but other reads do not", () => {
  for (const reference of [itemById(2), { kind: "name", name: "ITEM2" } as const]) {
    const { world, announce, end } = worldWithWarmCache(itemById(1), itemById(2), pageRead);
    announce(itemById(9));
    assert.equal(world.read(pageRead)?.answered, "shown");
    announce(reference);
    const reads: readonly (Read | undefined)[] = [itemById(1), itemById(2), pageRead].map((cacheable) =>
      world.read(cacheable),
    );
    const answers = () => reads.map((read) => read?.answered);
    end(1);
    assert.deepEqual(answers(), ["shown", "no", "no"]);
    end(2);
    assert.deepEqual([world.pendingFillCount, ...answers()], [0, "shown", "shown", "shown"]);
  }
});

test("after a cache miss, a read waits for this front-end's pending writes to the same item, but not for writes to other items", () => {
  const { world, announce, end } = worldWithWarmCache();
  announce({ kind: "name", name: "Item2" });
  const [other, announced] = [world.read(itemById(1)), world.read(itemById(2))];
  world.answerFill(0, 0, false);
  world.answerFill(0, 0, false);
  const refilled = world.read(itemById(2));
  assert.deepEqual([other?.answered, announced?.answered, refilled?.answered], ["shown", "no", "no"]);
  end(1);
  assert.deepEqual([announced?.answered, refilled?.answered], ["shown", "shown"]);
});

test("if a front-end changes an item while fetching it for the cache, the outdated copy is not returned to the reader", () => {
  const { world, announce, cover, end } = worldWithWarmCache();
  announce(itemById(2));
  const read = world.read(itemById(2));
  cover(2);
  end(1);
  world.answerFill(0, 0, false);
  assert.equal(read?.answered, "no");
});

test("a read waits for this front-end's writes that were pending when the read began, but not for later writes", () => {
  const { world, announce, cover, end, readPastCache } = worldWithWarmCache(itemById(1));
  announce(itemById(1));
  const [cached, uncached] = [world.read(itemById(1)), readPastCache()];
  announce(itemById(1));
  cover(2);
  assert.deepEqual([cached?.answered, uncached], ["no", []]);
  end(1);
  assert.deepEqual([cached?.answered, uncached, world.reads.waiting], ["shown", [7], 0]);
});

test("a read that is waiting for a write to finish bypasses the cache when the front-end's cache lease expires", () => {
  const { world, announce, readPastCache } = worldWithWarmCache(itemById(1));
  announce(itemById(1));
  const [cached, uncached] = [world.read(itemById(1)), readPastCache()];
  world.reads.announcementsEnded(0, link + 1, { session: 1, through: 1 });
  world.reads.announcementsEnded(0, link, { session: 2, through: 1 });
  assert.equal(world.reads.waiting, 2);
  world.advanceTime(leaseTimes.leaseMs);
  world.tick();
  assert.deepEqual([cached?.answered, uncached, world.reads.waiting], ["unleased", ["unleased"], 0]);
});

test("a front-end does not invalidate cached items ahead of a write if the write uses a SKU, names too many items or cannot reach the leader", () => {
  const { world, announce, readPastCache } = worldWithWarmCache();
  announce({ kind: "sku", sku: "A-1" });
  announce(...Array.from({ length: announcementLimits.itemsPerAnnouncement + 1 }, (_, i) => itemById(i + 1)));
  world.reads.announce(0, link + 1, [itemById(1)]);
  world.acceptsAnnouncements = false;
  announce(itemById(1));
  assert.deepEqual([world.announcements, readPastCache()], [[], [0]]);
});
