import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { inspect } from "node:util";
import { present } from "../../lib/assert.ts";
import { prepareForRestore } from "../../processes/supervisor/data-directory/data-directory.ts";
import { archiveLogTail, seedArchive } from "../../storage/archive/archive-stopped.ts";
import { compareArchive } from "../../storage/archive/comparison/compare-archive.ts";
import { compareWhileRunning } from "../../storage/archive/comparison/record-findings.ts";
import { openArchive } from "../../storage/archive/objects/location.ts";
import { MemoryObjects } from "../../storage/archive/objects/objects.test-support.ts";
import { objectsInFolder } from "../../storage/archive/objects/objects.ts";
import { listHistoriesAt } from "../../storage/archive/reading/find-market.ts";
import type { NamedHistory } from "../../storage/archive/reading/related-histories.ts";
import { writeAcceptedLoss } from "../../storage/archive/shipping/accepted.ts";
import { acknowledgeWarnings } from "../../storage/archive/shipping/local-notes.ts";
import { ForkingShop } from "../../storage/archive/timelines/forking-shop.test-support.ts";
import { markOf } from "../../storage/archive/timelines/marks.ts";
import { MemoryStore } from "../../storage/store/memory-store.ts";
import { loadEarlierState } from "../sources/earlier-state.ts";
import { RestoreProgressReporter } from "../sources/restore-progress.ts";
import { restoreInto } from "./restore-market.ts";
import { openSource } from "./restore-source.ts";

/** A running market that was restored from `source`, with a folder of its own. */
function restoreOf(
  t: TestContext,
  source: ForkingShop,
  { objects, origin }: ForkingShop,
): Promise<ForkingShop> {
  const restored = new ForkingShop(t, objects, origin.cluster, source.entries);
  const backupPosition = source.entries.filter(({ payload }) => payload.length > 0).length;
  const restoration = { backupPosition, backupOrders: backupPosition - 1, resumedAfter: 1e9, accepted: {} };
  restored.origin = { ...origin, restorations: [...origin.restorations, restoration] };
  return restored.start();
}

const markOfShop = ({ leader }: ForkingShop): string => markOf(present(leader.lastSegment, "a segment"));

/** An archive in a directory, with a shop that has archived two orders. */
async function setUp(t: TestContext) {
  t.mock.timers.enable({ apis: ["Date"], now: Date.now() });
  const location = mkdtempSync(join(tmpdir(), "bazaar-forks-"));
  const output = { print: () => {}, say: assert.fail, progress: new RestoreProgressReporter(() => {}) };
  t.after(() => {
    output.progress.close();
    rmSync(location, { recursive: true });
  });
  const storage = openArchive(location, {});
  const create = (digit: string) =>
    new ForkingShop(t, objectsInFolder(storage, `${digit.repeat(32)}/`), digit.repeat(32));
  /** What an empty host, which has only the log, finds wrong. */
  const objections = async ({ origin, readLog }: ForkingShop, ...ignored: string[]) => {
    const replicas = [{ readLog, database: undefined }];
    const data = { origin, replicas, recentIndex: 0, ifStopped: async () => undefined };
    const context = { storage, location, notes: new MemoryObjects(), ignored, name: origin.market, data };
    return (await compareArchive(context)).filter(({ verdict }) => verdict.kind !== "clear");
  };
  const missing = async (shop: ForkingShop, ...ignored: string[]) =>
    (await objections(shop, ...ignored)).map(({ verdict }) =>
      verdict.kind === "missing" ? verdict.changes.orders : verdict.kind,
    );
  const restoredOrders = async (path: string): Promise<number> => {
    const source = await openSource(path, { data: location, until: undefined }, output);
    return (await source.fill(new MemoryStore())).state.counters.nextOrder;
  };
  const shop = await (await create("a").start()).sell(2).archive();
  return { location, storage, output, shop, create, objections, missing, restoredOrders };
}

