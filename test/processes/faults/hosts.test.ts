/**
 * One market on three hosts, with its log on a real etcd cluster. The hosts share this machine, so each has a data
 * directory and ports of its own.
 */
import assert from "node:assert/strict";
import { readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { present } from "../../../src/lib/assert.ts";
import { watchSupervisor } from "../../../src/processes/supervisor/control/control-client.ts";
import { EtcdCluster, hasEtcd } from "../../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { joinMarket, readMarketSecret } from "../hosts.test-support.ts";
import { isFullDepth, registerCleanup, runSuccessfully, startMarket } from "../market.test-support.ts";
import { awaitMoreOrders, ShopCommand } from "../visitor.test-support.ts";

const skip = hasEtcd ? false : "etcd is not installed";

/** Restores a backup into a new data directory. Returns the `startMarket` options that use that directory. */
async function restoreForStart(backup: string, ...words: readonly string[]) {
  const directory = `${backup}.restored`;
  const { code, stderr } = await bazaar("restore", backup, "--data", directory, ...words);
  assert.equal(code, 0, stderr);
  return { prepare: (data: string) => renameSync(directory, data) };
}

/** Returns a replica's CSV export of all orders up to log position `position`. */
async function exportOrdersThrough(market: Market, replica: string, position: number): Promise<string> {
  const { code, stdout, stderr } = await market.run("export", replica, "--through", `${position}`);
  assert.equal(code, 0, stderr);
  return stdout;
}

test("a market survives being moved by backup to three hosts on etcd, losing a host, and being moved back to one machine", {
  skip,
}, async (t) => {
  const etcd = await EtcdCluster.start(3);
  registerCleanup(t, () => etcd.close());
  const hosts = etcd.options.endpoints.map(({ host, port }) => `${host}:${port}`);
  const url = `etcd://${hosts.join(",")}/shop`;
  const single = await startMarket(t, { standalone: true });
  await runSuccessfully(single, "shop", "--iterations", "20");
  const moving = single.file("moving.backup");
  await runSuccessfully(single, "backup", moving);
  const { position: moved = 0, orders: movedOrders = 0 } = await single.process("order-1");
  const first = await exportOrdersThrough(single, "order-1", moved);
  await single.stop();
  const a = await startMarket(t, {
    ...(await restoreForStart(moving, "--orders", "1", "--log", url, "--host-name", "a")),
    catalogs: 1,
    words: ["--log", url, "--host-name", "other"],
  });
  assert.match(a.supervisorOutput, /--host-name other has no effect: [^\n]* for the host a\./);
  const secret = readMarketSecret(a);
  const [b, c] = await Promise.all([
    joinMarket(t, "b", url, secret, { catalogs: 1 }),
    joinMarket(t, "c", url, secret, { catalogs: 1 }),
  ]);
  const { processes } = await eventually("every host to know all processes", async () => {
    const cluster = await b.status();
    return cluster.processes.length === 9 && cluster.leader !== null ? cluster : undefined;
  });
  assert.deepEqual(
    processes.filter(({ role }) => role === "order").map(({ host }) => host),
    [undefined, "a", "c"],
  );

  // Start two watchers on host c: the first without request traces, the second with them. The second must still receive
  // the other hosts' traces.
  await c.watch();
  const kinds = new Set<string>();
  const tracing = new AbortController();
  const watched = watchSupervisor(
    c.data,
    (reply) => reply.kind === "event" && kinds.add(reply.event.event.kind),
    { stop: tracing.signal, level: "requests" },
  );
  await eventually("the trace of an order at another host", async () => {
    await call(`${b.url}/orders`, { body: { name: "FishCo", quantity: 9_999 } });
    return kinds.has("request-answered") && kinds.has("entry-applied");
  });
  tracing.abort();
  await watched;

  // `bazaar kill` on host c can kill a process that runs on host b.
  const { code, stderr } = await c.run("kill", "order-11");
  assert.deepEqual([code, stderr], [0, "order-11 was killed\n"]);

  const shop = new ShopCommand(t, b, ...(isFullDepth ? [] : ["--rate", "30"]));
  await eventually("the first orders", async () => {
    const row = (await b.status()).processes.find(({ name }) => name === "order-21");
    return (row?.orders ?? 0) > movedOrders + 5;
  });
  a.supervisor.kill("SIGKILL");
  await etcd.kill(present(etcd.members[0], "a member of etcd"));
  await awaitMoreOrders(b, 20);
  const { ordersRefused, everyOrderQueried } = await shop.stopAndVerify();
  assert.deepEqual([ordersRefused, everyOrderQueried], [{}, true]);
  await eventually("the others to miss the host", async () => (await c.status()).silentHosts?.includes("a"));

  // Replace the lost host with a new one that has the same name and an empty disk.
  const replaced = await joinMarket(t, "a", url, secret, { catalogs: 1 });
  await eventually("all hosts to run", async () => {
    const { processes: all, silentHosts } = await replaced.status();
    return silentHosts === undefined && all.length === 9;
  });
  assert.equal(await replaced.findReplicaDifferences(), "");

  const own = (await c.processes("order")).find(({ host }) => host === undefined);
  const { name: replica, position: last = 0 } = present(own, "the replica of this host");
  const returning = c.file("returning.backup");
  await runSuccessfully(c, "backup", returning);
  const all = await exportOrdersThrough(c, replica, last);
  await Promise.all([b, c, replaced].map((host) => host.stop()));
  const home = await startMarket(t, {
    catalogs: 0,
    standalone: !isFullDepth,
    ...(await restoreForStart(returning, "--orders", isFullDepth ? "3" : "1")),
  });
  assert.equal(await exportOrdersThrough(home, "order-1", last), all);
  assert.ok(all.startsWith(first) && all.length > first.length);
});

test("a host cannot join a market without the right BAZAAR_SECRET, and the error says what is wrong", {
  skip,
}, async (t) => {
  const etcd = await EtcdCluster.start(1);
  registerCleanup(t, () => etcd.close());
  const [endpoint] = etcd.options.endpoints;
  const url = `etcd://${endpoint?.host}:${endpoint?.port}`;
  await assert.rejects(joinMarket(t, "b", url, "ab".repeat(32)), /There is no market at this .* address yet/);
  await startMarket(t, { orders: 1, catalogs: 0, words: ["--log", url, "--host-name", "a"] });
  await assert.rejects(
    joinMarket(t, "b", url, "ab".repeat(32)),
    /BAZAAR_SECRET is not the secret of the market "stocks".*restore ARCHIVE --log URL/s,
  );
  await assert.rejects(joinMarket(t, "b", url, "short"), /BAZAAR_SECRET must be 64 hexadecimal digits/);
  await assert.rejects(
    startMarket(t, { words: ["--log", url, "--host-name", "b"] }),
    /belongs to the market "stocks"[\s\S]*use --join instead[\s\S]*restore ARCHIVE --log URL/,
  );
});

test("with --create-on, hosts that start at the same time form one market instead of two", {
  skip,
}, async (t) => {
  const etcd = await EtcdCluster.start(1);
  registerCleanup(t, () => etcd.close());
  const start = (name: string): Promise<Market> =>
    joinMarket(t, name, etcd.url(), "ab".repeat(32), { orders: 1, words: ["--create-on", "a"] });
  const idOf = ({ data }: Market): string =>
    JSON.parse(readFileSync(join(data, "cluster.json"), "utf8")).cluster;
  const [b, a] = await Promise.all([start("b"), start("a")]);
  assert.equal(idOf(a), idOf(b));
  await assert.rejects(startMarket(t, { words: ["--create-on", "a"] }), /--create-on needs --join/);

  const [file, second] = [a.file("market.backup"), `${etcd.url()}/second`];
  await runSuccessfully(a, "backup", file);
  await restoreForStart(file, "--log", second, "--host-name", "c");
  await assert.rejects(
    joinMarket(t, "a", second, readMarketSecret(a), { words: ["--create-on", "a"] }),
    /was restored to this etcd or PostgreSQL/,
  );
});
