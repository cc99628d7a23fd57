/** The law: no history displaces another in an archive. The oracle is each shop's own array of entries. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { present } from "../../../lib/assert.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { formatHash } from "../../../lib/hash128.ts";
import { dayMs } from "../../../lib/iso-time.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import { listArchiveInventory } from "../maintenance/inventory.ts";
import { planRemoval, removeTimeline } from "../maintenance/remove-timeline.ts";
import { openArchive } from "../objects/location.ts";
import { MockS3 } from "../objects/mock-s3.test-support.ts";
import { MemoryObjects } from "../objects/objects.test-support.ts";
import { listKeys, type MarketObjects, objectsInFolder } from "../objects/objects.ts";
import { decodeSegment, encodeSegment, listSegments } from "../objects/segment.ts";
import { readCurrentMetadata } from "../reading/find-market.ts";
import { findIntactCopy, replayArchive } from "../reading/replay.ts";
import { acknowledgeWarnings, readUnacknowledgedWarnings } from "../shipping/local-notes.ts";
import { ForkingShop } from "./forking-shop.test-support.ts";
import { markOf } from "./marks.ts";
import { listTimelines } from "./timelines.ts";

const firstSeed = Number(process.env.BAZAAR_TEST_SEED ?? 1);

async function openShop(t: TestContext, objects: MarketObjects = new MemoryObjects()): Promise<ForkingShop> {
  t.mock.timers.enable({ apis: ["Date"], now: 1e12 });
  return (await new ForkingShop(t, objects, "a".repeat(32)).start()).sell(2).archive();
}

/** Asserts that the folder has exactly one history for each shop, with only that shop's entries, and its newest state. */
async function assertEachRestores(folder: MarketObjects, shops: readonly ForkingShop[]): Promise<void> {
  const timelines = await listTimelines(folder, true);
  const restored: number[] = [];
  for (const { objects } of timelines.length > 0 ? timelines : [{ objects: folder }]) {
    const archive = { objects, inventory: await listArchiveInventory(objects) };
    const copy = present(await findIntactCopy(archive, Infinity, assert.fail), "a full copy");
    const { market, problem } = await replayArchive(archive, copy, Infinity, new MemoryStore());
    assert.equal(problem, undefined);
    const shop = shops.find(({ stateHash }) => stateHash === formatHash(market.stateHash.value()));
    assert.ok(shop, `no shop ends with ${archive.inventory.segments.at(-1)?.key}`);
    restored.push(shops.indexOf(shop));
    for (const segment of archive.inventory.segments)
      for (const { index, payload } of (await decodeSegment(segment, await objects.get(segment.key))).entries)
        assert.deepEqual(
          [...payload],
          [...present(shop.entries[index - 1], "an entry").payload],
          segment.key,
        );
  }
  assert.deepEqual(restored.sort(), [...shops.keys()]);
}

const lastMark = ({ leader }: ForkingShop): string => markOf(present(leader.lastSegment, "a segment"));

const timelineOf = async (shop: ForkingShop) =>
  present(
    (await listTimelines(shop.objects, true)).find(({ marks }) => marks.has(lastMark(shop))),
    "a timeline",
  );

const planFor = (own: ForkingShop, id: string) =>
  planRemoval(own.objects, { id, ownMark: lastMark(own), keepDays: 1, quietMs: 60_000, nowMs: Date.now() });

/** Removes a shop's timeline, with an interruption after each deletion. No step may take anything from the `kept` shops. */
async function removeStepByStep(removed: ForkingShop, kept: readonly ForkingShop[]): Promise<void> {
  const own = present(kept[0], "a shop");
  const filesIn = async ({ objects }: { objects: MarketObjects }) => [
    ...(await listKeys(objects, "copies/")),
    ...(await listKeys(objects, "log/")),
  ];
  const keptFiles = () => Promise.all(kept.map(async (shop) => filesIn(await timelineOf(shop))));
  const [{ id }, before] = [await timelineOf(removed), await keptFiles()];
  for (let plan = await planFor(own, id); "keys" in plan; plan = await planFor(own, id)) {
    if (plan.keys.length === 1) await removeTimeline(own.objects, plan);
    else await own.objects.delete(present(plan.keys[0], "a key"));
    for (const [i, files] of (await keptFiles()).entries())
      assert.ok(before[i]?.every((key) => files.includes(key)));
  }
  await assertEachRestores(own.objects, kept);
  assert.deepEqual(new Set(await filesIn(own)), new Set((await keptFiles()).flat()));
}

