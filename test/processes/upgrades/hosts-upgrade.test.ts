/**
 * Upgrades three hosts of 2.0 one by one, as docs/operate/several-machines.md describes, while that release's client and payout
 * program work through a load balancer. The log is on a real etcd, and the load balancer is Caddy.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { fileURLToPath } from "node:url";
import { call } from "../../../lab/harness/http.ts";
import { bazaarScriptPath } from "../../../lab/harness/processes.ts";
import { unexpectedExits } from "../../../lab/harness/timeline.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { latestRules } from "../../../src/app/schema.ts";
import { present } from "../../../src/lib/assert.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { quoteForShell } from "../../../src/lib/quote-for-shell.ts";
import { readLoggedEvents } from "../../../src/processes/supervisor/children/logged-events.ts";
import type { ClusterStatus } from "../../../src/protocol/process.ts";
import {
  EtcdCluster,
  skipWithoutEtcd,
} from "../../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { installRelease, needsRelease } from "../../payouts/old-release.ts";
import { inlineCommand } from "../guide-reader.test-support.ts";
import { printOutputIfFailed, registerCleanup, temporaryDirectory } from "../market.test-support.ts";
import { skipWithoutProxy, startProxy } from "../proxy.test-support.ts";
import { ShopFolder } from "../shop-folder.test-support.ts";
import { operatorToken, restartWithinMs, UpgradeLoad } from "./upgrade-load.test-support.ts";

const oldRules = 16;
const skip = skipWithoutEtcd || skipWithoutProxy("caddy") || needsRelease("2.0").skip;

interface Host {
  readonly folder: ShopFolder;
  /** The variables and the command with which both versions are started. */
  readonly start: string;
}

/** Prepares a host as "Set up three hosts" does, but with etcd, and with a directory as the shared archive. */
async function prepareHost(
  t: TestContext,
  release: URL,
  name: string,
  shared: { readonly engineUrl: string; readonly archive: string },
): Promise<Host> {
  const folder = new ShopFolder(t);
  registerCleanup(t, () =>
    printOutputIfFailed(t, {
      describe: () => `host ${name}:\n${folder.started.stdout}${folder.started.stderr}`,
    }),
  );
  folder.install(fileURLToPath(`${release}bin/bazaar.mjs`));
  // The payout program refunds only payments in the market's currency, and the load pays in dollars.
  await folder.run("bazaar init . --name Shop --currency USD --shipping yes < /dev/null");
  const start =
    `export BAZAAR_SECRET=${"ab".repeat(32)} BAZAAR_TOKEN=${quoteForShell(operatorToken)} BAZAAR_PORT=${await choosePort()}\n` +
    `bazaar up --config bazaar.json --host-name ${name} --create-on a --join ${shared.engineUrl} ` +
    `--archive ${quoteForShell(shared.archive)} --auto-restore --orders 1 --catalogs 1 --trust-proxy 127.0.0.1 --console off`;
  return { folder, start };
}

/** Starts a host, and waits until it has all orders placed before its start. */
async function startHost({ folder, start }: Host): Promise<void> {
  await folder.run(start);
  const isReady = async (): Promise<boolean> => (await call(`${folder.url}/readyz/rollout`)).status === 200;
  await eventually("/readyz/rollout to pass", isReady, restartWithinMs);
}

/** Returns the URL of a load balancer that sends requests in turn to the hosts whose `/readyz` passes. */
async function startLoadBalancer(t: TestContext, hosts: readonly Host[]): Promise<string> {
  const port = await choosePort();
  const site = `http://127.0.0.1:${port} {
    bind 127.0.0.1
    reverse_proxy ${hosts.map(({ folder }) => new URL(folder.url).host).join(" ")} {
      lb_policy round_robin
      health_uri /readyz
      health_interval 250ms
    }
  }`;
  await startProxy(t, "caddy", port, site);
  return `http://127.0.0.1:${port}`;
}

/** Waits until the replicas of all three hosts have adopted these rules, and the given host runs only the new version. */
async function untilRules({ folder }: Host, adopted: number): Promise<void> {
  const isReached = async (): Promise<boolean> => {
    const { processes } = await folder.json<ClusterStatus>("status");
    return (
      processes.filter(({ role, rules }) => role === "order" && rules === adopted).length === 3 &&
      processes.every(({ host, knownRules }) => host !== undefined || knownRules === latestRules)
    );
  };
  await eventually(`rules ${adopted} on all hosts`, isReached, restartWithinMs);
}

test("three hosts of 2.0 are upgraded under load, and no order or refund is lost or repeated", {
  skip,
}, async (t) => {
  const release = installRelease(t, "2.0");
  const etcd = await EtcdCluster.start(1);
  registerCleanup(t, () => etcd.close());
  const shared = { engineUrl: etcd.url(), archive: join(temporaryDirectory(t), "archive") };
  const hosts = await Promise.all(["a", "b", "c"].map((name) => prepareHost(t, release, name, shared)));
  await Promise.all(hosts.map(startHost));
  const load = await UpgradeLoad.start(t, release, await startLoadBalancer(t, hosts));
  await load.untilMoreIsPaidOut();

  const { folder: first } = present(hosts[0], "a host");
  await first.run(inlineCommand("operate/several-machines", "backup"));
  await load.interruptTransfers();
  for (const host of hosts) {
    // This load balancer needs less than the usual grace. A busy machine may need more than the usual timeout.
    await host.folder.run("bazaar drain --grace 1 --timeout 60", "bazaar down");
    // The old program ends at its first request to an upgraded host, and the new one needs the new rules.
    await (host === hosts[0] ? load.untilMoreIsPaidOut() : load.untilMoreIsRecorded());
    host.folder.install(bazaarScriptPath);
    await startHost(host);
    await untilRules(host, host === hosts.at(-1) ? latestRules : oldRules);
    await load.untilMoreIsRecorded();
  }
  await load.replacePayoutProgram();

  t.diagnostic(await load.stopAndVerify());
  // Exit code 4 means that not all replicas could be compared yet.
  const checked = await eventually(
    "a comparison of all replicas",
    () => first.attempt("bazaar check --deep").then((result) => result.code !== 4 && result),
    restartWithinMs,
  );
  assert.equal(checked.code, 0, checked.stdout + checked.stderr);
  for (const { folder } of hosts)
    assert.deepEqual(unexpectedExits(readLoggedEvents(join(folder.directory, "data/logs")), new Set()), []);
});

test("a host refuses to start beside one before 2.0, and starts once that has stopped", {
  skip: skipWithoutEtcd || needsRelease("1.0").skip,
}, async (t) => {
  const release = installRelease(t, "1.0");
  const etcd = await EtcdCluster.start(1);
  registerCleanup(t, () => etcd.close());
  const shared = { engineUrl: etcd.url(), archive: join(temporaryDirectory(t), "archive") };
  const [a, b] = [await prepareHost(t, release, "a", shared), await prepareHost(t, release, "b", shared)];
  await startHost(a);
  b.folder.install(bazaarScriptPath);
  const { code, stderr } = await b.folder.attempt(b.start.replace("bazaar up", "timeout 120 bazaar up"));
  assert.match(stderr, /before 2\.0.*: a\..*Stop the market/s);
  assert.equal(code, 2);
  assert.equal((await a.folder.json<ClusterStatus>("status")).processes[0]?.rules, 15);

  a.folder.install(bazaarScriptPath);
  await a.folder.run("bazaar down");
  for (const host of [a, b]) await startHost(host);
});