test("a preview and its production each restore whole, and each is told the other's orders", async (t) => {
  const { location, storage, shop, missing, restoredOrders } = await setUp(t);
  const preview = await (await shop.sell(1).copy().start()).sell(2).archive();
  await shop.sell(4).archive();
  await assert.rejects(restoredOrders(location), (error) =>
    /has 2 histories.*bazaar archive remove/s.test(inspect(error)),
  );
  const histories = await listHistoriesAt(location);
  assert.deepEqual(await Promise.all(histories.map((each) => restoredOrders(each.location))), [5, 7]);
  assert.deepEqual([await missing(shop), await missing(preview)], [[2], [4]]);

  const compare = () => compareWhileRunning(storage, location, shop.notes, shop.origin, markOfShop(shop));
  await compare();
  assert.match(`${(await acknowledgeWarnings(shop.notes)).map(({ meaning }) => meaning)}`, / has 2 orders /);
  await compare();
  assert.deepEqual([await missing(shop), await missing(preview)], [[], [4]]);
  assert.deepEqual(
    await missing(
      await preview
        .sell(1)
        .archive()
        .then(() => shop),
    ),
    [1],
  );
});

test("the operator's word about a history outlasts the fork, and hides no later loss", async (t) => {
  const { shop, objections, missing } = await setUp(t);
  const older = shop.copy();
  await shop.sell(9).archive();
  const { id, end, acceptWhole = "" } = present((await objections(older))[0], "a finding");
  const answers = (of: ForkingShop) =>
    Promise.all([id, `${id}@${end}`, acceptWhole].map((word) => missing(of, word)));
  assert.deepEqual(await answers(older), [[9], [], []]);
  await (await older.start()).sell(1).archive();
  assert.deepEqual(await answers(older), [[9], [], []]);
  await shop.sell(1).archive();
  assert.deepEqual(await answers(older), [[10], [10], []]);
  const rolledBack = older.copy();
  await older.sell(3).archive();
  assert.deepEqual(await missing(rolledBack, acceptWhole), [3]);
});

