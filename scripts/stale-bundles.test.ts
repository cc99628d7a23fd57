import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { rebuildStaleBundles } from "./stale-bundles.ts";

test("the build runs only if there is no bundle or a source has changed, and its failure is reported", async (t) => {
  const root = mkdtempSync(join(tmpdir(), "bazaar-bundles-"));
  t.after(() => rmSync(root, { recursive: true }));
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  const countBuilds = async () => {
    assert.ok(await rebuildStaleBundles(root));
    return readFileSync(join(root, "builds")).length;
  };
  cpSync(new URL("../bin", import.meta.url), join(root, "bin"), { recursive: true });
  write("scripts/build.ts", 'process.getBuiltinModule("fs").appendFileSync("builds", "x");');
  assert.equal(await countBuilds(), 1);
  for (const path of ["main", "order"]) {
    write(path, "old");
    write(
      `dist/bundles/market/${path}.inputs.json`,
      JSON.stringify([{ path, size: 3, sha256: hash("sha256", "old") }]),
    );
  }
  assert.equal(await countBuilds(), 1);
  write("order", "new");
  assert.equal(await countBuilds(), 2);
  write("scripts/build.ts", "process.exit(1);");
  assert.equal(await rebuildStaleBundles(root), false);
});
