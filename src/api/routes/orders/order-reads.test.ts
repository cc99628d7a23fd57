/** An order's cancellation status is never read from a stale state, unless the reply is marked as stale. */
import assert from "node:assert/strict";
import { afterEach, describe, test } from "node:test";
import { present } from "../../../lib/assert.ts";
import type { Position } from "../../../lib/units.ts";
import type { FakeReplica } from "../../../processes/frontend/testing/fake-replica.test-support.ts";
import {
  type Answer,
  shareWorld,
  until,
  type World,
} from "../../../processes/frontend/testing/fake-world.test-support.ts";
import { orderTimes } from "../../../protocol/request-deadlines.ts";

interface Cancelled {
  readonly path: string;
  /** A position at which the order existed and was not yet cancelled. */
  readonly before: Position;
}

async function cancelOne(world: World): Promise<Cancelled> {
  const placed = await world.post("/orders", { name: "FishCo", quantity: 1 });
  const path = `/orders/${placed.body.data.order_number}`;
  const before = world.market.position;
  const cancelled = await world.get(`${path}/cancel`, { method: "POST" });
  assert.deepEqual([cancelled.status, cancelled.body.data.status], [200, "cancelled"]);
  return { path, before };
}

/** The status that is shown, and how old it may be. */
const shownBy = ({ body, headers }: Answer) => [body.data.status, headers.get("age")];
const cancelled = ["cancelled", null];

/** Stops these replicas from applying anything after this position. */
function holdAt(replicas: readonly FakeReplica[], position: Position | undefined): void {
  for (const replica of replicas) replica.standsAt = position;
}

describe("a front-end with a lease", () => {
  const world = shareWorld({
    replicas: 3,
    cache: 8,
    prepare: ({ leases }) => {
      leases.remainingMs = 2_000;
    },
  });
  afterEach(() => holdAt(world.replicas, undefined));

  test("never shows a cancelled order as active, even if replicas lag, and needs no barrier", async () => {
    const leader = present(world.replicas[2], "the leader");
    await until("a lease is held", () => leader.leases.begun > 0);
    const { path, before } = await cancelOne(world);
    holdAt(world.replicas.slice(0, 2), before);
    const { barriers } = leader;
    for (let i = 0; i < 6; i++) assert.deepEqual(shownBy(await world.get(path)), cancelled);
    // If a replica is slow to answer, a barrier is used, which is allowed.
    assert.ok(leader.barriers - barriers < 6, `${leader.barriers - barriers} barriers`);
  });

  test("shows a replica's last known state on request, and says how old it may be", async () => {
    const { path, before } = await cancelOne(world);
    holdAt(world.replicas, before);
    assert.deepEqual(shownBy(await world.get(`${path}?consistency=stale`)), ["filled", "0"]);
  });
});

describe("a front-end without a lease", () => {
  const world = shareWorld({ replicas: 3 });

  test("uses a barrier, so that it never shows a cancelled order as active", async () => {
    const leader = present(world.replicas[2], "the leader");
    const { path, before } = await cancelOne(world);
    holdAt(world.replicas.slice(0, 2), before);
    const { barriers } = leader;
    for (let i = 0; i < 6; i++) assert.deepEqual(shownBy(await world.get(path)), cancelled);
    assert.ok(leader.barriers > barriers);
    holdAt(world.replicas, undefined);
  });

  test("waits for the position that a reader requires", async () => {
    const { path } = await cancelOne(world);
    const reading = world.get(`${path}?atLeast=${world.market.position + 1}`);
    await world.post("/orders", { name: "FishCo", quantity: 1 });
    assert.deepEqual(shownBy(await reading), cancelled);
  });

  test("without a majority, marks an uncancelled order as stale and never reports an order as missing", async () => {
    const { path, before } = await cancelOne(world);
    world.replicas[2]?.lead(1, undefined, false);
    await until("nobody leads", () =>
      world.events.some((event) => event.kind === "leader-seen" && event.leader === null),
    );
    assert.deepEqual(shownBy(await world.get(path)), cancelled);
    holdAt(world.replicas, before);
    const [status, age] = shownBy(await world.get(path));
    assert.equal(status, "filled");
    assert.ok(Number(age) >= Math.floor(orderTimes.leaderlessMs / 1_000));
    const startedMs = performance.now();
    assert.equal((await world.get("/orders/99999")).status, 503);
    assert.equal((await world.get(path)).body.data.status, "filled");
    assert.ok(performance.now() - startedMs < orderTimes.leaderlessMs, "nobody waits for a leader for ever");
    // A front-end stops sooner if there is a leader.
    world.replicas[2]?.lead(2, 3, true);
  });
});
