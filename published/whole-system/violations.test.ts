/**
 * Five minimal scenarios, each of which shows one fault of the course assignment's protocol. Each records a history
 * that no correct service could produce. docs/course/published-protocols.md explains the same histories.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { CourseRules } from "../tiers/stock-check.ts";
import { assertHistoryAccepted, assertHistoryRejected } from "./judge.test-support.ts";
import { RecordingClient } from "./recording-client.test-support.ts";
import { CourseWorld } from "./world.test-support.ts";

const itemName = "FishCo";
const priceMinor = 17_99;
const rules: CourseRules = { sides: ["buy", "sell"], items: [{ name: itemName, priceMinor, quantity: 10 }] };
const buy = (quantity: number) => ({ name: itemName, side: "buy", quantity }) as const;

async function startWorldAndClient(): Promise<{
  readonly world: CourseWorld;
  readonly client: RecordingClient;
}> {
  const world = await CourseWorld.start(rules);
  const initial = [{ item: itemName, quantity: 10, volume: 0, priceMinor }];
  return { world, client: new RecordingClient(world, { complete: true, positions: false, initial }) };
}

/**
 * Returns the units that left the catalog's stock but belong to no order in this replica's log. Anything but 0 violates
 * the guarantee that every unit is accounted for (P3).
 */
function unitsWithoutAnOrder(world: CourseWorld, replica: number): number {
  const byNumber = new Map(world.orderLog(replica).map((order) => [order.number, order]));
  let told = 0;
  for (const { side, quantity } of byNumber.values()) told += side === "buy" ? quantity : -quantity;
  return 10 - world.stock(itemName) - told;
}

test("without faults, the course protocol passes the history check, and its replicas have identical order logs", async () => {
  const { world, client } = await startWorldAndClient();
  assert.equal(await client.read(1, itemName), 10);
  assert.equal(await client.order(1, buy(3)), 0);
  assert.equal(await client.read(2, itemName), 7);
  assert.equal(await client.read(1, itemName), 7);
  assert.deepEqual(
    await Promise.all([
      client.order(1, buy(2)),
      client.order(2, { name: itemName, side: "sell", quantity: 5 }),
      client.order(3, buy(4)),
    ]),
    [1, 2, 3],
  );
  assert.equal(await client.order(2, buy(100)), undefined);
  for (const number of [0, 1, 2, 3]) assert.equal(await client.query(3, number), true);
  assert.equal(await client.query(3, 4), false);
  assert.equal(await client.read(3, itemName), 6);
  for (const replica of [1, 2, 3]) {
    assert.equal(unitsWithoutAnOrder(world, replica), 0);
    assert.deepEqual(world.orderLog(replica), world.orderLog(3));
  }
  world.assertAllMessagesSeen();
  await assertHistoryAccepted(client);
});

test("a restarted follower copies the orders that it missed", async () => {
  const { world, client } = await startWorldAndClient();
  await client.order(1, buy(1));
  world.kill("order-2");
  await client.order(1, buy(2));
  await world.startReplica(2);
  await client.order(1, buy(3));
  assert.deepEqual(world.orderLog(2), world.orderLog(3));
  assert.equal(world.orderLog(2).length, 3);
  await assertHistoryAccepted(client);
});

test("the leader copies an order to its two followers in turn, and answers the client only after both have acknowledged the copy", async () => {
  const { world, client } = await startWorldAndClient();
  const answerOf = (to: string) =>
    world.delayMessage({ leg: "answers", from: "order-3", to, kind: "record" });
  const [first, second] = [answerOf("order-2"), answerOf("order-1")];
  const progress = async () => {
    await setImmediate();
    return { copies: [3, 2, 1].map((id) => world.orderLog(id).length), answers: client.operations.length };
  };
  const placed = client.order(1, buy(4));
  assert.deepEqual(await progress(), { copies: [1, 1, 0], answers: 0 });
  first.release();
  assert.deepEqual(await progress(), { copies: [1, 1, 1], answers: 0 });
  second.release();
  assert.equal(await placed, 0);
  world.kill("order-3");
  world.kill("order-2");
  assert.equal(await client.query(1, 0), true);
  assert.equal(await client.order(1, buy(1)), 1);
  await assertHistoryAccepted(client);
});

for (const leg of ["asks", "answers"] as const) {
  test(`a replica that is catching up stores a new order exactly once, even if ${leg === "asks" ? "its request for missed orders" : "the reply with its missed orders"} is delayed`, async () => {
    const { world, client } = await startWorldAndClient();
    world.kill("order-1");
    await client.order(1, buy(1));
    const slow = world.delayMessage({ leg, from: "order-1", to: "order-3", kind: "missed" });
    const started = world.startReplica(1);
    await slow.reached;
    const placed = client.order(1, buy(2));
    await setImmediate();
    slow.release();
    await Promise.all([started, placed]);
    assert.deepEqual(
      world.orderLog(1).map(({ number }) => number),
      [0, 1],
    );
  });
}

test("a restarted leader still replicates old and new orders to a follower, even if the front-end did not notice the restart", async () => {
  const { world, client } = await startWorldAndClient();
  for (const follower of ["order-1", "order-2"]) world.kill(follower);
  await client.order(1, buy(1));
  world.kill("order-3");
  await world.startReplica(3);
  await world.startReplica(1);
  await client.order(1, buy(2));
  assert.deepEqual(
    world.orderLog(1).map(({ number }) => number),
    [0, 1],
  );
});

test("the front-end does not retry an order that failed because the leader got no answer from the catalog", async () => {
  const { world } = await startWorldAndClient();
  world.loseMessage({ leg: "answers", from: "order-3", to: "catalog-1", kind: "update" });
  await assert.rejects(world.api.order(buy(4), world.trace), /no answer from the catalog/);
  assert.equal(world.stock(itemName), 6);
});

