/** Commands in a shop's folder: which market they mean, and how the folder moves to a new server. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { bazaarScriptPath } from "../../../lab/harness/processes.ts";
import { BazaarClient } from "../../../src/client/index.ts";
import { present } from "../../../src/lib/assert.ts";
import { done } from "../../payouts/stripe-shop.ts";
import { registerCleanup } from "../market.test-support.ts";
import { commandBlocks, ShopFolder } from "../shop-folder.test-support.ts";

const start = "bazaar up --standalone";

async function createShop(t: TestContext): Promise<ShopFolder> {
  const folder = new ShopFolder(t);
  folder.install(bazaarScriptPath);
  await folder.run("bazaar init shop --name Shop --currency EUR --shipping yes < /dev/null");
  folder.directory = join(folder.directory, "shop");
  return folder;
}

test("every command in a shop's folder means the market that bazaar.json names", async (t) => {
  const folder = await createShop(t);
  const stderrOf = async (line: string): Promise<string> => (await folder.attempt(line)).stderr;
  const writeSettings = (text: string): void => writeFileSync(join(folder.directory, "bazaar.json"), text);
  assert.match(await stderrOf("bazaar status"), /`bazaar up` starts this folder's shop/);
  await folder.run(start, "bazaar archive copy", "bazaar backup shop.bak", "bazaar down");
  assert.ok(existsSync(join(folder.directory, "archive")));

  assert.match(
    await folder.run("bazaar restore shop.bak --data trial"),
    /set "data" to "trial" in that file/,
  );

  writeSettings('{ "data": "live", "archive": "second-archive" }');
  await folder.run("bazaar restore shop.bak");
  const stopped = await stderrOf("bazaar status");
  assert.match(stopped, /means the market in \S+\/live, .*\/data has another market/);
  assert.match(stopped, /Start the market again: `bazaar up --config bazaar.json`/);
  assert.match(await stderrOf("bazaar status --config bazaar.json"), /`bazaar up --config \S+\/bazaar.json`/);
  assert.doesNotMatch(await stderrOf("bazaar status --data data"), /\/live/);
  const archiveOf = async (flags: string): Promise<unknown> =>
    (await folder.json<{ settings: { archive: { value: unknown } } }>(`config --next ${flags}`)).settings
      .archive.value;
  const second = join(folder.directory, "second-archive");
  assert.deepEqual(
    [await archiveOf(""), await archiveOf("--data ./live/"), await archiveOf("--data data")],
    [second, second, null],
  );
  assert.doesNotMatch(await stderrOf("bazaar config --next --config bazaar.json"), /Taking/);

  rmSync(join(folder.directory, "data"), { recursive: true });
  assert.match(
    await folder.run("cd .. && bazaar up --data shop/live --standalone"),
    /^Taking --archive from \S+\/shop\/bazaar.json\.$/m,
  );
  await folder.run("bazaar archive copy");
  assert.ok(existsSync(second));
  assert.doesNotMatch(await folder.run("bazaar status"), /Warning: This command/);
  await folder.run("bazaar restore shop.bak --staging");
  assert.ok(existsSync(join(folder.directory, "data/cluster.json")));
  assert.match(await stderrOf("bazaar kill leader"), /counts as a real shop/);
  assert.match(await stderrOf("bazaar kill leader --data data"), /No market is running/);

  writeSettings('{ "data": "live');
  assert.match(await stderrOf("bazaar status"), /"data" cannot be read from bazaar.json/);
  writeSettings('{ "prot": 1 "data": "live" }');
  await folder.run("bazaar down");
});

test("an operator whose shop has lost its data directory is led to the archive", async (t) => {
  const folder = await createShop(t);
  const at = (name: string): string => join(folder.directory, name);
  const recover = "bazaar recover";
  await folder.run(start);
  const token = present(/bzk_\S+/.exec(await folder.run("bazaar key add owner --scope admin"))?.[0], "a key");
  const client = new BazaarClient({ url: folder.url, token });
  registerCleanup(t, () => client.close());
  await client.addItem({ name: "Mug", priceMinor: 1_250, quantity: 2 });
  await done(client.order({ name: "Mug", quantity: 1 }));
  await folder.run("bazaar archive copy");
  renameSync(at("archive"), at("away"));
  await folder.run("bazaar key add unarchived --scope admin");
  assert.match(
    await folder.run("bazaar down"),
    /has stopped\n(Warning: .* is not written: .*\n)?Warning: .* lacks the market's newest changes/,
  );
  renameSync(at("away"), at("archive"));
  assert.match(await folder.run(recover), /A host can start/);
  rmSync(at("data"), { recursive: true });

  const bare = await folder.attempt("timeout 60 bazaar up --standalone");
  assert.equal(bare.code, 2);
  assert.match(bare.stderr, /recover/);
  assert.match(await folder.run(recover), /--choose restore/);
});

test("a standalone shop moves to a new server as its guide says, and keeps its orders and keys", async (t) => {
  const [pack = "", unpack = "", ...others] = commandBlocks("operate/one-process.md", "Move to a new server");
  assert.deepEqual(others, []);
  const folder = await createShop(t);
  await folder.run(start);
  const token = present(/bzk_\S+/.exec(await folder.run("bazaar key add owner --scope admin"))?.[0], "a key");
  function connect(): BazaarClient {
    const client = new BazaarClient({ url: folder.url, token });
    registerCleanup(t, () => client.close());
    return client;
  }
  const old = connect();
  await old.addItem({ name: "Mug", priceMinor: 1_250, quantity: 2 });
  assert.equal(await done(old.order({ name: "Mug", quantity: 1 })), 0);

  await folder.run("bazaar down", pack);
  assert.equal(statSync(join(folder.directory, "../shop.tar.gz")).mode & 0o777, 0o600);
  const server = join(folder.directory, "../new-server");
  mkdirSync(join(server, "shop"), { recursive: true });
  renameSync(join(folder.directory, "../shop.tar.gz"), join(server, "shop.tar.gz"));
  rmSync(folder.directory, { recursive: true });
  folder.directory = join(server, "shop");
  await folder.run(unpack);

  assert.equal(await done(connect().order({ name: "Mug", quantity: 1 })), 1);
  await folder.run("bazaar check --deep");
});
