/** Checks the checker: histories.test.ts must detect each deliberate bug within the seeds of a standard run. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { payoutMutants } from "../../lab/features/orders/mutants.ts";
import { longTest } from "../../src/lib/depth.test-support.ts";

/** A bug that merely crashes the code proves nothing, so each must break its law. */
const brokenLaws: Readonly<Record<string, RegExp>> = {
  "pending-refund-unlisted": /unlisted/,
  "key-for-each-attempt": /paid twice/,
  "first-refusal-fails-the-claim": /paid twice/,
  "late-failure-unseen": /the debt is wrong/,
  "restore-leaves-no-doubt": /paid twice/,
};

for (const name of Object.keys(payoutMutants))
  longTest(`the histories detect the deliberate bug ${name}`, async (t) => {
    const { NODE_TEST_CONTEXT: _, ...env } = process.env;
    const hooks = new URL(`mutant-hooks.ts?${name}`, import.meta.url);
    const histories = fileURLToPath(new URL("histories.test.ts", import.meta.url));
    const child = spawn(process.execPath, [`--import=${hooks}`, "--test-reporter=tap", histories], {
      env: { ...env, BAZAAR_TEST_DEPTH: "standard", BAZAAR_TEST_SEED: "1" },
      stdio: ["ignore", "pipe", "inherit"],
    });
    t.after(() => child.kill());
    let report = "";
    for await (const line of createInterface(child.stdout)) {
      if (line.includes("Replay: "))
        return assert.match(report, brokenLaws[name] ?? assert.fail("name its law"));
      report = line.startsWith("ok ") ? "" : `${report}${line}\n`;
    }
    assert.fail(`no history has failed\n${report}`);
  });
