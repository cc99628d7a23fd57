/**
 * Each test runs the demo of a different published system, and package.test.ts runs the fourth. At full depth, the
 * first test runs all.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readdirSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { entry, exitOf, ownEnvironment } from "../../lab/harness/processes.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { cleanUp, temporaryDirectory } from "./market.test-support.ts";

const bugs = new URL("demo-bugs.test-support.ts", import.meta.url);

/** Returns the output, after checking the exit code and that no market's directory is left. */
async function demo(t: TestContext, words: readonly string[], bug?: string): Promise<string> {
  const directory = temporaryDirectory(t);
  const planted = bug && {
    NODE_OPTIONS: `--import ${bugs}?${bug}`,
  };
  const child = spawn(process.execPath, [entry, "demo", ...words], {
    env: { ...ownEnvironment(), ...planted, TMPDIR: directory },
  });
  cleanUp(t, () => child.kill("SIGKILL"));
  const { code, stdout, stderr } = await exitOf(child);
  assert.equal(code, bug === undefined ? 0 : 3, stdout + stderr);
  assert.deepEqual(
    readdirSync(directory).filter((name) => name.startsWith("bazaar-market-")),
    [],
  );
  return stdout;
}

test("the demo passes, and shows the steps of its requests", async (t) => {
  const one = ["--dialect", "flask"];
  const output = await demo(t, byDepth(one, one, []));
  for (const line of [
    /cache MISS: .* from catalog-1/,
    /acknowledgement of order-/,
    /invalidation: drops/,
    /was elected LEADER/,
    /✓ All \d orders match/,
    /^PASSED: .*flask/m,
  ])
    assert.match(output, line);
});

test("the demo fails if the cache is stale", async (t) => {
  const output = await demo(t, ["--dialect", "asterix"], "stale-cache");
  assert.match(output, /← 200 \{"data":\{"transaction_number":0,/);
  assert.match(output, /✗ The stock of "FishCo" must be \d+, but the reply shows \d+\./);
});

test("the demo fails if an order is lost", async (t) => {
  const output = await demo(t, ["--dialect", "toystore"], "lost-order");
  assert.match(output, /restocks "tux" with 100 units/);
  assert.match(output, /✗ .*Each replica has exactly the \d orders that were acknowledged/);
});
