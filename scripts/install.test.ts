/** Tests how a checkout is installed, without downloading anything. test/toolchains has the real installations. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { parse } from "yaml";
import { longTest } from "../src/lib/depth.test-support.ts";
import { root } from "./check.ts";

const read = (path: string): string => readFileSync(join(root, path), "utf8");

longTest("with NODE_ENV=production, `npm ci` installs the build tools, and warns of nothing", (t) => {
  const cwd = mkdtempSync(join(tmpdir(), "bazaar-install-"));
  t.after(() => rmSync(cwd, { recursive: true }));
  for (const path of ["package.json", "package-lock.json", ".npmrc"])
    cpSync(join(root, path), join(cwd, path));
  const env = { PATH: process.env.PATH, HOME: cwd, NODE_ENV: "production" };
  const line = "npm ci --dry-run --offline --ignore-scripts 2>&1";
  const { stdout } = spawnSync(line, { cwd, env, shell: true, encoding: "utf8" });
  assert.match(stdout, /^add esbuild /m);
  assert.doesNotMatch(stdout, /^npm warn/im);
});

test("`omit=peer` in .npmrc leaves out no package", () => {
  assert.ok(!read("package-lock.json").includes('"peer": true'), "add the peer to package.json");
});

test("pnpm runs the same install scripts as npm, and lays packages out alike", () => {
  const allowBuilds = JSON.parse(read("package.json")).allowScripts;
  assert.deepEqual(parse(read("pnpm-workspace.yaml")), { allowBuilds, nodeLinker: "hoisted" });
});
