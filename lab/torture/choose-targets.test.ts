import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "../../src/lib/random.ts";
import type { ClusterStatus } from "../../src/protocol/process.ts";
import { chooseTargets, NoFaultTarget } from "./choose-targets.ts";
import { type FaultTarget, resourcesAffectedBy, rolesByTarget } from "./fault-kinds.ts";
import { planLinkFault } from "./link-faults.ts";

const replicaRoles = { "order-1": "order", "order-2": "order", "order-3": "order" } as const;
const otherRoles = { "catalog-1": "catalog", "frontend-1": "frontend", "frontend-2": "frontend" } as const;

function clusterStatus(leader: string | null, down: readonly string[] = []): ClusterStatus {
  const processes = Object.entries({ ...replicaRoles, ...otherRoles }).map(([name, role], i) => {
    const up = !down.includes(name);
    const life = up ? "ready" : "down";
    return { name, role, id: i, pid: i + 1, address: "127.0.0.1", port: 1, up, life, restarts: 0 } as const;
  });
  return { market: "wares", resource: "wares", engine: "embedded", leader, term: 1, processes };
}

function possibleTargetNames(
  target: FaultTarget,
  status: ClusterStatus,
  busy: readonly string[] = [],
): Set<string> {
  const seen = new Set<string>();
  for (let seed = 0; seed < 30; seed++) {
    for (const { name } of chooseTargets(target, status, new Set(busy), seededRandom(seed))) seen.add(name);
  }
  return seen;
}

test('a fault aimed at "leader" hits the current leader, and one aimed at "follower" hits any other replica', () => {
  assert.deepEqual(possibleTargetNames("leader", clusterStatus("order-2")), new Set(["order-2"]));
  assert.deepEqual(
    possibleTargetNames("follower", clusterStatus("order-2")),
    new Set(["order-1", "order-3"]),
  );
  assert.deepEqual(
    possibleTargetNames("all replicas", clusterStatus("order-2")),
    new Set(Object.keys(replicaRoles)),
  );
});

test("a fault never hits a process that is down or under another fault, and is skipped if no suitable process remains", () => {
  assert.deepEqual(
    possibleTargetNames("follower", clusterStatus("order-2", ["order-1"])),
    new Set(["order-3"]),
  );
  assert.deepEqual(
    possibleTargetNames("front-end", clusterStatus("order-2"), ["frontend-1"]),
    new Set(["frontend-2"]),
  );
  assert.throws(() => possibleTargetNames("leader", clusterStatus(null)), NoFaultTarget);
  assert.throws(
    () => possibleTargetNames("follower and catalog", clusterStatus("order-1"), ["catalog-1"]),
    NoFaultTarget,
  );
});

test("every target that a fault can be aimed at matches at least one process in the cluster", () => {
  for (const target of Object.keys(rolesByTarget) as FaultTarget[]) {
    assert.ok(possibleTargetNames(target, clusterStatus("order-3")).size > 0, target);
  }
  assert.deepEqual(resourcesAffectedBy("pause-several", "leader and front-end"), ["leader", "front-end"]);
  assert.deepEqual(resourcesAffectedBy("isolate", "leader"), ["links"]);
  assert.deepEqual(resourcesAffectedBy("full-disk", "all replicas"), ["space"]);
  assert.deepEqual(resourcesAffectedBy("clock-jump", "all"), ["clock"]);
});

test("each kind of link fault cuts the expected links and directions, and `slow-links` only adds a delay", () => {
  const peers = ["order-2", "order-3", "frontend-1"];
  const plan = (kind: Parameters<typeof planLinkFault>[0]) =>
    planLinkFault(kind, "order-1", peers, seededRandom(1));
  assert.equal(plan("cut-link").cuts.length, 2);
  assert.equal(plan("cut-one-way").cuts.length, 1);
  assert.equal(plan("isolate").cuts.length, 6);
  const oneWay = plan("isolate-one-way").cuts;
  assert.equal(oneWay.length, 3);
  assert.ok(oneWay.every(({ from }) => from === "order-1") || oneWay.every(({ to }) => to === "order-1"));
  const { cuts, slow } = plan("slow-links");
  assert.deepEqual(cuts, []);
  assert.ok(slow !== undefined && slow.delayMs >= 5 && slow.delayMs <= 400 && slow.loss === 0);
});
