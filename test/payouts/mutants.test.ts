/** Checks the checker: histories.test.ts must detect each deliberate bug within the seeds of a standard run. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { payoutMutants } from "../../lab/features/orders/mutants.ts";
import { present } from "../../src/lib/assert.ts";
import { longTest } from "../../src/lib/depth.test-support.ts";

/**
 * A bug that merely crashes the code proves nothing, so each must break its law. The history of `seed` is known to
 * detect the bug, and is tried first to save time.
 */
const detections: Readonly<Record<string, { readonly law: RegExp; readonly seed: number }>> = {
  "pending-refund-unlisted": { law: /unlisted/, seed: 1 },
  "key-for-each-attempt": { law: /paid twice/, seed: 11 },
  "first-refusal-fails-the-claim": { law: /paid twice/, seed: 6 },
  "late-failure-unseen": { law: /the debt is wrong/, seed: 2 },
  "restore-leaves-no-doubt": { law: /paid twice/, seed: 6 },
};

/** Runs the histories of a standard run that match `pattern` with the bug `name`, until one fails. */
async function runHistories(t: TestContext, name: string, pattern: string) {
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const hooks = new URL(`mutant-hooks.ts?${name}`, import.meta.url);
  const histories = fileURLToPath(new URL("histories.test.ts", import.meta.url));
  const flags = [`--import=${hooks}`, "--test-reporter=tap", `--test-name-pattern=${pattern}`];
  const child = spawn(process.execPath, [...flags, histories], {
    env: { ...env, BAZAAR_TEST_DEPTH: "standard", BAZAAR_TEST_SEED: "1" },
    stdio: ["ignore", "pipe", "inherit"],
  });
  t.after(() => child.kill());
  let report = "";
  for await (const line of createInterface(child.stdout)) {
    if (line.includes("Replay: ")) return { hasFailed: true, report };
    report = line.startsWith("ok ") ? "" : `${report}${line}\n`;
  }
  return { hasFailed: false, report };
}

for (const name of Object.keys(payoutMutants))
  longTest(`the histories detect the deliberate bug ${name}`, async (t) => {
    const { law, seed } = present(detections[name], `the law that ${name} breaks`);
    const known = await runHistories(t, name, `history ${seed} keeps`);
    const { hasFailed, report } = known.hasFailed ? known : await runHistories(t, name, "keeps the laws");
    assert.ok(hasFailed, `no history has failed\n${report}`);
    assert.match(report, law);
  });
