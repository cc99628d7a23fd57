/** Tests when `repair` is allowed, and the messages with which it is refused. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterStatus } from "../../../protocol/process.ts";
import { repairRefusal } from "./store-repair.ts";

type Row = ClusterStatus["processes"][number];

function statusRow(name: string, given: Partial<Row> = {}): Row {
  const role = name.startsWith("order-") ? "order" : "frontend";
  const place = { pid: 1, address: "127.0.0.1", port: 1, restarts: 0 };
  return { name, role, id: 1, ...place, up: true, life: "ready", state: "follower", ...given };
}

function cluster(...processes: Row[]): ClusterStatus {
  const market = { market: "stocks", resource: "stocks", engine: "embedded" };
  return { ...market, leader: "order-3", term: 1, processes };
}

const healthyOtherReplicas = [statusRow("order-2"), statusRow("order-3", { state: "leader" })];

test("a running or failed replica's database can be repaired if all other replicas are up", () => {
  for (const own of [statusRow("order-1"), statusRow("order-1", { up: false, life: "failed" })]) {
    assert.equal(
      repairRefusal(cluster(own, ...healthyOtherReplicas, statusRow("frontend-1")), "order-1"),
      undefined,
    );
  }
});

test("a repair is refused while another replica is down, paused, recovering or silent, and the message names that replica", () => {
  const { state: _, ...silent } = statusRow("order-2");
  const cases: readonly [Row, RegExp][] = [
    [statusRow("order-2", { up: false, life: "down" }), /order-2 is down/],
    [statusRow("order-2", { up: false, life: "paused" }), /order-2 is paused/],
    [statusRow("order-2", { state: "recovering" }), /order-2 is recovering/],
    [silent, /order-2 is silent/],
  ];
  for (const [broken, words] of cases) {
    const refusal = repairRefusal(cluster(statusRow("order-1"), broken, statusRow("order-3")), "order-1");
    assert.match(refusal ?? "", words);
  }
});

test("repairing a replica is refused if the remaining replicas would not form a majority", () => {
  assert.match(repairRefusal(cluster(statusRow("order-1")), "order-1") ?? "", /a group of 1 has no majority/);
});

test("repairing a front-end is refused, because only order replicas have a database", () => {
  const refusal = repairRefusal(
    cluster(statusRow("order-1"), ...healthyOtherReplicas, statusRow("frontend-1")),
    "frontend-1",
  );
  assert.match(refusal ?? "", /frontend-1 is not an order replica.*order-1, order-2, order-3/);
});
