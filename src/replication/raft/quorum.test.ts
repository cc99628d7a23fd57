import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { replicaId } from "../../lib/units.ts";
import { bootstrapMembership, type Membership } from "./membership.ts";
import type { Ballot } from "./message.ts";
import { type ElectionResult, highestReachedByMajority, tallyElection } from "./quorum.ts";

test("`highestReachedByMajority` returns the largest value that a majority of the voters has reached", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(20), { minLength: 1, maxLength: 7 }), (reached) => {
      const value = highestReachedByMajority(reached);
      const atLeast = (low: number) => reached.filter((each) => each >= low).length;
      assert.ok(2 * atLeast(value) > reached.length);
      assert.ok(2 * atLeast(value + 1) <= reached.length);
    }),
  );
});

const yes = "granted";
const no = "refused";
const doubtful = "doubtful";
const abstained = "abstained";

/** Counts an election in which replica 1 has cast the first of `ballots`, replica 2 the second, and so on. */
function tallyBallots(ballots: readonly Ballot[], members: Membership): ElectionResult {
  return tallyElection(new Map(ballots.map((ballot, i) => [replicaId(i + 1), ballot])), members);
}

function makeMembership(voters: number, learners = 0): Membership {
  const members = bootstrapMembership(Array.from({ length: voters + learners }, (_, i) => replicaId(i + 1)));
  return members.map((member, i) => (i < voters ? member : { ...member, role: "learner" }));
}

test("votes of learners do not count in an election", () => {
  assert.equal(tallyBallots([yes, no, no, yes, yes], makeMembership(3, 2)), "lost");
  assert.equal(tallyBallots([yes], makeMembership(1, 2)), "won");
});

test("a candidate whose log may have lost entries can win an election without the support of non-voting members", () => {
  assert.equal(tallyBallots([doubtful, no], makeMembership(1, 1)), "won");
  assert.equal(tallyBallots([doubtful, yes, no], makeMembership(2, 1)), "won");
});

test("votes of replicas that are not members do not count in an election", () => {
  const ballots = [1, 8, 9].map((id) => [replicaId(id), yes] as const);
  assert.equal(tallyElection(new Map(ballots), makeMembership(3)), "open");
});

const electionCases = [
  [[yes], 1, "won"],
  [[doubtful], 1, "won"],
  [[yes], 3, "open"],
  [[yes, yes], 3, "won"],
  [[yes, doubtful], 3, "open"],
  [[yes, doubtful, yes], 3, "won"],
  [[yes, doubtful, no], 3, "open"],
  [[yes, doubtful, doubtful], 3, "won"],
  [[yes, no, no], 3, "lost"],
  [[yes, doubtful], 2, "won"],
  [[yes, doubtful, doubtful, doubtful], 5, "open"],
  [[yes, yes, doubtful, no], 5, "open"],
  [[yes, no, no, no], 5, "lost"],
  [[yes, abstained], 3, "open"],
  [[yes, yes, abstained], 3, "won"],
  [[doubtful, doubtful, abstained], 3, "won"],
  [[yes, abstained, abstained], 3, "open"],
  [[doubtful, no, abstained], 3, "open"],
  [[yes, doubtful, abstained], 5, "open"],
  [[yes, yes, doubtful, abstained], 5, "open"],
  [[doubtful, doubtful, doubtful, abstained, abstained], 5, "won"],
  [[doubtful, doubtful, abstained, abstained, abstained], 5, "open"],
] as const satisfies readonly (readonly [readonly Ballot[], number, ElectionResult])[];

for (const [ballots, members, result] of electionCases) {
  test(`counting the ballots [${ballots.join(", ")}] in a group of ${members} voters gives the election result: ${result}`, () => {
    assert.equal(tallyBallots(ballots, makeMembership(members)), result);
  });
}
