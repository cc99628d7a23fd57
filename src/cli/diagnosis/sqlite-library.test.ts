import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { prebuiltNeeds, requireSqliteLibrary } from "./sqlite-library.ts";

const inRepository = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url));

test("`up` explains a library that cannot be loaded, before it creates anything", (t) => {
  const cwd = mkdtempSync(join(tmpdir(), "bazaar-sqlite-library-"));
  t.after(() => rmSync(cwd, { recursive: true }));
  for (const [glibcVersionRuntime, cause] of [
    ["2.31", /has glibc 2\.31, but the prebuilt library needs 2\.34 or newer\.\s+Use a newer system/],
    ["2.34", /glibc 2\.34 is new enough\. Check that its libstdc\+\+ has GLIBCXX_3\.4\.29/],
  ] as const) {
    // The real loader fails, because it gets this script instead of the library.
    writeFileSync(
      join(cwd, "system.cjs"),
      `const { dlopen } = process;
       process.dlopen = (module) => dlopen(module, __filename);
       process.report.getReport = () => (${JSON.stringify({ header: { glibcVersionRuntime } })});`,
    );
    const { status, stderr } = spawnSync(process.execPath, [inRepository("bin/bazaar.mjs"), "up"], {
      cwd,
      env: { ...process.env, NODE_OPTIONS: "--require ./system.cjs" },
      encoding: "utf8",
    });
    assert.equal(status, 1);
    assert.match(stderr, /^bazaar: SQLite's library, .* cannot be loaded: .*system\.cjs/);
    assert.match(stderr, cause);
    assert.match(stderr, /`npm run build-release --prefix .*better-sqlite3'?`/);
    assert.deepEqual(readdirSync(cwd), ["system.cjs"]);
  }
});

test("a library that loads is accepted without examining the system", (t) => {
  const { mock } = t.mock.method(process.report, "getReport");
  requireSqliteLibrary();
  assert.equal(mock.callCount(), 0);
});

test("the message and the manual name the versions that the prebuilt libraries need", () => {
  for (const arch of ["x64", "arm64"]) {
    const path = inRepository(`node_modules/better-sqlite3/prebuilds/linux-${arch}.node`);
    const library = readFileSync(path, "latin1");
    const newest = (symbol: RegExp) =>
      library
        .match(symbol)
        ?.sort((a, b) => a.localeCompare(b, "en", { numeric: true }))
        .at(-1);
    const needs = { glibc: newest(/(?<=GLIBC_)[\d.]+/g), glibcxx: newest(/(?<=GLIBCXX_)[\d.]+/g) };
    assert.deepEqual(needs, prebuiltNeeds, arch);
  }
  const page = (path: string): string => readFileSync(inRepository(path), "utf8");
  assert.ok(page("README.md").includes(`glibc ${prebuiltNeeds.glibc}`));
  for (const needed of [`glibc ${prebuiltNeeds.glibc}`, `GLIBCXX_${prebuiltNeeds.glibcxx}`])
    assert.ok(page("docs/start/install.md").includes(needed), needed);
});
