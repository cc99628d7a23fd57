import assert from "node:assert/strict";
import { test } from "node:test";
import { goods, named, order, underKey } from "../../app/fixture.test-support.ts";
import { latestRules } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/bytes.ts";
import { type FeedDecision, type FeedFollower, feedFollower, step } from "./feed-follower.ts";
import { History, inputOf, rowsOf, strangeRows } from "./history.test-support.ts";

const silenceMs = 1_000;

/** A market with three items after entry 1, followed by five more entries. */
function history(): History {
  const history = new History();
  history.add({ kind: "found", rules: latestRules, definition: goods });
  for (let i = 1; i <= 4; i++) history.add(order(underKey(i), "buy", named("Lamp", 1)));
  history.add();
  return history;
}

/** Sends all items of the state after entry `index`. Returns the last decision. */
function tellWhole(follower: FeedFollower, of: History, index: number, itemsPerPart = 2): FeedDecision {
  let decision: FeedDecision = { kind: "none" };
  for (const part of of.parts(index, itemsPerPart)) {
    assert.equal(decision.kind, "none");
    decision = step(follower, inputOf({ kind: "items", part }));
  }
  return decision;
}

function tell(follower: FeedFollower, of: History, index: number): FeedDecision {
  return step(follower, inputOf({ kind: "change", change: of.change(index) }));
}

function follows(decision: FeedDecision, follower: FeedFollower): number {
  assert.equal(decision.kind, "follow");
  return follower.replica;
}

/** Checks that the served state is exactly the one after this entry. */
function serves(follower: FeedFollower, of: History, index: number): void {
  const served = present(follower.served, "a served state");
  assert.equal(served.position, of.at(index).position);
  assert.deepEqual(rowsOf(served), of.at(index).items);
}

test("nothing is served until all initial items have arrived; then every change is served at its position", () => {
  const of = history();
  const follower = feedFollower(3, 4, silenceMs);
  assert.equal(follower.replica, 1);
  const [first, last] = of.parts(2, 2);
  assert.ok(first !== undefined && last !== undefined);
  assert.deepEqual(step(follower, inputOf({ kind: "items", part: first })), { kind: "none" });
  assert.equal(follower.served, undefined);
  const whole = step(follower, inputOf({ kind: "items", part: last }));
  assert.ok(whole.kind === "advanced" && whole.switched);
  serves(follower, of, 2);
  for (const index of [3, 4, 5]) {
    const decision = tell(follower, of, index);
    assert.ok(decision.kind === "advanced" && !decision.switched);
    serves(follower, of, index);
  }
});

test("a new item is found by its name, and a market that is still being bootstrapped is a valid state", () => {
  const of = history();
  const follower = feedFollower(1, 0, silenceMs);
  assert.equal(tellWhole(follower, of, 0).kind, "advanced");
  assert.equal(tell(follower, of, 1).kind, "advanced");
  of.add({ kind: "add-item", id: underKey(9), item: { name: "Boat", priceMinor: 7, quantity: 1 } });
  for (const index of [2, 3, 4, 5, 6, 7]) tell(follower, of, index);
  serves(follower, of, 7);
  assert.equal(follower.served?.items.itemsByName.get("boat")?.id, 4);
});

test("after a lost connection the catalog follows the next replica, and keeps serving the old state meanwhile", () => {
  const of = history();
  const follower = feedFollower(3, 2, silenceMs);
  tellWhole(follower, of, 3);
  assert.equal(follows(step(follower, { kind: "lost" }), follower), 0);
  serves(follower, of, 3);
  tellWhole(follower, of, 4);
  serves(follower, of, 4);
});

test("a change from a new feed is not applied to the state of another feed", () => {
  const of = history();
  const follower = feedFollower(3, 0, silenceMs);
  tellWhole(follower, of, 3);
  step(follower, { kind: "lost" });
  assert.equal(follows(tell(follower, of, 4), follower), 2);
  serves(follower, of, 3);
});

test("the state of a replica that is behind is not served until it catches up", () => {
  const of = history();
  const follower = feedFollower(2, 0, silenceMs);
  tellWhole(follower, of, 4);
  step(follower, { kind: "lost" });
  assert.deepEqual(tellWhole(follower, of, 2), { kind: "none" });
  assert.deepEqual(tell(follower, of, 3), { kind: "none" });
  serves(follower, of, 4);
  const caughtUp = tell(follower, of, 4);
  assert.ok(caughtUp.kind === "advanced" && caughtUp.switched);
  tell(follower, of, 5);
  serves(follower, of, 5);
});

