/**
 * Tests the two history checkers (by log position, and by linearizability search) on random histories with holds. Both
 * must accept every legal history, and detect a single falsified answer.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { byDepth } from "../../../src/lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../src/lib/random.ts";
import { checkByPosition } from "../../check/by-position.ts";
import type { Operation } from "../../check/history.ts";
import { checkLinearizable } from "../../check/linearizable.ts";
import { minimizeHistory } from "../../check/minimize.ts";
import {
  firstSeed,
  generateRandomHistory,
  type RandomHistoryPlan,
} from "../../check/random-history.test-support.ts";
import type { CheckerRule } from "../../check/verdict.ts";

const historyPlans: readonly (RandomHistoryPlan & { readonly what: string })[] = [
  { what: "known", operations: 150, unknown: 0, unrecorded: 0, holds: true },
  { what: "of unknown outcome", operations: 150, unknown: 0.1, unrecorded: 0, holds: true },
  { what: "many at once", operations: 100, unknown: 0.05, unrecorded: 0, spread: 1_500, holds: true },
  { what: "recorded in part", operations: 150, unknown: 0.1, unrecorded: 0.4, holds: true },
];

for (const plan of historyPlans) {
  test(`both history checkers accept random legal histories with holds (operations: ${plan.what})`, () => {
    const from = firstSeed();
    for (let seed = from; seed < from + byDepth(5, 15, 300); seed++) {
      const history = generateRandomHistory(seededRandom(seed), plan);
      const positions = checkByPosition(history);
      assert.equal(positions.kind, "ok", `seed ${seed}: ${JSON.stringify(positions, null, 1)}`);
      const search = checkLinearizable(history);
      assert.equal(search.kind, "ok", `seed ${seed}: ${JSON.stringify(search, null, 1)}`);
    }
  });
}

test("the history checkers accept an order at the price of its hold, even if the hold's confirmation is missing from the history", () => {
  const plan = { operations: 150, unknown: 0.1, unrecorded: 0.4, holds: true };
  const history = generateRandomHistory(seededRandom(22963548275), plan);
  assert.equal(checkByPosition(history).kind, "ok");
  assert.equal(checkLinearizable(history).kind, "ok");
});

const isSuccessfulConfirmation = ({ op, status }: Operation): boolean =>
  op === "confirm-hold" && status === 200;

/**
 * Ways to falsify one answer, each with the rule that it breaks. A function returns `undefined` if it does not apply to
 * the answer.
 */
const falsifications: Readonly<
  Record<
    string,
    { readonly rule: CheckerRule; readonly change: (one: Operation) => Partial<Operation> | undefined }
  >
> = {
  "another price than that of the hold": {
    rule: "hold-mismatch",
    change: (one) =>
      isSuccessfulConfirmation(one) && one.value !== undefined ? { value: { priceMinor: 999 } } : undefined,
  },
  "another quantity than that of the hold": {
    rule: "hold-mismatch",
    change: (one) =>
      isSuccessfulConfirmation(one) && one.lines === undefined
        ? { quantity: Number(one.quantity) + 1 }
        : undefined,
  },
  "an order of a hold that has ended": {
    rule: "hold-ended-twice",
    change: ({ op, reason }) =>
      op === "confirm-hold" && reason?.startsWith("hold-")
        ? { status: 200, number: 1_000_000, position: 1_000_000 }
        : undefined,
  },
};

for (const [what, { rule, change }] of Object.entries(falsifications)) {
  test(`the consistency checkers detect a falsified reply in which a hold's confirmation reports ${what}`, () => {
    let [noticed, named, searched] = [0, 0, 0];
    const seeds = 40;
    for (let seed = 0; seed < seeds; seed++) {
      const random = seededRandom(seed);
      const { header, operations: all } = generateRandomHistory(random, {
        operations: 100,
        unknown: 0,
        unrecorded: 0,
        holds: true,
      });
      const operations = all.filter(({ status }) => status !== null);
      const occasions = operations.filter((one) => change(one) !== undefined);
      const chosen = occasions[integerBetween(random, 0, Math.max(0, occasions.length - 1))];
      if (chosen === undefined) continue;
      const changed = operations.map((one) => (one === chosen ? { ...one, ...change(one) } : one));
      const positions = checkByPosition({ header, operations: changed });
      const found = positions.kind === "ok" ? [] : positions.violations.map((violation) => violation.rule);
      assert(found.length > 0, `seed ${seed}: accepted`);
      if (found.includes(rule)) named++;
      if (checkLinearizable({ header, operations: changed }).kind === "illegal") searched++;
      noticed++;
    }
    assert(noticed > seeds / 3, `only ${noticed} histories offered an occasion`);
    // Require the checkers to detect only 80 % of the falsified answers. One goes undetected if no other answer in the
    // history shows how its hold ended.
    assert(
      Math.min(named, searched) > 0.8 * noticed,
      `${named} by the rule, ${searched} by search, of ${noticed}`,
    );
  });
}

test("the consistency checkers detect an off-by-one stock reading in most random histories that include holds", () => {
  let [told, noticed, searched] = [0, 0, 0];
  for (let seed = 0; seed < 60; seed++) {
    const random = seededRandom(seed);
    const { header, operations: all } = generateRandomHistory(random, {
      operations: 120,
      unknown: 0,
      unrecorded: 0,
      spread: 80,
      holds: true,
    });
    // Drop the requests of unknown outcome, because one of them could make the falsified read legal.
    const operations = all.filter(({ status }) => status !== null);
    const reads = operations.filter(({ op }) => op === "read");
    const read = reads[integerBetween(random, 0, reads.length - 1)];
    if (read === undefined) continue;
    told++;
    const value = { ...read.value, quantity: Number(read.value?.quantity) - 1 };
    const changed = operations.map((one) => (one === read ? { ...one, value } : one));
    if (checkByPosition({ header, operations: changed }).kind === "illegal") noticed++;
    if (checkLinearizable({ header, operations: changed }).kind === "illegal") searched++;
  }
  assert(noticed > 0.8 * told && searched > 0.6 * told, `${noticed} and ${searched} of ${told}`);
});

test("shrinking a valid history of hold operations does not introduce a consistency violation", () => {
  for (const unrecorded of [0, 0.3]) {
    for (let seed = 0; seed < 6; seed++) {
      const random = seededRandom(seed);
      const recording = generateRandomHistory(random, {
        operations: 50,
        unknown: 0.05,
        unrecorded,
        holds: true,
      });
      minimizeHistory(recording, (candidate) => {
        const positions = checkByPosition(candidate);
        // The minimizer removes orders, which leaves gaps in the order numbers. So "number-gap" is the one violation
        // allowed here.
        const found = positions.kind === "ok" ? [] : positions.violations.map(({ rule }) => rule);
        assert.deepEqual(
          found.filter((rule) => rule !== "number-gap"),
          [],
          `seed ${seed}`,
        );
        assert.notEqual(
          checkLinearizable(candidate, { configurationsMax: 20_000 }).kind,
          "illegal",
          `seed ${seed}`,
        );
        const weakened = recording.header.complete && !candidate.header.complete;
        return !weakened && random() < 0.1;
      });
    }
  }
});
