/**
 * Upgrades a market of 1.0 process by process, as docs/operate/upgrade.md describes, while that release's client and payout
 * program work. The supervisor stays at 1.0 until the load has ended.
 */
import assert from "node:assert/strict";
import { rmSync, symlinkSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import type { Market } from "../../../lab/harness/market.ts";
import { bazaarScriptPath } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { latestRules } from "../../../src/app/schema.ts";
import { checkOutRelease, needsRelease, programPaths } from "../../payouts/old-release.ts";
import { startMarket } from "../market.test-support.ts";
import { operatorToken, restartWithinMs, UpgradeLoad } from "./upgrade-load.test-support.ts";

const oldRules = 15;

/** Restarts a process with this signal, and returns the newest rules that its next run knows. */
async function restart(market: Market, name: string, signal: NodeJS.Signals = "SIGTERM") {
  const before = await market.process(name);
  market.signal(signal, [before]);
  await eventually(`${name} to exit`, async () => (await market.process(name)).pid !== before.pid);
  const { processes } = await market.untilHealthy(restartWithinMs);
  return processes.find((row) => row.name === name)?.knownRules;
}

const adoptedRules = async (market: Market) => (await market.processes("order")).map(({ rules }) => rules);

test("a market of 1.0 is upgraded under load without a failed order or refund, and keeps its settings", {
  ...needsRelease("1.0"),
}, async (t) => {
  const release = checkOutRelease(t, "1.0", programPaths);
  const entry = fileURLToPath(`${release}bin/bazaar.mjs`);
  const definition = { name: "shop", resource: "stocks", sides: ["buy"], items: [] };
  // The harness would otherwise state the access of a market of one's own.
  const environment = { BAZAAR_TOKEN: operatorToken, BAZAAR_MIN_ACCESS: "" };
  const options = { definition, catalogs: 1, environment };
  const market = await startMarket(t, { ...options, entry }, { awaitsLeader: false });
  const load = await UpgradeLoad.start(t, release, market.url);
  // A new market would differ in both.
  assert.partialDeepStrictEqual(load.settings, {
    access: { kind: "open" },
    itemDefaults: { requiresShipping: false },
  });
  await load.untilMoreIsPaidOut();
  async function restartUnderLoad(name: string, signal?: NodeJS.Signals): Promise<number | undefined> {
    const knownRules = await restart(market, name, signal);
    await load.untilMoreIsPaidOut();
    return knownRules;
  }

  // The supervisor starts each process from `entry`, so replacing that file stands for an installation.
  rmSync(entry);
  symlinkSync(bazaarScriptPath, entry);
  for (const name of ["order-1", "order-2", "order-3", "catalog-1"])
    assert.equal(await restartUnderLoad(name), latestRules);

  // The old front-end keeps the market on its rules, also after a crash of the leader.
  await restartUnderLoad(await market.leader(), "SIGKILL");
  assert.deepEqual(await adoptedRules(market), [oldRules, oldRules, oldRules]);

  assert.equal(await restartUnderLoad("frontend-1"), latestRules);
  await eventually("the new rules", async () =>
    (await adoptedRules(market)).every((rules) => rules === latestRules),
  );
  await restartUnderLoad(await market.leader(), "SIGKILL");

  t.diagnostic(await load.stopAndVerify());
  assert.deepEqual(await market.findUnexpectedExits(), []);
  assert.equal(await market.findReplicaDifferences("--deep"), "");

  await market.stop();
  await market.up(options);
  await load.verifySettings();
});

test("the subcommands refuse a market that a version before 1.0 has started, but stop it", {
  ...needsRelease("0.9"),
}, async (t) => {
  const entry = fileURLToPath(`${checkOutRelease(t, "0.9", programPaths)}bin/bazaar.mjs`);
  const market = await startMarket(t, { standalone: true, entry });
  for (const words of [["status"], ["key", "list"], ["backup", market.file("refused.bak")]] as const) {
    const { code, stderr } = await market.run(words[0], ...words.slice(1));
    assert.match(stderr, /started by a version before 1\.0.*Stop the market/s);
    assert.equal(code, 1);
  }
  assert.equal((await market.run("down")).code, 0);
  await market.exited;
  await market.up({ standalone: true });
  assert.equal((await market.run("status")).code, 0);
});
