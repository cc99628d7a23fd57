/** Tests `bazaar drain` and `bazaar doctor` with real processes. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { metricByProcess } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import type { DoctorReport } from "../../../src/cli/diagnosis/doctor-checks.ts";
import { EtcdCluster, hasEtcd } from "../../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { openEngine } from "../../../src/replication/external/open-engine.ts";
import type { LogRecord } from "../../../src/replication/external/port/engine.ts";
import { joinMarket, readMarketSecret, startFirstHost } from "../hosts.test-support.ts";
import { isFullDepth, registerCleanup, runSuccessfully, startMarket } from "../market.test-support.ts";

const skip = hasEtcd ? false : "etcd is not installed";

async function readyzStatus({ url }: Market): Promise<number> {
  const response = await fetch(`${url}/readyz`);
  await response.text();
  return response.status;
}

const drainHost = (host: Market): Promise<string> =>
  runSuccessfully(host, "drain", "--grace", "0", "--timeout", "60");

async function placeOrderStatus({ url }: Market): Promise<number> {
  const body = JSON.stringify({ name: "FishCo", quantity: 1, type: "sell" });
  const response = await fetch(`${url}/api/orders`, {
    method: "POST",
    body,
    headers: { "content-type": "application/json" },
  });
  await response.text();
  return response.status;
}

async function startSingleEtcd(t: TestContext): Promise<string> {
  const etcd = await EtcdCluster.start(1);
  registerCleanup(t, () => etcd.close());
  const [endpoint] = etcd.options.endpoints;
  return `etcd://${endpoint?.host}:${endpoint?.port}`;
}

test("on three hosts under load, no order fails while the leader's host is drained and stopped, and a host that stops without a drain names a successor", {
  skip,
}, async (t) => {
  const url = await startSingleEtcd(t);
  const a = await startFirstHost(t, url);
  const [b, c] = await Promise.all([
    joinMarket(t, "b", url, readMarketSecret(a)),
    joinMarket(t, "c", url, readMarketSecret(a)),
  ]);
  await eventually("each front-end to reach all replicas", async () => {
    const frontends = await a.processes("frontend");
    return frontends.filter(({ reaches }) => reaches?.length === 3).length === 3;
  });
  for (let attempt = 0; (await a.leader()) !== "order-1"; attempt++) {
    assert.ok(attempt < 5, "host a leads after the others were drained");
    // Host a may have lost the leadership, because starting hosts b and c slowed it down. Draining b and c moves the
    // leadership back to a.
    for (const host of [b, c]) await drainHost(host);
    for (const host of [b, c]) await runSuccessfully(host, "drain", "--undo");
  }

  const outcomes: unknown[] = [];
  let isShopping = true;
  const shop = async (host: Market, goesOn = async () => isShopping): Promise<void> => {
    while (await goesOn()) {
      outcomes.push(await placeOrderStatus(host).catch(String));
      if (!isFullDepth) await sleep(30);
    }
  };
  // Like a load balancer, these clients stop using their host as soon as its `/readyz` fails.
  const leaving = [a, a].map((host) =>
    shop(host, async () => isShopping && (await readyzStatus(host)) === 200),
  );
  const staying = [b, b, c, c].map((host) => shop(host));
  const moreOrders = (least = outcomes.length + 20) =>
    eventually("more orders", () => outcomes.length >= least);
  try {
    await moreOrders();
    assert.match(await drainHost(a), /drained: .* order-[12]1 on the host [bc] leads/);
    await Promise.all(leaving);
    assert.equal(await readyzStatus(a), 503);
    assert.match(
      (await b.run("status")).stdout,
      /^frontend-1 +a +frontend +draining .*^the host a is draining/ms,
    );
    const draining = await metricByProcess(b.url, "bazaar_draining", 3);
    assert.deepEqual([...draining.values()].sort(), [0, 0, 1]);
    await runSuccessfully(a, "down");
    await moreOrders();
  } finally {
    isShopping = false;
    await Promise.allSettled([...leaving, ...staying]);
  }
  assert.deepEqual(new Set(outcomes), new Set([200]));
  const { leader } = await b.status();
  assert.equal((await b.process(leader ?? "")).orders, outcomes.length);

  const engine = openEngine(url);
  registerCleanup(t, () => engine.close());
  const records: LogRecord[] = [];
  const endWatch = engine.watch((record) => records.push(record));
  registerCleanup(t, endWatch);
  const { leader: leaderId, term } = await eventually("a leader's record", () =>
    records.findLast((record) => record.leader !== undefined),
  );
  const isOnB = (await b.processes("order")).some(({ id, host }) => id === leaderId && host === undefined);
  const [stopping, remaining] = isOnB ? [b, c] : [c, b];
  await stopping.stop();
  const next = await eventually("the next leader", () => records.find((record) => record.term > term));
  const last = records.findLast((record) => record.term === term);
  assert.deepEqual([last?.leader, last?.successor], [undefined, next.leader]);
  assert.equal(await placeOrderStatus(remaining), 200);
});

if (isFullDepth) {
  test("a host that is being drained for maintenance still serves requests, but runs the leader only if no other host can", {
    skip,
  }, async (t) => {
    const url = await startSingleEtcd(t);
    const a = await startFirstHost(t, url);
    assert.match(await drainHost(a), /drained: .* order-1 still leads, because no other host can/);
    assert.deepEqual([await readyzStatus(a), await placeOrderStatus(a)], [503, 200]);

    const { pid } = await a.process("frontend-1");
    await a.kill("frontend-1");
    const b = await joinMarket(t, "b", url, readMarketSecret(a));
    await eventually("the front-end to restart", async () => {
      const row = await a.process("frontend-1");
      return row.up && row.pid !== pid;
    });
    await eventually("a successor", async () => (await a.status()).drain?.hasSuccessor);
    assert.match(await drainHost(a), /drained: .* order-11 on the host b leads/);
    assert.deepEqual([await readyzStatus(a), await placeOrderStatus(a)], [503, 200]);

    assert.match(await drainHost(b), /drained: .* order-11 still leads, because no other host can/);
    assert.equal(await runSuccessfully(a, "drain", "--undo"), "this host is no longer draining\n");
    assert.equal(await b.waitForLeaderOtherThan("order-11"), "order-1");
    await eventually("the host to be ready", async () => (await readyzStatus(a)) === 200);
  });
}

test("a market on one machine can be drained, and `doctor` reports the drain among its problems", async (t) => {
  const market = await startMarket(t, { orders: 1, catalogs: 0, openFilesMax: 1_024 });
  assert.match(await drainHost(market), /drained: .* order-1 still leads/);
  const { code, stdout } = await market.run("doctor", "--json");
  const { findings, unchecked } = JSON.parse(stdout) as DoctorReport;
  const titles = findings.map(({ title }) => title);
  assert.deepEqual([code, unchecked], [3, []]);
  for (const title of [
    "This host is draining",
    "The market is open",
    "A front-end of this host serves only 896 connections",
  ])
    assert.ok(titles.includes(title), stdout);
});
