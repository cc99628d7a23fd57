import assert from "node:assert/strict";
import { test } from "node:test";
import { makeClusterStatus } from "../../health/cluster.test-support.ts";
import type { ObservedCluster } from "../../health/observed-cluster.ts";
import { judgeCluster } from "./judge-cluster.ts";

function outage(system: Partial<ObservedCluster>, ...down: readonly string[]): string | undefined {
  const rows = Object.fromEntries(down.map((name) => [name, { life: "down", up: false } as const]));
  return judgeCluster(
    makeClusterStatus(rows, { ...system, ...(down.includes("order-3") && { leader: null }) }),
  ).outage;
}

test("Bazaar's outages follow from its rules, but none is predicted for a published system", () => {
  const outages = (...down: string[]): unknown =>
    [{}, { engine: "course", protocol: "flask" } as const].map((system) => outage(system, ...down));
  assert.deepEqual(outages("order-3"), ["No replica leads", undefined]);
  assert.deepEqual(outages("order-1", "order-2"), ["Orders fail", undefined]);
  assert.deepEqual(outages("catalog-1"), [undefined, undefined]);
  assert.deepEqual(outages("frontend-1"), Array(2).fill("Clients are not served"));
});

test("no outage is concluded from what is unknown", () => {
  assert.equal(outage({ hasLogGaps: true }, "order-2", "order-3"), undefined);
});

test("a user's own front-end causes no outage, and only Replay blames the logs for not knowing it", () => {
  const own = { name: "frontend-1", role: "frontend", id: 1, host: "127.0.0.1", port: 1 } as const;
  const cluster = makeClusterStatus({}, { engine: "course", protocol: "flask" });
  const processes = cluster.processes.filter(({ name }) => name !== own.name);
  const judge = (source: Partial<ObservedCluster>): unknown => {
    const { outage, problems } = judgeCluster({ ...cluster, processes, ...source });
    return [outage, problems.some(({ title }) => title.includes("partly unknown"))];
  };
  assert.deepEqual(judge({ externalTiers: [own] }), [undefined, false]);
  assert.deepEqual(judge({ unloggedProcesses: [own] }), [undefined, true]);
});
