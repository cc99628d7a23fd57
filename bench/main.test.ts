import assert from "node:assert/strict";
import { type SpawnSyncReturns, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

const bench = (...words: string[]): SpawnSyncReturns<string> =>
  spawnSync(process.execPath, [join(import.meta.dirname, "main.ts"), ...words], { encoding: "utf8" });

test("`--list` names each benchmark's file", () => {
  const files: readonly string[] = bench("--list").stdout.match(/bench\/\S+/g) ?? [];
  assert(files.includes("bench/failover/run.ts"));
  for (const file of files) assert(existsSync(join(import.meta.dirname, "..", file)), file);
});

test("a benchmark gets the flags after its name", () => {
  assert.match(bench("headline", "--list").stdout, /^ +vs-redis /m);
});

test("an unknown name is refused", () => {
  const { status, stderr } = bench("nothing");
  assert.notEqual(status, 0);
  assert.match(stderr, /no benchmark named nothing/);
});
