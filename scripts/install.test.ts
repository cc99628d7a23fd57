/** Tests how a checkout is installed, without downloading anything. test/toolchains has the real installations. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { parse } from "yaml";
import { longTest } from "../src/lib/depth.test-support.ts";
import { root } from "./check.ts";

const read = (path: string): string => readFileSync(join(root, path), "utf8");

const node20Source = `Object.defineProperties(process, {
  version: { value: "v20.19.0" },
  versions: { value: { ...process.versions, node: "20.19.0" } },
});`;

/** Returns a shell for a checkout with `packages` as empty folders, in which Node presents itself as version 20. */
function createCheckout(t: TestContext, ...packages: readonly string[]): (line: string) => string {
  const cwd = mkdtempSync(join(tmpdir(), "bazaar-install-"));
  t.after(() => rmSync(cwd, { recursive: true }));
  for (const path of [
    "package.json",
    "package-lock.json",
    ".npmrc",
    "bin",
    "scripts/prepare.mjs",
    "src/cli/main.ts",
  ])
    cpSync(join(root, path), join(cwd, path), { recursive: true });
  for (const name of packages) mkdirSync(join(cwd, "node_modules", name), { recursive: true });
  writeFileSync(join(cwd, "node20.cjs"), node20Source);
  const env = { PATH: process.env.PATH, HOME: cwd, NODE_OPTIONS: "--require ./node20.cjs" };
  return (line) => spawnSync(`${line} 2>&1`, { cwd, env, shell: true, encoding: "utf8" }).stdout;
}

const dryRun = "--dry-run --offline --ignore-scripts";
const addsNode = /^add node 24\./m;

// npm checks `engines` against the Node that runs npm, but the packages run on the project's own.
longTest("on Node 20 with NODE_ENV=production, `npm ci` installs Node 24, and warns of nothing", (t) => {
  const said = createCheckout(t)(`NODE_ENV=production npm ci ${dryRun}`);
  assert.match(said, addsNode);
  const warnings = said.match(/^npm warn.*/gim) ?? [];
  assert.deepEqual(
    warnings,
    [],
    `delete these packages' "engines" in package-lock.json:\n${warnings.join("\n")}`,
  );
});

longTest(
  "where npm is told to omit development packages, `bazaar` advises a command that installs Node 24",
  (t) => {
    const run = createCheckout(t);
    const omitted = run(`npm_config_omit=dev npm ci ${dryRun}`);
    assert.match(omitted, /^add valibot /m);
    assert.doesNotMatch(omitted, addsNode);
    const [, advice] = /Run `(.+?)`/.exec(run("node bin/bazaar.mjs up")) ?? [];
    assert.match(run(`npm_config_omit=dev ${advice} ${dryRun}`), addsNode);
  },
);

test("`omit=peer` in .npmrc leaves out no package", () => {
  assert.ok(!read("package-lock.json").includes('"peer": true'), "add the peer to package.json");
});

test("pnpm runs the same install scripts as npm, and lays packages out alike", () => {
  const allowBuilds = JSON.parse(read("package.json")).allowScripts;
  assert.deepEqual(parse(read("pnpm-workspace.yaml")), { allowBuilds, nodeLinker: "hoisted" });
});

test("if the package manager has not installed Node 24, `prepare` gives advice instead of a stack trace", (t) => {
  const said = createCheckout(
    t,
    "esbuild",
  )(`'${process.execPath}' --no-experimental-strip-types scripts/prepare.mjs`);
  assert.match(said, /^Bazaar cannot be built.*\nRun `npm ci .*\n$/);
});
