/**
 * Tests the check that `bazaar up` makes at startup: whether the archive has data that the data directory lacks. These
 * tests cover the messages and cases that the random tests (histories.test.ts) do not. The `OperatorWorld` helper adds
 * its own checks to every start.
 */

import assert from "node:assert/strict";
import { globSync, mkdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type TestContext, test } from "node:test";
import { idempotencyKeyId, named } from "../../src/app/fixture.test-support.ts";
import type { Command } from "../../src/app/schema.ts";
import { stoppedMarketAdvice } from "../../src/cli/diagnosis/stopped-market.ts";
import { present } from "../../src/lib/assert.ts";
import { autoRestore } from "../../src/recovery/carry-out/auto-restore.ts";
import type { Choice } from "../../src/recovery/plan/choices.ts";
import { listSegments } from "../../src/storage/archive/objects/segment.ts";
import { listHistoriesAt } from "../../src/storage/archive/reading/find-market.ts";
import {
  acknowledgeWarnings,
  deleteArchiveNotes,
  openArchiveNotes,
  readUnacknowledgedWarnings,
  writeNote,
} from "../../src/storage/archive/shipping/local-notes.ts";
import { backdateArchive } from "../processes/archive.test-support.ts";
import { temporaryDirectory } from "../processes/market.test-support.ts";
import { BoxOffice, seatPriceMinor, seatsMarket } from "./box-office.ts";
import { findStartupRefusal, runArchiveComparison, runRecover } from "./commands.ts";
import { type DataDirectory, OperatorWorld, withoutRestore } from "./world.ts";

/**
 * Creates a market with one order, a backup and an archive, and takes a snapshot (a plain copy) of its data directory.
 */
async function setUpArchivedMarket(t: TestContext) {
  const world = new OperatorWorld(temporaryDirectory(t));
  const market = world.addEmptyDirectory();
  await world.run(market, ["sold", "back-up", "archive"]);
  const folder = present(world.folders[0], "its folder");
  const up = async (
    { path }: DataDirectory,
    ignored?: readonly string[],
    archive = world.archive,
  ): Promise<string> => (await findStartupRefusal(path, archive, ignored)) ?? "started";
  return { world, market, folder, id: basename(folder.path), snapshot: world.copy(market), up };
}

const withRestore = (choices: readonly Choice[]) =>
  choices.find(({ action }) => action === "restore-archive");

/** For each choice that takes the other histories for test copies: its action, the orders that it keeps, and the orders and other sales that it loses. */
const choicesFor = async ({ archive }: OperatorWorld, { path }: DataDirectory) =>
  (await runRecover(path, archive)).choices
    .filter(({ served }) => served === undefined)
    .map(({ action, keeps, loses }) => [action, keeps.orders, loses.orders, loses.others])
    .sort();

const readWarningTitles = async ({ path }: DataDirectory): Promise<string> =>
  Array.from((await readUnacknowledgedWarnings(openArchiveNotes(path))).values(), ({ title }) => title).join(
    "\n",
  );

function truncateNewestFile(pattern: string): void {
  truncateSync(present(globSync(pattern).sort().at(-1), pattern), 5);
}

test("`up` refuses a data directory that lacks archived orders, unless the operator has accepted the loss of all those orders", async (t) => {
  const { world, market, folder, id, snapshot, up } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "sold", "refunded", "archive"]);
  const refusal = await up(snapshot);
  assert.match(refusal, /2 orders and 7 other changes until 2\S+Z\n/);
  for (const again of [await up(snapshot, [id]), await up(snapshot, [], `${world.archive}-new`)])
    assert.deepEqual(again.split("\n", 2), refusal.split("\n", 2));
  const flag = [`${id}@${(await listSegments(folder.objects)).at(-1)?.last}`];
  const overridden = world.copy(snapshot);
  assert.equal(await up(overridden, flag), "started");
  assert.equal(await up(overridden), "started");
  await world.run(market, ["sold", "archive"]);
  assert.match(await up(snapshot, flag), /3 orders/);
});

test("`up` refuses an old copy of a data directory that lacks an archived order, even if the copy has since taken more orders of its own", async (t) => {
  const { world, market, folder, snapshot, up } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "archive"]);
  world.setUnreadable(folder, true);
  await world.run(snapshot, ["sold", "sold", "sold", "compact"]);
  world.setUnreadable(folder, false);
  const refusal = await up(snapshot);
  assert.match(refusal, / 1 order and 3 other changes until/);
  await world.recover(snapshot, withoutRestore, ["sold", "full-copy"]);
  assert.equal((await listHistoriesAt(folder.path)).length, 2);
});

