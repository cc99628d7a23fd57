import assert from "node:assert/strict";
import { test } from "node:test";
import { longTest } from "../../../src/lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../src/lib/random.ts";
import { replicaId, term } from "../../../src/lib/units.ts";
import { readBehindMark, writeBehindMark } from "../../../src/replication/embedded/behind-mark.ts";
import { readVote, writeVote } from "../../../src/replication/embedded/vote-record.ts";
import { WalDamaged } from "../../../src/replication/wal/damage.ts";
import type { WalFile } from "../../../src/replication/wal/files.ts";
import { isFormatted } from "../../../src/replication/wal/format-record.ts";
import { LogDirectory } from "../../../src/replication/wal/log-directory.ts";
import { entry, testIdentity } from "../../../src/replication/wal/model.test-support.ts";
import { WriteAheadLog } from "../../../src/replication/wal/write-ahead-log.ts";
import { OneMachine } from "./one-machine.test-support.ts";

const logPath = "/order-1/log";
const segmentBytes = 8_192;

class LogMachine extends OneMachine {
  readonly failures: Error[] = [];

  get files() {
    return this.disk.files;
  }

  get log(): LogDirectory {
    return new LogDirectory(logPath, this.files);
  }

  async format(): Promise<void> {
    await WriteAheadLog.format(this.log, testIdentity, { segmentBytes });
  }

  open() {
    return WriteAheadLog.open(this.log, testIdentity, {
      segmentBytes,
      tailBytes: 1_000,
      onFatal: (error) => this.failures.push(error),
    });
  }

  createFile(path: string): Promise<WalFile> {
    return this.files.open(path, "new");
  }
}

/** Write entries from index `first` on, one after another, until `count` are durable. */
async function appendEntries(wal: WriteAheadLog, first: number, count: number): Promise<void> {
  for (let index = first; index < first + count; index++) {
    await new Promise<void>((resolve) => wal.write({ entries: [entry(index, 1, 200)] }, resolve));
  }
}

async function createLogWithEntries(machine: LogMachine, entries: number): Promise<void> {
  await machine.format();
  const { wal } = await machine.open();
  await appendEntries(wal, 1, entries);
  await wal.close();
}

longTest(
  "acknowledged log entries survive on a simulated disk, whenever the process or the machine fails",
  async () => {
    let unacknowledged = 0;
    for (let seed = 1; seed <= 20; seed++) {
      const machine = new LogMachine(seed);
      const random = seededRandom(seed + 1_000);
      await machine.format();
      let acknowledged = 0;
      for (let boot = 0; boot < 6; boot++) {
        const { wal, recovered } = await machine.open();
        assert.ok(
          recovered.lastIndex >= acknowledged,
          `seed ${seed}: ${recovered.lastIndex} of ${acknowledged}`,
        );
        if (recovered.lastIndex > acknowledged) unacknowledged++;
        acknowledged = recovered.lastIndex;
        let isDead = false;
        let next = acknowledged + 1;
        const write = (): void => {
          const index = next++;
          wal.write({ entries: [entry(index, 1, integerBetween(random, 0, 900))] }, () => {
            assert.ok(!isDead, "the dead hear nothing");
            acknowledged = index;
            write();
          });
        };
        write();
        await machine.advanceTime(random() * 30);
        isDead = true;
        machine.crash(random() < 0.5 ? "die" : "losePower");
      }
      assert.deepEqual(machine.failures, []);
    }
    assert.ok(unacknowledged > 10, `${unacknowledged} times there was more than had been acknowledged`);
  },
);

test("a simulated disk gives the same latencies, and loses the same data in a power failure, for the same seed", async () => {
  const run = async (seed: number): Promise<string> => {
    const machine = new LogMachine(seed);
    await createLogWithEntries(machine, 20);
    const file = await machine.createFile("/order-1/data");
    for (let at = 0; at < 40; at++) await file.pwrite(new Uint8Array(512).fill(at + 1), at * 512);
    machine.crash("losePower");
    const opened = await machine.files
      .open(logPath.replace("log", "data"), "existing")
      .catch(() => undefined);
    const size = (await opened?.size()) ?? -1;
    const bytes = new Uint8Array(Math.max(0, size));
    await opened?.pread(bytes, 0);
    return `${machine.schedule.now} ${size} ${bytes.filter((byte) => byte !== 0).length}`;
  };
  const first = await run(7);
  assert.equal(await run(7), first);
  assert.notEqual(await run(8), first);
});

