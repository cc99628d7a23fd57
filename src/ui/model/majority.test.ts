import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterOf } from "./cluster.test-support.ts";
import { consequenceOf, quorumStatusOf } from "./majority.ts";

const cut = (a: string, b: string) => [
  { from: a, to: b },
  { from: b, to: a },
];

test("only replicas that are running and connected count towards the majority", () => {
  assert.deepEqual(quorumStatusOf(clusterOf()), { replicas: 3, connected: 3, needed: 2, spare: 1 });
  const cases = [
    [{ "order-1": { life: "paused" } }, 0],
    [{ "order-1": { life: "down" }, "order-2": { state: "recovering" } }, -1],
    [{ "order-1": { membership: "learner" } }, 0],
    [{ "frontend-1": { life: "down" } }, 1],
  ] as const;
  for (const [changes, spare] of cases) assert.equal(quorumStatusOf(clusterOf(changes)).spare, spare);
  const one = { cuts: cut("order-1", "order-2"), slows: [] };
  assert.equal(quorumStatusOf(clusterOf({}, { links: one })).spare, 1, "order-3 still reaches both");
  const all = { cuts: [...one.cuts, ...cut("order-1", "order-3"), ...cut("order-2", "order-3")], slows: [] };
  assert.equal(quorumStatusOf(clusterOf({}, { links: all })).spare, -1);
});

test("with an external log, one working replica is enough", () => {
  const others = { engine: "etcd", links: { cuts: cut("order-1", "order-3"), slows: [] } };
  const changes = { "order-1": { life: "down" }, "order-2": { life: "down" } } as const;
  assert.equal(quorumStatusOf(clusterOf({}, others)).spare, 2);
  assert.equal(quorumStatusOf(clusterOf(changes, others)).spare, 0);
  const kill = { verb: "kill", name: "order-3", stayDown: true } as const;
  assert.match(consequenceOf(clusterOf({}, others), kill), /^Orders pause for about two seconds/);
  assert.match(consequenceOf(clusterOf(changes, others), kill), /^Orders stop .* no order replica is left/);
});

test("with the course engine, the predicted effect of a fault warns that nothing is safe", () => {
  const fault = { verb: "kill", name: "catalog-1", stayDown: false } as const;
  assert.match(consequenceOf(clusterOf({}, { engine: "course" }), fault), /^Nothing is safe/);
});

test("the predicted effect of a fault says whether orders will pause, stop or continue", () => {
  const kill = (name: string) => ({ verb: "kill", name, stayDown: true }) as const;
  assert.match(consequenceOf(clusterOf(), kill("leader")), /^Orders pause .* no other replica may fail/);
  assert.match(consequenceOf(clusterOf(), kill("order-1")), /^Orders continue; no other/);
  assert.match(consequenceOf(clusterOf(), kill("followers")), /^Orders stop/);
  assert.match(consequenceOf(clusterOf(), kill("frontends")), /^Clients cannot connect/);
  assert.match(consequenceOf(clusterOf(), kill("catalog-1")), /^Orders continue; one more/);
  const isolate = { verb: "cut", a: "leader", b: "followers", oneWay: false } as const;
  assert.match(consequenceOf(clusterOf(), isolate), /^Orders pause/);
});
