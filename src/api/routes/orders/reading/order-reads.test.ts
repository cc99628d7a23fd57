/**
 * Tests that a cancelled order is never shown as active from a lagging replica, unless the client asks for stale data.
 */
import assert from "node:assert/strict";
import { afterEach, describe, test } from "node:test";
import { present } from "../../../../lib/assert.ts";
import type { Position } from "../../../../lib/units.ts";
import type { FakeReplica } from "../../../../processes/frontend/test-support/fake-replica.test-support.ts";
import {
  type Answer,
  setUpSharedWorld,
  until,
  type World,
} from "../../../../processes/frontend/test-support/fake-world.test-support.ts";
import { requestTimeouts } from "../../../../protocol/request-deadlines.ts";

interface CancelledOrder {
  readonly path: string;
  /** A position at which the order existed and was not yet cancelled. */
  readonly before: Position;
}

async function placeAndCancelOrder(world: World): Promise<CancelledOrder> {
  const placed = await world.post("/orders", { name: "FishCo", quantity: 1 });
  const path = `/orders/${placed.body.data.order_number}`;
  const before = world.market.position;
  const cancelled = await world.get(`${path}/cancel`, { method: "POST" });
  assert.deepEqual([cancelled.status, cancelled.body.data.status], [200, "cancelled"]);
  return { path, before };
}

/** Returns the order's status in a reply, and the reply's Age header, which only a stale read has. */
const statusAndAge = ({ body, headers }: Answer) => [body.data.status, headers.get("age")];
const freshlyCancelled = ["cancelled", null];

/** Stops these replicas from applying anything after this position. */
function freezeReplicasAt(replicas: readonly FakeReplica[], position: Position | undefined): void {
  for (const replica of replicas) replica.laggingPosition = position;
}

describe("reading an order through a front-end that has a lease", () => {
  const world = setUpSharedWorld({
    replicas: 3,
    cache: 8,
    prepare: ({ leases }) => {
      leases.remainingMs = 2_000;
    },
  });
  afterEach(() => freezeReplicasAt(world.replicas, undefined));

  test("a cancelled order is never shown as active, even if the followers lag behind and the front-end does not ask the leader every time", async () => {
    const leader = present(world.replicas[2], "the leader");
    await until("a lease is held", () => leader.leases.sessionsBegun > 0);
    const { path, before } = await placeAndCancelOrder(world);
    freezeReplicasAt(world.replicas.slice(0, 2), before);
    const { barrierCount: barriers } = leader;
    for (let i = 0; i < 6; i++) assert.deepEqual(statusAndAge(await world.get(path)), freshlyCancelled);
    // Some reads may still need a leadership check (barrier), because the front-end falls back to one if a replica is
    // slow to answer.
    assert.ok(leader.barrierCount - barriers < 6, `${leader.barrierCount - barriers} barriers`);
  });

  test("with `consistency=stale`, an order is read from a lagging replica, and the reply has an Age header", async () => {
    const { path, before } = await placeAndCancelOrder(world);
    freezeReplicasAt(world.replicas, before);
    assert.deepEqual(statusAndAge(await world.get(`${path}?consistency=stale`)), ["filled", "0"]);
  });
});

describe("reading an order through a front-end that has no lease", () => {
  const world = setUpSharedWorld({ replicas: 3 });

  test("a cancelled order is never shown as active, because the front-end checks with the leader before reading the order", async () => {
    const leader = present(world.replicas[2], "the leader");
    const { path, before } = await placeAndCancelOrder(world);
    freezeReplicasAt(world.replicas.slice(0, 2), before);
    const { barrierCount: barriers } = leader;
    for (let i = 0; i < 6; i++) assert.deepEqual(statusAndAge(await world.get(path)), freshlyCancelled);
    assert.ok(leader.barrierCount > barriers);
    freezeReplicasAt(world.replicas, undefined);
  });

  test("reading an order with `atLeast` waits until the market has reached that position", async () => {
    const { path } = await placeAndCancelOrder(world);
    const reading = world.get(`${path}?atLeast=${world.market.position + 1}`);
    await world.post("/orders", { name: "FishCo", quantity: 1 });
    assert.deepEqual(statusAndAge(await reading), freshlyCancelled);
  });

  test("without a leader, an active, a cancelled and an unknown order get 503, unless the client asks for stale data", async () => {
    const { path, before } = await placeAndCancelOrder(world);
    const { body } = await world.post("/orders", { name: "FishCo", quantity: 1 });
    world.replicas[2]?.lead(1, undefined, false);
    await until("nobody leads", () =>
      world.events.some((event) => event.kind === "leader-seen" && event.leader === null),
    );
    const paths = [`/orders/${body.data.order_number}`, path, "/orders/99999"];
    for (const { status } of await Promise.all(paths.map((each) => world.get(each))))
      assert.equal(status, 503);
    freezeReplicasAt(world.replicas, before);
    const [status, age] = statusAndAge(await world.get(`${path}?consistency=stale`));
    assert.equal(status, "filled");
    assert.ok(Number(age) >= Math.floor(requestTimeouts.leaderlessMs / 1_000));
    // Restore a leader, because the front-end then shuts down faster.
    world.replicas[2]?.lead(2, 3, true);
  });
});