test("a simulated disk can lose data after a failed sync, so the write-ahead log treats a failed sync as fatal", async () => {
  let lost = 0;
  for (let seed = 1; seed <= 20; seed++) {
    const machine = new LogMachine(seed);
    const file = await machine.createFile("/order-1/data");
    await machine.files.syncDirectory("/order-1");
    await file.pwrite(new Uint8Array([7]), 0);
    machine.disk.failNext("fdatasync");
    await assert.rejects(file.fdatasync(), { code: "EIO" });
    await file.fdatasync();
    machine.crash("losePower");
    const again = await machine.files.open("/order-1/data", "existing");
    const byte = new Uint8Array(1);
    await again.pread(byte, 0);
    if (byte[0] !== 7) lost++;
  }
  assert.ok(lost > 2 && lost < 18, `lost in ${lost} of 20`);

  const machine = new LogMachine(1);
  await createLogWithEntries(machine, 5);
  const { wal } = await machine.open();
  machine.disk.failNext("fdatasync");
  wal.write({ entries: [entry(6, 1, 10)] }, () => assert.fail("it is not durable"));
  while (machine.failures.length === 0) await machine.advanceTime(1);
  // After a restart, the log must report only durable entries, so a power failure right afterwards must lose none of
  // them.
  machine.crash("die");
  const { recovered } = await machine.open();
  machine.crash("losePower");
  assert.equal((await machine.open()).recovered.lastIndex, recovered.lastIndex);
});

test("a hung disk answers after it recovers, and a slow disk answers late", async () => {
  const machine = new LogMachine(3);
  machine.disk.times.latency.stallChance = 0;
  const file = await machine.createFile("/data");
  machine.disk.times.hang(500);
  const begun = machine.schedule.now;
  await file.pwrite(new Uint8Array(1), 0);
  await file.fdatasync();
  const tookMs = machine.schedule.now - begun;
  assert.ok(tookMs > 500 && tookMs < 510, `${tookMs} ms`);
  machine.disk.times.slowness = 1_000;
  const slowed = machine.schedule.now;
  await file.fdatasync();
  assert.ok(machine.schedule.now - slowed >= machine.disk.times.latency.syncMs * 500);
});

test("a simulated disk keeps hanging after its process is killed and restarted", async () => {
  const machine = new LogMachine(3);
  const file = await machine.createFile("/data");
  machine.disk.times.hang(100);
  let isDead = false;
  void file.fdatasync().then(() => assert.ok(!isDead, "the dead hear nothing"));
  await machine.advanceTime(10);
  isDead = true;
  machine.crash("die");
  const begun = machine.schedule.now;
  await machine.files.open("/data", "existing");
  assert.ok(machine.schedule.now >= begun + 90);
  await machine.advanceTime(1_000);
});

test("a simulated disk never completes calls that are made after its process has ended", async () => {
  const machine = new LogMachine(5);
  machine.disk.die();
  void machine.files.list("/").then(() => assert.fail("nobody asked"));
  await machine.advanceTime(1_000);
  machine.disk.start();
  assert.deepEqual(await machine.files.list("/"), []);
});

test("the write-ahead log treats a flipped bit in its last record as a torn write, and one in an earlier record as corruption", async () => {
  const empty = new LogMachine(1);
  await empty.format();
  assert.equal(empty.disk.flipBit("last-record"), undefined);
  assert.equal(empty.disk.flipBit("middle"), undefined);
  assert.equal(empty.disk.truncateLog(1), false);
  for (let seed = 1; seed <= 20; seed++) {
    const machine = new LogMachine(seed);
    await createLogWithEntries(machine, 60);
    const where = seed % 2 === 0 ? "last-record" : "middle";
    const place = machine.disk.flipBit(where);
    assert.equal(place, where === "middle" ? "before the end" : "at the end");
    if (where === "middle") await assert.rejects(machine.open(), WalDamaged);
    else {
      const { recovered } = await machine.open();
      assert.ok(recovered.cut !== undefined);
      assert.equal(recovered.lastIndex, 59);
    }
  }
});

test("a simulated disk's `truncateLog` fault removes the last log entry, and `loseEverything` removes all files", async () => {
  const machine = new LogMachine(2);
  await createLogWithEntries(machine, 10);
  assert.ok(machine.disk.truncateLog(5));
  const { wal, recovered } = await machine.open();
  assert.equal(recovered.lastIndex, 9);
  assert.ok(recovered.cut !== undefined);
  await wal.close();
  machine.disk.loseEverything();
  machine.crash("losePower");
  assert.ok(!(await isFormatted(machine.log)));
  assert.deepEqual(await machine.files.list("/"), []);
});

test("a full simulated disk refuses writes that need more space than is free, and accepts overwrites", async () => {
  const machine = new LogMachine(2);
  const file = await machine.createFile("/data");
  await file.pwrite(new Uint8Array(1_000), 0);
  machine.disk.setFreeBytes(100);
  assert.equal(await machine.files.freeBytes(), 100);
  await file.pwrite(new Uint8Array(1_100), 0);
  await assert.rejects(file.pwrite(new Uint8Array(101), 1_000), { code: "ENOSPC" });
  machine.disk.recover();
  await file.pwrite(new Uint8Array(1_000), 1_000);
});

test("a replica's vote and its `behind.json` marker file survive a simulated power failure", async () => {
  const machine = new LogMachine(4);
  const vote = { term: term(3), votedFor: replicaId(2) };
  await writeVote(machine.log, vote);
  await writeBehindMark(machine.log, 7);
  machine.crash("losePower");
  assert.deepEqual(await readVote(machine.log), vote);
  assert.equal(await readBehindMark(machine.log), 7);
});
