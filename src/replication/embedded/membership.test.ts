/** A group that grows and shrinks while entries are appended, with real connections and files. */
import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { logIndex, type ReplicaId, replicaId } from "../../lib/units.ts";
import { bytes, text } from "../log/group.test-support.ts";
import type { EmbeddedLog } from "./embedded-log.ts";
import { MemberGroup } from "./member.test-support.ts";

const bootstrapIds = [1, 2, 3].map(replicaId);
const fourthId = replicaId(4);

/**
 * The time limit of each test, in milliseconds. Without it, a bug could make a test wait forever instead of failing.
 */
const timeout = 20_000;

async function startGroup(t: TestContext): Promise<MemberGroup> {
  const group = await MemberGroup.bootstrap(bootstrapIds);
  t.after(() => group.close());
  return group;
}

function formatMembers(log: EmbeddedLog): string {
  const ids = log.members?.map(({ id, role }) => (role === "voter" ? `${id}` : `(${id})`));
  return ids?.join(" ") ?? "";
}

/**
 * Calls `ask` on the current leader repeatedly, until the membership `expected` is committed. One request is not
 * enough, because a change may be undone if the leader is replaced.
 */
async function changeMembersUntilCommitted(
  group: MemberGroup,
  expected: string,
  ask: (leader: EmbeddedLog) => unknown,
): Promise<void> {
  await group.until(() => {
    const { leader } = group;
    if (leader === undefined) return undefined;
    if (formatMembers(leader) === expected && leader.membersCommitted) return true;
    ask(leader);
    return undefined;
  });
}

/** Appends the payload, and retries after leader changes until it is committed. A retry may commit it twice. */
async function appendUntilCommitted(group: MemberGroup, payload: string): Promise<void> {
  for (;;) {
    const log = await group.until(() => group.leader);
    const { term } = log.leadership;
    const index = log.append(bytes(payload), term, 1);
    const isOver = (): boolean => !log.leadership.leading || log.leadership.term !== term;
    const committed = await group.until(() =>
      isOver() ? "lost" : log.commitIndex >= index ? "yes" : undefined,
    );
    if (committed === "yes") return;
  }
}

/** Reads the first `count` distinct payloads that the log has committed, as text. */
async function readCommittedTexts(log: EmbeddedLog | undefined, count: number): Promise<readonly string[]> {
  const distinct = new Set<string>();
  for await (const batch of log?.committed(logIndex(0)) ?? []) {
    for (const { payload } of batch) if (payload.length > 0) distinct.add(text(payload));
    if (distinct.size >= count) break;
  }
  return [...distinct];
}

// The tests mostly wait for elections, so they run concurrently.
describe("membership changes in a running Raft group", { concurrency: true }, () => {
  it("a stopped member can be removed and replaced by a new member, which receives all earlier entries", {
    timeout,
  }, async (t) => {
    const group = await startGroup(t);
    await appendUntilCommitted(group, "a");
    await group.stop(replicaId(1));
    await changeMembersUntilCommitted(group, "2 3", (log) =>
      log.changeMembers({ kind: "remove", id: replicaId(1) }),
    );
    await group.format(fourthId);
    const address = await group.start(fourthId);
    await changeMembersUntilCommitted(group, "2 3 4", (log) =>
      log.changeMembers({ kind: "add", ...address }),
    );
    await appendUntilCommitted(group, "b");
    assert.deepEqual(await readCommittedTexts(group.logOf(fourthId), 2), ["a", "b"]);
    // The new member counts towards the majority: entries are committed although another member is stopped.
    await group.stop(replicaId(2));
    await appendUntilCommitted(group, "c");
    assert.deepEqual(await readCommittedTexts(group.logOf(fourthId), 3), ["a", "b", "c"]);
  });

  it("a leader that is asked to remove itself transfers leadership, and the new leader removes it", {
    timeout,
  }, async (t) => {
    const group = await startGroup(t);
    const leads = (id: ReplicaId): boolean =>
      group.logOf(id)?.changeMembers({ kind: "remove", id }) === "leads";
    const id = await group.until(() => bootstrapIds.find(leads));
    const others = bootstrapIds.filter((other) => other !== id);
    await changeMembersUntilCommitted(group, others.join(" "), (log) =>
      log.changeMembers({ kind: "remove", id }),
    );
    const next = await group.until(() => group.leader);
    assert.notEqual(next, group.logOf(id));
    assert.equal(next.members?.length, 2);
  });

  it("`postponeTransfer` succeeds only on the leader, and fails once a leadership transfer has begun", {
    timeout,
  }, async (t) => {
    const group = await startGroup(t);
    const leader = await group.until(() => group.logs.find((log) => log.postponeTransfer(1_000)));
    assert.equal(leader, group.leader);
    assert.equal(group.logs.filter((log) => log.postponeTransfer(1_000)).length, 1);
    const id = bootstrapIds.find((each) => group.logOf(each) === leader) ?? fourthId;
    await group.until(() => {
      leader.changeMembers({ kind: "remove", id });
      return !leader.postponeTransfer(1_000) || undefined;
    });
  });

  it("a committed membership change survives a restart of all members", { timeout }, async (t) => {
    const group = await startGroup(t);
    await group.format(fourthId);
    const address = await group.start(fourthId);
    await changeMembersUntilCommitted(group, "1 2 3 4", (log) =>
      log.changeMembers({ kind: "add", ...address }),
    );
    await group.until(() => group.logs.every((log) => formatMembers(log) === "1 2 3 4") || undefined);
    for (const id of [...bootstrapIds, fourthId]) await group.stop(id);
    for (const id of [...bootstrapIds, fourthId]) await group.start(id);
    assert.deepEqual(group.logs.map(formatMembers), ["1 2 3 4", "1 2 3 4", "1 2 3 4", "1 2 3 4"]);
    await group.until(() => group.leader);
  });

  it("removing a member is refused if the remaining reachable members would not form a majority", {
    timeout,
  }, async (t) => {
    const group = await startGroup(t);
    // Restart without member 1, so that the next leader has never heard from it.
    for (const id of bootstrapIds) await group.stop(id);
    for (const id of bootstrapIds.slice(1)) await group.start(id);
    await group.until(() => {
      const { leader } = group;
      const other = bootstrapIds.find((id) => group.logOf(id) !== undefined && group.logOf(id) !== leader);
      assert.ok(other);
      return leader?.changeMembers({ kind: "remove", id: other }) === "no-majority" || undefined;
    });
  });
});