test("after a copy has sold beside the original, `recover` counts the sales of both, and each choice works", async (t) => {
  const { world, market, snapshot: copy, up } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "sold", "sold", "sold", "refunded", "archive"], [], () =>
    world.run(copy, ["sold", "sold", "archive"]),
  );
  const refusal = await up(market);
  assert.match(refusal, / {2}2 orders and 6 other changes until/);
  assert.deepEqual(await choicesFor(world, market), [
    ["continue", 5, 2, 0],
    ["restore-archive", 3, 4, 1],
  ]);
  for (const pick of [withRestore, withRestore, withoutRestore]) await world.recover(market, pick);
  await world.recover(copy, withoutRestore, ["sold", "archive"]);
  assert.equal(await up(market), "started", "the copy's later sales are given up too");
});

test("giving up one history does not give up a later one that ends at the same index", async (t) => {
  const { world, market, snapshot, up } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "sold", "archive"]);
  await world.recover(snapshot, withoutRestore, ["sold"]);
  const copy = world.copy(snapshot);
  await world.run(snapshot, ["sold", "archive"], [], () => world.run(copy, ["sold", "archive"]));
  assert.match(await up(snapshot), / {2}1 order and 3 other changes until/);
});

test("orders that are only in the log after a crash are counted among those that a restore loses", async (t) => {
  const { world, market, snapshot: copy } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "sold", "crash"], [], () => world.run(copy, ["sold", "archive"]));
  assert.deepEqual(await choicesFor(world, market), [
    ["continue", 3, 1, 0],
    ["restore-archive", 2, 2, 0],
  ]);
});

test("if a trial restore has sold less than the real market, `recover` counts both, and each choice works", async (t) => {
  const { world, market, folder, up } = await setUpArchivedMarket(t);
  const trial = await world.restore(folder);
  await world.run(market, ["sold", "sold", "sold", "sold", "sold", "archive"], [], () =>
    world.run(trial, ["sold", "archive"]),
  );
  const empty = world.addEmptyDirectory();
  const [refusal, ofEmpty] = [await up(market), await up(empty)];
  assert.match(refusal, / {2}1 order and 3 other changes until/);
  assert.match(ofEmpty, /6 orders until \S+ created new\n.* 2 orders until .* with 1 order\n/);
  assert.deepEqual(await choicesFor(world, market), [
    ["continue", 6, 1, 0],
    ["restore-archive", 2, 5, 0],
  ]);
  assert.deepEqual(await choicesFor(world, empty), [
    ["create", 0, 7, 0],
    ["restore-archive", 2, 5, 0],
    ["restore-archive", 6, 1, 0],
  ]);
  await world.recover(market, withRestore);
  await world.recover(market, withoutRestore);
});

test("if the archive's end is damaged, the offered restore stops before the damage", async (t) => {
  const { world, market, folder, snapshot, up } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "archive", "sold", "archive"]);
  truncateNewestFile(join(folder.path, "log/*/*/*"));
  for (const refused of [snapshot, world.addEmptyDirectory()]) {
    assert.notEqual(await up(refused), "started");
    await world.recover(refused, withRestore);
  }
});

test("`bazaar up` refuses to start from outdated data if the archive has a hold or a release that the data lacks", async (t) => {
  const { world, market, snapshot, up } = await setUpArchivedMarket(t);
  const commit = async (command: object): Promise<void> => {
    const office = await BoxOffice.open(market.path);
    try {
      assert.ok(await office.commit(command as Command));
    } finally {
      await office.close();
    }
    await world.run(market, ["idle", "archive"]);
  };
  const hold = [1, 2, 3, 4];
  await commit({
    kind: "hold",
    id: idempotencyKeyId(1e6),
    hold,
    shape: "single",
    lines: [named("seat 99", 1)],
    ticks: 60,
    ticksMax: 60,
    unitsMax: 1,
  });
  assert.match(await up(snapshot), / 1 change until/);
  await commit({ kind: "release-hold", id: idempotencyKeyId(1e6 + 1), hold });
  assert.match(await up(snapshot), / 2 changes until/);
});

test("if the archive is damaged, `up` still refuses an outdated data directory, and starts an up-to-date one", async (t) => {
  const { world, market, folder, snapshot, up } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "back-up", "archive"]);
  const restored = await world.restore(present(world.backups[1], "the backup"));
  for (const pattern of ["log/*/*/*", "copies/*/part-*"]) {
    truncateNewestFile(join(folder.path, pattern));
    const refusal = await up(snapshot);
    assert.match(refusal, /an unknown number of orders/);
    const { choices } = await runRecover(snapshot.path, world.archive);
    assert.deepEqual(
      choices.map(({ loses }) => loses.isExact),
      pattern.startsWith("log") ? [false, false, false] : [false],
    );
    assert.deepEqual([await up(market), await up(restored)], ["started", "started"]);
    assert.match(await readWarningTitles(restored), /was not checked/);
  }
});

