/**
 * Tests an idle market in the simulator. The regular simulated runs have so many requests that the market never becomes
 * idle.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { byDepth } from "../../../src/lib/depth.test-support.ts";
import type { World } from "../world/world.ts";

// Load the module hooks first, so that they apply to the production modules imported below.
await import("../hooks.ts");
const { Coverage } = await import("../world/coverage.ts");
const { createHttpClient } = await import("../world/http-client.ts");
const { runSimulation } = await import("../world/world.ts");
const { createCluster } = await import("./cluster.ts");

const leaderFaults = ["killed", "hung", "cut off"] as const;

const lampOrder = { name: "Lamp", quantity: 1 };

async function startMarket(world: World, frontendSettings: object) {
  const { schedule, network } = world;
  const kind = { hasEngine: false, otherItems: [], locations: [], frontendSettings };
  const cluster = createCluster(network, new Coverage("market"), kind, {
    died: (_, error) => schedule.fail(error),
    rowProblem: () => undefined,
    emitted() {},
  });
  const http = createHttpClient(schedule);
  const port = schedule.pick(cluster.frontendPorts);
  const wait = (ms: number) => schedule.run(schedule.now + ms);
  const send = async (method: "GET" | "POST", url: string, body?: object) => {
    const sentMs = schedule.now;
    const answer = { ms: 0, body: "", headers: new Map<string, string>() };
    const request = {
      method,
      url,
      headers: { "content-type": "application/json" },
      ...(body && { body: JSON.stringify(body) }),
    };
    void http
      .request(port, request, 10_000)
      .then((outcome) => Object.assign(answer, outcome, { ms: schedule.now - sentMs }));
    // Advance time in 1 ms steps, so that the caller can send its next request right after this answer.
    while (answer.ms === 0) await wait(1);
    return { ms: answer.ms, cache: answer.headers.get("x-cache"), data: JSON.parse(answer.body).data };
  };
  await cluster.begin();
  await wait(15_000);
  return { schedule, network, cluster, wait, send };
}

function withMarket(
  seed: number,
  frontendSettings: object,
  use: (market: Awaited<ReturnType<typeof startMarket>>) => Promise<void>,
) {
  return runSimulation({ seed, ms: 0, faults: false }, (world) => ({
    clients: { history: [], answeredAt: [] },
    live: async () => use(await startMarket(world, frontendSettings)),
  }));
}

/**
 * Leaves a market idle for `idleMs`, makes its leader fail, and places an order `delayMs` later. Returns the order's
 * latency, and the number of simulator events in the last idle second.
 */
async function measureFailover(
  seed: number,
  fault: (typeof leaderFaults)[number],
  idleMs: number,
  delayMs = 0,
) {
  const result = { orderMs: 0, stepsBefore: 0 };
  await withMarket(seed, { cache: 64 }, async ({ schedule, network, cluster, wait, send }) => {
    const leader = () => cluster.replicas.find(({ leads }) => leads) ?? assert.fail("no leader");
    const { quantity } = (await send("GET", "/stocks/Lamp")).data;
    await send("POST", "/orders", lampOrder);
    await send("POST", "/holds", { ...lampOrder, expiresIn: idleMs / 1_000 + 3 });
    const term = leader().process.running?.status().term;
    await wait(idleMs + 1_000 * schedule.random());
    const { steps } = schedule;
    await wait(1_000);
    result.stepsBefore = schedule.steps - steps;
    const { machine, process } = leader();
    assert.equal(process.running?.status().term, term, "an idle market keeps its leader");
    if (fault === "killed") cluster.kill(machine);
    else if (fault === "hung") machine.pause();
    else network.partition([machine], cluster.machines);
    await wait(delayMs);
    const order = await send("POST", "/orders", lampOrder);
    assert.equal(order.data.number, 1);
    result.orderMs = order.ms;
    await wait(7_000);
    assert.equal((await send("GET", "/stocks/Lamp")).data.quantity, quantity - 2, "the hold has expired");
  });
  return result;
}

const seeds = Array.from({ length: byDepth(1, 1, 30) }, (_, i) => i + 1);

