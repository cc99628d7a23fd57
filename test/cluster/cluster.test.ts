/**
 * Simulates whole Raft groups: runs with random seeds and faults, the seeds that once failed, and a few runs without
 * faults. Each run is called a history. `node test/cluster/run.ts --seed N` replays one, and prints its trace.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Coverage } from "../../lab/sim/world/coverage.ts";
import { testSeed } from "../../scripts/test-seed.ts";
import { byDepth, longTest } from "../../src/lib/depth.test-support.ts";
import { type HistoryOptions, runHistory } from "./history.ts";
import keptSeeds from "./kept-seeds.json" with { type: "json" };
import type { BrokenRule } from "./rule-breaker.ts";

const historyCount = byDepth(10, 25, 8_000);

const firstSeed = testSeed * 10_000;

function runWithReplayHint(options: HistoryOptions): void {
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

test("simulated Raft groups under many random faults violate no invariant, and their replicas agree in the end", () => {
  const coverage = new Coverage("log");
  for (let seed = firstSeed; seed < firstSeed + historyCount; seed++) runWithReplayHint({ seed, coverage });
  // Check coverage only in large runs, because a few simulated histories cannot reach all the rare situations.
  if (historyCount >= 800)
    assert.deepEqual(coverage.unreachedSituations, [], "situations that none of the histories reached");
});

longTest("the Raft simulation passes with every seed that once exposed a bug", () => {
  for (const { seed, changes } of keptSeeds.seeds)
    runWithReplayHint({ seed, ...(changes !== undefined && { changes }) });
});

test("fault-free groups of one to five replicas elect a leader in few elections and commit every entry", () => {
  for (let members = 1; members <= 5; members++) {
    for (let i = 0; i < byDepth(1, 1, 5); i++)
      runWithReplayHint({ seed: firstSeed + i, members, faults: false });
  }
});

test("running the Raft simulation twice with the same seed gives identical results", () => {
  for (let i = 0; i < byDepth(1, 2, 10); i++)
    assert.deepEqual(runHistory({ seed: i }), runHistory({ seed: i }));
});

/** For each deliberately broken protocol rule, the error message that the invariant checker must produce. */
const expectedViolations = {
  "forgets votes": /voted for|both led|elected twice|committed|delivered|lacks|promised/,
  "counts from the answer": /holder/,
  "slow clocks": /holder/,
  "ends with its connection": /holder/,
  "does not wait": /holder/,
  "returns after its surrender": /holder/,
  "starts as if new": /believes|lacks|promised|voted for|both led|committed|delivered/,
} as const satisfies Partial<Record<BrokenRule, RegExp>>;

const expectedMembershipViolations = {
  "changes before its term": /./,
  "changes at once": /./,
  "learners count": /durable on/,
  "counts by the old members": /durable on/,
  // Finding this bug takes hundreds of simulated runs, so it is tested only when BAZAAR_TEST_DEPTH is `full`.
  ...byDepth({}, {}, { "believes the bootstrap members": /./ }),
} as const satisfies Partial<Record<BrokenRule, RegExp>>;

/** The most seeds to try for each deliberately injected bug. In practice every bug is detected after far fewer. */
const seedsPerBrokenRule = 2_000;

function testBrokenRules(
  table: Readonly<Record<string, RegExp>>,
  changes: { readonly changes?: true },
): void {
  for (const [broken, violation] of Object.entries(table)) {
    longTest(`the Raft simulation's invariants detect the deliberately injected bug "${broken}"`, () => {
      // The injected bug may cause a different violation than the expected one, so keep trying further seeds.
      for (let seed = 1; seed <= seedsPerBrokenRule; seed++) {
        try {
          runHistory({ seed, broken: broken as BrokenRule, ...changes });
        } catch (error) {
          if (violation.test(String(error))) return;
        }
      }
      assert.fail(`none of ${seedsPerBrokenRule} histories shows it`);
    });
  }
}

testBrokenRules(expectedViolations, {});
testBrokenRules(expectedMembershipViolations, { changes: true });
