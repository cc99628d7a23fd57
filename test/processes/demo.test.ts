/**
 * Tests `bazaar demo`. Each test here uses a different one of the four published systems, and package.test.ts uses the
 * fourth. At full depth, the first test runs all four.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readdirSync } from "node:fs";
import { type TestContext, test } from "node:test";
import {
  bazaarScriptPath,
  environmentWithoutBazaarSettings,
  waitForExit,
} from "../../lab/harness/processes.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { registerCleanup, temporaryDirectory } from "./market.test-support.ts";

const bugInjectorUrl = new URL("demo-bugs.test-support.ts", import.meta.url);

/**
 * Runs `bazaar demo`, optionally with an injected bug, and returns its output. Checks the exit code and the clean-up.
 */
async function runDemo(t: TestContext, words: readonly string[], bug?: string): Promise<string> {
  const directory = temporaryDirectory(t);
  const planted = bug && {
    NODE_OPTIONS: `--import ${bugInjectorUrl}?${bug}`,
  };
  const child = spawn(process.execPath, [bazaarScriptPath, "demo", ...words], {
    env: { ...environmentWithoutBazaarSettings(), ...planted, TMPDIR: directory },
  });
  registerCleanup(t, () => child.kill("SIGKILL"));
  const { code, stdout, stderr } = await waitForExit(child);
  assert.equal(code, bug === undefined ? 0 : 3, stdout + stderr);
  assert.deepEqual(
    readdirSync(directory).filter((name) => name.startsWith("bazaar-market-")),
    [],
  );
  return stdout;
}

test("`bazaar demo` passes, and its output shows a cache miss, replication, a cache invalidation and a leader election", async (t) => {
  const one = ["--dialect", "flask"];
  const output = await runDemo(t, byDepth(one, one, []));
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

test("`bazaar demo` fails if an injected bug makes the front-end's cache stale", async (t) => {
  const output = await runDemo(t, ["--dialect", "asterix"], "stale-cache");
  assert.match(output, /← 200 \{"data":\{"transaction_number":0,/);
  assert.match(output, /✗ The demo expected the stock of "FishCo" to be \d+, but the reply shows \d+\./);
});

test("`bazaar demo` fails if an injected bug makes all replicas lose an order", async (t) => {
  const output = await runDemo(t, ["--dialect", "toystore"], "lost-order");
  assert.match(output, /restocks "tux" with 100 units/);
  assert.match(output, /✗ .*Each replica has exactly the \d orders that were acknowledged/);
});
