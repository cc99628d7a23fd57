import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import { selectValue } from "../tables/statements.ts";
import { openForWriting } from "./database.ts";

test("the writer's SQLite connection syncs every commit to disk, using a full fsync on macOS", (t) => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-database-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const identity = { cluster: "sample", replica: 1 };
  const file = join(directory, "orders.sqlite");
  const database = openForWriting({ file, identity, create: true, checkpointPages: 100 });
  t.after(() => database.close());
  const settings = ["journal_mode", "synchronous", "fullfsync"].map((name) => {
    return selectValue(database, `PRAGMA ${name}`);
  });
  assert.deepEqual(settings, ["wal", 2, 1]);
});

test("the bundled SQLite is newer than 3.51.2, and so lacks a bug that can corrupt databases in WAL mode", () => {
  const [major = 0, minor = 0, patch = 0] = String(
    selectValue(new DatabaseSync(":memory:"), "SELECT sqlite_version()"),
  )
    .split(".")
    .map(Number);
  assert.ok(major * 1e6 + minor * 1e3 + patch >= 3_051_003);
});
