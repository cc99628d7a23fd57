/** The names, numbers and ports of hosts, with real processes on a real etcd. */
import assert from "node:assert/strict";
import { cpSync, statSync } from "node:fs";
import { createServer } from "node:http";
import { type TestContext, test } from "node:test";
import { call } from "../../../lab/harness/http.ts";
import type { Market, MarketOptions } from "../../../lab/harness/market.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { lastPathFile } from "../../../src/cli/startup/copied-data.ts";
import { internalHost, PortAllocator } from "../../../src/lib/net/port-blocks.ts";
import { closeServer, listen, portOf } from "../../../src/lib/net/server-socket.ts";
import type { HostRecord } from "../../../src/processes/supervisor/data-directory/host-record.ts";
import { withEngine } from "../../../src/processes/supervisor/hosts/shared-market.ts";
import { EtcdCluster, hasEtcd } from "../../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { joinMarket, readMarketSecret, startFirstHost } from "../hosts.test-support.ts";
import { isFullDepth, registerCleanup, runSuccessfully, startMarket } from "../market.test-support.ts";

const skip = hasEtcd ? false : "etcd is not installed";

const fullEtcdTest = (name: string, body: (t: TestContext) => Promise<void>): unknown =>
  isFullDepth && test(name, { skip }, body);

async function startEtcd(t: TestContext): Promise<string> {
  const etcd = await EtcdCluster.start(1);
  registerCleanup(t, () => etcd.close());
  return etcd.url();
}

/** Gives the host numbers in this range to hosts that are gone. */
const useUpNumbers = (url: string, first: number, last: number): Promise<void> =>
  withEngine(url, async (engine) => {
    const numbers = Array.from({ length: last - first + 1 }, (_, i) => first + i);
    for (let i = 0; i < numbers.length; i += 50)
      await Promise.all(numbers.slice(i, i + 50).map((n) => engine.putRecord(`numbers/${n}`, `gone-${n}`)));
  });

const readRecord = (url: string, name: string): Promise<HostRecord> =>
  withEngine(url, async (engine) => JSON.parse((await engine.records("hosts/")).get(`hosts/${name}`) ?? ""));

/** Returns the first of some consecutive ports that no other test uses. */
const reservePorts = (): Promise<number> => new PortAllocator(Math.random).choose(internalHost);

const copyOf = ({ data }: Market, url: string): MarketOptions => ({
  catalogs: 0,
  words: ["--log", url],
  // The copy cannot see its original's directory, as on another machine.
  prepare: (copy) =>
    cpSync(data, copy, {
      recursive: true,
      filter: (path) => !statSync(path).isSocket() && !path.endsWith(lastPathFile),
    }),
});

const order = ({ url }: Market, key?: string) =>
  call(`${url}/orders`, {
    body: { name: "FishCo", quantity: 1 },
    ...(key !== undefined && { key }),
  });

const probe = async ({ url }: Market, path: string): Promise<number> => (await call(url + path)).status;

test("hosts keep their identity", { skip }, async (t) => {
  const url = await startEtcd(t);
  const port = await reservePorts();
  const a = await startFirstHost(t, url);
  await useUpNumbers(url, 2, 99);
  const b = await joinMarket(t, "b", url, readMarketSecret(a), {
    words: ["--host-ports", `${port}-${port + 1}`],
  });

  await t.test("the 100th name joins, and uses only the ports of --host-ports", async () => {
    const { orders, controlPort } = await readRecord(url, "b");
    assert.deepEqual([orders, controlPort], [[{ id: 991, name: "order-991", port }], port + 1]);
    assert.match((await b.run("member", "add")).stderr, /^bazaar: No port of --host-ports \d+-\d+ is left/);
  });

  await t.test("the rollout probe fails on a ready host whose replica does not have the orders", async () => {
    await eventually("the probe to pass", async () => (await probe(b, "/readyz/rollout")) === 200);
    await b.killAndKeepDown("order-991");
    await eventually(
      "only the rollout probe to fail",
      async () => (await probe(b, "/readyz")) === 200 && (await probe(b, "/readyz/rollout")) === 503,
    );
  });

  await t.test("a copy of a running host's directory is refused", async (part) => {
    const { run } = await readRecord(url, "a");
    await assert.rejects(
      startMarket(part, copyOf(a, url)),
      /exited with 2[\s\S]*A host with the name a is running this market already, at 127\.0\.0\.1\.\s+One of the two data directories is a copy/,
    );
    assert.equal((await readRecord(url, "a")).run, run);
  });

  await t.test("a start does not call a stopped host up", async () => {
    await Promise.all([a.stop(), b.stop()]);
    await a.up();
    assert.deepEqual((await a.status()).silentHosts, ["b"]);
    assert.doesNotMatch(a.supervisorOutput, /is up and part of the market/);
  });

  await t.test("an empty host whose namesake runs joins under a new name, and outlives it", async (part) => {
    const successor = await joinMarket(part, "a", url, readMarketSecret(a));
    await eventually(
      "the successor to be ready",
      async () => (await probe(successor, "/readyz/rollout")) === 200,
    );
    assert.notEqual((await readRecord(url, "a.2")).run, (await readRecord(url, "a")).run);
    await a.stop();
    await eventually("the successor to take an order", async () => (await order(successor)).status === 200);
  });
});

