import assert from "node:assert/strict";
import { syncBuiltinESMExports } from "node:module";
import { test } from "node:test";
import timers, { setImmediate as turn } from "node:timers/promises";
import fc from "fast-check";
import { OperatingFailure } from "../../lib/failure.ts";
import { BackgroundQueue } from "./background-queue.ts";

test("each command is proposed once, in order, after the previous one has ended, whatever fails", async (t) => {
  t.mock.method(performance, "now", () => 0);
  const wait = fc.record({ turns: fc.nat(3), fails: fc.boolean() });
  const commands = fc.array(fc.record({ gap: fc.nat(3), store: wait, apply: wait }), { maxLength: 8 });
  await fc.assert(
    fc.asyncProperty(commands, async (plans) => {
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

test("a slow command is followed by a pause of the same length, up to a second, and a fast one by none", async (t) => {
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
  const queue = new BackgroundQueue({
    // Waiting for the store does not make a command slow.
    whenStoreHasRoom: async () => {
      clockMs += 500;
    },
    whenProposedIsApplied: async () => {},
  });
  const pauses = [];
  for (const tookMs of [10, 39, 40, 300, 10, 5_000]) {
    let endedMs = 0;
    await queue.add(() => {
      clockMs += tookMs;
      endedMs = clockMs;
    });
    pauses.push(clockMs - endedMs);
  }
  assert.deepEqual(pauses, [0, 0, 40, 300, 0, 1_000]);
});
