import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import * as fc from "fast-check";
import { CrashFiles } from "../../../lab/sim/machines/crash-files.ts";
import { byDepth } from "../../lib/depth.test-support.ts";
import { seededRandom } from "../../lib/random.ts";
import { replicaId, term } from "../../lib/units.ts";
import { logLimits } from "../raft/log-limits.ts";
import type { Entry } from "../raft/message.ts";
import { isFormatted } from "./format-record.ts";
import { LogDirectory } from "./log-directory.ts";
import {
  arbitraryStep,
  assertLogMatchesModel,
  entry,
  LogModel,
  openTestWal,
  runStep,
  type Step,
  testIdentity,
  writeToLogAndModel,
} from "./model.test-support.ts";
import { nodeFiles } from "./node-files.ts";
import { WriteAheadLog } from "./write-ahead-log.ts";

const dir = "/wal";

async function withTempFolder(use: (dir: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "bazaar-wal-"));
  try {
    await use(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

test("on a real disk, the log keeps all entries when it is closed and reopened after every write", async () => {
  await withTempFolder(async (folder) => {
    const path = join(folder, "wal");
    await WriteAheadLog.format(new LogDirectory(path), testIdentity, { segmentBytes: 4_096 });
    const model = new LogModel();
    for (let i = 0; i < 40; i++) {
      const { wal, recovered } = await openTestWal(nodeFiles, path, 4_096);
      await assertLogMatchesModel(wal, recovered, model);
      assert.equal(recovered.cut, undefined);
      await writeToLogAndModel(wal, model, {
        from: i + 1,
        count: 1,
        term: 1 + (i >> 3),
        bytes: (i * 37) % 300,
        vote: i % 4,
      });
      await wal.close();
    }
    assert.ok(readdirSync(path).filter((name) => name.endsWith(".wal")).length > 2, "the log has rolled");
  });
});

test("after random writes, truncations, compactions, resets and restarts, the log matches a plain array of entries", async () => {
  await fc.assert(
    fc.property(fc.array(arbitraryStep, { maxLength: 40 }), async (list) => {
      const files = new CrashFiles(seededRandom(1));
      await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 2_048 });
      const model = new LogModel();
      let { wal } = await openTestWal(files, dir, 2_048);
      for (const step of list) {
        if (step.kind !== "restart") {
          await runStep(wal, model, step);
          continue;
        }
        await wal.close();
        const again = await openTestWal(files, dir, 2_048);
        wal = again.wal;
        await assertLogMatchesModel(wal, again.recovered, model);
      }
      for (let from: number = wal.stats.firstIndex; from <= model.lastIndex; from++) {
        for (const most of [0, 100, 1_000, 1_000_000])
          model.checkRead(from, most, await readExistingEntries(wal, from, most));
      }
      await wal.close();
    }),
    { numRuns: byDepth(10, 10, 60) },
  );
});

const toLogIndex = (from: number) => entry(from, 1, 0).index;

async function readExistingEntries(
  wal: WriteAheadLog,
  from: number,
  maxBytes: number,
): Promise<readonly Entry[]> {
  const read = await wal.read(toLogIndex(from), maxBytes);
  assert.ok(read !== undefined, `entry ${from} is not gone`);
  return read;
}

test("writes issued in the same event loop turn share one disk sync, and are acknowledged in order", async () => {
  const files = new CrashFiles(seededRandom(1));
  await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 65_536 });
  const { wal } = await openTestWal(files, dir, 65_536);
  const done: number[] = [];
  await new Promise<void>((resolve) => {
    for (let i = 1; i <= 100; i++) {
      wal.write({ entries: [entry(i, 1, 100)] }, () => {
        done.push(i);
        if (i === 100) resolve();
      });
    }
    assert.deepEqual(done, [], "no done is called within write");
  });
  assert.deepEqual(
    done,
    Array.from({ length: 100 }, (_, i) => i + 1),
  );
  assert.equal(wal.stats.syncs, 1);
  await wal.close();
});

