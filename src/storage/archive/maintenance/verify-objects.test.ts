/**
 * Tests which kinds of damage to its archive a running market detects, and how many storage requests it needs for that.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { dayMs } from "../../../lib/iso-time.ts";
import { findArchiveDamage } from "../../../recovery/sources/check-archive.ts";
import { listCopies } from "../objects/full-copy.ts";
import { MemoryObjects } from "../objects/objects.test-support.ts";
import { ArchiveFailure, listKeys } from "../objects/objects.ts";
import { retryIfPruned } from "../objects/pruned.ts";
import { keyBeforeSegment } from "../objects/segment.ts";
import { isCopyRequested, requestCopy } from "../shipping/copy-request.ts";
import { readUnacknowledgedWarnings } from "../shipping/local-notes.ts";
import { countRestoredOrders, isArchiveHealthy, SimulatedMarket } from "../simulated-market.test-support.ts";
import { resetFindings } from "./findings.ts";
import { checkFolderMarker } from "./folder-marker.ts";
import { describeSpans, listArchiveInventory, restorableSpans } from "./inventory.ts";
import { verifySegments } from "./verify-objects.ts";

async function startArchivingMarket(t: TestContext) {
  const objects = new MemoryObjects();
  const market = new SimulatedMarket(t, () => objects);
  await market.run(8);
  return {
    objects,
    market,
    copies: async () => (await listCopies(objects)).copies.length,
    refuseWrites(folder = "") {
      const put = objects.put.bind(objects);
      const refusing: typeof put = (key, bytes) =>
        key.startsWith(folder) ? Promise.reject(new ArchiveFailure("403")) : put(key, bytes);
      return t.mock.method(objects, "put", refusing).mock;
    },
    async assertWhole() {
      assert.ok(isArchiveHealthy(market.status), JSON.stringify(market.status));
      assert.ok((await countRestoredOrders(objects)) >= market.promisedOrders);
      assert.equal(market.leader.restorableThrough, market.leader.shipper.cursor - 1);
    },
  };
}

for (const [folder, place] of [
  ["log/", 1],
  ["copies/", -1],
] as const)
  for (const harm of ["truncated", "deleted"])
    for (const occasion of ["at a start", "within 15 minutes"])
      test(`a ${harm} archive object in ${folder} is reported ${occasion}, and a new full copy makes the archive restorable again`, async (t) => {
        const { objects, market, copies, refuseWrites, assertWhole } = await startArchivingMarket(t);
        const key = (await listKeys(objects, folder)).at(place) ?? "";
        if (harm === "deleted") await objects.delete(key);
        else await objects.put(key, (await objects.get(key)).subarray(0, -1));
        assert.equal(await countRestoredOrders(objects), -1);
        market.compact();
        const refusal = refuseWrites("copies/");
        if (occasion === "at a start") market.restart(0, 1, 2);
        else await market.skipAhead();
        await market.run(5);
        assert.equal(market.status.isRestorable, false);
        assert.equal(market.archivers.find(({ status }) => !status.isRestorable)?.restorableThrough, 0);
        assert.equal(market.status.damaged !== undefined, harm === "truncated");
        refusal.restore();
        await market.skipAhead();
        await assertWhole();
        market.restart(0, 1, 2);
        await market.run(5);
        await market.skipAhead();
        assert.equal(await copies(), 2);
        assert.equal(market.status.gaps?.length, folder === "log/" ? 1 : 0);
      });

test("archive verification checks every log segment, newest first, and reads a limited number of segments per run", async (t) => {
  const objects = new MemoryObjects();
  const keys = Array.from(
    { length: 3_200 },
    (_, i) => `${keyBeforeSegment(7 * i + 7)}-${7 * i + 1}-0-${"0".repeat(16)}.gz`,
  );
  for (const key of keys) await objects.put(key, new Uint8Array(0));
  const read: string[] = [];
  const missing = new ArchiveFailure("pruned", undefined, "missing");
  t.mock.method(objects, "get", async (key: string) => {
    read.push(key);
    throw missing;
  });
  const findings = resetFindings();
  for (const [minutes, count] of [
    [0, 1_500],
    [1, 1_500],
    [15, 3_000],
    [30, 3_200],
    [45, 3_200],
  ] as const) {
    await verifySegments(objects, findings, 7 * keys.length, minutes * 60_000);
    assert.deepEqual(read, keys.toReversed().slice(0, count));
  }
  await verifySegments(objects, findings, 7 * keys.length, dayMs);
  assert.deepEqual([read[keys.length], findings.damaged], [keys.at(-1), {}]);
});

test("an archive is reported as damaged if one of its files stays unreadable, but not if the whole storage service is down", async (t) => {
  const { objects, market, copies, assertWhole } = await startArchivingMarket(t);
  const [, bad] = await listKeys(objects, "log/");
  const get = objects.get.bind(objects);
  let isOutage = true;
  objects.get = async (key) => {
    if (key !== bad) return await get(key);
    if (isOutage) t.mock.method(objects, "list", () => assert.fail("the storage is down"), { times: 1 });
    throw new ArchiveFailure("EIO");
  };
  await market.skipAhead();
  assert.deepEqual([market.status.problem, market.status.damaged], ["the storage is down", undefined]);
  isOutage = false;
  await market.skipAhead();
  assert.deepEqual([market.status.problem, market.status.damaged], ["EIO", undefined]);
  market.restart(0, 1, 2);
  for (let run = 0; run < 2; run++) {
    await market.skipAhead();
    assert.deepEqual([market.status.damaged, await copies()], [bad, 2]);
    await assertWhole();
  }
});

for (const [folder, reason, minutes] of [
  ["log/", "unavailable", 5],
  ["copies/", "unavailable", 5],
  ["", "forbidden", 60],
] as const)
  test(`two storage outages (${reason}, ${minutes} minutes each) do not mark the archive objects in /${folder} as damaged`, async (t) => {
    const { objects, market, copies, assertWhole } = await startArchivingMarket(t);
    const get = objects.get.bind(objects);
    for (let outage = 0; outage < 2; outage++) {
      objects.get = (key) =>
        key.startsWith(folder) && objects.stored.has(key)
          ? Promise.reject(new ArchiveFailure(reason, undefined, reason))
          : get(key);
      await market.skipAhead();
      await market.skipAhead(minutes * 60_000);
      assert.deepEqual([market.status.problem, market.status.damaged], [reason, undefined]);
      objects.get = get;
      await market.skipAhead();
      await assertWhole();
    }
    assert.deepEqual([market.status.gaps, await copies()], [[], 1]);
  });

test("a storage that lists its objects but refuses to read them is not reported as damaged", async (t) => {
  const { objects, market, copies, assertWhole } = await startArchivingMarket(t);
  const refusal = t.mock.method(objects, "get", () => Promise.reject(new ArchiveFailure("503"))).mock;
  await market.skipAhead();
  assert.deepEqual([market.status.problem, market.status.damaged], ["503", undefined]);
  refusal.restore();
  await market.skipAhead();
  await assertWhole();
  assert.equal(await copies(), 1);
});

test("an archived full copy that becomes readable again is no longer reported as damaged after a restart", async (t) => {
  const { objects, market } = await startArchivingMarket(t);
  const key = (await listKeys(objects, "copies/")).at(-1) ?? "";
  const bytes = await objects.get(key);
  for (const content of [bytes.subarray(1), bytes.subarray(1), bytes]) {
    await objects.put(key, content);
    market.restart(0, 1, 2);
    await market.run(5);
    assert.equal(market.status.damaged === undefined, content === bytes);
  }
});

test("unmounting the archive's volume raises a warning, even if an older archive folder lies under the mount point", async () => {
  const [mountPoint, volume, notes] = [new MemoryObjects(), new MemoryObjects(), new MemoryObjects()];
  const counts: number[] = [];
  for (const objects of [mountPoint, volume, volume, mountPoint]) {
    await checkFolderMarker(objects, notes, "archive/c");
    const warnings = await readUnacknowledgedWarnings(notes);
    counts.push(warnings.size);
    for (const key of warnings.keys()) await notes.delete(key);
  }
  assert.deepEqual(counts, [0, 1, 0, 1]);
});

test("when the operator requests a full copy for the archive, exactly one replica writes it", async (t) => {
  const { market, copies } = await startArchivingMarket(t);
  await requestCopy(market.notes);
  await market.run(10);
  assert.deepEqual([await isCopyRequested(market.notes), await copies()], [false, 2]);
});

test("a request for a full copy outlasts a failure to save it, and a copy that is already under way", async (t) => {
  const { objects, market, copies } = await startArchivingMarket(t);
  t.mock.method(market.notes, "put", () => Promise.reject(new Error("ENOSPC")), { times: 1 });
  await market.leader.requestCopy();
  const put = objects.put.bind(objects);
  const requesting = t.mock.method(objects, "put", async (key: string, bytes: Uint8Array) => {
    await put(key, bytes);
    if (!key.startsWith("copies/")) return;
    requesting.mock.restore();
    await market.leader.requestCopy();
  });
  await market.run(15);
  assert.deepEqual([await isCopyRequested(market.notes), await copies()], [false, 3]);
});

test("after a full backup of an idle market, the log entries up to that backup are archived promptly", async (t) => {
  const { objects, market, copies } = await startArchivingMarket(t);
  const shown = async (): Promise<string> => {
    const inventory = await listArchiveInventory(objects);
    assert.deepEqual(market.status.gaps, []);
    return describeSpans(restorableSpans(inventory), inventory.segments.at(-1)?.last ?? 0).join("\n");
  };
  market.isIdle = true;
  await market.run(5);
  await requestCopy(market.notes);
  while ((await copies()) < 2) await market.run(0.2);
  assert.match(await shown(), /^archive .*\nfull copy .* newer than the archived log$/);
  await market.run(0.4);
  assert.match(await shown(), /^archive .*$/);
});

test("the warning about a vanished archive folder lasts until it is acknowledged, and is not repeated when the folder reappears", async (t) => {
  const { objects, market, assertWhole } = await startArchivingMarket(t);
  const warnings = () => market.archivers.map(({ status }) => status.warnings?.length);
  let hidden = new Map<string, Uint8Array>();
  const toggleMount = (): void => {
    const shown = hidden;
    hidden = new Map(objects.stored);
    objects.stored.clear();
    for (const [key, bytes] of shown) objects.stored.set(key, bytes);
  };
  for (const isStopped of [false, true]) {
    toggleMount();
    if (!isStopped) {
      await market.run(13);
      assert.deepEqual(warnings(), [1, 1, 1]);
    }
    market.restart(0, 1, 2);
    await market.run(6);
    assert.deepEqual(warnings(), [1, 1, 1]);
    await assertWhole();
    toggleMount();
    for (const key of (await readUnacknowledgedWarnings(market.notes)).keys()) await market.notes.delete(key);
    await market.run(13);
    assert.deepEqual(warnings(), [0, 0, 0]);
    await assertWhole();
  }
});

test("the reported backup lag survives a restart, but does not include the downtime after a clean shutdown", async (t) => {
  const { market, refuseWrites, assertWhole } = await startArchivingMarket(t);
  const refusal = refuseWrites();
  await market.run(10);
  t.mock.timers.tick(60_000);
  market.restart(0, 1, 2);
  await market.run(1);
  for (const { status } of market.archivers) assert.ok(status.lagMs >= 70_000 && status.lagMs < 75_000);
  refusal.restore();
  await market.run(5);
  await assertWhole();
  for (const archiver of market.archivers) await archiver.close(new Promise(() => {}));
  t.mock.timers.tick(dayMs);
  refuseWrites();
  market.restart(0, 1, 2);
  await market.run(1);
  assert.ok(market.status.lagMs <= 1_000);
});

test("a market warns at shutdown if its archive has no full copy yet", async (t) => {
  const objects = new MemoryObjects();
  const market = new SimulatedMarket(t, () => objects);
  const stop = async (): Promise<string> => {
    for (const archiver of market.archivers) await archiver.close(new Promise(() => {}));
    market.restart(0, 1, 2);
    return market.warnings.splice(0).join();
  };
  assert.match(await stop(), /no full copy of this market yet/);
  await market.run(8);
  assert.equal(await stop(), "");
  assert.equal(await stop(), "", "an earlier start has taken the copy");
});

test("maintenance of a healthy archive rarely lists the stored files, and does not rewrite an unchanged market.json", async (t) => {
  const { objects, market } = await startArchivingMarket(t);
  const [lists, puts] = [t.mock.method(objects, "list").mock, t.mock.method(objects, "put").mock];
  const writes = (name: string) => puts.calls.filter(({ arguments: [key] }) => key.startsWith(name)).length;
  await market.run(60);
  assert.ok(lists.callCount() <= 8, `${lists.callCount()} lists in a minute`);
  for (let i = 0; i < 4; i++) await market.skipAhead();
  assert.deepEqual([writes("findings"), writes("market.json")], [4, 0]);
  assert.ok(
    lists.calls.every(({ arguments: [, after] }) => after !== keyBeforeSegment(0)),
    "no list of everything",
  );
  objects.stored.set("market.json", new Uint8Array(1));
  await market.skipAhead();
  assert.equal(writes("market.json"), 1);
});

test("if the leader's backups do not reach a follower's archive, the follower archives new log entries itself within five seconds", async (t) => {
  const [shared, separate] = [new MemoryObjects(), new MemoryObjects()];
  const ofLeader: MemoryObjects = Object.create(shared);
  const market = new SimulatedMarket(t, (replica) => [ofLeader, shared][replica] ?? separate);
  await market.run(8);
  for (let second = 0; second < 16; second++) {
    if (second === 8) ofLeader.put = () => Promise.reject(new ArchiveFailure("no route"));
    await market.run(1);
    for (const objects of [shared, separate])
      assert.ok((await countRestoredOrders(objects)) >= market.promisedOrders);
  }
});

test("checking or restoring an archive does not mistake objects that were pruned meanwhile for lost ones", async (t) => {
  const { objects, market } = await startArchivingMarket(t);
  const passDays = async (): Promise<void> => {
    for (let day = 0; day < 4; day++) await market.skipAhead(dayMs);
  };
  const before = await listArchiveInventory(objects);
  await passDays();
  assert.ok(!objects.stored.has(before.segments[0]?.key ?? assert.fail()));
  assert.deepEqual(await findArchiveDamage({ objects, inventory: before }), new Map());

  const said: string[] = [];
  const overtaken: MemoryObjects = Object.create(objects);
  overtaken.get = async (key) => {
    if (said.length === 0) await passDays();
    return await objects.get(key);
  };
  const orders = await retryIfPruned(
    () => countRestoredOrders(overtaken),
    (line) => said.push(line),
  );
  assert.ok(orders >= market.promisedOrders && said.length === 1);

  await market.run(3);
  const inventory = await listArchiveInventory(objects);
  const { key } = inventory.segments.at(-1) ?? assert.fail();
  await objects.delete(key);
  assert.deepEqual(await findArchiveDamage({ objects, inventory }), new Map([[key, `${key} is missing`]]));
});
