import assert from "node:assert/strict";
import { test } from "node:test";
import { integerBetween, seededRandom } from "../../src/lib/random.ts";
import { checkByPosition } from "./by-position.ts";
import type { Operation, Recording } from "./history.ts";
import { checkLinearizable } from "./linearizable.ts";
import { minimizeHistory, minimizeViolation } from "./minimize.ts";
import { generateRandomHistory } from "./random-history.test-support.ts";

const seedCount = process.env.BAZAAR_TEST_DEPTH === "full" ? 60 : 12;

/**
 * Returns the checker rules that a history violates. Gaps in the order numbers are ignored, because the minimizer
 * creates them by removing orders.
 */
function violatedRules(recording: Recording): string[] {
  const positions = checkByPosition(recording);
  const rules = positions.kind === "ok" ? [] : positions.violations.map(({ rule }) => rule);
  const search = checkLinearizable(recording, { configurationsMax: 100_000 }).kind;
  return [
    ...rules.filter((rule) => rule !== "number-gap"),
    ...(search === "illegal" ? ["linearizable"] : []),
  ];
}

for (const unrecorded of [0, 0.3]) {
  const what = unrecorded === 0 ? "complete" : "open";
  test(`removing operations to minimize a valid ${what} history never introduces a violation`, () => {
    let tried = 0;
    let shrunk = 0;
    for (let seed = 0; seed < seedCount; seed++) {
      const random = seededRandom(seed);
      const recording = generateRandomHistory(random, { operations: 60, unknown: 0.1, unrecorded });
      // The predicate accepts candidates at random, so that every way of removing operations is exercised.
      const result = minimizeHistory(recording, (candidate) => {
        tried++;
        assert.deepEqual(violatedRules(candidate), [], `seed ${seed}`);
        const weakened = recording.header.complete && !candidate.header.complete;
        return !weakened && random() < 0.1;
      });
      if (result.operations.length < recording.operations.length) shrunk++;
    }
    assert(tried > 30 * seedCount && shrunk > 0.8 * seedCount, `${tried} tried, ${shrunk} made smaller`);
  });
}

test("a history with one wrong answer among hundreds of operations is minimized to a few operations", () => {
  let told = 0;
  for (let seed = 0; seed < 60; seed++) {
    const random = seededRandom(seed);
    const { header, operations } = generateRandomHistory(random, {
      operations: 400,
      unknown: 0.05,
      unrecorded: 0,
    });
    const reads = operations.filter(({ op }) => op === "read");
    const read = reads[integerBetween(random, 0, reads.length - 1)] as Operation;
    const lie = { ...read, value: { ...read.value, volume: Number(read.value?.volume) + 1 } };
    const lied = operations.map((operation) => (operation === read ? lie : operation));
    const history = { header, operations: lied };
    // Skip histories that are still legal: a write with an unknown outcome can explain the falsified answer.
    if (checkLinearizable(history).kind !== "illegal") continue;
    told++;
    const small = minimizeViolation(history, { rule: "linearizable", message: "", operations: [] });
    assert.deepEqual(violatedRules(small).slice(-1), ["linearizable"]);
    assert(small.operations.length <= 60, `seed ${seed}: ${small.operations.length} operations`);
  }
  assert(told >= 20, `${told} told`);
});
