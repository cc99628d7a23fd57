/** What was taken away stays away, whichever way outdated data comes back. histories.test.ts draws longer sequences. */
// Needs its own process, because it reuses store threads regardless of BAZAAR_TEST_DEPTH.

import assert from "node:assert/strict";
import { globSync, mkdtempSync, rmSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { test } from "node:test";
import { reuseStoreThreads } from "../../scripts/reuse-store-threads.ts";
import { findItem, named, tick } from "../../src/app/fixture.test-support.ts";
import type { Command } from "../../src/app/schema.ts";
import { webhooksTable } from "../../src/features/webhooks/tables.ts";
import { present } from "../../src/lib/assert.ts";
import type { CommandFailure } from "../../src/lib/command-line/command-failure.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { integerBetween, pick, seededRandom } from "../../src/lib/random.ts";
import { orderNumber } from "../../src/lib/units.ts";
import { rowsOf } from "../../src/market/state/market.ts";
import { readMarketOrigin } from "../../src/processes/inspection/market-origin.ts";
import { decideStart } from "../../src/recovery/entrances/decide-start.ts";
import { openArchive } from "../../src/storage/archive/objects/location.ts";
import { objectsInFolder } from "../../src/storage/archive/objects/objects.ts";
import { listSegments } from "../../src/storage/archive/objects/segment.ts";
import { listHistoriesAt } from "../../src/storage/archive/reading/find-market.ts";
import { writeAcceptedLoss } from "../../src/storage/archive/shipping/accepted.ts";
import { updateForkNote } from "../../src/storage/archive/shipping/fork-note.ts";
import {
  deleteArchiveNotes,
  openArchiveNotes,
  raiseWarning,
  readUnacknowledgedWarnings,
} from "../../src/storage/archive/shipping/local-notes.ts";
import { backdateArchive } from "../processes/archive.test-support.ts";
import { BoxOffice, nextDistinctTimeMs, seatsMarket } from "./box-office.ts";
import { request, unrevokedKeys } from "./clients.ts";
import {
  findStartupRefusal,
  runArchiveComparison,
  runFileRestore,
  runRecover,
  runRestore,
  writeBackup,
} from "./commands.ts";
import { OperatorWorld } from "./world.ts";

reuseStoreThreads();

const root = mkdtempSync(join(tmpdir(), "bazaar-test-"));
process.once("exit", () => rmSync(root, { recursive: true, force: true }));
const [archive, file] = [join(root, "world/archive"), join(root, "backup")];

const seat = named("seat 0", 1);
const buy = (customer: string): Command =>
  request("place", { side: "buy", shape: "single", lines: [seat], customer });
const changeStock = (delta: number): Command => request("edit-item", { item: seat.item, delta });
const setPrice = request("change-item", { item: seat.item, priceMinor: 1 });
const folderOf = (data: string): string => join(archive, readMarketOrigin(data).cluster);

/** Commits the commands, and archives them. */
async function serve(data: string, ...commands: Command[]): Promise<void> {
  const folder = objectsInFolder(openArchive(archive, {}), `${readMarketOrigin(data).cluster}/`);
  const office = await BoxOffice.open(data);
  try {
    await office.connectToArchive(archive, folder, true);
    for (const command of [tick, ...commands]) await office.commit(command);
    assert.ok(await office.shipToArchive(folder, false));
    await runArchiveComparison(data, archive, office.mark);
  } finally {
    await office.close();
  }
}

async function inspect(data: string) {
  const office = await BoxOffice.open(data);
  const { market, store } = office.state;
  const [first] = await store.ordersNumbered([orderNumber(0)]).finally(() => office.close());
  return {
    customer: first?.order.customer,
    keys: unrevokedKeys(office).map(({ id }) => id),
    webhooks: rowsOf(market, webhooksTable)
      .all()
      .map(({ id }) => id),
    quantity: findItem(market, seat.item)?.quantity,
  };
}

async function buildFixture() {
  const world = new OperatorWorld(join(root, "world"));
  const { path } = world.addEmptyDirectory();
  await BoxOffice.create(path);
  const addKey = request("add-key", { name: "till", scopes: ["checkout"], nonce: [1, 2, 3, 4] });
  // The feed does not show the last request, which the backup has nevertheless.
  await serve(
    path,
    changeStock(9),
    buy("ann"),
    addKey,
    request("add-webhook", { url: "https://a.example/" }),
  );
  await writeBackup(path, file);
  return { before: await inspect(path), resetWorld: world.save(join(root, "saved")) };
}

const { before, resetWorld } = await buildFixture();
const removals = {
  "an erased customer": { kind: "forget-customer", customer: "ann", orders: [orderNumber(0)], changes: [] },
  "a revoked key": request("change-key", { key: before.keys[0], status: "revoked" }),
  "a removed webhook": request("remove-webhook", { webhook: before.webhooks[0] }),
  "written-off stock": changeStock(-3),
} satisfies Record<string, Command>;
const afterRemovals = { customer: undefined, keys: [], webhooks: [], quantity: 6 };

/** The market has 9 seats, Ann's order, a key and a webhook. So has `file`. */
function setUp() {
  const world = resetWorld();
  const market = present(world.directories[0], "the market");
  const newDirectory = (): string => world.addEmptyDirectory().path;
  const restoreFrom = async (backup: string, ...undo: string[]) => {
    const data = newDirectory();
    const output = await runFileRestore(backup, data, archive, ...undo);
    assert.equal(await findStartupRefusal(data, archive), undefined, output);
    return { data, output, state: await inspect(data) };
  };
  const restoreAlone = async (): Promise<string> => {
    const data = newDirectory();
    await runFileRestore(file, data, undefined);
    return data;
  };
  return {
    world,
    market: market.path,
    copy: () => world.copy(market).path,
    newDirectory,
    restore: (...undo: string[]) => restoreFrom(file, ...undo),
    restoreFrom,
    restoreAlone,
  };
}

const failureText = ({ message, advice }: CommandFailure): string => [message, ...advice].join("\n");

for (const [name, removal] of Object.entries(removals))
  test(`${name} stops a copy and a file without its archive, and stays away after a restore of either`, async () => {
    const { market, copy, restore, restoreAlone } = setUp();
    const snapshot = copy();
    await serve(market, removal);
    const expected = await inspect(market);
    assert.notDeepEqual(expected, before);
    for (const data of [snapshot, await restoreAlone()])
      assert.match(`${await findStartupRefusal(data, archive)}`, /has changes that .* 1 change until/s);
    assert.deepEqual((await restore()).state, expected);
    const { choices, choose, text } = await runRecover(snapshot, archive);
    const recovered = present(
      await choose(
        present(
          choices.find(({ served }) => served),
          text,
        ),
      ),
      "a directory",
    );
    assert.equal(await findStartupRefusal(recovered, archive), undefined);
    assert.deepEqual(await inspect(recovered), expected);
  });

test("ticks and refused requests stop no start", async () => {
  const { market, copy, restoreAlone } = setUp();
  const snapshot = copy();
  await serve(market, tick, changeStock(-11));
  for (const data of [snapshot, await restoreAlone()])
    assert.equal(await findStartupRefusal(data, archive), undefined);
});

test("a test copy's edit stops every host until the operator continues, and no restore repeats it", async () => {
  const { market, copy, restore } = setUp();
  await serve(copy(), ...Object.values(removals));
  await serve(market, setPrice);
  await deleteArchiveNotes(market);
  const { choices, choose, text } = await runRecover(market, archive);
  assert.match(
    text,
    /the market lacks: .*1 customer-erased, 1 key-changed, 1 item-changed.\nA start is refused/,
  );
  const question = await restore().then(() => "", failureText);
  const [, id = ""] = present(/(\w{32}) .*\n.*--undo ID/.exec(question), question);
  assert.deepEqual((await restore(id)).state, before);
  await choose(
    present(
      choices.find(({ action }) => action === "continue"),
      text,
    ),
  );
  assert.equal(await findStartupRefusal(market, archive), undefined);
  await serve(market);
  await deleteArchiveNotes(market);
  rmSync(join(market, "accepted-losses"));
  assert.equal(
    await findStartupRefusal(market, archive),
    undefined,
    "a new host finds the decision in the archive",
  );
  assert.deepEqual((await restore()).state, before);
});

for (const hasRunSince of [false, true])
  test(`a revocation of which 2.0 only warned stops the start, ${hasRunSince ? "after" : "before"} the market has archived again`, async () => {
    const { market, copy } = setUp();
    const snapshot = copy();
    await serve(market, removals["a revoked key"]);
    const [lost] = await listHistoriesAt(folderOf(market));
    const end = present((await listSegments(present(lost, "a history").objects)).at(-1), "a segment").last;
    const notes = openArchiveNotes(snapshot);
    if (hasRunSince) await serve(snapshot, setPrice, tick);
    // These are the notes that 2.0 has left.
    await deleteArchiveNotes(snapshot);
    await updateForkNote(notes, archive, end);
    for (const { id, timeline } of await listHistoriesAt(folderOf(market)))
      if (timeline?.end === end) await writeAcceptedLoss(notes, id, end);
    assert.equal(await findStartupRefusal(snapshot, archive), undefined, "these notes hide the revocation");
    await raiseWarning(notes, "changes-1", {
      title: "has changes that this market lacks",
      meaning: "",
      advice: "",
    });

    assert.match(`${await findStartupRefusal(snapshot, archive)}`, / 1 change until/);
    const { choices, choose, text } = await runRecover(snapshot, archive);
    assert.ok(
      choices.some(({ action, served }) => action === "restore-log" && served),
      text,
    );
    await choose(
      present(
        choices.find(({ action }) => action === "continue"),
        text,
      ),
    );
    assert.equal(await findStartupRefusal(snapshot, archive), undefined);
    assert.equal((await readUnacknowledgedWarnings(notes)).size, 0);
  });

test("an empty directory does not replace a market that has only written stock off", async () => {
  const { market, newDirectory } = setUp();
  rmSync(folderOf(market), { recursive: true });
  const [other, next] = [newDirectory(), newDirectory()];
  await BoxOffice.create(other);
  await serve(other, changeStock(-1));
  assert.match(`${await findStartupRefusal(next, archive)}`, /A new market would lack its changes/);
  const { choices } = await runRecover(next, archive);
  assert.deepEqual(
    choices.map(({ action }) => action),
    ["restore-archive", "create"],
  );
  assert.equal(
    await findStartupRefusal(market, archive),
    undefined,
    "an unrelated market's edits do not count",
  );
});

test("a second restore of a file repeats what both markets took away, and each unit once", async () => {
  const { market, restore } = setUp();
  const { "an erased customer": erase, "written-off stock": writeOff, ...others } = removals;
  const ship = request("fulfill", { order: 1 });
  const requireShipping = request("edit-item", { item: seat.item, terms: { requiresShipping: true } });
  await serve(market, erase, writeOff, requireShipping, buy("bob"), ship);
  const first = await restore();
  assert.equal(first.state.quantity, 5);
  await serve(first.data, ...Object.values(others), changeStock(-1));
  assert.deepEqual((await restore()).state, { ...afterRemovals, quantity: 4 });
});

test("a dropped order's write-off stays, a corrected typo writes nothing off, and --undo keeps the stock", async () => {
  const { market, restore } = setUp();
  const cancel = (order: number): Command => request("cancel", { order, writeOff: true });
  await serve(market, changeStock(1), changeStock(-1), buy("bob"), cancel(1), cancel(0));
  assert.equal((await inspect(market)).quantity, 8);
  assert.equal((await restore()).state.quantity, 8);
  assert.equal((await restore("write-offs")).state.quantity, 9);
});

test("a restore repeats the net loss of drawn edits and transfers at two locations, and a second one no more", async () => {
  const random = seededRandom(144);
  const transfer = (from: string, to: string, quantity: number): Command =>
    request("transfer", { from, to, lines: [{ item: seat.item, quantity }] });
  for (let round = 0; round < byDepth(3, 3, 60); round++) {
    const { market, restoreFrom } = setUp();
    await serve(
      market,
      request("add-location", { name: "north", sells: true }),
      transfer("default", "north", 4),
    );
    const backup = join(root, "two-locations");
    rmSync(backup, { force: true });
    await writeBackup(market, backup);
    // After the backup, one more seat moves north. The market takes at most 10 units of a seat.
    const shelves = { default: 4, north: 5 };
    const edits = Array.from({ length: round === 0 ? 3 : 6 }, (_, i) => {
      const location = round === 0 ? "north" : pick(random, ["default", "north"] as const);
      const room = 10 - shelves.default - shelves.north;
      const delta =
        round === 0 ? present([-5, 5, -3][i], "a step") : integerBetween(random, -shelves[location], room);
      shelves[location] += delta;
      return { item: seat.item, location, delta };
    }).filter(({ delta }) => delta !== 0);
    await serve(market, transfer("default", "north", 1), ...edits.map((edit) => request("edit-item", edit)));
    assert.equal((await inspect(market)).quantity, shelves.default + shelves.north);
    const lost = Math.max(0, 4 - shelves.default) + Math.max(0, 5 - shelves.north);
    const first = await restoreFrom(backup);
    assert.equal(first.state.quantity, 9 - lost, JSON.stringify(edits));
    assert.equal(first.output.includes(`later: ${lost} of "seat 0".`), lost > 0, first.output);
    if (round === 0) assert.match(first.output, /^to count {4}"seat 0"\./m);
    await serve(first.data);
    assert.equal((await restoreFrom(backup)).state.quantity, 9 - lost, JSON.stringify(edits));
  }
});

test("a file is restored with its archive's log if no full copy is usable, and with the feed if the log is pruned", async () => {
  for (const lost of ["copies", "log"]) {
    const { world, market, restore } = setUp();
    await serve(market, ...Object.values(removals));
    if (lost === "log") await world.run(present(world.directories[0], "the market"), ["full-copy"]);
    const paths = globSync(`${folderOf(market)}/${lost === "log" ? "log/*/*/*" : "copies/*/part-*"}`).sort();
    for (const path of paths) lost === "log" ? rmSync(path) : truncateSync(path, 5);
    assert.deepEqual((await restore()).state, afterRemovals, lost);
  }
});

test("a file is not restored beside an unreadable archive, unless the operator names its market", async () => {
  const { world, market, newDirectory } = setUp();
  await world.run(present(world.directories[0], "the market"), ["archive"]);
  world.setUnreadable(present(world.folders[0], "a folder"), true);
  const [data, id] = [newDirectory(), basename(folderOf(market))];
  const failure = await runFileRestore(file, data, archive).then(() => "", failureText);
  assert.match(failure, new RegExp(`^Nothing was restored.*--undo ${id}`, "s"));
  assert.match(await runFileRestore(file, data, archive, id), /Without its archive.*restored to/s);
  assert.match(
    await runFileRestore(file, newDirectory(), `${archive}-lost`),
    /Without its archive.*restored to/s,
  );
});

test("a restored file does not start if the old market has changed something since", async () => {
  const { market, restore } = setUp();
  await serve(market, setPrice);
  const { data } = await restore();
  await serve(market, removals["a removed webhook"]);
  assert.match(`${await findStartupRefusal(data, archive)}`, / 1 change until/);
});

test("an earlier time keeps the erasures and revocations of a market that was restored after it", async () => {
  const { market, restore, newDirectory } = setUp();
  const untilMs = await nextDistinctTimeMs();
  await serve(market, setPrice);
  await serve((await restore()).data, ...Object.values(removals));
  const [restored, recovered] = [newDirectory(), newDirectory()];
  const { choices, choose, text } = await runRecover(recovered, archive, { untilMs });
  await choose(
    present(
      choices.find(({ served }) => served),
      text,
    ),
  );
  await runRestore(folderOf(market), restored, untilMs);
  for (const data of [restored, recovered]) {
    assert.equal(await findStartupRefusal(data, archive), undefined);
    assert.deepEqual(await inspect(data), { ...afterRemovals, quantity: 9 });
  }
});

test("--auto-restore does not start the newest market if that lacks an erasure", async () => {
  const { market, restoreAlone, newDirectory } = setUp();
  await serve(market, removals["an erased customer"]);
  await serve(await restoreAlone());
  const start = { data: newDirectory(), location: archive, name: seatsMarket.name, ignored: [] };
  backdateArchive(archive);
  await assert.rejects(
    decideStart({ ...start, autoRestores: true }, undefined, () => {}),
    /1 change until/,
  );
});
