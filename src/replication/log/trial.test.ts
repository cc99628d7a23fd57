import assert from "node:assert/strict";
import { test } from "node:test";
import { replicaId } from "../../lib/units.ts";
import { bytes, type LogGroup, readCommittedEntries } from "./group.test-support.ts";
import { MemoryLogGroup } from "./memory-log.test-support.ts";
import { runWithStableLeader, type Trial } from "./trial.test-support.ts";

/** Creates log groups with one member each, whose leader the test can depose. `closed` counts how many were closed. */
class SingleMemberGroups {
  readonly opened: MemoryLogGroup[] = [];
  closed = 0;

  readonly open = async (): Promise<LogGroup> => {
    const group = new MemoryLogGroup();
    this.opened.push(group);
    const member = group.join(replicaId(1));
    group.elect(member.id);
    return {
      members: () => [member],
      leader: () => (member.leadership.leading ? member : undefined),
      crash: async () => {
        group.elect(undefined);
        await member.close();
      },
      restart: async () => {},
      close: async () => {
        this.closed++;
        await member.close();
      },
    };
  };

  depose(): void {
    this.opened.at(-1)?.elect(undefined);
  }
}

test("the test harness for replicated logs reruns a test on new replicas if the leader changes unexpectedly", async ({
  signal,
}) => {
  const groups = new SingleMemberGroups();
  const rule = async (trial: Trial): Promise<void> => {
    const leader = await trial.leader();
    if (groups.opened.length < 3) groups.depose();
    else leader.append(bytes("a"), leader.leadership.term, 1);
    await readCommittedEntries(leader, 1);
  };
  await runWithStableLeader(groups.open, rule, signal);
  assert.deepEqual([groups.opened.length, groups.closed], [3, 3]);
});

test("`runWithStableLeader` does not retry a test that crashes the leader on purpose", async ({ signal }) => {
  const groups = new SingleMemberGroups();
  await runWithStableLeader(groups.open, async (trial) => trial.crash(await trial.leader()), signal);
  assert.deepEqual([groups.opened.length, groups.closed], [1, 1]);
});

test("a failed assertion in a log conformance test shuts down the test's replicas and is not retried", async ({
  signal,
}) => {
  const groups = new SingleMemberGroups();
  const rule = async (): Promise<void> => assert.fail("broken");
  await assert.rejects(runWithStableLeader(groups.open, rule, signal), /broken/);
  assert.deepEqual([groups.opened.length, groups.closed], [1, 1]);
});

test("an aborted conformance test ends promptly and shuts down its replicas", async () => {
  const groups = new SingleMemberGroups();
  const outer = new AbortController();
  const begun = Promise.withResolvers<void>();
  const stopped = Promise.withResolvers<void>();
  const rule = async (trial: Trial): Promise<void> => {
    begun.resolve();
    await trial.until(() => undefined).catch(() => stopped.resolve());
  };
  const tried = runWithStableLeader(groups.open, rule, outer.signal);
  await begun.promise;
  outer.abort();
  await tried;
  await stopped.promise;
  assert.deepEqual([groups.opened.length, groups.closed], [1, 1]);
});
