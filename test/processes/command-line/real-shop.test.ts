/** Tests that simulated buyers and faults enter a real shop only with `--real-shop`. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { bazaar } from "../../../lab/harness/processes.ts";
import { runSuccessfully, startMarket, temporaryDirectory } from "../market.test-support.ts";

const briefly = ["--clients", "1", "--iterations", "2", "--mode", "order", "--sides", "buy"];
const faults = ["kill leader", "pause all", "cut all frontends", "slow all 50", "slow all 0 --loss 0.1"];

for (const [kind, isOwn, words, reason] of [
  [
    "an open market of one's own with a sample's name",
    true,
    ["--access", "open"],
    /is not a built-in market/,
  ],
  ["a built-in market that requires keys", false, ["--access", "shop"], /requires keys/],
  ["a built-in market with --min-access", false, ["--min-access", "private"], /requires keys/],
] as const)
  test(`simulated buyers and faults enter ${kind} only with --real-shop`, async (t) => {
    const folder = temporaryDirectory(t);
    const file = join(folder, "own.json");
    const items = [{ name: "Mug", priceMinor: 900, quantity: 500 }];
    writeFileSync(file, JSON.stringify({ name: "books", resource: "books", currency: "USD", items }));
    const market = await startMarket(t, {
      words: ["--standalone", ...words, ...(isOwn ? ["--market", file] : [])],
    });
    const run = (line: string) => market.run(...(line.split(" ") as [string, ...string[]]));
    const refusals = await Promise.all([
      market.run("shop", ...briefly),
      bazaar("shop", "--url", market.url, ...briefly),
      bazaar("shop", "--url", market.url, "--dialect", "asterix", ...briefly),
      bazaar("evaluate", "--quick", "--url", market.url, "--out", folder),
      ...(isOwn ? faults : faults.slice(0, 1)).map((fault) => run(fault)),
    ]);
    for (const { code, stderr } of refusals) {
      assert.equal(code, 2, stderr);
      assert.match(stderr, reason);
      assert.match(stderr, /add --real-shop/);
    }
    const countOrders = async (): Promise<number> =>
      (await market.run("export", "orders")).stdout.trim().split("\n").length - 1;
    assert.equal(await countOrders(), 0);
    await runSuccessfully(market, "shop", "--real-shop", ...briefly);
    assert.equal(await countOrders(), 2);
    for (const words of ["slow all 0", "kill leader --real-shop"])
      assert.doesNotMatch((await run(words)).stderr, /real.shop/);
  });

for (const words of [[], ["--dialect", "toystore"], ["--market", "books"]])
  test(`\`shop\` needs no flag for the sample of \`up ${words.join(" ")}\``, async (t) => {
    const market = await startMarket(t, { words: ["--standalone", ...words] });
    await runSuccessfully(market, "shop", ...briefly);
    const { code, stderr } = await bazaar("shop", "--url", market.url, ...briefly);
    assert.equal(code, 0, stderr);
  });
