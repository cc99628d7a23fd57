import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { noTimer, type TimerEntry, TimerWheel } from "./timer-wheel.ts";

interface TestEntry extends TimerEntry<TestEntry> {
  readonly name: number;
}

const testEntry = (name: number): TestEntry => ({ name, ...noTimer });

test("a timer wheel returns each entry once, at the first poll at or after its due time, even if it was rescheduled", async () => {
  const step = fc.oneof(
    fc.record({ set: fc.nat(20), inMs: fc.integer({ min: -50, max: 12_000 }) }),
    fc.record({ clear: fc.nat(20) }),
    fc.record({ lookAfterMs: fc.oneof(fc.nat(30), fc.nat(20_000)) }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), fc.nat(100_000), (course, startMs) => {
      const wheel = new TimerWheel<TestEntry>();
      const things = Array.from({ length: 21 }, (_, name) => testEntry(name));
      const model = new Map<number, number>();
      let nowMs = startMs;
      for (const now of course) {
        if ("set" in now) {
          wheel.set(things[now.set] as TestEntry, nowMs + now.inMs);
          model.set(now.set, nowMs + now.inMs);
        } else if ("clear" in now) {
          wheel.clear(things[now.clear] as TestEntry);
          model.delete(now.clear);
        } else {
          nowMs += now.lookAfterMs;
          const due = [...model].filter(([, dueMs]) => dueMs <= nowMs).map(([name]) => name);
          for (const name of due) model.delete(name);
          const taken = wheel.takeDue(nowMs).map(({ name }) => name);
          assert.deepEqual(taken.sort(), due.sort());
        }
      }
    }),
  );
});

test("polling a timer wheel does not visit entries that are due much later", () => {
  const wheel = new TimerWheel<TestEntry>();
  wheel.takeDue(1_000);
  let looked = 0;
  for (let name = 0; name < 1_000; name++) {
    let dueMs = 0;
    const watched: TestEntry = {
      name,
      ...noTimer,
      get dueMs() {
        looked++;
        return dueMs;
      },
      set dueMs(ms) {
        dueMs = ms;
      },
    };
    wheel.set(watched, 4_000);
  }
  wheel.set(testEntry(1_000), 1_020);
  looked = 0;
  assert.deepEqual(
    wheel.takeDue(3_900).map(({ name }) => name),
    [1_000],
  );
  assert.equal(looked, 0);
  assert.equal(wheel.takeDue(4_000).length, 1_000);
});
