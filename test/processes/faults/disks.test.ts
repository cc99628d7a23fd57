/**
 * Tests full disks (on one replica or on all) and a hanging disk on the leader. No process may exit, and no
 * acknowledged order may be lost. Orders that cannot be stored must be refused, and the market must recover when the
 * disk does.
 */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { type Answer, call, metricByProcess } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { unmountAtEnd } from "../../../lab/harness/mounted-disk.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { ResizableDisk, whyCannotMount } from "../../../lab/torture/resizable-disk.ts";
import { present } from "../../../src/lib/assert.ts";
import { walLimits } from "../../../src/replication/wal/wal-types.ts";
import type { Ledger } from "../ledger.test-support.ts";
import { isFullDepth, registerCleanup } from "../market.test-support.ts";
import {
  assertReplicasAgree,
  makePreferredReplicaLeader,
  shortLogOptions,
  startRecoveryFixture,
  waitForReplicaMessage,
} from "../recovery.test-support.ts";

/**
 * The size of the disk whenever it is not filled. It must be far above what a test stores, because the replicas write
 * their buffered rows as soon as space is freed, and would fill a tight disk again.
 */
const diskMebibytes = 128;
const concurrentOrders = 10;
/** How many rounds of orders are placed between two checks of whether the disk is full. */
const roundsPerDiskCheck = 10;

/** Mounts a file system, which is unmounted after the test's market has stopped. */
function mountDisk(t: TestContext): ResizableDisk {
  const disk = new ResizableDisk(diskMebibytes);
  registerCleanup(t, () => disk.unmount());
  return disk;
}

/** The replicas for which `bazaar status` prints that their disk is full. */
async function replicasReportedFull(market: Market): Promise<readonly string[]> {
  const { stdout } = await market.run("status");
  return stdout.match(/^\S+(?=: the disk is full)/gm) ?? [];
}

/** Waits until `status` reports a full disk for a replica that `isWanted`, and `up` has printed it. Returns its name. */
async function waitForDiskFullReport(market: Market, isWanted: (name: string) => boolean): Promise<string> {
  const reported = async () => (await replicasReportedFull(market)).find(isWanted);
  const name = await eventually("a replica to report a full disk", reported);
  await waitForReplicaMessage(market, name, /its disk is full/);
  return name;
}

async function waitForFreeSpaceReport(market: Market, name: string): Promise<void> {
  await eventually(`${name} to have space`, async () => (await market.process(name)).diskFull === undefined);
  await waitForReplicaMessage(market, name, /its disk has free space again/);
}

/** Asserts that reads work. It retries, because a front-end that has just lost its leader may refuse one read. */
async function assertReadsWork(market: Market, ledger: Ledger): Promise<void> {
  const isAnswered = async () => (await call(`${market.url}/stocks/FishCo`)).status === 200;
  await eventually("a read to be answered", isAnswered);
  await ledger.verifyWithoutRetries();
}

// Run this test only at full depth, because `bazaar torture` also covers followers with full disks.
if (isFullDepth) {
  test("a follower with a full disk reports it while orders continue, and catches up when space is freed", {
    skip: whyCannotMount,
  }, async (t) => {
    const disk = mountDisk(t);
    const { market, ledger } = await startRecoveryFixture(t, shortLogOptions);
    await ledger.placeOrders(100);
    const victim = present((await market.followers())[0], "a follower");
    await market.killAndKeepDown(victim);
    market.moveReplica(victim, disk.path);
    await market.start(victim);
    await market.untilHealthy();
    const { restarts } = await market.process(victim);
    const timeline = await market.watch();

    disk.fill(0);
    await eventually(`${victim} to be full`, async () => {
      await ledger.placeOrders(20, { wide: true });
      return (await market.process(victim)).diskFull;
    });
    await waitForDiskFullReport(market, (name) => name === victim);
    await ledger.placeOrders(500);
    assert.equal((await market.process(victim)).life, "ready");

    // A restarting replica needs disk space too, and waits for it.
    const reports = (): number => timeline.eventsOfKind(victim, "disk-full").length;
    const before = reports();
    await market.kill(victim);
    await eventually(`${victim} to wait for space`, () => reports() > before);
    await ledger.placeOrders(100);
    assert.equal((await market.process(victim)).life, "starting");

    disk.free();
    await waitForFreeSpaceReport(market, victim);
    await assertReplicasAgree(market, ledger);
    assert.equal(reports(), 2, "one for each incarnation");
    assert.equal((await market.process(victim)).restarts, restarts + 1);
  });
}

/** Places orders until the disk that all replicas share is full, and every order is refused. */
async function orderUntilRefused(market: Market, ledger: Ledger, disk: ResizableDisk): Promise<void> {
  const together = (): Promise<readonly Answer[]> =>
    Promise.all(Array.from({ length: concurrentOrders }, () => ledger.tryOneOrder({ wide: true })));
  const fillUp = async (): Promise<boolean> => {
    for (let round = 0; round < roundsPerDiskCheck; round++) await together();
    return (await market.processes("order")).some(({ diskFull }) => diskFull);
  };
  await eventually("the disk to be full", fillUp, 60_000);
  // Take the remaining space too, and again in each attempt, because a replica that compacts its log frees some.
  const refusingReplica = async (): Promise<string | undefined> => {
    disk.fill(0);
    const areRefused = (await together()).every(({ status }) => status === 503);
    return areRefused ? (await replicasReportedFull(market))[0] : undefined;
  };
  const name = await eventually("every order to be refused because of a full disk", refusingReplica, 60_000);
  await waitForReplicaMessage(market, name, /its disk is full/);
}

