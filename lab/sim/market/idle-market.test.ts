/** The whole market without clients. Other histories have too many requests to let it quiesce. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { byDepth } from "../../../src/lib/depth.test-support.ts";

// Modules that are replaced or changed must be loaded after this one.
await import("../hooks.ts");
const { Coverage } = await import("../world/coverage.ts");
const { HttpClient } = await import("../world/http-client.ts");
const { runHistory } = await import("../world/world.ts");
const { SimCluster } = await import("./cluster.ts");

const faults = ["killed", "hung", "cut off"] as const;

/** The leader fails after `idleMs` without requests, and an order follows after `delayMs`. Returns how long it took. */
async function failover(seed: number, fault: (typeof faults)[number], idleMs: number, delayMs = 0) {
  const result = { orderMs: 0, stepsBefore: 0 };
  await runHistory({ seed, ms: 0, faults: false }, (world) => ({
    clients: { history: [], answeredAt: [] },
    async live() {
      const { schedule, network } = world;
      const kind = { hasEngine: false, otherItems: [], locations: [], frontendSettings: {} };
      const cluster = new SimCluster(network, new Coverage("market"), kind, {
        broken: (error) => schedule.fail(error),
        died: (_, error) => schedule.fail(error),
        rowProblem: () => undefined,
        emitted() {},
      });
      const http = new HttpClient(schedule);
      const wait = (ms: number) => schedule.run(schedule.now + ms);
      const send = async (method: "GET" | "POST", url: string, body?: object) => {
        const sentMs = schedule.now;
        const answer = { ms: 0, body: "" };
        const request = {
          method,
          url,
          headers: { "content-type": "application/json" },
          ...(body && { body: JSON.stringify(body) }),
        };
        void http
          .request(schedule.pick(cluster.frontendPorts), request, 10_000)
          .then((outcome) => Object.assign(answer, outcome, { ms: schedule.now - sentMs }));
        await world.until(
          url,
          11_000,
          () => answer.ms > 0,
          () => "",
        );
        return { ms: answer.ms, data: JSON.parse(answer.body).data };
      };
      const leader = () => cluster.replicas.find(({ leads }) => leads) ?? assert.fail("no leader");
      const lamp = { name: "Lamp", quantity: 1 };
      await cluster.begin();
      await wait(15_000);
      const { quantity } = (await send("GET", "/stocks/Lamp")).data;
      await send("POST", "/orders", lamp);
      await send("POST", "/holds", { ...lamp, expiresIn: idleMs / 1_000 + 3 });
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
      const order = await send("POST", "/orders", lamp);
      assert.equal(order.data.number, 1);
      result.orderMs = order.ms;
      await wait(7_000);
      assert.equal((await send("GET", "/stocks/Lamp")).data.quantity, quantity - 2, "the hold has expired");
    },
  }));
  return result;
}

const seeds = Array.from({ length: byDepth(1, 4, 30) }, (_, i) => i + 1);

for (const fault of faults)
  test(`a leader that is ${fault} in an idle market is replaced as fast as in a busy one`, async (t) => {
    for (const seed of seeds) {
      const [awake, idle] = [await failover(seed, fault, 0), await failover(seed, fault, 33_000)];
      const figures = `seed ${seed}: ${JSON.stringify({ awake, idle })}`;
      t.diagnostic(figures);
      assert.ok(idle.stepsBefore < awake.stepsBefore / 2, figures);
      // Election timeouts are random, and an awake follower's began with the last heartbeat.
      assert.ok(idle.orderMs < awake.orderMs + 200, figures);
    }
  });

test("a leader that hangs in an idle market is replaced without any request", async () => {
  for (const seed of seeds)
    assert.ok((await failover(seed, "hung", 33_000, 2_500)).orderMs < 250, `seed ${seed}`);
});
