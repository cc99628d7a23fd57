/** No kill, full disk, damage or other reader makes the rebuild of an older database lose or alter anything. */
import assert from "node:assert/strict";
import fs, { cpSync, existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { dirname, join } from "node:path";
import { DatabaseSync, StatementSync } from "node:sqlite";
import { type TestContext, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { eventually } from "../../lab/harness/wait.ts";
import { ResizableDisk, whyCannotMount } from "../../lab/torture/resizable-disk.ts";
import { testSeed } from "../../scripts/test-seed.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { OperatingFailure } from "../../src/lib/failure.ts";
import { executeSql, openDatabase } from "../../src/storage/sqlite/databases.test-support.ts";
import { damageMarkPath, StoreDamage, storeFile } from "../../src/storage/sqlite/file/damage.ts";
import { openFromOtherProcess } from "../../src/storage/sqlite/file/database.ts";
import { lockDirectory } from "../../src/storage/sqlite/file/directory-lock.ts";
import { readStoredIndex } from "../../src/storage/sqlite/file/stored-index.ts";
import { loadState } from "../../src/storage/sqlite/load-state.ts";
import { openSqliteStore, type SqliteStoreOptions } from "../../src/storage/sqlite/open-sqlite-store.ts";
import { drawFlips, flipBit } from "./bit-flips.ts";
import {
  assertRebuilt,
  commonRows,
  formatOf,
  identityOf,
  newFilesBeside,
  rebuild,
  scratchDirectory,
  unpackDatabase,
} from "./older-files.test-support.ts";

/** Runs `work`, and calls `onStep` before each of its commits and other operations that may change a file. */
function withSteps(t: TestContext, onStep: (step: string) => void, work: () => unknown): void {
  let isInside = false;
  function step(name: string): void {
    if (isInside) return;
    isInside = true;
    onStep(name);
    isInside = false;
  }
  type Methods = Record<string, (...args: unknown[]) => unknown>;
  const intercept = (
    object: object,
    name: string,
    before: (self: StatementSync, args: unknown[]) => void,
  ) => {
    const original = (object as Methods)[name] as Methods[string];
    return t.mock.method(object as Methods, name, function (this: StatementSync, ...args: unknown[]) {
      before(this, args);
      return original.apply(this, args);
    });
  };
  const mocks = [
    ...["renameSync", "rmSync", "fsyncSync", "chmodSync"].map((name) =>
      intercept(fs, name, () => step(name)),
    ),
    intercept(
      DatabaseSync.prototype,
      "exec",
      (_, [sql]) => /TEMP/i.test(`${sql}`) || step(`${sql}`.slice(0, 60)),
    ),
    intercept(StatementSync.prototype, "run", ({ sourceSQL }) => sourceSQL === "COMMIT" && step("COMMIT")),
  ];
  syncBuiltinESMExports();
  try {
    work();
  } finally {
    for (const { mock } of mocks) mock.restore();
    syncBuiltinESMExports();
  }
}

// A crashed market has its rows only in SQLite's write-ahead log.
for (const folder of byDepth(
  ["format-14-crashed"],
  ["format-14-crashed", "format-3"],
  ["format-14-crashed", "format-1-crashed", "format-3", "format-14"],
))
  test(`a kill before any step of the rebuild of ${folder} leaves a whole database`, (t) => {
    const [file, images] = [unpackDatabase(t, folder), scratchDirectory(t)];
    const [rows, identity, index] = [commonRows(file), identityOf(file), readStoredIndex(dirname(file))];
    const steps: string[] = [];
    // A kill leaves the files as they are at that moment.
    const saveImage = (step: string) =>
      cpSync(dirname(file), join(images, `${steps.push(step)}`), { recursive: true });
    withSteps(t, saveImage, () => rebuild(file, { identity }));
    const renamed = steps.indexOf("renameSync");
    assert.deepEqual(steps.slice(renamed - 1, renamed + 2), ["fsyncSync", "renameSync", "fsyncSync"]);
    let previous: unknown;
    for (const [i, step] of steps.entries()) {
      const image = storeFile(join(images, `${i + 1}`));
      const names = fs.readdirSync(dirname(image)).filter((name) => name.startsWith("orders"));
      const files = names.map((name) => [name, readFileSync(join(dirname(image), name))]);
      if (isDeepStrictEqual(files, previous)) continue;
      previous = files;
      assert.deepEqual([readStoredIndex(dirname(image)), formatOf(image) === 7], [index, i > renamed], step);
      rebuild(image);
      assertRebuilt(image, rows, step);
    }
  });

/** Whether the rebuild has failed in a way that quarantines nothing. */
const isRefusal = (reason: RegExp) => (error: unknown) => {
  assert.ok(error instanceof OperatingFailure && !(error instanceof StoreDamage), String(error));
  assert.equal(error.code, "wrong-data");
  assert.match(error.message, reason);
  return true;
};

test("a new file that cannot grow, at whichever size, is deleted, and the old file stays as it was", (t) => {
  const file = unpackDatabase(t, "format-2");
  const [rows, bytes] = [commonRows(file), readFileSync(file)];
  const pagesMax = new Int32Array(new SharedArrayBuffer(4));
  let failures = 0;
  for (pagesMax[0] = 1; formatOf(file) !== 7; pagesMax[0] += byDepth(40, 30, 1))
    try {
      rebuild(file, { pagesMax });
    } catch (error) {
      isRefusal(/the disk is full.*Free some space/)(error);
      assert.deepEqual([newFilesBeside(file), readFileSync(file).equals(bytes)], [[], true]);
      failures++;
    }
  assert.ok(failures > 3);
  assertRebuilt(file, rows);
});

test("a disk that fills up before any step of a rebuild loses nothing", { skip: whyCannotMount }, (t) => {
  const disk = new ResizableDisk(64);
  t.after(disk.unmount);
  let [steps, failures] = [Number.POSITIVE_INFINITY, 0];
  for (let fullAt = 0; fullAt < steps; fullAt += byDepth(7, 4, 1)) {
    const directory = fs.mkdtempSync(join(disk.path, "data-"));
    const file = unpackDatabase(t, "format-14-crashed", directory);
    const [rows, identity] = [commonRows(file), identityOf(file)];
    let step = 0;
    try {
      withSteps(
        t,
        () => void (step++ === fullAt && disk.fill(0)),
        () => rebuild(file, { identity }),
      );
      steps = step;
    } catch (error) {
      isRefusal(/Free some space/)(error);
      failures++;
    }
    disk.free();
    assert.deepEqual([newFilesBeside(file), commonRows(file)], [[], rows], `step ${fullAt}`);
    rebuild(file);
    assertRebuilt(file, rows, `step ${fullAt}`);
    fs.rmSync(directory, { recursive: true });
  }
  assert.ok(failures > 3);
});

test("too little space is refused before anything is written", (t) => {
  const file = unpackDatabase(t, "format-14");
  const { size } = statSync(file);
  const free = t.mock.method(fs, "statfsSync", () => ({ bavail: 2 ** 24 + size, bsize: 1 }));
  const steps: string[] = [];
  assert.throws(
    () =>
      withSteps(
        t,
        (step) => steps.push(step),
        () => rebuild(file),
      ),
    isRefusal(/needs 17 MiB of free space, but the disk has 16 MiB/),
  );
  free.mock.restore();
  syncBuiltinESMExports();
  assert.deepEqual([steps.includes("COMMIT"), formatOf(file)], [false, 6]);
});

function open(t: TestContext, file: string, options: Partial<SqliteStoreOptions> = {}) {
  const opening = openSqliteStore({
    dir: dirname(file),
    identity: identityOf(file),
    create: false,
    onFatal: assert.fail,
    ...options,
  });
  t.after(() =>
    opening.then(
      ({ store }) => store.close(),
      () => {},
    ),
  );
  return opening;
}

test("damage that any start finds is reported as damage, and so is not sealed into a new file", (t) => {
  const file = unpackDatabase(t, "format-14");
  const [bytes, identity] = [readFileSync(file), identityOf(file)];
  for (const sql of [
    "UPDATE items SET quantity = quantity + 8",
    "UPDATE item_terms SET terms = '['",
    "DROP TABLE skus",
    "DROP TABLE state",
    "DROP TABLE sessions",
    "DELETE FROM state",
    "UPDATE state SET log_index = log_index - 1",
    "UPDATE clock SET at = at + 1",
    "UPDATE rules SET version = version - 1",
    "UPDATE sessions SET below = below + 1",
    "UPDATE market SET definition = json_set(definition, '$.name', 'other')",
    "DELETE FROM orders WHERE number = (SELECT max(number) FROM orders)",
  ]) {
    writeFileSync(file, bytes);
    executeSql(file, sql);
    assert.throws(() => rebuild(file, { identity }), StoreDamage, sql);
  }
});

test("an older file whose state is damaged is quarantined", async (t) => {
  const file = unpackDatabase(t, "format-14");
  executeSql(file, "UPDATE items SET quantity = quantity + 8");
  const { setAside, market } = await open(t, file);
  assert.deepEqual([formatOf(setAside?.file ?? ""), market.position], [6, 0]);
});

for (const sql of [
  "UPDATE orders SET at = at + 1 WHERE number = 1",
  "UPDATE orders SET lines = '[' WHERE number = 1",
  "DELETE FROM order_details",
])
  test(`an older file whose history is damaged is neither rebuilt, marked nor quarantined: ${sql}`, async (t) => {
    const file = unpackDatabase(t, "format-14");
    executeSql(file, sql);
    const bytes = readFileSync(file);
    await assert.rejects(open(t, file), isRefusal(/cannot be rebuilt.*repair order-3.*recover/));
    assert.deepEqual(
      [readFileSync(file).equals(bytes), existsSync(damageMarkPath(dirname(file))), newFilesBeside(file)],
      [true, false, []],
    );
  });

test("an older file of another replica or of unknown rules is not rebuilt", (t) => {
  const file = unpackDatabase(t, "format-14");
  assert.throws(
    () => rebuild(file, { identity: { cluster: "other", replica: 1 } }),
    isRefusal(/belongs to replica/),
  );
  assert.throws(() => rebuild(file, { create: true }), isRefusal(/already contains a market/));
  executeSql(file, "UPDATE rules SET version = 99");
  assert.throws(() => rebuild(file), isRefusal(/uses rules version 99/));
});

test("a flipped bit in an older file stops its rebuild, or does not reach the new file", (t) => {
  const [file, intact] = [unpackDatabase(t, "format-14"), unpackDatabase(t, "format-14")];
  const [bytes, identity] = [readFileSync(file), identityOf(file)];
  const load = (path: string) => {
    using database = openFromOtherProcess(path);
    return loadState(database);
  };
  const [rows, state] = [commonRows(intact), load(intact)];
  const flips = drawFlips(intact, testSeed, byDepth(10, undefined, 1_000));
  for (const flip of flips) {
    for (const suffix of ["-wal", "-shm"]) fs.rmSync(file + suffix, { force: true });
    writeFileSync(file, bytes);
    flipBit(file, flip);
    const message = `${JSON.stringify(flip)} with BAZAAR_TEST_SEED=${testSeed}`;
    try {
      // Without a line, the header no longer shows an older format, and the start deals with the file.
      if (rebuild(file, { identity }).length === 0) continue;
    } catch (error) {
      assert.ok(error instanceof OperatingFailure, message);
      continue;
    }
    assertRebuilt(file, rows, message);
    assert.deepEqual(load(file), state, message);
  }
});

test("a file of today's format whose header has lost a bit is damaged, and not older", (t) => {
  const file = unpackDatabase(t, "format-14");
  rebuild(file);
  executeSql(file, "PRAGMA user_version = 6");
  assert.throws(() => rebuild(file), StoreDamage);
});

test("a rebuild waits for its turn, and then for the readers of the old file", async (t) => {
  const [file, rebuildLock] = [unpackDatabase(t, "format-14-crashed"), scratchDirectory(t)];
  const [rows, turn, reader] = [commonRows(file), lockDirectory(rebuildLock), openDatabase(file)];
  const countOrders = reader.prepare("SELECT count(*) FROM orders");
  const count = countOrders.get();
  const lines: string[] = [];
  const opening = open(t, file, { rebuildLock, warn: (line) => lines.push(line) });
  await eventually("a wait for the turn", async () => /waits for another replica/.test(lines.join()), 60_000);
  assert.deepEqual(newFilesBeside(file), []);
  turn.release();
  await eventually(
    "a wait for the reader",
    async () => /waits for other programs/.test(lines.join()),
    60_000,
  );
  assert.deepEqual(countOrders.get(), count);
  reader.close();
  await opening;
  assertRebuilt(file, rows);
  lockDirectory(rebuildLock).release();
});
