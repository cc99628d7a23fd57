import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { logIndex, replicaId } from "../../lib/units.ts";
import type { Append, Message } from "../raft/message.ts";
import { newProgress } from "../raft/progress.ts";
import { SpareFollowers } from "./spare-followers.ts";

/**
 * Sets up `SpareFollowers` for a leader with `count` followers. All have accepted the first entry: follower 1 first,
 * then follower 2, and so on.
 */
function setUpLeader(t: TestContext, count: number) {
  let now = 100;
  t.mock.method(performance, "now", () => now);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const ids = Array.from({ length: count }, (_, i) => replicaId(i + 1));
  const progress = new Map(
    ids.map((id) => [id, { ...newProgress(logIndex(0), 0, true), knowsMembers: true }]),
  );
  const sent: string[] = [];
  const spares = new SpareFollowers({
    progress: () => progress,
    send: (message) => sent.push(`${message.to}:${(message as Append).entries[0]?.index ?? "round"}`),
  });
  const pass = (ms: number) => {
    now += ms;
    t.mock.timers.tick(ms);
    return sent.splice(0).join(" ");
  };
  const append = (index: number | undefined, round = 1) => {
    for (const to of ids)
      spares.send({ kind: "append", to, round, entries: index ? [{ index }] : [] } as unknown as Append);
    return pass(0);
  };
  const accept = (from: number, match: number) => {
    spares.onMessageReceived({ kind: "accepted", from, match } as Message);
    pass(0.1);
  };
  append(1);
  for (const id of ids) accept(id, 1);
  return { append, accept, pass, progress };
}

test("the leader sends entries immediately to whichever follower is faster, and in delayed batches to the slower one", (t) => {
  const { append, accept, pass } = setUpLeader(t, 2);
  assert.deepEqual([append(2), append(3), pass(20)], ["1:2", "1:3", "2:2 2:3"]);
  accept(2, 3);
  assert.equal(append(4), "1:4 2:4");
  assert.equal(append(5), "2:5");
});

test("the leader never delays a heartbeat to a slow follower, nor the first entry after an idle period", (t) => {
  const { append, pass } = setUpLeader(t, 2);
  assert.deepEqual([append(2), append(undefined, 2)], ["1:2", "1:round 2:2 2:round"]);
  assert.equal(append(3, 3), "1:3 2:3");
  pass(20);
  assert.equal(append(4, 3), "1:4 2:4");
});

test("the leader immediately sends new entries to as many followers as it needs for a majority", (t) => {
  const { append, progress } = setUpLeader(t, 4);
  assert.equal(append(2), "1:2 2:2");
  Object.assign(progress.get(replicaId(1)) ?? {}, { readiness: "recovering" });
  assert.equal(append(3), "1:3 2:3 3:2 3:3");
});
