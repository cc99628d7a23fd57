/**
 * Runs seeded histories of whole groups, then the seeds that once failed, and a few histories without faults.
 * `node test/cluster/run.ts --seed N` replays one with its trace.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Coverage } from "../../lab/sim/world/coverage.ts";
import { testSeed } from "../../scripts/test-seed.ts";
import { byDepth, longTest } from "../../src/lib/depth.test-support.ts";
import { type HistoryOptions, runHistory } from "./history.ts";
import keptSeeds from "./kept-seeds.json" with { type: "json" };
import type { BrokenRule } from "./rule-breaker.ts";

const histories = byDepth(10, 25, 8_000);

const from = testSeed * 10_000;

function run(options: HistoryOptions): void {
  try {
    runHistory(options);
  } catch (error) {
    const flags = options.faults === false ? " --no-faults" : "";
    const members = options.members === undefined ? "" : ` --members ${options.members}`;
    const changes = options.changes === true ? " --changes yes" : "";
    const command = `node test/cluster/run.ts --seed ${options.seed}${members}${changes}${flags}`;
    throw new Error(`replay with: ${command}`, { cause: error });
  }
}

test("histories with many faults violate no invariant, and end in agreement", () => {
  const coverage = new Coverage("log");
  for (let seed = from; seed < from + histories; seed++) run({ seed, coverage });
  // With fewer histories some situations would not occur.
  if (histories >= 800)
    assert.deepEqual(coverage.missing, [], "situations that none of the histories reached");
});

longTest("the seeds that once failed pass", () => {
  for (const { seed, changes } of keptSeeds.seeds) run({ seed, ...(changes !== undefined && { changes }) });
});

test("fault-free groups of one to five replicas elect a leader in few elections and commit every entry", () => {
  for (let members = 1; members <= 5; members++) {
    for (let i = 0; i < byDepth(1, 1, 5); i++) run({ seed: from + i, members, faults: false });
  }
});

test("the same seed gives the same history", () => {
  for (let i = 0; i < byDepth(1, 2, 10); i++)
    assert.deepEqual(runHistory({ seed: i }), runHistory({ seed: i }));
});

/** The violation that the invariants must report for each deliberately broken rule, including membership rules. */
const violations = {
  "forgets votes": /voted for|both led|elected twice|committed|delivered|lacks|promised/,
  "counts from the answer": /holder/,
  "slow clocks": /holder/,
  "ends with its connection": /holder/,
  "does not wait": /holder/,
  "starts as if new": /believes|lacks|promised|voted for|both led|committed|delivered/,
} as const satisfies Partial<Record<BrokenRule, RegExp>>;

const changeViolations = {
  "changes before its term": /./,
  "changes at once": /./,
  "learners count": /durable on/,
  "counts by the old members": /durable on/,
  // This violation appears only after hundreds of histories.
  ...byDepth({}, {}, { "believes the bootstrap members": /./ }),
} as const satisfies Partial<Record<BrokenRule, RegExp>>;

/** This is far more histories than it takes to detect any of the broken rules. */
const searched = 2_000;

function testBroken(table: Readonly<Record<string, RegExp>>, changes: { readonly changes?: true }): void {
  for (const [broken, violation] of Object.entries(table)) {
    longTest(`the invariants catch a broken rule: ${broken}`, () => {
      // A broken rule may cause a different violation first, so keep searching.
      for (let seed = 1; seed <= searched; seed++) {
        try {
          runHistory({ seed, broken: broken as BrokenRule, ...changes });
        } catch (error) {
          if (violation.test(String(error))) return;
        }
      }
      assert.fail(`none of ${searched} histories shows it`);
    });
  }
}

testBroken(violations, {});
testBroken(changeViolations, { changes: true });
