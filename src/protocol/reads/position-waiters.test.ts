import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { AssertionError } from "../../lib/assert.ts";
import { position } from "../../lib/units.ts";
import { orderTimes } from "../request-deadlines.ts";
import { PositionWaiters } from "./position-waiters.ts";

/** Waiters with a clock that the test advances, and a record of their outcomes in order. */
function waitersAt(t: TestContext, at: number) {
  t.mock.timers.enable({ apis: ["setInterval"] });
  let nowMs = 0;
  const waiters = new PositionWaiters(position(at), () => nowMs);
  t.after(() => waiters.close());
  const became: string[] = [];
  const pass = async (ms: number): Promise<void> => {
    nowMs += ms;
    t.mock.timers.tick(ms);
    await Promise.resolve();
  };
  const wait = (until: number): void => {
    waiters.whenPosition(position(until)).then(
      () => became.push(`reached ${until}`),
      (error: unknown) => became.push(`${(error as { code: string }).code} ${until}`),
    );
  };
  return { waiters, became, wait, pass };
}

test("waiters are woken when their position is reached or passed, not before", async (t) => {
  const { waiters, became, wait, pass } = waitersAt(t, 5);
  for (const until of [9, 5, 7, 8]) wait(until);
  await pass(0);
  assert.deepEqual(became, ["reached 5"]);
  waiters.advance(position(6));
  await pass(0);
  assert.deepEqual(became, ["reached 5"]);
  waiters.advance(position(8));
  await pass(0);
  assert.deepEqual(became, ["reached 5", "reached 7", "reached 8"]);
  waiters.advance(position(1_000));
  await pass(0);
  assert.deepEqual(became.at(-1), "reached 9");
  assert.equal(waiters.position, 1_000);
});

test("a waiter is rejected as unavailable after its deadline, and later ones keep waiting", async (t) => {
  const { waiters, became, wait, pass } = waitersAt(t, 0);
  wait(1);
  await pass(orderTimes.readDeadlineMs - 100);
  wait(2);
  assert.deepEqual(became, []);
  await pass(100);
  assert.deepEqual(became, ["unavailable 1"]);
  waiters.advance(position(2));
  await pass(0);
  assert.deepEqual(became, ["unavailable 1", "reached 2"]);
});

test("beyond the limit further waiters are rejected, and closing rejects all that wait", async (t) => {
  const { waiters, became, wait, pass } = waitersAt(t, 0);
  for (let i = 0; i < 10_000; i++) wait(1);
  wait(2);
  await pass(0);
  assert.deepEqual(became, ["unavailable 2"]);
  waiters.close();
  wait(3);
  await pass(0);
  assert.equal(became.filter((one) => one === "unavailable 1").length, 10_000);
  assert.equal(became.at(-1), "unavailable 3");
});

test("moving the position backwards fails an assertion", () => {
  const waiters = new PositionWaiters(position(2));
  assert.throws(() => waiters.advance(position(1)), AssertionError);
});
