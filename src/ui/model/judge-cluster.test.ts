import assert from "node:assert/strict";
import { test } from "node:test";
import { makeClusterStatus } from "./cluster.test-support.ts";
import { judgeCluster } from "./judge-cluster.ts";
import type { ObservedCluster } from "./observed-cluster.ts";

function outage(system: Partial<ObservedCluster>, ...down: readonly string[]): string | undefined {
  const rows = Object.fromEntries(down.map((name) => [name, { life: "down", up: false } as const]));
  return judgeCluster(
    makeClusterStatus(rows, { ...system, ...(down.includes("order-3") && { leader: null }) }),
  ).outage;
}

test("Bazaar's outages follow from its rules, but none is predicted for a published system", () => {
  const outages = (...down: string[]): unknown =>
    [{}, { engine: "course", protocol: "flask" } as const].map((system) => outage(system, ...down));
  assert.deepEqual(outages("order-3"), ["Orders wait", undefined]);
  assert.deepEqual(outages("order-1", "order-2"), ["Orders wait", undefined]);
  assert.deepEqual(outages("catalog-1"), [undefined, undefined]);
  assert.deepEqual(outages("frontend-1"), Array(2).fill("Clients are not served"));
});

test("no outage is concluded from what is unknown", () => {
  assert.equal(outage({ isPartial: true }, "order-2", "order-3"), undefined);
  const externalTiers = [{ name: "catalog-2", role: "catalog", id: 2, host: "127.0.0.1", port: 1 }] as const;
  assert.equal(outage({ engine: "course", protocol: "pygmy", externalTiers }, "catalog-1"), undefined);
});
