/** Follows "Restore a backup" of docs/operate/backups.md in a shop from `bazaar init`, with and without later orders. */
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { bazaarScriptPath } from "../../../lab/harness/processes.ts";
import { present } from "../../../src/lib/assert.ts";
import { codeBlock, inlineCommand } from "../guide-reader.test-support.ts";
import { showsOutput } from "../guide-steps.test-support.ts";
import { ShopFolder } from "../shop-folder.test-support.ts";

for (const hasLaterOrder of [true, false])
  test(`last night's backup starts, and an address, a key and written-off stock stay away, ${hasLaterOrder ? "with" : "without"} later orders`, async (t) => {
    const folder = new ShopFolder(t);
    folder.install(bazaarScriptPath);
    folder.usualFlags = "--standalone";
    const run = (block: string): Promise<string> =>
      folder.run(...block.replaceAll("npx --no-install ", "").replaceAll("/backup/", "").split("\n"));
    const addKey = async (name: string): Promise<string> =>
      present(/bzk_\S+/.exec(await run(`bazaar key add ${name} --scope admin`))?.[0], "a key");
    await run("bazaar init . --name Shop --currency EUR --shipping yes < /dev/null\nbazaar up");
    const [token, revoked] = [await addKey("owner"), await addKey("former")];
    const keys = await folder.json<readonly { id: number }[]>("key list");
    const send = async (path: string, body?: object, method?: "PATCH") =>
      dataOf(await call(`${folder.url}${path}`, { token, body, ...(method && { method }) }));
    const buy = (customer: string, reference: string) =>
      send("/orders", {
        name: "Mug",
        quantity: 1,
        customer,
        reference,
        metadata: { address: `${customer} Street` },
      });
    await send("/items", { name: "Mug", priceMinor: 1_250, quantity: 20 });
    await buy("ada", "pi_0");
    await buy("ben", "pi_1");
    await run(codeBlock("operate/backups", "bazaar backup"));

    await run(`bazaar forget-customer ada --force\nbazaar key revoke ${keys[1]?.id}`);
    for (const delta of [-10, 10, -3]) await send("/items/Mug", { delta }, "PATCH");
    if (hasLaterOrder) await buy("cleo", "pi_2");

    const output = await run(codeBlock("operate/backups#restore-a-backup", "bazaar down"));
    if (hasLaterOrder)
      assert.ok(showsOutput(`${codeBlock("operate/backups", "dropped     1")}\n…`, output), output);
    const dropped = readFileSync(join(folder.directory, "data/dropped-orders.csv"), "utf8");
    assert.deepEqual(dropped.match(/pi_\d/g), hasLaterOrder ? ["pi_2"] : null);
    const resume = (id?: number) =>
      folder.attempt(inlineCommand("operate/backups", "key resume").replace("ID", `${id}`));
    assert.equal((await resume(keys[0]?.id)).code, 0);
    assert.notEqual((await resume(keys[1]?.id)).code, 0);
    assert.equal((await call(`${folder.url}/orders/1`, { token: revoked })).status, 401);
    assert.deepEqual(JSON.stringify(await send("/orders")).match(/\w+ Street/g), ["ben Street"]);
    assert.equal((await send("/items/Mug")).quantity, 15);
    await run("bazaar down");
    if (hasLaterOrder) {
      const { code, stderr } = await folder.attempt("bazaar up --data old-data.*/data --archive archive");
      assert.equal(code, 2, stderr);
      assert.match(stderr, /The archive has changes that the market in \S+old-data\S+ lacks/);

      // The steps work a second time, and so does the advice that they print.
      const steps = codeBlock("operate/backups#restore-a-backup", "bazaar down").split("\n");
      const again = await run(steps.slice(1, -1).join("\n"));
      assert.equal(globSync(join(folder.directory, "old-data.*/data/cluster.json")).length, 2);
      const [, move, flag] = present(/To keep the units .*`(.+)`.* with (.+)\./.exec(again), again);
      await run(`${move}\n${steps.at(-2)} ${flag}\nbazaar up`);
      await resume(keys[0]?.id);
      assert.equal((await send("/items/Mug")).quantity, 18);
      return;
    }

    // Neither another directory in the shop's folder nor a staging copy has the address.
    for (const flags of ["--data new-data", "--staging --data staging"]) {
      assert.match(
        await run(`bazaar restore monday.bak ${flags}`),
        /\b1 erasure.*removed from the stock later: 3 of "Mug"/s,
      );
    }
    assert.match(await run("bazaar up --data new-data --archive archive"), /ready in/);
  });
