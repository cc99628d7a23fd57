import assert from "node:assert/strict";
import { test } from "node:test";
import { Scratch, sampleIdentity } from "../scratch.test-support.ts";
import { prepareArrays } from "../tables/statements.ts";
import { openForWriting } from "./database.ts";

test("a replica's writer stores -0 as the integer 0, however it is bound", (t) => {
  const scratch = new Scratch();
  scratch.begin();
  const database = openForWriting({
    file: scratch.file,
    identity: sampleIdentity,
    create: true,
    checkpointPages: 1_000,
  });
  t.after(() => database.close());
  t.after(() => scratch.end());
  database.exec("CREATE TABLE pairs (id INTEGER PRIMARY KEY, at INTEGER, amount INTEGER) STRICT");
  database.prepare("INSERT INTO pairs VALUES (1, ?, ?)").run(-1, -0);
  database.prepare("INSERT INTO pairs VALUES (2, $at, $amount)").run({ at: -1, amount: -0 });
  assert.deepEqual(
    prepareArrays(database, "SELECT * FROM pairs").all(),
    [1, 2].map((position) => [position, -1, 0]),
  );
  database.exec("CREATE TEMP TABLE sums (amount ANY) STRICT");
  database.prepare("INSERT INTO sums VALUES (?), (?)").run(-0, 1);
  database.prepare("INSERT INTO sums VALUES ($amount)").run({ amount: -0 });
  assert.deepEqual(prepareArrays(database, "SELECT * FROM sums").all(), [[0], [1], [0]]);
});
