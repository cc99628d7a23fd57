import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, term } from "../../lib/units.ts";
import { entry, Replica } from "./one-replica.test-support.ts";

test("a follower with a hung disk queues only one acknowledgement, however many heartbeats arrive", () => {
  const replica = new Replica({ term: 1 });
  replica.receive("append", 2, 1);
  replica.fastDisk = false;
  replica.receive("append", 2, 1, { entries: [entry(1, 1)], round: 2 });
  for (let round = 3; round < 100; round++) {
    replica.receive("append", 2, 1, { prevIndex: logIndex(1), prevTerm: term(1), round });
  }
  assert.equal(replica.raft.heldMessages.length, 1);
  replica.takeEffects();
  replica.completeWrites();
  assert.deepEqual(
    replica.takeSentMessages("accepted").map(({ match, round }) => [match, round]),
    [[1, 99]],
  );
});

test("a follower with a hung disk does not pile up replies to repeated appends from a new leader", () => {
  const replica = new Replica({ term: 1 });
  replica.fastDisk = false;
  for (let round = 1; round < 100; round++) {
    replica.receive("append", 2, 2, { entries: [entry(1, 2)], round });
  }
  assert.ok(replica.raft.heldMessages.length <= 2, `${replica.raft.heldMessages.length} messages`);
  replica.takeEffects();
  replica.completeWrites();
  assert.deepEqual(
    replica.takeEffects().flatMap((effect) => (effect.kind === "send" ? [effect.message.kind] : [])),
    ["received", "accepted"],
  );
});