for (let seed = firstSeed; seed < firstSeed + byDepth(1, 4, 200); seed++)
  test(`every history of a drawn tree of logs restores exactly, also while others are removed, with BAZAAR_TEST_SEED=${seed}`, async (t) => {
    const random = seededRandom(seed);
    const upTo = (most: number): number => integerBetween(random, 1, most);
    const first = await openShop(t);
    const shops = [first];
    for (let step = 0; step < 30; step++) {
      const shop = present(shops[upTo(shops.length) - 1], "a shop");
      const actions = [
        async () => {
          if (shops.length === 4) return;
          const copy = shop.copy(random() < 0.5 ? undefined : upTo(shop.entries.length));
          shops.push((await copy.start()).sell(upTo(3)));
          await Promise.all([copy.leader.flush(), shop.sell(1).leader.flush()]);
        },
        () => shop.start(),
        () => Promise.all(shops.flatMap((each) => each.sell(upTo(2)).shippers.map((one) => one.poll()))),
        // Two replicas write overlapping segments: the second lists before the first has written.
        async () => {
          const { put } = shop.objects;
          const delayed = t.mock.method(shop.objects, "put", async (key: string, bytes: Uint8Array) => {
            delayed.mock.restore();
            await shop.sell(1).shippers[1]?.flush();
            await put.call(shop.objects, key, bytes);
          });
          await shop.sell(1).leader.flush();
        },
        () => {
          t.mock.timers.tick(dayMs);
          return shop.sell(1).archive();
        },
        // The log drops what is archived, and sometimes more, as in a long outage of the archive.
        async () => {
          for (const shipper of shop.shippers) await shipper.flush();
          shop.trimmed = shop.sell(random() < 0.3 ? 3 : 0).entries.length - 1;
          await shop.leader.flush();
          await shop.sell(1).archive();
        },
      ];
      await actions[upTo(actions.length) - 1]?.();
    }
    // Each shop stops for good once it has archived. The others go on, and prune.
    for (const shop of shops) {
      await shop.sell(1).leader.flush();
      await shop.sell(1).archive();
      t.mock.timers.tick(2 * dayMs);
    }
    await assertEachRestores(first.objects, shops);
    while (shops.length > 1 && seed < firstSeed + byDepth(1, 1, 40)) {
      await removeStepByStep(present(shops.splice(upTo(shops.length) - 1, 1)[0], "a shop"), shops);
      for (const shop of shops) await shop.sell(1).archive();
      await assertEachRestores(first.objects, shops);
      t.mock.timers.tick(2 * dayMs);
    }
  });

test("shared objects expire only when every history has an old enough copy of its own", async (t) => {
  const shop = await openShop(t);
  const shared = [...(await listKeys(shop.objects, "log/")), ...(await listKeys(shop.objects, "copies/"))];
  const preview = await (await shop.copy().start()).sell(2).archive();
  const leftAfterDays = async (...running: ForkingShop[]): Promise<number> => {
    for (let day = 0; day < 5; day++) {
      t.mock.timers.tick(dayMs);
      for (const each of running) await each.sell(1).archive();
    }
    await assertEachRestores(shop.objects, [shop, preview]);
    return (await listKeys(shop.objects, "")).filter((key) => shared.includes(key)).length;
  };
  const ids = async () => (await listTimelines(shop.objects)).map(({ id }) => id).sort();
  assert.ok((await leftAfterDays(shop)) > 0);
  assert.match(`${(await acknowledgeWarnings(shop.notes)).map(({ title }) => title)}`, /abandoned history/);
  const before = await ids();
  assert.equal(await leftAfterDays(shop, preview), 0);
  assert.deepEqual(await ids(), before);
  assert.deepEqual(await acknowledgeWarnings(shop.notes), []);
});

test("a snapshot from before the archive's oldest entry begins a history of its own", async (t) => {
  const shop = await openShop(t);
  const snapshot = shop.copy();
  for (let day = 0; day < 7; day++) {
    t.mock.timers.tick(dayMs);
    await shop.sell(4).archive();
    if (day === 5) await (await snapshot.start()).sell(1).archive();
  }
  await assertEachRestores(shop.objects, [shop, snapshot]);
});

