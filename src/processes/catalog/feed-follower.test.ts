import assert from "node:assert/strict";
import { test } from "node:test";
import { goods, idempotencyKeyId, named, order } from "../../app/fixture.test-support.ts";
import { latestRules } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/bytes.ts";
import { createFeedFollower, type FeedDecision, type FeedFollower, step } from "./feed-follower.ts";
import { decodeFeedFrame, History, madeUpRows, servedRows } from "./history.test-support.ts";

const silenceMs = 1_000;

/** Builds a history of six entries. The first creates a market with three items. */
function createHistory(): History {
  const history = new History();
  history.add({ kind: "found", rules: latestRules, definition: goods });
  for (let i = 1; i <= 4; i++) history.add(order(idempotencyKeyId(i), "buy", named("Lamp", 1)));
  history.add();
  return history;
}

/**
 * Feeds `follower` all items as they were after log entry `index`, in messages of `itemsPerPart` items. Returns the
 * follower's response to the last message.
 */
function sendAllItems(follower: FeedFollower, of: History, index: number, itemsPerPart = 2): FeedDecision {
  let decision: FeedDecision = { kind: "none" };
  for (const part of of.parts(index, itemsPerPart)) {
    assert.equal(decision.kind, "none");
    decision = step(follower, decodeFeedFrame({ kind: "items", part }));
  }
  return decision;
}

function sendChange(follower: FeedFollower, of: History, index: number): FeedDecision {
  return step(follower, decodeFeedFrame({ kind: "change", change: of.change(index) }));
}

function followedReplica(decision: FeedDecision, follower: FeedFollower): number {
  assert.equal(decision.kind, "follow");
  return follower.replica;
}

/** Asserts that the follower serves exactly the position and items that the market had after entry `index`. */
function assertServes(follower: FeedFollower, of: History, index: number): void {
  const served = present(follower.served, "a served state");
  assert.equal(served.position, of.at(index).position);
  assert.deepEqual(servedRows(served), of.at(index).items);
}

test("a catalog answers no queries until it has received the full item list, and then keeps up with each change", () => {
  const of = createHistory();
  const follower = createFeedFollower(3, 4, silenceMs);
  assert.equal(follower.replica, 1);
  const [first, last] = of.parts(2, 2);
  assert.ok(first !== undefined && last !== undefined);
  assert.deepEqual(step(follower, decodeFeedFrame({ kind: "items", part: first })), { kind: "none" });
  assert.equal(follower.served, undefined);
  const whole = step(follower, decodeFeedFrame({ kind: "items", part: last }));
  assert.ok(whole.kind === "advanced" && whole.switched);
  assertServes(follower, of, 2);
  for (const index of [3, 4, 5]) {
    const decision = sendChange(follower, of, index);
    assert.ok(decision.kind === "advanced" && !decision.switched);
    assertServes(follower, of, index);
  }
});

test("a catalog can start before the market has any items, and then finds items added later by name", () => {
  const of = createHistory();
  const follower = createFeedFollower(1, 0, silenceMs);
  assert.equal(sendAllItems(follower, of, 0).kind, "advanced");
  assert.equal(sendChange(follower, of, 1).kind, "advanced");
  of.add({ kind: "add-item", id: idempotencyKeyId(9), item: { name: "Boat", priceMinor: 7, quantity: 1 } });
  for (const index of [2, 3, 4, 5, 6, 7]) sendChange(follower, of, index);
  assertServes(follower, of, 7);
  assert.equal(follower.served?.items.itemsByName.get("boat")?.id, 4);
});

test("after a lost connection the catalog follows the next replica, and keeps serving the old state meanwhile", () => {
  const of = createHistory();
  const follower = createFeedFollower(3, 2, silenceMs);
  sendAllItems(follower, of, 3);
  assert.equal(followedReplica(step(follower, { kind: "lost" }), follower), 0);
  assertServes(follower, of, 3);
  sendAllItems(follower, of, 4);
  assertServes(follower, of, 4);
});

test("after switching replicas, a catalog does not apply the new replica's changes to the old replica's state", () => {
  const of = createHistory();
  const follower = createFeedFollower(3, 0, silenceMs);
  sendAllItems(follower, of, 3);
  step(follower, { kind: "lost" });
  assert.equal(followedReplica(sendChange(follower, of, 4), follower), 2);
  assertServes(follower, of, 3);
});

test("after switching to a lagging replica, a catalog keeps serving its newer state until that replica catches up", () => {
  const of = createHistory();
  const follower = createFeedFollower(2, 0, silenceMs);
  sendAllItems(follower, of, 4);
  step(follower, { kind: "lost" });
  assert.deepEqual(sendAllItems(follower, of, 2), { kind: "none" });
  assert.deepEqual(sendChange(follower, of, 3), { kind: "none" });
  assertServes(follower, of, 4);
  const caughtUp = sendChange(follower, of, 4);
  assert.ok(caughtUp.kind === "advanced" && caughtUp.switched);
  sendChange(follower, of, 5);
  assertServes(follower, of, 5);
});

