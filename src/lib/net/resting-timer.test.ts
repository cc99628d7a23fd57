import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { RestingTimer } from "./resting-timer.ts";

function setUpMockedTimer(t: TestContext, restMs: number) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  let nowMs = 0;
  const ticks: number[] = [];
  const owner = { tick: () => void ticks.push(nowMs), restMs: () => restMs };
  const timer = new RestingTimer(10, owner);
  const passUntil = (untilMs: number, eachMs = (): void => {}): void => {
    while (nowMs < untilMs) {
      nowMs++;
      t.mock.timers.tick(1);
      eachMs();
    }
  };
  return { timer, owner, ticks, passUntil };
}

test("a `RestingTimer` that is not idle ticks at its regular interval, even if `wake()` is called repeatedly", (t) => {
  const { timer, ticks, passUntil } = setUpMockedTimer(t, 0);
  passUntil(35, () => timer.wake());
  assert.deepEqual(ticks, [10, 20, 30]);
});

test("an idle `RestingTimer` sleeps slightly longer than requested, because Node timers may fire early", (t) => {
  const { ticks, passUntil } = setUpMockedTimer(t, 48.5);
  passUntil(115);
  assert.deepEqual(ticks, [10, 60, 110]);
});

test("calling `wake()` makes an idle `RestingTimer` tick within one interval, and further calls do not postpone that tick", (t) => {
  const { timer, ticks, passUntil } = setUpMockedTimer(t, 100);
  passUntil(30);
  assert.equal(timer.isResting, true);
  timer.wake();
  passUntil(39, () => timer.wake());
  passUntil(45);
  assert.deepEqual(ticks, [10, 40]);
});

test("a `RestingTimer` that is closed from inside its tick callback never ticks again", (t) => {
  const { timer, owner, ticks, passUntil } = setUpMockedTimer(t, 100);
  passUntil(10);
  owner.tick = () => {
    ticks.push(-1);
    timer.close();
  };
  passUntil(500, () => timer.wake());
  assert.deepEqual(ticks, [10, -1]);
});