test("when the disk shared by all replicas is full, orders are refused and reads continue, and orders resume once space is freed", {
  skip: whyCannotMount,
}, async (t) => {
  const disk = mountDisk(t);
  const { market, ledger } = await startRecoveryFixture(t, { logSegment: 0.25, parent: disk.path });
  // Leave too little space for any replica's next log segment. If only two got theirs, they would continue without the
  // third, which could then not help a new leader to commit.
  disk.fill(walLimits.reservedFreeBytes);
  await orderUntilRefused(market, ledger, disk);
  const readiness = () => call(`${market.url}/readyz`);
  await eventually("the market not to be ready", async () => /disks are full/.test((await readiness()).body));
  await assertReadsWork(market, ledger);

  const leader = await market.leader();
  // Failover must work on a full disk: each replica reserves enough space to vote, and to serve reads as the new
  // leader.
  await market.kill(leader);
  await market.waitForLeaderOtherThan(leader);
  await assertReadsWork(market, ledger);
  for (const { name, restarts } of (await market.status()).processes) {
    assert.equal(restarts, name === leader ? 1 : 0, name);
  }
  const other = await waitForDiskFullReport(market, (name) => name !== leader);

  disk.free();
  await waitForFreeSpaceReport(market, other);
  await eventually("orders to be accepted again", async () => (await ledger.tryOneOrder()).status === 200);
  await eventually("the market to be ready", async () => (await readiness()).status === 200);
  await ledger.placeOrders(100);
  await assertReplicasAgree(market, ledger);
});

test("if the leader dies after the replicas have filled their disk unevenly, nothing is lost, and reads and orders resume once space is freed", {
  skip: whyCannotMount,
}, async (t) => {
  const disk = mountDisk(t);
  const { market, ledger } = await startRecoveryFixture(t, { ...shortLogOptions, parent: disk.path });
  // The replicas compete for the last log segments. If one falls behind, no majority can commit without the leader.
  disk.fill(4 * 1024 * 1024);
  await orderUntilRefused(market, ledger, disk);
  const leader = await market.leader();
  const { term } = await market.status();
  await market.kill(leader);
  await eventually("an election on the full disk", async () => (await market.status()).term > term);

  disk.free();
  await eventually("orders to be accepted again", async () => (await ledger.tryOneOrder()).status === 200);
  await assertReadsWork(market, ledger);
  await ledger.placeOrders(100);
  await assertReplicasAgree(market, ledger);
  for (const { name, restarts } of (await market.status()).processes)
    assert.equal(restarts, name === leader ? 1 : 0, name);
});

const commandSucceeds = (command: string, ...words: string[]): boolean =>
  spawnSync(command, words, { stdio: "ignore" }).status === 0;

const skipWithoutFsfreeze: string | false =
  whyCannotMount === false &&
  commandSucceeds("losetup", "--find") &&
  commandSucceeds("mkfs.ext4", "-V") &&
  commandSucceeds("fsfreeze", "--version")
    ? false
    : "needs Linux, root, a free loop device, mkfs.ext4 and fsfreeze";

/**
 * Mounts a file system for `fsfreeze`. While it is frozen, processes that write to it block, and cannot even be killed.
 */
function mountFreezableDisk(t: TestContext, mebibytes: number): string {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-frozen-"));
  const [image, path] = [join(directory, "image"), join(directory, "disk")];
  mkdirSync(path);
  writeFileSync(image, "");
  truncateSync(image, mebibytes * 1024 * 1024);
  execFileSync("mkfs.ext4", ["-q", image]);
  execFileSync("mount", ["-o", "loop", image, path]);
  const unmount = unmountAtEnd(path, 'fsfreeze -u "$0" 2> /dev/null');
  registerCleanup(t, async () => {
    await unmount();
    rmSync(directory, { recursive: true, force: true });
  });
  return path;
}

test("orders continue while the leader's disk hangs, and that replica catches up when its disk responds again", {
  skip: skipWithoutFsfreeze,
}, async (t) => {
  const { market, ledger } = await startRecoveryFixture(t, shortLogOptions);
  // Mount the disk after starting the market. Clean-ups run in reverse order, so the disk is then thawed before the
  // market is stopped. A process that is blocked on a frozen disk cannot be killed.
  const disk = mountFreezableDisk(t, 64);
  const freeze = (how: "-f" | "-u"): unknown => execFileSync("fsfreeze", [how, disk]);
  const victim = "order-3";
  await market.killAndKeepDown(victim);
  market.moveReplica(victim, disk);
  await market.start(victim);
  await makePreferredReplicaLeader(market);
  await ledger.placeOrders(20);

  freeze("-f");
  await ledger.placeOrders(100);
  assert.notEqual(await market.leader(), victim);
  await eventually("the metric to show it", async () => {
    const pending = await metricByProcess(market.url, "bazaar_log_write_pending_seconds");
    return (pending.get(victim) ?? 0) > 1;
  });
  const { stdout } = await market.run("status");
  assert.match(stdout, new RegExp(`^${victim}: the disk has completed no write for \\d+ s`, "m"));
  await waitForReplicaMessage(market, victim, /its disk does not respond/);

  freeze("-u");
  await waitForReplicaMessage(market, victim, /its disk responds again/);
  await assertReplicasAgree(market, ledger);

  freeze("-f");
  await ledger.placeOrders(20);
  await market.stop();
  assert.match(market.supervisorOutput, new RegExp(`^${victim}: was killed but has not exited`, "m"));
  assert.match(market.supervisorOutput, /^stopped$/m);
  freeze("-u");
  await market.up();
  await assertReplicasAgree(market, ledger);
});