test("a catalog switches replicas if changes or parts of the item list arrive out of sequence", () => {
  const of = createHistory();
  const spoil: ((follower: FeedFollower) => FeedDecision)[] = [
    (follower) => sendChange(follower, of, 4),
    (follower) => sendChange(follower, of, 2),
    (follower) => {
      step(follower, decodeFeedFrame({ kind: "items", part: present(of.parts(3, 2)[0], "a part") }));
      return sendChange(follower, of, 4);
    },
    (follower) => {
      step(follower, decodeFeedFrame({ kind: "items", part: present(of.parts(3, 2)[0], "a part") }));
      return step(follower, decodeFeedFrame({ kind: "items", part: present(of.parts(4, 2)[1], "a part") }));
    },
  ];
  for (const one of spoil) {
    const follower = createFeedFollower(2, 0, silenceMs);
    sendAllItems(follower, of, 2);
    assert.equal(followedReplica(one(follower), follower), 1);
    assertServes(follower, of, 2);
  }
});

test("a catalog replaces its items if the replica sends the full item list again on the same connection", () => {
  const of = createHistory();
  const follower = createFeedFollower(2, 0, silenceMs);
  sendAllItems(follower, of, 2);
  assert.equal(sendAllItems(follower, of, 5).kind, "advanced");
  assertServes(follower, of, 5);
});

test("a catalog rejects malformed item rows, and keeps serving its previous state", () => {
  const of = createHistory();
  const { index, position } = of.change(3);
  const malformed = [
    madeUpRows([1, "Rope"]),
    madeUpRows([2, "Rope"], [5, "Boat"]),
    madeUpRows([4, "lamp"]),
    madeUpRows([4, "Boat"], [5, "boat"]),
    new Uint8Array([...madeUpRows([2, "Rope"]), 0]),
    new Uint8Array([2, ...madeUpRows([2, "Rope"]).subarray(1)]),
  ];
  for (const rows of malformed) {
    const follower = createFeedFollower(1, 0, silenceMs);
    sendAllItems(follower, of, 2);
    const change = { kind: "change", change: { index, position, rows } } as const;
    assert.throws(() => step(follower, decodeFeedFrame(change)), DecodeError);
    assertServes(follower, of, 2);
    assert.equal(follower.served?.items.itemsByName.has("boat"), false);
  }
});

test("a catalog switches replicas when no frame has arrived for longer than the silence timeout", () => {
  const of = createHistory();
  const follower = createFeedFollower(2, 0, silenceMs);
  sendAllItems(follower, of, 2);
  const pass = (ms: number): FeedDecision => step(follower, { kind: "elapsed", ms });
  assert.equal(pass(silenceMs).kind, "none");
  sendChange(follower, of, 3);
  assert.equal(pass(silenceMs).kind, "none");
  assert.equal(followedReplica(pass(1), follower), 1);
  assert.equal(pass(silenceMs).kind, "none", "the next one has as much time");
  assert.equal(followedReplica(pass(1), follower), 0);
});

test("a catalog waits twice as long before switching replicas again, up to a limit, if the last switch brought no new changes", () => {
  const of = createHistory();
  const follower = createFeedFollower(3, 0, silenceMs);
  const patience = (): number => {
    let ms = 0;
    while (step(follower, { kind: "elapsed", ms: 100 }).kind === "none") ms += 100;
    return ms;
  };
  const waited: number[] = [];
  for (let i = 0; i < 7; i++) {
    sendAllItems(follower, of, 2);
    waited.push(patience());
  }
  assert.deepEqual(
    waited.slice(0, 5),
    [1, 2, 4, 8, 16].map((times) => times * silenceMs),
  );
  assert.equal(waited.at(-1), 16 * silenceMs);
  follower.silentMs = 0;
  assert.equal(patience(), silenceMs, "it did not even send its items");
  follower.silentMs = 0;
  sendAllItems(follower, of, 3);
  assert.equal(patience(), silenceMs, "it had news");
});

test("when all replicas keep failing, the catalog's pause before reconnecting doubles up to one second", () => {
  const of = createHistory();
  const follower = createFeedFollower(2, 0, silenceMs);
  const pauses: number[] = [];
  for (let i = 0; i < 14; i++) {
    const decision = step(follower, { kind: "lost" });
    assert.ok(decision.kind === "follow");
    pauses.push(decision.afterMs);
  }
  assert.deepEqual(pauses.slice(0, 6), [0, 50, 50, 100, 100, 200]);
  assert.equal(pauses.at(-1), 1_000);
  sendAllItems(follower, of, 1);
  sendChange(follower, of, 2);
  assert.deepEqual(step(follower, { kind: "lost" }), { kind: "follow", afterMs: 0 });
});

test("a catalog's pause before reconnecting does not count towards its timeout for an unresponsive replica", () => {
  const follower = createFeedFollower(1, 0, silenceMs);
  for (let i = 0; i < 9; i++) step(follower, { kind: "lost" });
  assert.equal(step(follower, { kind: "elapsed", ms: silenceMs + 1_000 }).kind, "none");
  assert.equal(step(follower, { kind: "elapsed", ms: 1 }).kind, "follow");
});
