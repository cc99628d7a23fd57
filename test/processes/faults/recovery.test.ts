/**
 * Tests a replica whose log or database is damaged, is lost, or fails an fsync. The replica must detect this, recover
 * from its own files or from its peers, and end with the same state as they have. The logs here are not compacted.
 * copies.test.ts tests recovery with compacted logs.
 */
import assert from "node:assert/strict";
import { existsSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";
import type { Answer } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { logFiles, readUsedSegments, type Segment } from "../../../lab/torture/log-damage.ts";
import { failSync, whyCannotInjectSyncFaults } from "../../../lab/torture/sync-faults.ts";
import { present } from "../../../src/lib/assert.ts";
import { fullTest } from "../../../src/lib/depth.test-support.ts";
import { openDatabase } from "../../../src/storage/sqlite/databases.test-support.ts";
import { proveCatchUp } from "../../proof/catch-up.ts";
import { Findings } from "../../proof/findings.ts";
import {
  alterDatabase,
  checkRecoveryFromDatabaseDamage,
  databaseDamages,
  replicaDatabasePath,
} from "../database-damage.test-support.ts";
import { isFullDepth, runSuccessfully } from "../market.test-support.ts";
import {
  assertReplicasAgree,
  emptyDirectory,
  shareRecoveryFixture,
  shortLogOptions,
  waitForReplicaMessage,
} from "../recovery.test-support.ts";

const recoveryFixture = shareRecoveryFixture({ catalogs: 0, logSegment: shortLogOptions.logSegment });

const firstFollower = async (market: Market): Promise<string> =>
  present((await market.followers())[0], "a follower");

// Only the full test run (`npm run prove`) includes this test, because the tests below also make replicas catch up,
// with fewer orders.
fullTest(
  "a replica that was down while thousands of orders were placed catches up from the log",
  async (t) => {
    const { market, ledger } = recoveryFixture();
    const findings = new Findings(t.name);
    await proveCatchUp(market, { orders: isFullDepth ? 5_000 : 2_000, by: "log" }, findings, ledger);
    assert.deepEqual(findings.faults, []);
  },
);

const fsyncFailureCases = [
  { name: "the leader's log", who: (market: Market) => market.leader(), files: logFiles },
  { name: "a follower's log", who: firstFollower, files: logFiles },
  {
    name: "a follower's database",
    who: firstFollower,
    files: (path: string) => [`${path}/orders.sqlite-wal`],
  },
] as const;

// After a failed fsync the disk's content is unknown, and a second fsync proves nothing. So the replica must restart.
for (const { name, who, files } of isFullDepth ? fsyncFailureCases : fsyncFailureCases.slice(0, 1)) {
  test(`a failed fsync of ${name} makes that replica restart, and no acknowledged order is lost`, {
    skip: whyCannotInjectSyncFaults,
  }, async (t) => {
    const { market, ledger } = recoveryFixture();
    const timeline = await market.watch();
    await ledger.placeOrders(20);
    await market.untilHealthy();
    const victim = await who(market);
    const { pid, restarts } = await market.process(victim);
    const exited = timeline.next(victim, "process-exited");
    const ready = timeline.next(victim, "process-ready");
    market.expectExit(pid);
    const endFault = await failSync(present(pid, "its pid"), files(market.replicaDirectory(victim)));
    t.after(endFault);
    await ledger.placeOrders(200);
    const { code, wanted } = await exited;
    assert.deepEqual([code, wanted], [1, false]);
    await ready;
    await ledger.placeOrders(20);
    await assertReplicasAgree(market, ledger);
    assert.equal((await market.process(victim)).restarts, restarts + 1);
  });
}

test("`check --deep` identifies a replica with an altered order, and `repair` rebuilds its database", async () => {
  const { market, ledger } = recoveryFixture();
  await ledger.placeOrders(100);
  await market.untilHealthy();
  const victim = await firstFollower(market);
  const database = replicaDatabasePath(market, victim);
  const isWritten = (): boolean => {
    const reader = openDatabase(database, { readOnly: true });
    try {
      return reader.prepare("SELECT 1 FROM orders WHERE number = 42").get() !== undefined;
    } finally {
      reader.close();
    }
  };
  // Wait until the order is in the database file. Otherwise a replay of the log would undo the alteration.
  await eventually("the order to be in the file", isWritten);
  await market.killAndKeepDown(victim);
  alterDatabase(database, "UPDATE orders SET reference = 'order 4 or 5' WHERE number = 42");
  await market.start(victim);
  await market.untilHealthy();
  const wrong = await market.findReplicaDifferences("--deep");
  assert.match(wrong, /^check ended with 3/);
  assert.match(wrong, new RegExp(`^${victim} differs: \`repair ${victim}\` quarantines its database`, "m"));
  assert.equal(wrong.match(/differs:/g)?.length, 1, wrong);

  const repaired = await runSuccessfully(market, "repair", victim);
  const [aside = ""] = /\S+orders\.sqlite\.set-aside-\d+/.exec(repaired) ?? [];
  assert.ok(existsSync(aside), repaired);
  await assertReplicasAgree(market, ledger);
});

for (const damage of isFullDepth ? databaseDamages : databaseDamages.slice(0, 1)) {
  test(`a replica rebuilds a broken database by replaying its own log: ${damage.name}`, async () => {
    await checkRecoveryFromDatabaseDamage(damage, recoveryFixture(), 0);
  });
}

// Only the full test run (`npm run prove`) includes this test, because refill-note.test.ts also covers a restart during
// a rebuild.
fullTest(
  "a replica that dies while rebuilding its database still reports the rebuild after the restart",
  async () => {
    const { market, ledger } = recoveryFixture();
    const timeline = await market.watch();
    await ledger.placeOrders(100);
    await market.untilHealthy();
    const victim = await firstFollower(market);
    const others = (await market.processes("order"))
      .map(({ name }) => name)
      .filter((name) => name !== victim);
    await market.killAndKeepDown(victim);
    const file = replicaDatabasePath(market, victim);
    alterDatabase(file);
    writeFileSync(file, readFileSync(file).fill(0xa5));
    // Pause the other replicas, so that the rebuild cannot finish: without a leader, the victim cannot learn its commit
    // index.
    await market.pause(...others);
    const finished = timeline.eventsOfKind(victim, "recovery-finished").length;
    const started = timeline.eventsOfKind(victim, "recovery-started").length;
    try {
      const first = timeline.next(victim, "recovery-started");
      await market.start(victim);
      const { reason } = await first;
      const second = timeline.next(victim, "recovery-started");
      await market.kill(victim);
      assert.equal((await second).reason, reason);
      await eventually(`${victim} to say so`, async () => {
        const { state, recovering = "" } = await market.process(victim);
        return state === "recovering" && /database was quarantined/.test(recovering);
      });
      assert.equal(timeline.eventsOfKind(victim, "recovery-finished").length, finished);
    } finally {
      await market.resume(...others);
    }
    await assertReplicasAgree(market, ledger);
    assert.equal(timeline.eventsOfKind(victim, "recovery-finished").length, finished + 1);
    await market.kill(victim);
    await assertReplicasAgree(market, ledger);
    assert.equal(
      timeline.eventsOfKind(victim, "recovery-started").length,
      started + 2,
      "it is whole and has forgotten it",
    );
  },
);

interface TornWriteCase {
  readonly name: string;
  readonly inflict: (segment: Segment) => void;
}

/** Ways in which a power cut can damage the end of a log. */
const tornWriteCases: readonly TornWriteCase[] = [
  {
    name: "a last record that was half written",
    inflict: ({ path, bytes, end }) => writeFileSync(path, bytes.fill(0, end - 20, end)),
  },
  {
    name: "garbage behind the end of the file",
    inflict: ({ path, bytes }) => writeFileSync(path, Buffer.concat([bytes, Buffer.alloc(777, 0x5a)])),
  },
  {
    name: "garbage behind its last record",
    inflict: ({ path, bytes, end }) => writeFileSync(path, bytes.fill(0xa5, end, end + 100)),
  },
  {
    name: "a bit flipped in its last record",
    inflict: ({ path, bytes, end }) => {
      bytes.writeUInt8(bytes.readUInt8(end - 1) ^ 4, end - 1);
      writeFileSync(path, bytes);
    },
  },
  {
    name: "a file that ends before its last record does",
    inflict: ({ path, end }) => truncateSync(path, end - 13),
  },
];

// If the database already holds the torn entry, the replica empties its log and continues after that entry. So these
// tests must come after those that replay a log from its first entry.
for (const { name, inflict } of isFullDepth ? tornWriteCases : tornWriteCases.slice(0, 1)) {
  test(`a torn write at the end of the log is truncated: ${name}`, async () => {
    const { market, ledger } = recoveryFixture();
    const timeline = await market.watch();
    await ledger.placeOrders(5);
    await market.untilHealthy();
    const victim = await firstFollower(market);
    await market.killAndKeepDown(victim);
    inflict(present(readUsedSegments(market.replicaDirectory(victim)).at(-1), "a segment"));
    await ledger.placeOrders(5);
    const recoveries = timeline.eventsOfKind(victim, "recovery-started").length;
    const cut = timeline.next(victim, "tail-cut");
    await market.start(victim);
    assert.ok((await cut).bytes > 0);
    await assertReplicasAgree(market, ledger);
    assert.equal(timeline.eventsOfKind(victim, "recovery-started").length, recoveries);
  });
}

/** Flips one bit in a record near the middle of a log segment. Zero bytes are skipped, because they may be padding. */
function flipMiddleBit({ path, bytes, end }: Segment): Buffer {
  let at = Math.floor(end / 2);
  while (bytes[at] === 0) at++;
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  writeFileSync(path, bytes);
  return bytes;
}

// A damaged entry inside the log may have been acknowledged, so the replica must not just truncate the log there. It
// copies a peer's snapshot instead.
for (const [name, index] of [
  ["in the last segment, before its last record", -1],
  ["in an earlier segment", -2],
] as const) {
  if (index === -2 && !isFullDepth) continue;
  test(`a log with a flipped bit ${name} is quarantined, and the replica recovers from the others`, async () => {
    const { market, ledger } = recoveryFixture();
    const timeline = await market.watch();
    for (let i = 0; i < 6; i++) await ledger.placeOrders(100, { wide: true });
    const victim = await firstFollower(market);
    // The replica would mistake damage in its last write for a torn write. Place orders until the last segment has five
    // separate writes, so that the damage hits an earlier one.
    for (let writes = 0, last = ""; writes < 5;) {
      await ledger.placeOrders(1);
      await market.untilHealthy();
      const { path } = present(readUsedSegments(market.replicaDirectory(victim)).at(-1), "a segment");
      writes = path === last ? writes + 1 : 0;
      last = path;
    }
    await market.killAndKeepDown(victim);
    const segment = present(readUsedSegments(market.replicaDirectory(victim)).at(index), "a segment");
    const damaged = flipMiddleBit(segment);
    await ledger.placeOrders(5);
    const lost = timeline.next(victim, "recovery-started");
    const recovered = timeline.next(victim, "recovery-finished");
    await market.start(victim);
    const { what, reason } = await lost;
    assert.equal(what, "log");
    assert.match(reason, /^The write-ahead log is damaged in segment-/);
    assert.equal((await recovered).what, "log");
    const [, kept = ""] = /quarantined in (\S+)\.$/.exec(reason) ?? [];
    assert.ok(readFileSync(join(kept, basename(segment.path))).equals(damaged), "it is kept as it was");
    await assertReplicasAgree(market, ledger);
  });
}

// A replica that lost its log has forgotten its votes, so it must not count in a quorum until every peer has answered
// it.
for (const [name, directoryOf] of [
  ["whole directory", (market: Market, victim: string) => market.replicaDirectory(victim)],
  ["log alone", (market: Market, victim: string) => join(market.replicaDirectory(victim), "log")],
] as const) {
  if (name === "log alone" && !isFullDepth) continue;
  test(`a replica whose ${name} was emptied does not count towards a majority until it has heard from every other replica`, async () => {
    const { market, ledger } = recoveryFixture();
    await ledger.placeOrders(200);
    await market.untilHealthy();
    const leader = await market.leader();
    const [emptied = "", paused = ""] = await market.followers();
    await market.killAndKeepDown(emptied);
    emptyDirectory(directoryOf(market, emptied));
    await market.pause(paused);
    const early: Answer[] = [];
    let waiting: Promise<unknown>;
    try {
      await market.start(emptied);
      await eventually(`${emptied} to be recovering`, async () => {
        const { state, recovering = "" } = await market.process(emptied);
        return state === "recovering" && /log was lost.*every other member's answer/.test(recovering);
      });
      await waitForReplicaMessage(
        market,
        emptied,
        /recovers its log from the other replicas: .*directory was emptied/,
      );
      const { stdout } = await market.run("status");
      assert.match(stdout, new RegExp(`^${emptied} is recovering: its log was lost`, "m"));

      waiting = Promise.all([1, 2, 3].map(async () => early.push(await ledger.tryOneOrder())));
      await eventually("the leader to step down", async () => (await market.status()).leader === null);
      await eventually("orders to be refused at once", async () => {
        const { status, tookMs } = await ledger.tryOneOrder();
        assert.ok(status === 503 || status === 504, `an order was answered ${status} without a majority`);
        return status === 503 && tookMs < 1_000;
      });
      assert.ok(!early.some(({ status }) => status === 200), "an order was acknowledged without a majority");
      assert.equal((await market.process(emptied)).state, "recovering");
    } finally {
      await market.resume(paused);
    }
    await waiting;
    await waitForReplicaMessage(market, emptied, /has recovered its log/);
    await assertReplicasAgree(market, ledger);

    await market.killAndKeepDown(leader);
    await ledger.placeOrders(50);
    await market.start(leader);
    await assertReplicasAgree(market, ledger);
  });
}
