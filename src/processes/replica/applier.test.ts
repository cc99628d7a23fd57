import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { at, openShop, tick } from "../../app/fixture.test-support.ts";
import { logIndex, replicaId } from "../../lib/units.ts";
import { AppliedProgress } from "./applied-progress.ts";
import { Applier, type ApplierOwner } from "./applier.ts";
import { ApplyPacer } from "./apply-pace.ts";

for (const [entryMs, expected] of [
  [0, "111111"],
  [10, "112233"],
  [50, "123456"],
] as const)
  test(`entries that look cheap and take ${entryMs} ms are applied in the event loop's turns ${expected}`, async (t) => {
    const { market } = openShop();
    let [nowMs, turn, turns] = [0, 1, ""];
    t.mock.method(performance, "now", () => nowMs);
    const entries = [1, 2, 3, 4, 5, 6].map((index) => ({ index, term: 1, payload: [0], token: index }));
    const owner = {
      market,
      log: { committed: () => [entries] },
      store: { flushed: 0, append: () => (nowMs += entryMs), waitForCapacity: () => undefined },
      applied: new AppliedProgress(logIndex(0), market.position),
      pace: new ApplyPacer(() => true),
      take: () => ({ at, commands: [tick] }),
      onEntry() {
        turns += turn;
        setImmediate((next) => (turn = next), turn + 1);
      },
      onBatch: () => undefined,
    };
    await new Applier(owner as unknown as ApplierOwner).run();
    assert.equal(turns, expected);
  });

/** Delivers one entry to each of these followers at once, and returns after how many milliseconds each applied it. */
async function applyTimes(
  t: TestContext,
  ids: readonly number[],
  commands: readonly object[],
  { commitIndex = 1, isAwaited = false, isVoter = true } = {},
) {
  let nowMs = 0;
  const times: number[] = [];
  const runs = ids.map((id) => {
    const { market } = openShop();
    const owner = {
      market,
      log: { commitIndex, committed: () => [[{ index: 1, term: 1, payload: [0], token: 1 }]] },
      store: { flushed: 0, append: () => undefined, waitForCapacity: () => undefined },
      applied: new AppliedProgress(logIndex(0), market.position),
      pace: new ApplyPacer(() => isAwaited, isVoter ? replicaId(id) : undefined),
      take: () => ({ at, commands }),
      onEntry: () => times.push(nowMs),
      onBatch: () => undefined,
    };
    return new Applier(owner as unknown as ApplierOwner).run();
  });
  for (; nowMs < 500; nowMs += 10, t.mock.timers.tick(10)) await nextTurn();
  await Promise.all(runs);
  return times;
}

const longCommand = { kind: "apply-import" };

test("while followers apply a long command, the leader of three, five or seven replicas can reach a majority", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  for (const replicas of [3, 5, 7])
    for (let leader = 1; leader <= replicas; leader++) {
      const followers = Array.from({ length: replicas }, (_, i) => i + 1).filter((id) => id !== leader);
      const times = await applyTimes(t, followers, [longCommand]);
      assert.equal(times.length, followers.length);
      for (const time of times) {
        const busy = times.filter((other) => other <= time && time < other + 200).length;
        assert.ok(time > 0 && replicas - busy > replicas / 2, `${followers} began after ${times} ms`);
      }
    }
});

test("a replica does not pause before other commands, while it is behind or awaited, or with an external log", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  assert.deepEqual(await applyTimes(t, [2], new Array(5_000).fill(tick)), [0]);
  assert.deepEqual(await applyTimes(t, [2], [{ kind: "expire-holds" }]), [0]);
  assert.deepEqual(await applyTimes(t, [2], [longCommand], { isVoter: false }), [0]);
  assert.deepEqual(await applyTimes(t, [2], [longCommand], { commitIndex: 2 }), [0]);
  assert.deepEqual(await applyTimes(t, [2], [longCommand], { isAwaited: true }), [0]);
});
