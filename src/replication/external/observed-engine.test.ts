import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { logIndex } from "../../lib/units.ts";
import { MemoryEngine } from "./memory-engine.test-support.ts";
import { observeEngine } from "./observed-engine.ts";

/**
 * Sets up an `ObservedEngine` around a fake log store. The fake's `removeChunks` fails with the message that `words()`
 * returns, or succeeds if that returns `undefined`.
 */
function setUpFailingEngine(t: TestContext, words: () => string | undefined) {
  const clock = { ms: 0 };
  t.mock.method(performance, "now", () => clock.ms);
  const connection = new MemoryEngine().connect();
  connection.removeChunks = async () => {
    const message = words();
    if (message !== undefined) throw new Error(message);
  };
  const reports: string[] = [];
  const engine = observeEngine(connection, (message) => reports.push(message));
  const trimAfter = async (ms: number): Promise<void> => {
    clock.ms += ms;
    await engine.removeChunks(logIndex(1)).catch(() => undefined);
  };
  return { clock, engine, reports, trimAfter };
}

test("when errors from several etcd or PostgreSQL servers alternate, each distinct message is reported once a minute", async (t) => {
  let calls = 0;
  const { reports, trimAfter } = setUpFailingEngine(t, () => `machine ${calls++ % 3} is down`);
  for (let i = 0; i < 1_200; i++) await trimAfter(50);
  assert.deepEqual(reports, ["machine 0 is down", "machine 1 is down", "machine 2 is down"]);
  await trimAfter(50);
  assert.equal(reports.length, 4);
});

test("`problem()` returns the error of a request that keeps failing, until the request succeeds or its retries stop", async (t) => {
  let words: string | undefined = "permission denied";
  const { clock, engine, trimAfter } = setUpFailingEngine(t, () => words);
  await trimAfter(0);
  assert.equal(engine.problem(), undefined);
  await trimAfter(5_000);
  await engine.read();
  clock.ms += 5_000;
  assert.equal(engine.problem(), "permission denied");
  clock.ms += 7_000;
  assert.equal(engine.problem(), undefined);
  await trimAfter(0);
  assert.equal(engine.problem(), "permission denied");
  words = undefined;
  await trimAfter(0);
  assert.equal(engine.problem(), undefined);
});
