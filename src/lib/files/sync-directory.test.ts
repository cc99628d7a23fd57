import assert from "node:assert/strict";
import { mkdtempSync, realpathSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { makeDirectory } from "./sync-directory.ts";

test("`makeDirectory` syncs the parent of each directory that it creates, and of no other directory", (t) => {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), "bazaar-made-")));
  t.after(() => rmSync(directory, { recursive: true }));
  const data = join(directory, "shop", "data");
  assert.deepEqual(makeDirectory(data, 0o700), [directory, join(directory, "shop")]);
  assert.equal(statSync(data).mode & 0o777, 0o700);
  assert.deepEqual(makeDirectory(join(data, "order-1")), [data]);
  assert.deepEqual(makeDirectory(data), []);
});

test("`makeDirectory` throws instead of retrying forever when the file system refuses the directory, as /proc does", () => {
  assert.throws(() => makeDirectory("/proc/none/data"), { syscall: "mkdir" });
});
