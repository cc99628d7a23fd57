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

test("the same failure is judged by the rules of each system", () => {
  const published = (["asterix", "flask", "pygmy"] as const).map((protocol) => ({
    engine: "course",
    protocol,
  }));
  const outages = (...down: string[]): unknown => [{}, ...published].map((system) => outage(system, ...down));
  const [wait, fail, none] = ["Orders wait", "Orders fail", undefined];
  assert.deepEqual(outages("order-3"), [wait, none, fail, none]);
  assert.deepEqual(outages("order-1", "order-2"), [wait, none, none, none]);
  assert.deepEqual(outages("order-1", "order-2", "order-3"), [wait, fail, fail, fail]);
  assert.deepEqual(outages("catalog-1"), [none, fail, fail, fail]);
  assert.deepEqual(outages("frontend-1"), Array(4).fill("Clients are not served"));
});

test("no outage is concluded from what is unknown", () => {
  assert.equal(outage({ isPartial: true }, "order-2", "order-3"), undefined);
  const externalTiers = [{ name: "catalog-2", role: "catalog", id: 2, host: "127.0.0.1", port: 1 }] as const;
  assert.equal(outage({ engine: "course", protocol: "pygmy", externalTiers }, "catalog-1"), undefined);
});
