/** A scrub must find nothing in an intact database, whichever release wrote it, and whatever is written meanwhile. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, test } from "node:test";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import {
  openForReading,
  openForWriting,
  type ReplicaIdentity,
} from "../../src/storage/sqlite/file/database.ts";
import { revenueWriter } from "../../src/storage/sqlite/revenue/revenue-writer.ts";
import { Scratch } from "../../src/storage/sqlite/scratch.test-support.ts";
import { scrub } from "../../src/storage/sqlite/scrub.ts";
import { upgradeFile } from "../../src/storage/sqlite/tables/file-upgrades.ts";
import { prepare, transactional } from "../../src/storage/sqlite/tables/statements.ts";
import { recordedHistories, replayInto } from "./recorded-histories.test-support.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

const released = join(import.meta.dirname, "../released");

for (const archive of globSync("*/data.tar.gz", { cwd: released }))
  test(`the released ${archive} has no problem, before and after its file is upgraded`, () => {
    execFileSync("tar", ["xzf", join(released, archive), "-C", scratch.dir]);
    const files = globSync(join(scratch.dir, `rel/**/order-${byDepth("3", "3", "*")}/orders.sqlite`));
    assert.ok(files.length > 0);
    for (const file of files) {
      const reader = openForReading(file);
      const identity = prepare(reader, "SELECT cluster, replica FROM market").get() as ReplicaIdentity;
      const writer = openForWriting({ file, identity, create: false, checkpointPages: 1_000 });
      assert.deepEqual(scrub(reader).problems, []);
      transactional(writer, () => {
        upgradeFile(writer, "keyRuns");
        revenueWriter(writer, { stored: 1, step: 100 }).step();
      })();
      assert.deepEqual(scrub(reader).problems, []);
      reader.close();
      writer.close();
    }
  });

for (const name of byDepth<(keyof typeof recordedHistories)[]>(
  ["upgrades"],
  ["upgrades", "rules 16"],
  ["upgrades", "rules 16", "shop"],
))
  test(`scrubs find no problem while the history "${name}" is written between their transactions`, () => {
    const { database, writeGroup } = replayInto(scratch.file, recordedHistories[name]());
    const reader = openForReading(scratch.file);
    let hasMore = writeGroup();
    let scrubs = 0;
    for (; hasMore; scrubs++) {
      let hashedRows = 0;
      const { problems } = scrub(reader, (isUrgent) => {
        // The state hash calls this for every row, and the other checks, without an argument, for every range.
        if (isUrgent === undefined || (!isUrgent && ++hashedRows % 200 === 1)) hasMore = writeGroup();
      });
      assert.deepEqual(problems, []);
    }
    assert.ok(scrubs > 1);
    assert.deepEqual(scrub(reader).problems, []);
    reader.close();
    database.close();
  });
