/** A scrub must find nothing in an intact database, whatever is written meanwhile. */
import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { openForReading } from "../../src/storage/sqlite/file/database.ts";
import { Scratch } from "../../src/storage/sqlite/scratch.test-support.ts";
import { scrub } from "../../src/storage/sqlite/scrub.ts";
import { recordedHistories, replayInto } from "./recorded-histories.test-support.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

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
