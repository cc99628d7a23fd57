import assert from "node:assert/strict";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { runUnprivileged } from "../../../lib/unprivileged.test-support.ts";
import { prepareDirectory, prepareForRestore } from "./data-directory.ts";

function createVolumeRoot(t: TestContext, mode: number): string {
  const root = mkdtempSync(join(tmpdir(), "bazaar-test-"));
  t.after(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, "lost+found"), 0o700);
  chmodSync(root, mode);
  return root;
}

const skip = process.getuid?.() !== 0 && "only root can act as another user";

for (const prepare of [prepareDirectory, prepareForRestore]) {
  test(`${prepare.name} accepts a directory that contains only lost+found, and restricts it to its owner`, (t) => {
    const root = createVolumeRoot(t, 0o755);
    prepare(root);
    assert.equal(statSync(root).mode & 0o777, 0o700);
  });

  test(`${prepare.name} accepts hidden files that operating systems put on an empty volume, but refuses a directory with .git`, (t) => {
    const root = createVolumeRoot(t, 0o755);
    for (const name of [".DS_Store", ".fseventsd", "._.Trashes", ".Trash-1000", "$RECYCLE.BIN", "@eaDir"])
      mkdirSync(join(root, name));
    prepare(root);
    mkdirSync(join(root, ".git"));
    assert.throws(() => prepare(root), /it contains \.git\)/);
  });

  test(`${prepare.name} accepts a writable directory owned by another user, and gives owner-only permissions to what it creates there`, {
    skip,
  }, async (t) => {
    const root = createVolumeRoot(t, 0o777);
    const code = `${prepare.name}(".");
      (await import("node:child_process")).execSync("mkdir order-1");
      try { ${prepare.name}(${JSON.stringify(createVolumeRoot(t, 0o755))}); } catch ({ message }) { console.log(message); }`;
    const output = await runUnprivileged(new URL("./data-directory.ts", import.meta.url), root, code);
    assert.equal(statSync(join(root, "order-1")).mode & 0o777, 0o700);
    assert.match(output, /cannot be used: EACCES/);
  });
}