test("two histories that version 0.6 has mixed in one folder are told apart", async (t) => {
  const shop = await openShop(t);
  const preview = await shop.copy().start();
  shop.sell(1);
  for (let round = 0; round < 3; round++)
    for (const each of [shop, preview]) await each.sell(2).leader.flush();
  t.mock.timers.tick(dayMs);
  await preview.archive();
  const { objects } = shop;
  for (const key of await listKeys(objects, ""))
    if (/^links|^timelines|\/of-/.test(key)) await objects.delete(key);
  for (const segment of await listSegments(objects)) {
    const { entries, stateHash } = await decodeSegment(segment, await objects.get(segment.key));
    await objects.put(segment.key, await encodeSegment({ entries, stateHash }));
  }
  await assertEachRestores(objects, [shop, preview]);
});

test("a history is never restored with the token of another", async (t) => {
  const shop = await openShop(t);
  const preview = await shop.copy().start();
  preview.origin = { ...preview.origin, tokenHash: "of the preview" };
  await preview.sell(1).archive();
  await shop.sell(5).leader.flush();
  await preview.sell(1).archive();
  const metadata = (await listTimelines(shop.objects)).map(({ objects }) => readCurrentMetadata(objects));
  assert.deepEqual(
    (await Promise.all(metadata)).map((each) => each?.tokenHash),
    ["of the preview", undefined],
  );
});

test("a marker that a bucket's expiry rule has removed is renewed, and only a lost folder is reported", async (t) => {
  const shop = await (await openShop(t)).sell(1).archive();
  const markers = await listKeys(shop.objects, "markers/");
  const warningsWithout = async (folder: string): Promise<number> => {
    for (const key of await listKeys(shop.objects, folder)) await shop.objects.delete(key);
    await shop.sell(1).archive();
    return (await readUnacknowledgedWarnings(shop.notes)).size;
  };
  assert.equal(await warningsWithout("markers/"), 0);
  assert.deepEqual(await listKeys(shop.objects, "markers/"), markers);
  assert.equal(await warningsWithout(""), 1);
});

test("after a timeline is removed from S3, the other keeps its token, and what they shared expires", async (t) => {
  const s3 = await MockS3.start();
  t.after(() => s3.close());
  const shop = await openShop(t, objectsInFolder(openArchive("s3://bucket/shop", s3.environment), "market/"));
  const preview = await (await shop.copy().start()).sell(2).archive();
  const earlier = [...s3.stored.keys()].filter((key) => /\/(log|copies)\//.test(key));
  t.mock.timers.tick(60_000);
  shop.origin = { ...shop.origin, tokenHash: "changed" };
  await shop.sell(1).archive();
  const plan = await planFor(shop, lastMark(preview));
  assert.ok("keys" in plan);
  await removeTimeline(shop.objects, plan);
  assert.equal((await readCurrentMetadata((await timelineOf(shop)).objects))?.tokenHash, "changed");
  for (let day = 0; day < 4; day++) {
    t.mock.timers.tick(dayMs);
    await shop.sell(1).archive();
  }
  await assertEachRestores(shop.objects, [shop]);
  assert.deepEqual(
    earlier.filter((key) => s3.stored.has(key)),
    [],
  );
});

test("a timeline stays if it is in use, or if the running market may need it", async (t) => {
  const shop = await openShop(t);
  const assertStays = async (id: string, reason: RegExp): Promise<void> => {
    const plan = await planFor(shop, id);
    assert.match("obstacle" in plan ? plan.obstacle : "", reason);
  };
  const shared = lastMark(shop);
  const preview = await (await shop.copy().start()).sell(2).archive();
  const past = lastMark(await shop.sell(1).archive());
  await assertStays(past, /timeline of the running market/);
  await assertStays(shared, /no such timeline/);
  await assertStays(lastMark(preview), /may still run/);
  const lost = present((await shop.sell(5).archive()).leader.lastSegment, "a segment");
  await shop.sell(1).archive();
  await shop.objects.delete(lost.key);
  t.mock.timers.tick(60_000);
  await assertStays(past, /cannot be restored/);
  await shop.sell(1).archive();
  await assertStays(past, /own past/);
});