test("while a write that overwrites entries is pending, neither the old nor the new entries can be read", async () => {
  const files = new CrashFiles(seededRandom(1));
  await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 65_536 });
  const { wal } = await openTestWal(files, dir, 65_536);
  const model = new LogModel();
  await writeToLogAndModel(wal, model, { from: 1, count: 9, term: 1, bytes: 10, vote: 0 });
  const reading = readExistingEntries(wal, 4, 1_000);
  const durable = new Promise<void>((resolve) => wal.write({ entries: [entry(6, 2, 10)] }, resolve));
  assert.deepEqual((await readExistingEntries(wal, 6, 1_000)).length, 0);
  assert.ok((await reading).every((read) => read.index < 6 || read.term === 2));
  await durable;
  const read = await readExistingEntries(wal, 4, 1_000);
  assert.deepEqual(
    read.map((each) => [each.index, each.term]),
    [
      [4, 1],
      [5, 1],
      [6, 2],
    ],
  );
  await wal.close();
});

test("a log read does not return an entry that a queued write is about to overwrite", async () => {
  const files = new CrashFiles(seededRandom(1));
  await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 65_536 });
  const { wal } = await openTestWal(files, dir, 65_536);
  const read = Promise.withResolvers<readonly Entry[]>();
  wal.write({ entries: [entry(1, 1, 10), entry(2, 1, 10), entry(3, 1, 10)] }, () => {
    readExistingEntries(wal, 2, 1_000).then(read.resolve, read.reject);
  });
  const durable = new Promise<void>((resolve) => wal.write({ entries: [entry(2, 2, 10)] }, resolve));
  assert.deepEqual(await read.promise, []);
  await durable;
  assert.deepEqual(
    (await readExistingEntries(wal, 1, 1_000)).map((each) => each.term),
    [1, 2],
  );
  await wal.close();
});

test("a single write that is larger than a segment is stored completely", async () => {
  const files = new CrashFiles(seededRandom(1));
  await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 2_048 });
  const model = new LogModel();
  const first = await openTestWal(files, dir, 2_048);
  await writeToLogAndModel(first.wal, model, { from: 1, count: 3, term: 1, bytes: 50_000, vote: 1 });
  await writeToLogAndModel(first.wal, model, { from: 4, count: 1, term: 1, bytes: 10, vote: 1 });
  await first.wal.close();
  const second = await openTestWal(files, dir, 2_048);
  await assertLogMatchesModel(second.wal, second.recovered, model);
  await second.wal.close();
});

test("opening a log loads as many of the newest entries into memory as fit into `tailBytes`", async () => {
  const files = new CrashFiles(seededRandom(1));
  await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 2_048 });
  const model = new LogModel();
  const { wal } = await openTestWal(files, dir, 2_048);
  for (let i = 1; i <= 30; i++)
    await writeToLogAndModel(wal, model, { from: i, count: 1, term: 1, bytes: 100, vote: 0 });
  await wal.close();
  const held = 100 + logLimits.entryOverheadBytes;
  for (const [tailBytes, expected] of [
    [held - 1, 0],
    [held, 1],
    [11 * held - 1, 10],
    [30 * held, 30],
  ] as const) {
    const onFatal = (error: Error): never => assert.fail(error);
    const again = await WriteAheadLog.open(new LogDirectory(dir, files), testIdentity, {
      tailBytes,
      segmentBytes: 2_048,
      onFatal,
    });
    assert.deepEqual(again.recovered.tail, model.entries.slice(30 - expected));
    await again.wal.close();
  }
});

test("a write fails an assertion if it leaves a gap in the indexes, or if the log is closed", async () => {
  const files = new CrashFiles(seededRandom(1));
  await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 2_048 });
  const { wal } = await openTestWal(files, dir, 2_048);
  assert.throws(() => wal.write({ entries: [entry(2, 1, 1)] }, () => {}), /does not continue/);
  await wal.close();
  assert.throws(() => wal.write({ entries: [] }, () => {}), /must be open/);
  files.die();
  const { wal: another } = await openTestWal(files, dir, 2_048);
  const apart: Entry[] = [entry(1, 1, 1), entry(3, 1, 1)];
  assert.throws(() => another.write({ entries: apart }, () => {}), /consecutive/);
});

test("closing the write-ahead log waits for all pending writes", async () => {
  const files = new CrashFiles(seededRandom(1));
  await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 2_048 });
  const { wal } = await openTestWal(files, dir, 2_048);
  let done = 0;
  for (let i = 1; i <= 50; i++) wal.write({ entries: [entry(i, 1 + (i % 3), 200)] }, () => done++);
  await wal.close();
  assert.equal(done, 50);
});

