import assert from "node:assert/strict";
import { test } from "node:test";
import { Scratch, sampleIdentity } from "../scratch.test-support.ts";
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
  database.prepare("INSERT INTO refunds VALUES (1, ?, ?)").run(-1, -0);
  database.prepare("INSERT INTO refunds VALUES (2, ?, ?)").run([-1, -0]);
  database.prepare("INSERT INTO refunds VALUES (3, $at, $amount)").run({ at: -1, amount: -0 });
  assert.deepEqual(
    database.prepare("SELECT * FROM refunds").raw().all(),
    [1, 2, 3].map((position) => [position, -1, 0]),
  );
});
