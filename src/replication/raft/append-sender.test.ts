import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, replicaId } from "../../lib/units.ts";
import { logLimits } from "./log-limits.ts";
import { Replica } from "./one-replica.test-support.ts";
import { raftTimes } from "./raft-times.ts";

test("a leader resumes replication at a follower's first reply, even after several large AppendEntries requests went unanswered", () => {
  const replica = new Replica();
  replica.becomeLeader();
  replica.fastDisk = false;
  for (let i = 0; i < 3; i++) {
    replica.input({ kind: "propose", payload: new Uint8Array(logLimits.inFlightBytes / 2) });
    replica.tick(raftTimes.heartbeatMs);
  }
  replica.takeEffects();
  replica.receive("accepted", 2, 1, { match: logIndex(1), round: 1 });
  const [append] = replica.takeSentMessages("append");
  assert.equal(append?.entries[0]?.index, 2);
});

test("the leader does not send a follower entries read from disk if the follower asked for earlier ones during the read", () => {
  const replica = new Replica({ log: Array.from({ length: 2_000 }, () => 1) });
  replica.becomeLeader();
  const reject = (prev: number, hint: number) =>
    replica.receive("rejected", 2, 2, {
      prevIndex: logIndex(prev),
      hintIndex: logIndex(hint),
      hintTerm: replica.raft.log.termAt(logIndex(hint)) ?? replica.raft.term,
    });
  reject(2_000, 500);
  reject(500, 100);
  const asked = replica.takeEffects().flatMap((effect) => (effect.kind === "fetch" ? [effect.from] : []));
  assert.deepEqual(asked, [501, 101]);
  replica.input({
    kind: "fetched",
    peer: replicaId(2),
    from: logIndex(501),
    entries: [],
  });
  assert.deepEqual(replica.takeEffects(), []);
});