test("a gap, a repeated entry, a change before all items, and mixed parts of two states each end the feed", () => {
  const of = history();
  const spoil: ((follower: FeedFollower) => FeedDecision)[] = [
    (follower) => tell(follower, of, 4),
    (follower) => tell(follower, of, 2),
    (follower) => {
      step(follower, inputOf({ kind: "items", part: present(of.parts(3, 2)[0], "a part") }));
      return tell(follower, of, 4);
    },
    (follower) => {
      step(follower, inputOf({ kind: "items", part: present(of.parts(3, 2)[0], "a part") }));
      return step(follower, inputOf({ kind: "items", part: present(of.parts(4, 2)[1], "a part") }));
    },
  ];
  for (const one of spoil) {
    const follower = feedFollower(2, 0, silenceMs);
    tellWhole(follower, of, 2);
    assert.equal(follows(one(follower), follower), 1);
    serves(follower, of, 2);
  }
});

test("a replica may send all items again on the same connection", () => {
  const of = history();
  const follower = feedFollower(2, 0, silenceMs);
  tellWhole(follower, of, 2);
  assert.equal(tellWhole(follower, of, 5).kind, "advanced");
  serves(follower, of, 5);
});

test("malformed rows do not change the served state", () => {
  const of = history();
  const { index, position } = of.change(3);
  const malformed = [
    strangeRows([1, "Rope"]),
    strangeRows([2, "Rope"], [5, "Boat"]),
    strangeRows([4, "lamp"]),
    strangeRows([4, "Boat"], [5, "boat"]),
    new Uint8Array([...strangeRows([2, "Rope"]), 0]),
    new Uint8Array([2, ...strangeRows([2, "Rope"]).subarray(1)]),
  ];
  for (const rows of malformed) {
    const follower = feedFollower(1, 0, silenceMs);
    tellWhole(follower, of, 2);
    const change = { kind: "change", change: { index, position, rows } } as const;
    assert.throws(() => step(follower, inputOf(change)), DecodeError);
    serves(follower, of, 2);
    assert.equal(follower.served?.items.itemsByName.has("boat"), false);
  }
});

test("a feed is abandoned after too long a silence since its last frame", () => {
  const of = history();
  const follower = feedFollower(2, 0, silenceMs);
  tellWhole(follower, of, 2);
  const pass = (ms: number): FeedDecision => step(follower, { kind: "elapsed", ms });
  assert.equal(pass(silenceMs).kind, "none");
  tell(follower, of, 3);
  assert.equal(pass(silenceMs).kind, "none");
  assert.equal(follows(pass(1), follower), 1);
  assert.equal(pass(silenceMs).kind, "none", "the next one has as much time");
  assert.equal(follows(pass(1), follower), 0);
});

test("the silence timeout grows while no replica has changes, except for replicas that never sent anything", () => {
  const of = history();
  const follower = feedFollower(3, 0, silenceMs);
  const patience = (): number => {
    let ms = 0;
    while (step(follower, { kind: "elapsed", ms: 100 }).kind === "none") ms += 100;
    return ms;
  };
  const waited: number[] = [];
  for (let i = 0; i < 7; i++) {
    tellWhole(follower, of, 2);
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
  tellWhole(follower, of, 3);
  assert.equal(patience(), silenceMs, "it had news");
});

test("after all replicas failed, the pause before the next round grows up to a limit", () => {
  const of = history();
  const follower = feedFollower(2, 0, silenceMs);
  const pauses: number[] = [];
  for (let i = 0; i < 14; i++) {
    const decision = step(follower, { kind: "lost" });
    assert.ok(decision.kind === "follow");
    pauses.push(decision.afterMs);
  }
  assert.deepEqual(pauses.slice(0, 6), [0, 50, 50, 100, 100, 200]);
  assert.equal(pauses.at(-1), 1_000);
  tellWhole(follower, of, 1);
  tell(follower, of, 2);
  assert.deepEqual(step(follower, { kind: "lost" }), { kind: "follow", afterMs: 0 });
});

test("the pause before connecting does not count as silence", () => {
  const follower = feedFollower(1, 0, silenceMs);
  for (let i = 0; i < 9; i++) step(follower, { kind: "lost" });
  assert.equal(step(follower, { kind: "elapsed", ms: silenceMs + 1_000 }).kind, "none");
  assert.equal(step(follower, { kind: "elapsed", ms: 1 }).kind, "follow");
});
