/**
 * Upgrades a market of 2.0 process by process, as docs/operate/upgrade.md describes, while that release's client and payout
 * program work. Today's program takes over once the market has the new rules. The supervisor stays at 2.0 until the load has ended.
 */
import assert from "node:assert/strict";
import { rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { fileURLToPath } from "node:url";
import type { Market, MarketOptions } from "../../../lab/harness/market.ts";
import { bazaarScriptPath } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { latestRules } from "../../../src/app/schema.ts";
import { BazaarClient } from "../../../src/client/index.ts";
import { readStoredIndex } from "../../../src/storage/sqlite/file/stored-index.ts";
import { countOrders } from "../../../src/storage/sqlite/order-history.ts";
import { checkOutRelease, installRelease, needsRelease } from "../../payouts/old-release.ts";
import { isFullDepth, registerCleanup, startMarket } from "../market.test-support.ts";
import {
  compactLogsPast,
  shortLogOptions,
  startRecoveryFixture,
  waitForReplicaMessage,
} from "../recovery.test-support.ts";
import { ShopFolder } from "../shop-folder.test-support.ts";
import { operatorToken, readSettings, restartWithinMs, UpgradeLoad } from "./upgrade-load.test-support.ts";

const oldRules = 16;

/** Restarts a process with this signal, and returns the newest rules that its next run knows. */
async function restart(market: Market, name: string, signal: NodeJS.Signals = "SIGTERM") {
  const before = await market.process(name);
  market.signal(signal, [before]);
  await eventually(`${name} to exit`, async () => (await market.process(name)).pid !== before.pid);
  const { processes } = await market.untilHealthy(restartWithinMs);
  return processes.find((row) => row.name === name)?.knownRules;
}

const adoptedRules = async (market: Market) => (await market.processes("order")).map(({ rules }) => rules);

function installOldRelease(t: TestContext): readonly [URL, ShopFolder] {
  const [release, folder] = [installRelease(t, "2.0"), new ShopFolder(t)];
  folder.install(fileURLToPath(`${release}bin/bazaar.mjs`));
  return [release, folder];
}

/** The harness would otherwise state the access of a market of one's own. */
const environment = { BAZAAR_TOKEN: operatorToken, BAZAAR_MIN_ACCESS: "" };

/** Starts a market of 2.0 in the folder, and upgrades it. It must have these `settings`, and keep them. */
async function upgradeUnderLoad(
  t: TestContext,
  release: URL,
  folder: ShopFolder,
  options: MarketOptions,
  settings: object,
  firstOptions: MarketOptions = {},
): Promise<void> {
  const entry = fileURLToPath(`${release}bin/bazaar.mjs`);
  const started = { ...options, directory: folder.directory, catalogs: 1, environment };
  const market = await startMarket(t, { ...started, ...firstOptions, entry }, { awaitsLeader: false });
  const load = await UpgradeLoad.start(t, release, market.url);
  assert.partialDeepStrictEqual(load.settings, settings);
  await load.untilMoreIsPaidOut();
  async function restartUnderLoad(name: string, signal?: NodeJS.Signals): Promise<number | undefined> {
    const knownRules = await restart(market, name, signal);
    await load.untilMoreIsPaidOut();
    return knownRules;
  }

  await folder.run("bazaar backup before-upgrade.bak");
  // The supervisor starts each process from `entry`, so replacing that file stands for an installation.
  rmSync(entry);
  symlinkSync(bazaarScriptPath, entry);
  for (const name of ["order-1", "order-2", "order-3", "catalog-1"])
    assert.equal(await restartUnderLoad(name), latestRules);

  // The old front-end keeps the market on its rules, also after a crash of the leader.
  await restartUnderLoad(await market.leader(), "SIGKILL");
  assert.deepEqual(await adoptedRules(market), [oldRules, oldRules, oldRules]);

  await load.interruptTransfers();
  assert.equal(await restart(market, "frontend-1"), latestRules);
  await eventually("the new rules", async () =>
    (await adoptedRules(market)).every((rules) => rules === latestRules),
  );
  await load.replacePayoutProgram();
  await restartUnderLoad(await market.leader(), "SIGKILL");

  t.diagnostic(await load.stopAndVerify());
  assert.deepEqual(await market.findUnexpectedExits(), []);
  assert.equal(await market.findReplicaDifferences("--deep"), "");

  await market.stop();
  await market.up(started);
  await load.verifySettings();
}

test("a shop that `init` of 2.0 made is upgraded under load, and no order or refund is lost or repeated", {
  ...needsRelease("2.0"),
}, async (t) => {
  const [release, folder] = installOldRelease(t);
  // The payout program refunds only payments in the market's currency, and the load pays in dollars.
  await folder.run("bazaar init . --name Shop --currency USD --shipping yes < /dev/null");
  const words = ["--config", join(folder.directory, "bazaar.json")];
  const settings = { access: { kind: "shop" }, itemDefaults: { requiresShipping: true } };
  await upgradeUnderLoad(t, release, folder, { words }, settings);
});

const definition = { name: "shop", resource: "stocks", sides: ["buy"], items: [] };
/** The market is created with these options, and later started without them. */
const opening = {
  definition: { ...definition, itemDefaults: { requiresShipping: false } },
  words: ["--access", "open"],
};
/** A new market would differ in both. */
const openSettings = { access: { kind: "open" }, itemDefaults: { requiresShipping: false } };

test("an open market of 2.0 keeps its settings", needsRelease("2.0"), async (t) => {
  const [release, folder] = installOldRelease(t);
  if (isFullDepth) return await upgradeUnderLoad(t, release, folder, { definition }, openSettings, opening);
  const options = { definition, standalone: true, environment };
  const market = await startMarket(t, {
    ...options,
    ...opening,
    entry: fileURLToPath(`${release}bin/bazaar.mjs`),
  });
  await market.stop();
  await market.up(options);
  await eventually("the new rules", async () => (await adoptedRules(market))[0] === latestRules);
  const operator = new BazaarClient({ url: market.url, token: operatorToken });
  registerCleanup(t, () => operator.close());
  assert.partialDeepStrictEqual(await readSettings(operator), openSettings);
});

test("an upgraded replica that has fallen behind copies a state of 2.0, and that release still reads how far it is", {
  ...needsRelease("2.0"),
}, async (t) => {
  const release = installRelease(t, "2.0");
  const entry = fileURLToPath(`${release}bin/bazaar.mjs`);
  const { market, ledger } = await startRecoveryFixture(t, { ...shortLogOptions, entry });
  await ledger.placeOrders(20);
  await market.killAndKeepDown("order-1");
  await compactLogsPast(market, ledger, "order-1");
  rmSync(entry);
  symlinkSync(bazaarScriptPath, entry);
  await market.start("order-1");
  await waitForReplicaMessage(market, "order-1", /has rebuilt its database/);
  await waitForReplicaMessage(market, "order-1", /installed the snapshot/);
  await ledger.verify();
  await market.stop();

  const old = await import(`${release}src/storage/sqlite/file/stored-index.ts`);
  const directory = market.replicaDirectory("order-1");
  assert.ok(readStoredIndex(directory) > 0);
  assert.equal(old.readStoredIndex(directory), readStoredIndex(directory));
  const oldHistory = await import(`${release}src/storage/sqlite/order-history.ts`);
  const times = [[Date.now()]];
  assert.deepEqual(oldHistory.countOrders(market.data, times), countOrders(market.data, times));
});

test("the subcommands refuse a market that a version before 2.0 has started, but stop it", {
  ...needsRelease("1.0"),
}, async (t) => {
  const entry = fileURLToPath(`${checkOutRelease("1.0")}bin/bazaar.mjs`);
  const market = await startMarket(t, { standalone: true, entry });
  for (const words of [["status"], ["key", "list"], ["backup", market.file("refused.bak")]] as const) {
    const { code, stderr } = await market.run(words[0], ...words.slice(1));
    assert.match(stderr, /started by a version before 2\.0.*Stop the market/s);
    assert.equal(code, 1);
  }
  assert.equal((await market.run("down")).code, 0);
  await market.exited;
  await market.up({ standalone: true });
  assert.equal((await market.run("status")).code, 0);
});
