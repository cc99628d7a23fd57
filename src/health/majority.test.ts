import assert from "node:assert/strict";
import { test } from "node:test";
import { makeClusterStatus } from "./cluster.test-support.ts";
import { describeFaultEffect, faultObstacle, quorumStatusOf } from "./majority.ts";

const twoWayCut = (a: string, b: string) => [
  { from: a, to: b },
  { from: b, to: a },
];

test("only replicas that are running and connected count towards the majority", () => {
  assert.deepEqual(quorumStatusOf(makeClusterStatus()), { replicas: 3, connected: 3, needed: 2, spare: 1 });
  const cases = [
    [{ "order-1": { life: "paused" } }, 0],
    [{ "order-1": { life: "down" }, "order-2": { state: "recovering" } }, -1],
    [{ "order-1": { membership: "learner" } }, 0],
    [{ "frontend-1": { life: "down" } }, 1],
  ] as const;
  for (const [changes, spare] of cases) assert.equal(quorumStatusOf(makeClusterStatus(changes)).spare, spare);
  const one = { cuts: twoWayCut("order-1", "order-2"), slows: [] };
  assert.equal(quorumStatusOf(makeClusterStatus({}, { links: one })).spare, 1, "order-3 still reaches both");
  const all = {
    cuts: [...one.cuts, ...twoWayCut("order-1", "order-3"), ...twoWayCut("order-2", "order-3")],
    slows: [],
  };
  assert.equal(quorumStatusOf(makeClusterStatus({}, { links: all })).spare, -1);
});

test("a lost disk is offered only for one of at least three healthy replicas, and no fault in one process", () => {
  const loss = { verb: "lose-disk", name: "leader" } as const;
  assert.equal(faultObstacle(makeClusterStatus(), loss), undefined);
  for (const change of [
    { life: "down" },
    { life: "paused" },
    { state: "recovering" },
    { membership: "none" },
  ] as const)
    assert.match(`${faultObstacle(makeClusterStatus({ "order-1": change }), loss)}`, /safe only if/);
  for (const name of ["followers", "catalog-1", "order-9"])
    assert.match(`${faultObstacle(makeClusterStatus(), { ...loss, name })}`, /single order replica/);
  for (const verb of ["lose-disk", "pause"] as const)
    assert.match(
      `${faultObstacle(makeClusterStatus({}, { standalone: true }), { ...loss, verb })}`,
      /--standalone/,
    );
});

test("with the log in etcd or PostgreSQL, one working replica is enough to take orders", () => {
  const others = { engine: "etcd", links: { cuts: twoWayCut("order-1", "order-3"), slows: [] } };
  const changes = { "order-1": { life: "down" }, "order-2": { life: "down" } } as const;
  assert.equal(quorumStatusOf(makeClusterStatus({}, others)).spare, 2);
  assert.equal(quorumStatusOf(makeClusterStatus(changes, others)).spare, 0);
  const kill = { verb: "kill", name: "order-3", stayDown: true } as const;
  assert.match(
    describeFaultEffect(makeClusterStatus({}, others), kill),
    /^Orders pause for about two seconds/,
  );
  assert.match(
    describeFaultEffect(makeClusterStatus(changes, others), kill),
    /^Orders stop .* no order replica is left/,
  );
});

test("the console warns that nothing is safe from a fault if the market uses the course's original protocol (`--log course`)", () => {
  const fault = { verb: "kill", name: "catalog-1", stayDown: false } as const;
  assert.match(describeFaultEffect(makeClusterStatus({}, { engine: "course" }), fault), /^Nothing is safe/);
});

test("the console's prediction for a fault says whether orders will pause, stop or continue", () => {
  const kill = (name: string) => ({ verb: "kill", name, stayDown: true }) as const;
  assert.match(
    describeFaultEffect(makeClusterStatus(), kill("leader")),
    /^Orders pause .* no other replica may fail/,
  );
  assert.match(describeFaultEffect(makeClusterStatus(), kill("order-1")), /^Orders continue; no other/);
  assert.match(
    describeFaultEffect(makeClusterStatus(), kill("followers")),
    /^Orders stop until this is healed/,
  );
  assert.match(
    describeFaultEffect(makeClusterStatus(), { ...kill("followers"), stayDown: false }),
    /^Orders stop until the restart/,
  );
  assert.match(describeFaultEffect(makeClusterStatus(), kill("frontends")), /^Clients get no answer/);
  assert.match(describeFaultEffect(makeClusterStatus(), kill("catalog-1")), /^Orders continue; one more/);
  const isolate = { verb: "cut", a: "leader", b: "followers", oneWay: false } as const;
  assert.match(describeFaultEffect(makeClusterStatus(), isolate), /^Orders pause/);
});
