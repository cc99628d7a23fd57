/**
 * A disk fills up, under one replica or under all of them, or the disk of the leader hangs. No process stops, nothing
 * that was acknowledged is lost, what cannot be stored is refused, and everything works again when the disk does.
 */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { type Answer, call, seriesOf } from "../../lab/harness/http.ts";
import type { Market } from "../../lab/harness/market.ts";
import { unmountAtEnd } from "../../lab/harness/mounted-disk.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { cannotMount, ResizableDisk } from "../../lab/torture/resizable-disk.ts";
import { present } from "../../src/lib/assert.ts";
import type { Ledger } from "./ledger.test-support.ts";
import { cleanUp, isFullDepth } from "./market.test-support.ts";
import {
  assertReplicasAgree,
  openFixture,
  preferredReplicaLeads,
  shortLog,
  waitForReplicaMessage,
} from "./recovery.test-support.ts";

const smallMebibytes = 8;
const ordersAtOnce = 10;
/** The number of rounds of orders between two checks of the disk. */
const roundsPerLook = 10;

/** Mounts a small file system until the market that uses it has stopped. */
function smallDisk(t: TestContext): ResizableDisk {
  const disk = new ResizableDisk(smallMebibytes);
  cleanUp(t, () => disk.unmount());
  return disk;
}

async function reportsFull(market: Market, name: string): Promise<void> {
  await eventually(`${name} to report a full disk`, async () => (await market.process(name)).diskFull);
  assert.match((await market.run("status")).stdout, new RegExp(`^${name}: the disk is full`, "m"));
  await waitForReplicaMessage(market, name, /its disk is full/);
}

async function reportsSpace(market: Market, name: string): Promise<void> {
  await eventually(`${name} to have space`, async () => (await market.process(name)).diskFull === undefined);
  await waitForReplicaMessage(market, name, /its disk has free space again/);
}

/** A front-end that has just lost its leader may refuse once. */
async function readsWork(market: Market, ledger: Ledger): Promise<void> {
  const isAnswered = async () => (await call(`${market.url}/stocks/FishCo`)).status === 200;
  await eventually("a read to be answered", isAnswered);
  await ledger.verify();
}

// `bazaar torture` fills the disks of followers too.
if (isFullDepth) {
  test("a follower with a full disk says so and stores nothing; the others continue, and it catches up by itself", {
    skip: cannotMount,
  }, async (t) => {
    const disk = smallDisk(t);
    const { market, ledger } = await openFixture(t, shortLog);
    await ledger.place(100);
    const victim = present((await market.followers())[0], "a follower");
    await market.hold(victim);
    market.moveReplica(victim, disk.path);
    await market.start(victim);
    await market.untilHealthy();
    const { restarts } = await market.process(victim);
    const timeline = await market.watch();

    disk.fill(0);
    await eventually(`${victim} to be full`, async () => {
      await ledger.place(20, { wide: true });
      return (await market.process(victim)).diskFull;
    });
    await reportsFull(market, victim);
    await ledger.place(500);
    assert.equal((await market.process(victim)).life, "ready");

    // A restarting replica needs disk space too, and waits for it.
    const reports = (): number => timeline.of(victim, "disk-full").length;
    const before = reports();
    await market.kill(victim);
    await eventually(`${victim} to wait for space`, () => reports() > before);
    await ledger.place(100);
    assert.equal((await market.process(victim)).life, "starting");

    disk.free();
    await reportsSpace(market, victim);
    await assertReplicasAgree(market, ledger);
    assert.equal(reports(), 2, "one for each incarnation");
    assert.equal((await market.process(victim)).restarts, restarts + 1);
  });
}

