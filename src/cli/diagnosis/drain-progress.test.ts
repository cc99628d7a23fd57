import assert from "node:assert/strict";
import { test } from "node:test";
import { makeClusterStatus } from "../../health/cluster.test-support.ts";
import { drainBlockers } from "./drain-progress.ts";

const idleFrontend = { "frontend-1": { requests: 0 } };
const withoutSuccessor = { drain: { forMs: 0, hasSuccessor: false } };
const withSuccessor = { drain: { forMs: 0, hasSuccessor: true } };

test("a host is drained once its front-ends have no requests in progress and, if possible, another host has become the leader", () => {
  for (const [cluster, pending] of [
    [makeClusterStatus(idleFrontend, withoutSuccessor), []],
    [makeClusterStatus(idleFrontend, { ...withoutSuccessor, leader: null }), []],
    [makeClusterStatus(idleFrontend, withSuccessor), ["order-3 still leads"]],
    [makeClusterStatus(idleFrontend, { ...withSuccessor, leader: null }), ["no other host leads yet"]],
    [makeClusterStatus({ ...idleFrontend, "order-3": { host: "b" } }, withSuccessor), []],
    [
      makeClusterStatus({ "frontend-1": { requests: 2 } }, withoutSuccessor),
      ["frontend-1 has 2 requests in progress"],
    ],
    [makeClusterStatus({ "frontend-1": { requests: 2, host: "b" } }, withoutSuccessor), []],
    [
      makeClusterStatus({ "frontend-1": { requests: 0, silent: true } }, withoutSuccessor),
      ["frontend-1 does not respond"],
    ],
    [makeClusterStatus({ "frontend-1": { up: false, life: "starting" } }, withoutSuccessor), []],
    [makeClusterStatus({}, withoutSuccessor), ["frontend-1 has not begun to drain"]],
  ] as const)
    assert.deepEqual(drainBlockers(cluster), pending);
});

test("taking a host out of service waits up to five seconds for another host that can take over as leader", () => {
  const rows = { "order-1": { host: "b" }, "frontend-1": { requests: 0 } };
  const pendingAfter = (forMs: number) =>
    drainBlockers(makeClusterStatus(rows, { drain: { forMs, hasSuccessor: false } }));
  assert.deepEqual(
    [pendingAfter(4_999), pendingAfter(5_000)],
    [["no other host has announced yet that it can lead"], []],
  );
});