fullEtcdTest(
  "a copy that started while its original was paused stops when the original returns",
  async (t) => {
    const url = await startEtcd(t);
    const a = await startFirstHost(t, url);
    const { processes } = await a.status();
    const signalOriginal = (signal: NodeJS.Signals): void => {
      a.supervisor.kill(signal);
      a.signal(signal, processes);
    };
    signalOriginal("SIGSTOP");
    const copy = await startMarket(t, copyOf(a, url)).finally(() => signalOriginal("SIGCONT"));
    assert.equal(await copy.exited, 1);
    assert.match(copy.supervisorOutput, /is running this market already.* This one started later, and stops/);
    await eventually("the original to be ready", async () => (await probe(a, "/readyz/rollout")) === 200);
    assert.equal((await order(a)).status, 200);
  },
);

fullEtcdTest(
  "the 1,000th name takes over a dead host's ports, leadership, idempotency keys and webhook",
  async (t) => {
    const url = await startEtcd(t);
    const port = await reservePorts();
    const options = {
      catalogs: 1,
      words: ["--host-ports", `${port}-${port + 3}`, "--allow-private-webhooks"],
    };
    let deliveries = "";
    const receiver = createServer((request, response) =>
      request.on("data", (chunk) => (deliveries += chunk)).on("end", () => response.end()),
    );
    await listen(receiver, { host: internalHost, port: 0 });
    registerCleanup(t, () => closeServer(receiver.closeAllConnections() ?? receiver));
    const a = await startFirstHost(t, url);
    const secret = readMarketSecret(a);
    await useUpNumbers(url, 2, 99);
    const b = await joinMarket(t, "b", url, secret, options);
    const first = await order(b, "first");
    b.supervisor.kill("SIGKILL");
    await b.close();

    await useUpNumbers(url, 101, 999);
    const c = await joinMarket(t, "c", url, secret, options);
    await eventually("the probe to pass", async () => (await probe(c, "/readyz/rollout")) === 200);
    assert.equal((await readRecord(url, "c")).controlPort, (await readRecord(url, "b")).controlPort);
    for (const host of [a, c])
      await eventually("only the running hosts' processes to be listed and reached", async () => {
        const { processes, silentHosts } = await host.status();
        const reached = processes.flatMap(({ reaches = [] }) => reaches);
        return processes.length === 5 && `${silentHosts}` === "b" && `${reached.sort()}` === "1,1,9991,9991";
      });
    assert.deepEqual((await order(c, "first")).body, first.body);
    await runSuccessfully(c, "member", "add");
    assert.equal(await c.findReplicaDifferences("--deep"), "");

    await a.stop();
    assert.match(await c.waitForLeaderOtherThan("order-1"), /^order-999[12]$/);
    await runSuccessfully(c, "webhook", "add", `http://${internalHost}:${portOf(receiver)}/`);
    assert.match((await order(c)).headers.get("idempotency-key") ?? "", /^bz-\d+-\d+-[0-9a-f]{8}$/);
    await eventually("the webhook's delivery", () => deliveries.includes("FishCo"));
    await runSuccessfully(c, "kill", "order-9991");
    await runSuccessfully(c, "backup", c.file("market.backup"));
    await c.stop();
    await c.up();
    assert.deepEqual((await order(c, "first")).body, first.body);
  },
);