test("`bazaar up` reports how many archived orders the local data lacks, even if the archive's newest full backup is damaged", async (t) => {
  const { world, market, folder, snapshot, up } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "full-copy"]);
  truncateNewestFile(join(folder.path, "copies/*/part-*"));
  assert.match(await up(snapshot), / {2}1 order and 3 other changes until \S+\n/);
  assert.deepEqual(globSync(join(snapshot.path, "*.tmp")), []);
});

test("`up` refuses to start from an outdated data directory, even if the only evidence of newer orders is in the archive of a restored market", async (t) => {
  const { world, market, folder, snapshot, up } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "archive", "refunded", "archive"]);
  await world.run(await world.restore(folder, folder.moments[1]), ["archive"]);
  rmSync(folder.path, { recursive: true });
  assert.match(await up(snapshot), /1 order and 4 other changes/);
  assert.equal(await up(market), "started");
  assert.match(await readWarningTitles(market), /has a newer restore/);
});

test("`status` of a stopped market names its newer restore, also before that has sold", async (t) => {
  const { world, market, folder, up } = await setUpArchivedMarket(t);
  assert.equal(await up(market), "started");
  assert.match(`${await stoppedMarketAdvice(market.path, [])}`, /^Start the market again/);
  await world.run(await world.restore(folder, folder.moments[0]), ["archive"]);
  assert.match(
    `${await stoppedMarketAdvice(market.path, [])}`,
    /has a newer restore.*BAZAAR_DATA.*give to --config/,
  );
});

test("`bazaar up` refuses to start a restored copy of a market if the original has taken another order since the restore", async (t) => {
  const { world, market, folder, up } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "sold", "archive"]);
  const rewound = await world.restore(folder, folder.moments[0]);
  await world.run(market, ["idle", "archive"]);
  assert.equal(await up(rewound), "started");
  await world.run(market, ["sold", "archive"]);
  assert.match(await up(rewound), / 1 order and 3 other changes until/);
});

test("dismissing a warning about an unreadable archive does not stop `bazaar up` from later reporting orders found only in that archive", async (t) => {
  const { world, folder, up } = await setUpArchivedMarket(t);
  world.setUnreadable(folder, true);
  const created = world.addEmptyDirectory();
  await world.run(created, ["archive"]);
  assert.equal(await up(created), "started");
  assert.match(await readWarningTitles(created), /was not checked/);
  await acknowledgeWarnings(openArchiveNotes(created.path));
  await runArchiveComparison(created.path, world.archive);
  assert.deepEqual([await up(created), await readWarningTitles(created)], ["started", ""]);
  world.setUnreadable(folder, false);
  assert.match(await up(created), /1 order until/);
  await runArchiveComparison(created.path, world.archive);
  assert.match(await readWarningTitles(created), /^has changes that this market lacks$/);
  await acknowledgeWarnings(openArchiveNotes(created.path));
  await runArchiveComparison(created.path, world.archive);
  assert.deepEqual([await up(created), await readWarningTitles(created)], ["started", ""]);
  assert.equal(await up(await world.restore(present(world.folders[1], "its folder"))), "started");
});

test("--auto-restore does not apply a cancellation from an archive folder that the operator chose to ignore", async (t) => {
  const { world, folder, up } = await setUpArchivedMarket(t);
  await world.run(await world.restore(folder), ["cancelled", "archive"]);
  const trial = basename(present(world.folders[1], "its folder").path);
  backdateArchive(world.archive);
  for (const ignored of [[trial, "no id"], [`${trial}@99`]]) {
    const restored = world.addEmptyDirectory();
    const start = { data: restored.path, location: world.archive, name: seatsMarket.name, ignored };
    await autoRestore(start, { log: { engine: "embedded" }, host: undefined, orders: "1" }, () => {});
    assert.equal(await up(restored, ignored), "started");
    const office = await BoxOffice.open(restored.path);
    try {
      const refund = { kind: "refund", id: idempotencyKeyId(1e6), order: 0, refundMinor: seatPriceMinor };
      assert.ok(await office.wouldAccept(refund as Command), "the order is still paid");
    } finally {
      await office.close();
    }
  }
});

test("`up` warns about a missing archive at every start, even if the operator has acknowledged the warning before", async (t) => {
  const { world, market, up } = await setUpArchivedMarket(t);
  writeFileSync(join(market.path, "archive"), world.archive);
  renameSync(world.archive, `${world.archive}-away`);
  await up(market);
  assert.equal((await acknowledgeWarnings(openArchiveNotes(market.path))).length, 1);
  assert.equal(await up(market), "started");
  assert.match(await readWarningTitles(market), /was not checked/);
  renameSync(`${world.archive}-away`, world.archive);
  await runArchiveComparison(market.path, world.archive);
  assert.equal(await readWarningTitles(market), "");
});

