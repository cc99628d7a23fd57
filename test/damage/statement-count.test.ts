/**
 * The driver frees no prepared statement during synchronous work (statements.ts). So the number of statements that a
 * job prepares must not depend on the length of the history.
 */

import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import { position } from "../../src/lib/units.ts";
import { openForReading } from "../../src/storage/sqlite/file/database.ts";
import { openReadOnlyView } from "../../src/storage/sqlite/read-only-view.ts";
import { Scratch } from "../../src/storage/sqlite/scratch.test-support.ts";
import { scrub } from "../../src/storage/sqlite/scrub.ts";
import { recordedHistories, replayInto } from "./recorded-histories.test-support.ts";

test("writes, scrubs and pages of the feed prepare no more statements as the history grows", async (context) => {
  const scratch = new Scratch();
  scratch.begin();
  context.after(() => scratch.end());
  const spy = context.mock.method(DatabaseSync.prototype, "prepare").mock;
  /** Lists the SQL of each statement that the job has prepared more than once, ignoring its numbers. */
  function repeatedBy(job: () => unknown) {
    spy.resetCalls();
    job();
    const texts = spy.calls.map((call) => call.arguments[0].replaceAll(/\d+/g, "0"));
    return texts.filter((text, i) => texts.indexOf(text) < i).sort();
  }
  function scrubFile() {
    const reader = openForReading(scratch.file);
    assert.deepEqual(scrub(reader).problems, []);
    reader.close();
  }

  const { database, writeGroup } = replayInto(scratch.file, recordedHistories["rules 16"]());
  for (let group = 0; group < 40; group++) writeGroup();
  const young = repeatedBy(scrubFile);
  assert.deepEqual(
    repeatedBy(() => {
      while (writeGroup());
    }),
    [],
  );
  assert.deepEqual(repeatedBy(scrubFile), young);

  const view = openReadOnlyView(scratch.dir) ?? assert.fail("the database has no state");
  const readPage = () => view.changes({ after: position(0), through: view.position, limit: 1_000 });
  await readPage();
  const afterFirstPage = spy.callCount();
  await readPage();
  assert.deepEqual(spy.callCount(), afterFirstPage);
  view.close();
  database.close();
});
