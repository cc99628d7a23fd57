/** Tests the subcommands that root runs for the market of a service user. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  chownSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call } from "../../../lab/harness/http.ts";
import { isFullDepth } from "../market.test-support.ts";
import { root, Terminal } from "../terminal.test-support.ts";

const user = 65_534;
const bazaar = `${process.execPath} ${join(root, "bin/bazaar.mjs")}`;
const asUser = `setpriv --reuid ${user} --regid ${user} --clear-groups`;
const skip =
  spawnSync("/bin/sh", ["-c", `${asUser} ${bazaar} --version`]).status !== 0 &&
  "only root can act as another user, who must be able to read the checkout";

test("root leaves no file that the market's user cannot use", { skip }, async (t) => {
  const terminal = new Terminal("empty", "shop/data");
  t.after(() => terminal.close());
  const path = (name: string): string => join(terminal.directory, name);
  chmodSync(terminal.directory, 0o755);
  for (const name of ["shop", "empty", "private"]) mkdirSync(path(name), 0o700);
  for (const name of ["shop", "empty"]) chownSync(path(name), user, user);
  const run = (words: string, data = "shop/data"): Promise<string> =>
    terminal.run(`${bazaar} ${words} --data ${data}`);
  const foreignFiles = (name: string): readonly string[] =>
    ["", ...readdirSync(path(name), { recursive: true, encoding: "utf8" })].filter(
      (file) => lstatSync(join(path(name), file), { throwIfNoEntry: false })?.uid === 0,
    );
  /** Runs the `chown` that a warning prints, and asserts that it leaves no file of root in `shop`. */
  const repair = async (warning: string): Promise<void> => {
    await terminal.run(/`(chown -R [^`]+)`/.exec(warning)?.[1]);
    assert.deepEqual(foreignFiles("shop"), []);
  };
  const start = (prefix: string) =>
    terminal.startMarket(
      `exec ${prefix} ${bazaar} up --port 0 --standalone --console off --data shop/data --archive shop/archive`,
    );
  const stop = (up: Awaited<ReturnType<typeof start>>) => Promise.all([once(up.child, "close"), run("down")]);

  const up = await start(asUser);
  assert.equal((await call(`${up.url}/orders`, { body: { name: "FishCo", quantity: 1 } })).status, 200);

  await t.test("`archive copy` ends, and a backup in the user's directory is the user's", async () => {
    assert.match(await run("archive copy"), /has a new full copy/);
    writeFileSync(path("shop/backup"), "");
    await run("backup shop/backup --force");
    assert.deepEqual(foreignFiles("shop"), []);
  });

  await t.test("`backup`, `restore` and `import` work on files that only root can reach", async () => {
    writeFileSync(path("private/items.csv"), "name,sku,price,quantity\nNewCo,N-1,1.00,5\n");
    assert.match(await run("import private/items.csv --similar new"), /^1 added/);
    await run("backup private/backup");
    assert.equal(statSync(path("private/backup")).uid, 0);
    await run("restore private/backup --orders 1", "empty");
    assert.deepEqual(foreignFiles("empty"), []);
  });

  await stop(up);

  // The other cases run only at full depth.
  if (!isFullDepth) return;

  await t.test("a restored market belongs to the owner of its parent, not of the archive", async () => {
    await terminal.run("cp -a shop/archive copied && chown -R 4321 copied && chmod -R a+rX copied");
    await run("restore copied --orders 1", "shop/new/data");
    assert.equal(statSync(path("shop/new/data/secret")).uid, user);
    assert.deepEqual(foreignFiles("shop"), []);
  });

  await t.test("a restore from an archive that only root can read prints the repair", async () => {
    await terminal.run("cp -r shop/archive roots && chmod 700 roots");
    await repair(await run("restore roots --orders 1 2>&1", "shop/other/data"));
  });

  await t.test("in a directory of mixed owners, root stays root and prints the repair", async () => {
    await terminal.run("chown -R 0:0 shop/data/*/");
    const said = await run("export order-1 2>&1");
    assert.match(said, /FishCo/);
    await repair(said);
  });

  await t.test("`up` stays root, and the user can start the market after the printed repair", async () => {
    await terminal.run("chown -R 0:0 shop/archive");
    const asRoot = await start("");
    assert.equal(statSync(`/proc/${asRoot.child.pid}`).uid, 0);
    await stop(asRoot);
    await repair(asRoot.said.stderr);
    await stop(await start(/`(setpriv [^`]+)`/.exec(asRoot.said.stderr)?.[1] ?? "false"));
  });

  await t.test("a link in the data directory does not let a restore overwrite a file of root", async () => {
    mkdirSync(path("shop/linked"));
    chownSync(path("shop/linked"), user, user);
    writeFileSync(path("private/kept"), "kept");
    symlinkSync(path("private/kept"), path("shop/linked/secret.tmp"));
    await assert.rejects(run("restore shop/backup", "shop/linked"), /EACCES/);
    assert.equal(readFileSync(path("private/kept"), "utf8"), "kept");
  });

  await t.test("if the user cannot reach the data, root stays root", async () => {
    await terminal.run("cp -a shop/data private/data");
    assert.match(await run("export order-1", "private/data"), /FishCo/);
    assert.match(
      await run("archive acknowledge 2>&1", "private/data"),
      /chown -R.*no warning to acknowledge/s,
    );
  });
});
