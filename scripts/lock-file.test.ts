import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "./check.ts";

interface PackageEntry {
  readonly gypfile?: boolean;
}

const readJson = (path: string): unknown => JSON.parse(readFileSync(join(root, path), "utf8"));

/**
 * npm compiles every package with a `binding.gyp`, unless its package.json has `"gypfile": false`. But `npm ci` reads
 * that field from the lock file, where npm itself does not write it (npm issue 9837).
 */
test('the lock file has `"gypfile": false` for every package with prebuilt binaries, so that `npm ci` needs no compiler', () => {
  const { packages } = readJson("package-lock.json") as {
    readonly packages: Readonly<Record<string, PackageEntry>>;
  };
  const ready = Object.keys(packages).filter((path) => {
    const isNative = path !== "" && existsSync(join(root, path, "binding.gyp"));
    return isNative && (readJson(`${path}/package.json`) as PackageEntry).gypfile === false;
  });
  assert.ok(ready.includes("node_modules/better-sqlite3"));
  for (const path of ready) {
    assert.equal(packages[path]?.gypfile, false, `put "gypfile": false into ${path} in package-lock.json`);
  }
});
