import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { DecodeError } from "../../lib/bytes.ts";
import { type LogIndex, logIndex, replicaId } from "../../lib/units.ts";
import {
  applyChange,
  bootstrapMembership,
  decodeMembership,
  encodeMembership,
  isVoter,
  type Membership,
  type MembershipChange,
  voterCount,
} from "./membership.ts";
import { MembershipHistory } from "./membership-history.ts";

const arbitraryId = fc.integer({ min: 1, max: 9 }).map(replicaId);
const arbitraryChange: fc.Arbitrary<MembershipChange> = fc.oneof(
  fc.record({ kind: fc.constant("add" as const), id: arbitraryId, address: fc.string() }),
  fc.record({ kind: fc.constantFrom("promote" as const, "remove" as const), id: arbitraryId }),
);
const arbitraryChanges = fc.array(arbitraryChange, { maxLength: 30 });

function memberIds(members: Membership): readonly number[] {
  return members.map(({ id }) => id);
}

test("every membership change keeps the members sorted and unique, changes at most one voter, and leaves at least one voter", async () => {
  await fc.assert(
    fc.property(arbitraryChanges, (all) => {
      let members = bootstrapMembership([replicaId(2), replicaId(1)]);
      for (const change of all) {
        const after = applyChange(members, change);
        if (after === undefined) continue;
        assert.deepEqual(memberIds(after), [...new Set(memberIds(after))].sort());
        assert.ok(Math.abs(voterCount(after) - voterCount(members)) <= 1);
        assert.ok(voterCount(after) > 0);
        assert.equal(isVoter(after, change.id), change.kind === "promote");
        members = after;
      }
      assert.deepEqual(decodeMembership(encodeMembership(members)), members);
    }),
  );
});

test("`applyChange` adds a new member as a learner, and returns undefined for a change that has no effect", () => {
  const members = bootstrapMembership([1, 2].map(replicaId));
  assert.equal(applyChange(members, { kind: "add", id: replicaId(2), address: "" }), undefined);
  assert.equal(applyChange(members, { kind: "promote", id: replicaId(2) }), undefined);
  assert.equal(applyChange(members, { kind: "remove", id: replicaId(3) }), undefined);
  const grown = applyChange(members, { kind: "add", id: replicaId(3), address: "here:1" });
  assert.deepEqual(grown?.at(-1), { id: 3, role: "learner", address: "here:1" });
});

test("decoding an invalid membership throws DecodeError", () => {
  const good = encodeMembership(bootstrapMembership([1, 2].map(replicaId)));
  for (const bytes of [new Uint8Array(0), good.subarray(0, 2), good.toReversed()])
    assert.throws(() => decodeMembership(bytes), DecodeError);
});

test("`MembershipHistory` reverts a membership change that is truncated from the log, but not one that is removed by compaction", () => {
  const [one, two, three] = [1, 2, 3].map((count) =>
    bootstrapMembership([1, 2, 3].slice(0, count).map(replicaId)),
  );
  assert.ok(one && two && three);
  const at = (index: number): LogIndex => logIndex(index);
  const history = new MembershipHistory([{ from: at(0), members: one }]);
  history.add({ from: at(5), members: two });
  history.add({ from: at(8), members: three });
  history.truncate(at(8));
  assert.equal(history.members, two);
  assert.equal(history.membersAt(at(4)), one);
  history.compact(at(7));
  assert.deepEqual(history.runs, [{ from: 5, members: two }]);
  history.clear();
  assert.equal(history.members, undefined);
  assert.equal(history.membersFrom, 0);
});
