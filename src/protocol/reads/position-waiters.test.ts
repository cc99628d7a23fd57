import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { AssertionError } from "../../lib/assert.ts";
import { position } from "../../lib/units.ts";
import { requestTimeouts } from "../request-deadlines.ts";
import { PositionWaiters } from "./position-waiters.ts";

/**
 * Creates `PositionWaiters` at position `at`, with a clock that the test advances. `became` records how each wait
 * ended.
 */
function createTestWaiters(t: TestContext, at: number) {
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

test("a wait for a log position resolves when that position is reached or passed, and not before", async (t) => {
  const { waiters, became, wait, pass } = createTestWaiters(t, 5);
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

test("a wait for a log position fails as unavailable at its deadline, while waits that began later continue", async (t) => {
  const { waiters, became, wait, pass } = createTestWaiters(t, 0);
  wait(1);
  await pass(requestTimeouts.readDeadlineMs - 100);
  wait(2);
  assert.deepEqual(became, []);
  await pass(100);
  assert.deepEqual(became, ["unavailable 1"]);
  waiters.advance(position(2));
  await pass(0);
  assert.deepEqual(became, ["unavailable 1", "reached 2"]);
});

test("at most 10,000 reads can wait for a log position at once, and the next one is rejected as unavailable", async (t) => {
  const { waiters, became, wait, pass } = createTestWaiters(t, 0);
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

test("moving the applied log position backwards fails an assertion", () => {
  const waiters = new PositionWaiters(position(2));
  assert.throws(() => waiters.advance(position(1)), AssertionError);
});