test("files that were put back start only with their archive, or if the operator insists", async (t) => {
  const { world, market, id, snapshot, up } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "archive"]);
  writeFileSync(join(snapshot.path, "archive"), world.archive);
  renameSync(world.archive, `${world.archive}-away`);
  const insist = `start once with --ignore-archived ${id}`;
  assert.match(await up(snapshot), new RegExp(`were copied.*does not exist.*not started.*${insist}`, "s"));
  assert.match(`${await stoppedMarketAdvice(snapshot.path, [])}`, /were copied/);
  assert.match((await runRecover(snapshot.path, world.archive)).text, /were copied.*A start is refused/s);
  mkdirSync(world.archive);
  assert.match(await up(snapshot), /has nothing of this market/, "an empty mount point");
  assert.equal(await up(world.copy(snapshot), [], temporaryDirectory(t)), "started", "another --archive");
  const saved = world.copy(market);
  assert.equal(await up(market), "started", "the files that ran last");
  // Like `cp`, this overwrites the files in place.
  for (const name of ["start.json", "identity"].map((note) => join("archive-notes", note)))
    writeFileSync(join(market.path, name), readFileSync(join(saved.path, name)));
  assert.match(await up(market), /were copied/, "older files, copied over the newer ones");
  assert.equal(await up(market, [id]), "started");
  renameSync(market.path, `${market.path}-moved`);
  assert.equal(await up({ ...market, path: `${market.path}-moved` }), "started", "renamed files");

  const old = world.copy(snapshot);
  await writeNote(openArchiveNotes(old.path), "start.json", { location: world.archive, ignored: [] });
  assert.equal(await up(old), "started", "1.0 has not identified its files");
  assert.deepEqual([await up(snapshot, [id]), await up(snapshot)], ["started", "started"]);
  rmSync(world.archive, { recursive: true });
  renameSync(`${world.archive}-away`, world.archive);
  assert.match(await up(snapshot, [id]), / 1 order and 3 other changes until/, "the id gives up no order");
});

test("an empty directory becomes a new market only if the archive can be read, or is new", async (t) => {
  const { world, folder, id, up } = await setUpArchivedMarket(t);
  const empty = world.addEmptyDirectory();
  assert.match(await up(empty, [], `${world.archive}-mount/shop`), /No new market.*is mounted/s);
  world.setUnreadable(folder, true);
  assert.match(await up(empty), new RegExp(`No new market.*add --ignore-archived ${id}`, "s"));
  assert.equal(await up(empty, [id]), "started");
  assert.equal(await up(empty, [], `${world.archive}-new`), "started");
});

test("`up` still honours an operator's decision, recorded by Bazaar 0.4, to start a market without some of its archived orders", async (t) => {
  const { world, market, folder, id, up } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "archive"]);
  const rewound = await world.restore(folder, folder.moments[0]);
  const file = join(rewound.path, "cluster.json");
  const withoutNewFields = (key: string, value: unknown) =>
    /^(accepted|carriedThrough)$/.test(key) ? undefined : value;
  writeFileSync(file, JSON.stringify(JSON.parse(readFileSync(file, "utf8"), withoutNewFields)));
  const created = world.addEmptyDirectory();
  await world.recover(created, withoutRestore);
  await deleteArchiveNotes(created.path);
  await writeNote(openArchiveNotes(created.path), "creation.json", { atMs: Date.now(), checked: [id] });
  assert.deepEqual([await up(rewound), await up(created)], ["started", "started"]);
  await world.run(market, ["sold", "archive"]);
  assert.match(await up(rewound), /was not started/);
  assert.equal(await up(created), "started", "a shop that was knowingly created beside another stays clear");
});

test("restoring one of two shops that have run beside each other loses none of the other's orders", async (t) => {
  const { world, market, folder, up } = await setUpArchivedMarket(t);
  const second = await world.recover(world.addEmptyDirectory(), withoutRestore, ["sold", "archive"]);
  await world.run(market, ["sold", "archive"]);
  await world.recover(world.addEmptyDirectory(), (choices) => {
    const choice = choices.find(({ source }) => source === folder.path);
    assert.partialDeepStrictEqual(choice, { keeps: { orders: 2 }, loses: { orders: 0, isExact: true } });
    return choice;
  });
  assert.equal(await up(second), "started");
});

test("`up` and `recover` agree about a fork that both sides crashed too early to record", async (t) => {
  const { world, market, folder, snapshot, up } = await setUpArchivedMarket(t);
  await world.run(market, ["sold", "sold", "archive"], [], async () => {
    await world.run(snapshot, ["sold", "archive"]);
  });
  rmSync(join(folder.path, "links", "forked"));
  const { choices, choose } = await runRecover(market.path, world.archive);
  const path = present(await choose(present(withRestore(choices), "a restore")), "a directory");
  assert.equal(await up({ ...market, path }), "started");
  assert.match(await up(market), /1 order and 3 other changes until/);
});
