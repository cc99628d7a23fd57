import assert from "node:assert/strict";
import { syncBuiltinESMExports } from "node:module";
import { type TestContext, test } from "node:test";
import timers, { setImmediate as turn } from "node:timers/promises";
import * as fc from "fast-check";
import { OperatingFailure } from "../../lib/failure.ts";
import { BackgroundQueue } from "./background-queue.ts";

test("each command is proposed once, in order, after the previous one has ended, whatever fails", async (t) => {
  t.mock.method(performance, "now", () => 0);
  const wait = fc.record({ turns: fc.nat(3), fails: fc.boolean() });
  const commands = fc.array(fc.record({ gap: fc.nat(3), store: wait, apply: wait }), { maxLength: 8 });
  await fc.assert(
    fc.property(commands, async (plans) => {
      const events: string[] = [];
      let [admitted, applied] = [0, 0];
      const settle = async (step: { turns: number; fails: boolean } | undefined, event: string) => {
        assert.ok(step);
        for (let i = 0; i < step.turns; i++) await turn();
        events.push(event);
        if (step.fails) throw new OperatingFailure("unavailable", "The test made this fail.");
      };
      const queue = new BackgroundQueue({
        whenStoreHasRoom: () => settle(plans[admitted]?.store, `room ${admitted++}`),
        whenProposedIsApplied: () => settle(plans[applied]?.apply, `applied ${applied++}`),
      });
      const ended = [];
      for (const [i, { gap }] of plans.entries()) {
        ended.push(queue.add(() => events.push(`proposed ${i}`)));
        for (let j = 0; j < gap; j++) await turn();
      }
      await Promise.all(ended);
      assert.deepEqual(
        events,
        plans.flatMap((_, i) => [`room ${i}`, `proposed ${i}`, `applied ${i}`]),
      );
    }),
  );
});

/** Runs commands that take the given times, and returns the pause after each. */
async function pausesAfter(t: TestContext, commandsMs: readonly number[]): Promise<number[]> {
  let clockMs = 0;
  t.mock.method(performance, "now", () => clockMs);
  t.mock.method(timers, "setTimeout", async (ms: number) => {
    clockMs += ms;
  });
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  const pauses: number[] = [];
  const queue = new BackgroundQueue({
    // The wait for the store grows, and must not make a command late.
    whenStoreHasRoom: async () => {
      clockMs += 100 * pauses.length;
    },
    whenProposedIsApplied: async () => {},
  });
  for (const tookMs of commandsMs) {
    let endedMs = 0;
    await queue.add(() => {
      clockMs += tookMs;
      endedMs = clockMs;
    });
    pauses.push(clockMs - endedMs);
  }
  return pauses;
}

test("a late command is followed by a pause as long as its delay, up to a second", async (t) => {
  const pauses = await pausesAfter(t, [10, 40, 10, 41, 10, 311, 10, 5_000]);
  assert.deepEqual(pauses, [0, 0, 0, 30, 0, 300, 0, 1_000]);
});

test("a log that is always slow causes no pauses, and one that has become slow only for a while", async (t) => {
  const pauses = await pausesAfter(t, [...Array(10).fill(100), ...Array(100).fill(200)]);
  assert.deepEqual(pauses.slice(0, 11), [...Array(10).fill(0), 99]);
  assert.deepEqual(pauses.slice(-10), Array(10).fill(0));
});