test("1. a confirmed order is lost if the leader is cut off from its followers and then dies", async () => {
  const { world, client } = await startWorldAndClient();
  for (const to of ["order-2", "order-1"])
    world.loseMessage({ leg: "asks", from: "order-3", to, kind: "record" });
  assert.equal(await client.order(1, buy(4)), 0);
  world.kill("order-3");
  assert.equal(await client.query(1, 0), false);
  assert.equal(world.orderLog(2).length, 0);
  assert.equal(unitsWithoutAnOrder(world, 2), 4);
  world.assertAllMessagesSeen();
  await assertHistoryRejected(client, "order buy 4 by 1", "query #0 by 1");
});

test("1b. a lost order's number is reused, so a query for it shows another client's order", async () => {
  const { world, client } = await startWorldAndClient();
  for (const to of ["order-2", "order-1"])
    world.loseMessage({ leg: "asks", from: "order-3", to, kind: "record" });
  assert.equal(await client.order(1, buy(4)), 0);
  world.kill("order-3");
  assert.equal(await client.order(2, buy(1)), 0);
  assert.equal(await client.query(1, 0), true);
  await assertHistoryRejected(client, "order buy 4 by 1", "query #0 by 1");
});

test("1c. an order look-up returns the wrong order after crashes lead two leaders to assign the same order number", async () => {
  const { world, client } = await startWorldAndClient();
  const unsent = world.delayMessage({ leg: "asks", from: "order-3", to: "order-2", kind: "record" });
  const resent = world.delayMessage({ leg: "asks", from: "frontend-1", to: "order-2", kind: "trade" });
  const first = client.order(1, buy(4));
  await unsent.reached;
  world.kill("order-3");
  await resent.reached;
  assert.equal(await client.order(2, buy(1)), 0);
  resent.release();
  assert.equal(await first, 1);
  await world.startReplica(3);
  world.kill("order-2");
  assert.equal(await client.query(2, 0), true);
  assert.equal(client.operations.at(-1)?.quantity, 4);
});

test("2. an order is executed twice if the leader dies before replying and the front-end resends it to the next leader", async () => {
  const { world, client } = await startWorldAndClient();
  const dead = world.onMessage({ leg: "answers", from: "frontend-1", to: "order-3", kind: "trade" }, () => {
    world.kill("order-3");
  });
  assert.equal(await client.order(1, buy(4)), 1);
  await dead;
  assert.equal(await client.read(1, itemName), 2);
  assert.deepEqual(
    world.orderLog(2).map(({ number, quantity }) => [number, quantity]),
    [
      [0, 4],
      [1, 4],
    ],
  );
  await assertHistoryRejected(client, "order buy 4 by 1", "read by 1");
});

test("3. stock is taken without an order if the leader dies between updating the catalog and writing its log", async () => {
  const { world, client } = await startWorldAndClient();
  const dead = world.onMessage({ leg: "answers", from: "order-3", to: "catalog-1", kind: "update" }, () => {
    world.kill("order-3");
  });
  // The order is refused for lack of stock, although nobody else has bought anything.
  assert.equal(await client.order(1, buy(10)), undefined);
  await dead;
  assert.equal(world.stock(itemName), 0);
  for (const replica of [1, 2, 3]) assert.equal(unitsWithoutAnOrder(world, replica), 10);
  await assertHistoryRejected(client, "order buy 10 by 1");
});

test("4. a leader that resumes after a pause reuses an order number that its successor has assigned", async () => {
  const { world, client } = await startWorldAndClient();
  const asleep = world.onMessage({ leg: "answers", from: "order-3", to: "catalog-1", kind: "update" }, () => {
    world.pause("order-3");
  });
  const first = client.order(1, buy(4));
  await asleep;
  // The front-end sends this query to the paused leader. After a timeout, it chooses another leader.
  assert.equal(await client.query(2, 0), false);
  assert.equal(await client.order(2, buy(1)), 0);
  await world.resume("order-3");
  assert.equal(await first, 0);
  await assertHistoryRejected(client, "order buy 4 by 1", "order buy 1 by 2");
  const told = (replica: number) => world.orderLog(replica).map(({ number, quantity }) => [number, quantity]);
  assert.deepEqual(told(2), [[0, 1]]);
  // The old leader restarts, asks for orders after its last number, and gets none.
  world.kill("order-3");
  await world.startReplica(3);
  assert.deepEqual(told(3), [[0, 4]]);
});

test("5. a read is stale after a confirmed order, if a cache invalidation is lost", async () => {
  const { world, client } = await startWorldAndClient();
  assert.equal(await client.read(1, itemName), 10);
  world.loseMessage({ leg: "asks", from: "catalog-1", to: "frontend-1", kind: "invalidate" });
  assert.equal(await client.order(2, buy(4)), 0);
  assert.equal(await client.read(1, itemName), 10);
  assert.equal(world.stock(itemName), 6);
  world.assertAllMessagesSeen();
  await assertHistoryRejected(client, "order buy 4 by 2", "read by 1");
});

test("5b. a read is stale after a confirmed order, if an invalidation overtakes the catalog's reply", async () => {
  const { world, client } = await startWorldAndClient();
  const slow = world.delayMessage({ leg: "answers", from: "frontend-1", to: "catalog-1", kind: "look-up" });
  const early = client.read(1, itemName);
  await slow.reached;
  assert.equal(await client.order(2, buy(4)), 0);
  slow.release();
  // The old stock is a correct answer here, because the read began before the order. The fault is that the front-end
  // then caches that old value.
  assert.equal(await early, 10);
  assert.equal(await client.read(1, itemName), 10);
  await assertHistoryRejected(client, "order buy 4 by 2", "read by 1");
});
