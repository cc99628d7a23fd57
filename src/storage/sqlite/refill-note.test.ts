import assert from "node:assert/strict";
import fs, { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { afterEach, beforeEach, describe, it, mock } from "node:test";
import { longTest } from "../../lib/depth.test-support.ts";
import { readRefillNote } from "./file/damage.ts";
import { endRefilling, quarantineStore } from "./open-sqlite-store.ts";
import { createFilledDatabase, Scratch } from "./scratch.test-support.ts";

/**
 * Calls `run` as if the process were killed after `calls` file operations: any later operation throws, and has no
 * effect. Returns whether that happened.
 */
function runKilledAfter(calls: number, run: () => void): boolean {
  let left = calls;
  const names = ["writeFileSync", "renameSync", "rmSync"] as const;
  const mocks = names.map((name) => {
    const original = fs[name] as (...words: readonly unknown[]) => void;
    return mock.method(fs, name, (...words: readonly unknown[]) => {
      if (left-- <= 0) throw new Error("ended");
      original(...words);
    });
  });
  syncBuiltinESMExports();
  try {
    run();
  } catch (error) {
    assert.ok(left < 0, String(error));
  } finally {
    for (const one of mocks) one.mock.restore();
    syncBuiltinESMExports();
  }
  return left < 0;
}

describe("an SQLite store that was quarantined and is not refilled yet", () => {
  const scratch = new Scratch();
  beforeEach(() => scratch.begin());
  afterEach(() => scratch.end());

  const mark = (): string => `${scratch.file}.damaged`;
  const note = (): string => `${scratch.file}.refilling`;

  it("the store reports that its database was damaged every time it opens, until the lost data has been recovered", async () => {
    writeFileSync(scratch.file, "not a database");
    const first = await scratch.openWithDetails();
    await first.store.close();
    const second = await scratch.openWithDetails();
    assert.deepEqual(second.setAside, first.setAside);
    await second.store.close();
    endRefilling(scratch.dir);
    assert.equal((await scratch.openWithDetails()).setAside, undefined);
  });

  longTest(
    "if the process is killed while quarantining a database, the next start finishes, and keeps the database's files together",
    async () => {
      const lying = { "": "not a database", "-wal": "frames", "-shm": "an index" };
      for (let calls = 0; ; calls++) {
        for (const [suffix, content] of Object.entries(lying)) writeFileSync(scratch.file + suffix, content);
        const ended = runKilledAfter(calls, () => quarantineStore(scratch.dir));
        const { store, setAside } = await scratch.openWithDetails();
        const what = `${calls} calls`;
        // If the process is killed before its first file operation, nothing records that a quarantine was requested.
        // The next start then detects the damage itself, and gives a different reason.
        assert.match(setAside?.reason ?? "", calls === 0 ? /not an SQLite database/ : /by request/, what);
        assert.equal(setAside?.file, `${scratch.file}.set-aside-1`, what);
        for (const [suffix, content] of Object.entries(lying)) {
          assert.equal(readFileSync(`${setAside.file}${suffix}`, "utf8"), content, what);
        }
        assert.ok(!existsSync(mark()) && !existsSync(`${scratch.file}.set-aside-2`), what);
        assert.equal(store.flushed, 0);
        await scratch.end();
        if (!ended) {
          assert.ok(calls >= 6, "there were some steps to end between");
          return;
        }
        scratch.begin();
      }
    },
  );

  longTest(
    "a damaged database is quarantined even if the file that records the quarantine cannot be written",
    async () => {
      writeFileSync(scratch.file, "not a database");
      mkdirSync(note());
      assert.equal((await scratch.openWithDetails()).setAside?.file, `${scratch.file}.set-aside-1`);
    },
  );

  longTest(
    "if the file that records a quarantine is unreadable, the store reports that and still opens",
    async () => {
      await createFilledDatabase(scratch, 5);
      const garbage = [
        "",
        "{",
        "null",
        "7",
        "[]",
        '{"reason":1}',
        '{"reason":"bad","name":"../../elsewhere"}',
      ];
      for (const content of [...garbage, Buffer.alloc(4_096, 0xff)]) {
        writeFileSync(note(), content);
        const { reason = "", file } = readRefillNote(scratch.dir) ?? {};
        assert.match(reason, /orders\.sqlite\.refilling exists, but cannot be read/);
        assert.equal(file, undefined);
      }
      const { store, setAside } = await scratch.openWithDetails();
      assert.deepEqual([setAside, store.flushed], [readRefillNote(scratch.dir), 5]);
      endRefilling(scratch.dir);
      assert.ok(!existsSync(note()));
    },
  );
});