for (const fault of leaderFaults)
  test(`a leader that is ${fault} in an idle market is replaced as fast as in a busy one`, async (t) => {
    for (const seed of seeds) {
      const [awake, idle] = [
        await measureFailover(seed, fault, 0),
        await measureFailover(seed, fault, 33_000),
      ];
      const figures = `seed ${seed}: ${JSON.stringify({ awake, idle })}`;
      t.diagnostic(figures);
      assert.ok(idle.stepsBefore < awake.stepsBefore / 2, figures);
      // Allow 200 ms more: election timeouts are random, and in a busy market a follower's timeout has already been
      // running since the last heartbeat.
      assert.ok(idle.orderMs < awake.orderMs + 200, figures);
    }
  });

test("a killed leader is replaced without waiting for a redial, an election timeout or a lease", async () => {
  for (const seed of seeds)
    await withMarket(seed, { cache: 64 }, async ({ cluster, wait, send }) => {
      for (const { disk } of cluster.replicas)
        Object.assign(disk.times.latency, { syncMs: 0.5, stallChance: 0 });
      await send("GET", "/stocks/Lamp");
      await wait(500);
      assert.equal((await send("GET", "/stocks/Lamp")).cache, "hit", "the front-end holds a lease");
      cluster.kill((cluster.replicas.find(({ leads }) => leads) ?? assert.fail("no leader")).machine);
      await wait(9);
      const states = cluster.replicas.map(({ process }) => process.running?.status().state);
      assert.ok(states.includes("leader") || states.includes("candidate"), `seed ${seed}: ${states}`);
      const { ms } = await send("POST", "/orders", lampOrder);
      assert.ok(ms < 50, `seed ${seed}: ${ms} ms`);
    });
});

test("a hung leader is replaced even while the market receives no requests", async () => {
  for (const seed of seeds)
    assert.ok((await measureFailover(seed, "hung", 33_000, 2_500)).orderMs < 250, `seed ${seed}`);
});

test("after a market was idle, its first read of an item or list is a cache miss, and the following reads are hits", async () => {
  for (const seed of seeds)
    await withMarket(seed, { cache: 64 }, async ({ schedule, wait, send }) => {
      for (const url of ["/stocks/Lamp", "/stocks/1", "/stocks"]) {
        await wait(35_000 + 1_000 * schedule.random());
        const reads = [await send("GET", url), await send("GET", url), await send("GET", url)];
        assert.deepEqual(
          reads.map(({ cache }) => cache),
          ["miss", "hit", "hit"],
          `seed ${seed}: ${url}`,
        );
      }
    });
});

test("a read that directly follows an order does not wait for the leader's next heartbeat: its median latency is under 10 ms", async () => {
  for (const seed of seeds)
    await withMarket(seed, { cache: 64 }, async ({ schedule, cluster, wait, send }) => {
      // Make all disks fast. A follower applies only what it has synced, and some simulated disks take longer than a
      // heartbeat interval.
      for (const { disk } of cluster.replicas) disk.times.latency.syncMs = 0.5;
      for (const url of ["/stocks", "/stocks?q=lamp", "/stocks/Unknown", "/orders/0", "/orders"]) {
        const times = [];
        for (let i = 0; i < 9; i++) {
          await wait(100 + 50 * schedule.random());
          await send("POST", "/orders", { ...lampOrder, type: i % 2 === 0 ? "buy" : "sell" });
          times.push((await send("GET", url)).ms);
        }
        // The median is not affected by a follower's occasional stall.
        assert.ok(Number(times.sort((a, b) => a - b)[4]) < 10, `seed ${seed}: ${url} took ${times} ms`);
      }
    });
});

test("a front-end without a cache needs only one internal round trip to read an item or an order", async () => {
  for (const seed of seeds)
    await withMarket(seed, { cache: 0 }, async ({ network, cluster, wait, send }) => {
      await send("POST", "/orders", lampOrder);
      await send("GET", "/stocks/Lamp");
      for (const { machine } of cluster.frontends) network.slowDownMachine(machine, 10);
      await wait(500);
      const { ms: clientMs } = await send("GET", "/healthz");
      for (const url of ["/stocks/Lamp", "/stocks/Lamp", "/orders/0"]) {
        const { ms, cache } = await send("GET", url);
        assert.deepEqual([cache, Math.round((ms - clientMs) / 20)], ["bypass", 1], `seed ${seed}: ${url}`);
      }
    });
});
