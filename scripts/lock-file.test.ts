import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "./check.ts";

interface PackageEntry {
  readonly gypfile?: boolean;
  readonly dev?: boolean;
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

test("`prepare` builds nothing if only the packages of `npm ci --omit=dev` are installed", (t) => {
  const checkout = mkdtempSync(join(tmpdir(), "bazaar-prepare-"));
  t.after(() => rmSync(checkout, { recursive: true }));
  const { packages } = readJson("package-lock.json") as { readonly packages: Record<string, PackageEntry> };
  for (const [path, { dev }] of Object.entries(packages))
    if (!dev) mkdirSync(join(checkout, path), { recursive: true });
  const script = join(checkout, "scripts/prepare.mjs");
  cpSync(join(root, "scripts/prepare.mjs"), script);
  cpSync(join(root, "bin"), join(checkout, "bin"), { recursive: true });
  const run = (command: string) =>
    spawnSync(process.execPath, [script], { env: { npm_command: command }, encoding: "utf8" }).stderr;
  assert.equal(run("ci"), "");
  assert.match(run("pack"), /build\.ts/);
});