test("a database is rebuilt only from entries that its log shares with the archive", async (t) => {
  const { location, output, shop } = await setUp(t);
  const standby = shop.sell(3).copy();
  await shop.sell(3).archive();
  const shared = standby.entries.length;
  const rebuild = (neededThrough: number) => {
    standby.trimmed = neededThrough;
    const { origin, readLog } = standby;
    return loadEarlierState(
      location,
      { data: "data", origin, readLog, neededThrough },
      new MemoryStore(),
      output,
    );
  };
  standby.sell(2);
  assert.equal((await rebuild(shared - 1)).index, shared);
  await assert.rejects(rebuild(shared + 1), /has log entries that the market's own log lacks/);
});

test("a stopped log's tail is archived beside the history that it lacks, which keeps its location", async (t) => {
  const { location, shop, restoredOrders } = await setUp(t);
  const standby = shop.sell(1).copy();
  await shop.sell(3).archive();
  const pinned = join(location, shop.origin.cluster, markOfShop(shop));
  for (const [sold, expected] of [
    [0, [6]],
    [1, [4, 6]],
    [0, [4, 6]],
  ] as const) {
    await archiveLogTail(location, shop.origin.cluster, standby.sell(sold).readLog);
    const histories = await listHistoriesAt(location);
    assert.deepEqual(await Promise.all(histories.map((each) => restoredOrders(each.location))), expected);
    assert.equal(await restoredOrders(pinned), 6);
  }
});

test("two shops share an archive for good, once one was told to ignore the other", async (t) => {
  const { location, shop, create, missing } = await setUp(t);
  const second = create("b").sell(1);
  await seedArchive(location, second.origin, second.takeBackup);
  assert.deepEqual([await missing(shop), await missing(second)], [["unrelated"], ["unrelated"]]);
  await writeAcceptedLoss(second.objects, shop.origin.cluster, shop.entries.length);
  for (const each of [shop, await second.start()]) await each.sell(2).archive();
  assert.deepEqual([await missing(shop), await missing(second)], [[], []]);
  assert.deepEqual(await missing(second.copy(second.entries.length - 1)), [1], "also after a failover");
});

test("MARKET@INDEX gives up no later history of another market that ends at that index", async (t) => {
  const { shop, create, missing } = await setUp(t);
  const [restored, copy] = [await restoreOf(t, shop, create("b")), shop.copy()];
  await shop.sell(3).archive();
  const word = `${shop.origin.cluster}@${shop.entries.length}`;
  await (await copy.start()).sell(1).archive();
  assert.deepEqual(await missing(restored, word), [1]);
  await copy.sell(1).archive();
  assert.deepEqual((await missing(restored, word)).sort(), [2, 3]);
});

test("a restore warns of the order numbers in a forked folder, until its histories are given up", async (t) => {
  const { location, output, shop, create } = await setUp(t);
  const [restored, copy] = [await (await restoreOf(t, shop, create("b"))).archive(), shop.copy()];
  await shop.sell(1).archive();
  await (await copy.start()).sell(1).archive();
  const countWarnings = async (): Promise<number> => {
    const said: string[] = [];
    const recorded = { ...output, say: (line: string) => said.push(line) };
    const path = join(location, restored.origin.cluster);
    await (await openSource(path, { data: location, until: undefined }, recorded)).fill(new MemoryStore());
    return said.filter((line) => line.includes("so the restore does not read it")).length;
  };
  assert.equal(await countWarnings(), 2);
  for (const { id, timeline } of await listHistoriesAt(location, shop.origin.cluster))
    await writeAcceptedLoss(restored.objects, id, present(timeline, "a timeline").end);
  assert.equal(await countWarnings(), 0);
});

test("a restore warns of another timeline whose end is damaged", async (t) => {
  const { location, shop, output } = await setUp(t);
  const copy = shop.copy();
  await shop.sell(1).archive();
  await (await (await copy.start()).sell(2).archive()).sell(1).archive();
  await copy.objects.put(present(copy.leader.lastSegment, "a segment").key, new Uint8Array(9));
  const said: string[] = [];
  const recorded = { ...output, say: (line: string) => said.push(line) };
  const path = join(location, shop.origin.cluster, markOfShop(shop));
  await (await openSource(path, { data: location, until: undefined }, recorded)).fill(new MemoryStore());
  assert.match(`${said}`, /its last orders, shipments and refunds are unknown/);
});

test("a restore does not load the state of an idle copy's timeline", async (t) => {
  const { location, shop, output, restoredOrders } = await setUp(t);
  const copy = shop.copy();
  await shop.sell(1).archive();
  await (await copy.start()).archive();
  const histories = await listHistoriesAt(location);
  const own = present(
    histories.find(({ timeline }) => timeline?.marks.has(markOfShop(shop))),
    "a timeline",
  );
  assert.equal(histories.length, 2);
  // Loading a timeline without full copies would cause a warning, and `output` fails on any.
  t.mock.method(output.progress, "trackArchive", (archive: NamedHistory) =>
    archive.id === own.id ? archive : { ...archive, inventory: { ...archive.inventory, copies: [] } },
  );
  assert.equal(await restoredOrders(own.location), 3);
});

test("a log that was set back does not inherit the loss of another market's orders", async (t) => {
  const { shop, create, missing } = await setUp(t);
  const [trial, older] = [await restoreOf(t, shop, create("b")), shop.copy()];
  await trial.sell(3).archive();
  await shop.sell(1).archive();
  await writeAcceptedLoss(shop.objects, trial.origin.cluster, trial.entries.length);
  assert.deepEqual([await missing(shop), await missing(older)], [[], [1, 3]]);
});

test("a restore counts the orders of a sibling's successor from the fork, and names no range of lost numbers", async (t) => {
  const { location, output, shop, create } = await setUp(t);
  const preview = await (await shop.copy().start()).sell(3).archive();
  await shop.sell(5).archive();
  await (await restoreOf(t, preview, create("b"))).archive();
  const [directory, said] = [join(location, "data"), [] as string[]];
  const recorded = { ...output, say: (line: string) => said.push(line) };
  const path = join(location, shop.origin.cluster, markOfShop(shop));
  prepareForRestore(directory);
  const source = await openSource(path, { data: directory, until: undefined }, recorded);
  await restoreInto(
    { directory, log: { engine: "embedded" }, host: undefined, orders: "1" },
    source,
    recorded,
  );
  assert.match(`${said}`, /history up to position 3\..* It has 3 later orders.*only other histories have/);
  assert.doesNotMatch(`${said}`, /or higher|never reached the archive/);
});