for (const operation of ["pwrite", "fdatasync"] as const) {
  test(`a failed ${operation} is reported once as fatal, and no later write is acknowledged`, async () => {
    const files = new CrashFiles(seededRandom(1));
    await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 65_536 });
    const fatal: { code: string }[] = [];
    const heard = Promise.withResolvers<void>();
    const { wal } = await WriteAheadLog.open(new LogDirectory(dir, files), testIdentity, {
      tailBytes: 1_000,
      segmentBytes: 65_536,
      onFatal: (error) => {
        fatal.push(error);
        heard.resolve();
      },
    });
    let done = 0;
    const ours: Step = { kind: "write", from: 1, count: 1, term: 1, bytes: 10, vote: 0 };
    await runStep(wal, new LogModel(), ours);
    files.fault = (called) => (called === operation ? new Error("EIO") : undefined);
    wal.write({ entries: [entry(2, 1, 10)] }, () => done++);
    await heard.promise;
    files.fault = () => undefined;
    wal.write({ entries: [entry(3, 1, 10)] }, () => done++);
    await wal.close();
    assert.equal(done, 0);
    assert.deepEqual(
      fatal.map((error) => error.code),
      ["storage"],
    );
  });
}

test("an I/O error while preallocating the next segment is reported as a fatal storage failure", async () => {
  const files = new CrashFiles(seededRandom(1));
  await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 4_096 });
  const heard = Promise.withResolvers<string>();
  const { wal } = await WriteAheadLog.open(new LogDirectory(dir, files), testIdentity, {
    tailBytes: 1_000,
    segmentBytes: 4_096,
    onFatal: (error) => heard.resolve(error.code),
  });
  files.fault = (called) => (called === "open" ? new Error("EIO") : undefined);
  wal.write({ entries: [entry(1, 1, 1_000)] }, () => {});
  assert.equal(await heard.promise, "storage");
  await wal.close();
});

test("opening a log directory fails if it is unformatted, or belongs to another replica, cluster or format version", async () => {
  const files = new CrashFiles(seededRandom(1));
  const refusal = (who: typeof testIdentity) =>
    assert.rejects(openTestWal(files, dir, 2_048, who), { code: "wrong-data" });
  await refusal(testIdentity);
  assert.equal(await isFormatted(new LogDirectory(dir, files)), false);
  await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 2_048 });
  assert.equal(await isFormatted(new LogDirectory(dir, files)), true);
  await refusal({ ...testIdentity, replica: replicaId(7) });
  await refusal({ ...testIdentity, cluster: "another" });
  await assert.rejects(WriteAheadLog.format(new LogDirectory(dir, files), testIdentity), {
    code: "wrong-data",
  });

  const { writeRecord } = await import("./checked-record.ts");
  await writeRecord(new LogDirectory(dir, files), "format.json", { version: 1, ...testIdentity });
  await refusal(testIdentity);
});

test("formatting a log directory can be repeated after a crash, but is refused if the directory contains entries", async () => {
  for (let calls = 0; ; calls++) {
    const files = new CrashFiles(seededRandom(calls));
    const died = files.dieAfter(calls);
    const formatted = WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, {
      segmentBytes: 2_048,
    }).then(() => "formatted");
    if ((await Promise.race([died, formatted])) === "formatted") break;
    files.losePower();
    if (!(await isFormatted(new LogDirectory(dir, files)))) {
      await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 2_048 });
    }
    const { wal, recovered } = await openTestWal(files, dir, 2_048);
    await assertLogMatchesModel(wal, recovered, new LogModel());
    await writeToLogAndModel(wal, new LogModel(), { from: 1, count: 1, term: 1, bytes: 1, vote: 0 });
    await wal.close();
    await files.remove(join(dir, "format.json"));
    await assert.rejects(WriteAheadLog.format(new LogDirectory(dir, files), testIdentity), {
      code: "wrong-data",
    });
  }
});

test("a write of only the term and vote survives a power failure", async () => {
  const files = new CrashFiles(seededRandom(1));
  await WriteAheadLog.format(new LogDirectory(dir, files), testIdentity, { segmentBytes: 2_048 });
  const { wal } = await openTestWal(files, dir, 2_048);
  await new Promise<void>((resolve) => {
    wal.write({ hardState: { term: term(4), votedFor: replicaId(2) }, entries: [] }, () => {});
    wal.write({ hardState: { term: term(5), votedFor: undefined }, entries: [] }, resolve);
  });
  files.losePower();
  const { wal: again, recovered } = await openTestWal(files, dir, 2_048);
  assert.deepEqual(recovered.hardState, { term: 5, votedFor: undefined });
  await again.close();
});