test("while the only disk is full, orders are refused and reads continue; orders resume when space is freed", {
  skip: cannotMount,
}, async (t) => {
  const disk = smallDisk(t);
  const { market, ledger } = await openFixture(t, { ...shortLog, parent: disk.path });
  disk.fill((smallMebibytes * 1024 * 1024) / 2);
  const together = (): Promise<readonly Answer[]> =>
    Promise.all(Array.from({ length: ordersAtOnce }, () => ledger.attempt({ wide: true })));
  const fullReplica = async (except?: string): Promise<string | undefined> =>
    (await market.processes("order")).find(({ name, diskFull }) => diskFull && name !== except)?.name;
  const fillUp = async (): Promise<string | undefined> => {
    for (let round = 0; round < roundsPerLook; round++) await together();
    return await fullReplica();
  };
  const first = await eventually("the disk to be full", fillUp, 60_000);
  await reportsFull(market, first);
  // Log compaction must not free space for another order. Orders under way while the disk fills up, and its leader
  // hands over, may have an unknown outcome. Later ones are refused, and certainly did not happen.
  disk.fill(0);
  const areRefused = async () => (await together()).every(({ status }) => status === 503);
  await eventually("every order to be refused", areRefused, 60_000);
  const readiness = () => call(`${market.url}/readyz`);
  await eventually("the market not to be ready", async () => /disks are full/.test((await readiness()).body));
  await readsWork(market, ledger);

  const leader = await market.leader();
  // The reserved space is enough for a vote, and for everything that a new leader needs to serve reads.
  await market.kill(leader);
  await market.leaderAfter(leader);
  await readsWork(market, ledger);
  for (const { name, restarts } of (await market.status()).processes) {
    assert.equal(restarts, name === leader ? 1 : 0, name);
  }
  const other = await eventually("another one with a full disk", () => fullReplica(leader));
  await reportsFull(market, other);

  disk.free();
  await reportsSpace(market, other);
  await eventually("orders to be accepted again", async () => (await ledger.attempt()).status === 200);
  await eventually("the market to be ready", async () => (await readiness()).status === 200);
  await ledger.place(100);
  await assertReplicasAgree(market, ledger);
});

const succeeds = (command: string, ...words: string[]): boolean =>
  spawnSync(command, words, { stdio: "ignore" }).status === 0;

const cannotFreeze: string | false =
  cannotMount === false &&
  succeeds("losetup", "--find") &&
  succeeds("mkfs.ext4", "-V") &&
  succeeds("fsfreeze", "--version")
    ? false
    : "needs Linux, root, a free loop device, mkfs.ext4 and fsfreeze";

/** Mount a file system that can be frozen: then its writers wait, and cannot even be killed, until it thaws. */
function mountFreezable(t: TestContext, mebibytes: number): string {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-frozen-"));
  const [image, path] = [join(directory, "image"), join(directory, "disk")];
  mkdirSync(path);
  writeFileSync(image, "");
  truncateSync(image, mebibytes * 1024 * 1024);
  execFileSync("mkfs.ext4", ["-q", image]);
  execFileSync("mount", ["-o", "loop", image, path]);
  const unmount = unmountAtEnd(path, 'fsfreeze -u "$0" 2> /dev/null');
  cleanUp(t, async () => {
    await unmount();
    rmSync(directory, { recursive: true, force: true });
  });
  return path;
}

test("orders continue while the leader's disk hangs, and its replica comes back with the disk", {
  skip: cannotFreeze,
}, async (t) => {
  const { market, ledger } = await openFixture(t, shortLog);
  // Processes on a frozen disk cannot be killed, so it is thawed before the market ends.
  const disk = mountFreezable(t, 64);
  const freeze = (how: "-f" | "-u"): unknown => execFileSync("fsfreeze", [how, disk]);
  const victim = "order-3";
  await market.hold(victim);
  market.moveReplica(victim, disk);
  await market.start(victim);
  await preferredReplicaLeads(market);
  await ledger.place(20);

  freeze("-f");
  await ledger.place(100);
  assert.notEqual(await market.leader(), victim);
  await eventually("the metric to show it", async () => {
    const pending = await seriesOf(market.url, "bazaar_log_write_pending_seconds");
    return (pending.get(victim) ?? 0) > 1;
  });
  const { stdout } = await market.run("status");
  assert.match(stdout, new RegExp(`^${victim}: the disk has completed no write for \\d+ s`, "m"));
  await waitForReplicaMessage(market, victim, /its disk does not respond/);

  freeze("-u");
  await waitForReplicaMessage(market, victim, /its disk responds again/);
  await assertReplicasAgree(market, ledger);

  freeze("-f");
  await ledger.place(20);
  await market.stop();
  assert.match(market.said, new RegExp(`^${victim}: was killed but has not exited`, "m"));
  assert.match(market.said, /^stopped$/m);
  freeze("-u");
  await market.up();
  await assertReplicasAgree(market, ledger);
});
