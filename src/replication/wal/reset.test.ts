/**
 * Tests resetting the write-ahead log (emptying it after a snapshot), including crashes at every file operation of a
 * reset.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { logIndex, replicaId, term } from "../../lib/units.ts";
import { WalDamaged } from "./damage.ts";
import {
  completesBeforeCrash,
  copyModel,
  dir,
  expectLogMatchesOneOf,
  segmentBytes,
  writeMultiSegmentLog,
} from "./fixture.test-support.ts";
import { LogDirectory } from "./log-directory.ts";
import {
  assertLogMatchesModel,
  buildWalWrite,
  entry,
  openTestWal,
  resetLogAndModel,
  writeToLogAndModel,
} from "./model.test-support.ts";
import { segmentName } from "./segment-format.ts";
import { listSegments } from "./segments.ts";

test("a reset empties the log, and completes in order with the writes queued before and after it", async () => {
  const { files, model } = await writeMultiSegmentLog(1);
  const { wal } = await openTestWal(files, dir, segmentBytes);
  const order: string[] = [];
  const hardState = { term: term(70), votedFor: replicaId(2) };
  const behind = (at: number) => [entry(at, 70, 20)];
  wal.write({ entries: [entry(model.lastIndex + 1, 60, 20)] }, () => order.push("before"));
  const done = wal.reset({ index: logIndex(500), term: term(69) }, hardState).then(() => order.push("reset"));
  const entries = behind(501);
  const after = new Promise<void>((resolve) => {
    wal.write({ entries }, () => {
      order.push("after");
      resolve();
    });
  });
  assert.deepEqual(await wal.read(logIndex(1), 100), [], "what is about to go is not read");
  await after;
  await done;
  assert.deepEqual(order, ["before", "reset", "after"]);
  model.reset({ index: logIndex(500), term: term(69) }, hardState);
  model.apply({ entries });
  assert.throws(() => wal.write({ entries: behind(500) }, () => {}), /does not continue/);
  files.losePower();
  const again = await openTestWal(files, dir, segmentBytes);
  await assertLogMatchesModel(again.wal, again.recovered, model);
  assert.ok((await listSegments(new LogDirectory(dir, files))).length <= 3, "what was before is removed");
  await again.wal.close();
});

test("a log can be reset repeatedly, even to an earlier index and without writes in between", async () => {
  const { files, model } = await writeMultiSegmentLog(1);
  let { wal } = await openTestWal(files, dir, segmentBytes);
  model.committed = model.lastIndex - 10;
  for (const [ahead, count] of [
    [3, 2],
    [0, 0],
    [0, 4],
    [9, 0],
    [40, 8],
    [1, 1],
  ] as const) {
    await resetLogAndModel(wal, model, model.committed + ahead, 80, 1);
    if (count > 0)
      await writeToLogAndModel(wal, model, {
        from: model.lastIndex + 1,
        count,
        term: 81,
        bytes: 300,
        vote: 3,
      });
    await wal.close();
    const again = await openTestWal(files, dir, segmentBytes);
    await assertLogMatchesModel(again.wal, again.recovered, model);
    wal = again.wal;
  }
  await wal.close();
});

test("a crash at any point while the write-ahead log is being reset leaves either the old log or the new one, with a valid term and vote", async () => {
  const outcomes = { old: 0, new: 0, written: 0 };
  for (let seed = 1; seed <= 2; seed++) {
    const { files, image, model } = await writeMultiSegmentLog(seed, 22 + seed);
    const base = { index: logIndex(model.lastIndex + 7), term: term(60) };
    const hardState = { term: term(61), votedFor: replicaId(1) };
    const half = copyModel(model);
    half.apply({ hardState, entries: [] });
    const empty = copyModel(model);
    empty.reset(base, hardState);
    const what = buildWalWrite({ from: base.index + 1, count: 1, term: 61, bytes: 900 });
    const written = copyModel(empty);
    written.apply(what);
    for (let calls = 0; ; calls++) {
      files.restore(image);
      const { wal } = await openTestWal(files, dir, segmentBytes);
      let told = false;
      const whole = await completesBeforeCrash(files, calls, async () => {
        const after = wal.reset(base, hardState).then(() => {
          told = true;
        });
        await new Promise<void>((resolve) => wal.write(what, resolve));
        await after;
      });
      if (seed % 2 === 0) files.losePower();
      else files.die();
      const possible = whole ? [written] : told ? [empty, written] : [model, half, empty, written];
      const found = await expectLogMatchesOneOf(files, possible, `seed ${seed}, call ${calls}`);
      if (found === written) outcomes.written++;
      else if (found === empty) outcomes.new++;
      else outcomes.old++;
      if (whole) break;
    }
  }
  assert.ok(outcomes.old > 10 && outcomes.new > 5 && outcomes.written >= 2, JSON.stringify(outcomes));
});

test("opening the write-ahead log fails if the last data written while resetting it is corrupt", async () => {
  const { files, model } = await writeMultiSegmentLog(1);
  const { wal } = await openTestWal(files, dir, segmentBytes);
  await resetLogAndModel(wal, model, model.lastIndex + 5, 60, 2);
  await wal.close();
  const number = (await listSegments(new LogDirectory(dir, files)))
    .filter((each) => files.bytes(join(dir, segmentName(each))).some((byte) => byte !== 0))
    .at(-1);
  const bytes = files.bytes(join(dir, segmentName(number ?? 0)));
  const last = bytes.findLastIndex((byte) => byte !== 0);
  bytes[last] = (bytes[last] as number) ^ 1;
  await assert.rejects(openTestWal(files, dir, segmentBytes), WalDamaged);
});

test("resetting the log to a snapshot from a later term advances the stored term and clears the replica's vote", async () => {
  const { files } = await writeMultiSegmentLog(1);
  const { wal } = await openTestWal(files, dir, segmentBytes);
  const base = { index: logIndex(300), term: term(44) };
  await wal.reset(base, { term: term(9), votedFor: replicaId(1) });
  await wal.close();
  const { wal: again, recovered } = await openTestWal(files, dir, segmentBytes);
  assert.deepEqual(recovered.hardState, { term: 44, votedFor: undefined });
  await again.close();
});
