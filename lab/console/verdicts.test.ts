import assert from "node:assert/strict";
import { test } from "node:test";
import { makeClusterStatus } from "../../src/health/cluster.test-support.ts";
import { areClientErrorsExpected, judgePromises, type ShopperFindings } from "./verdicts.ts";

const cleanFindings: ShopperFindings = {
  at: 1,
  operations: 40,
  orders: 20,
  reads: 20,
  verified: 20,
  repeated: 3,
  failed: 0,
  errors: 0,
  gapMs: 100,
  states: { kind: "equal", position: 7, hash: "a" },
  violations: [],
  mismatches: [],
};

const brokenGuarantees = (changes: Partial<ShopperFindings>): readonly string[] =>
  judgePromises({ ...cleanFindings, ...changes }).flatMap(({ name, verdict }) =>
    verdict === "broken" ? [name] : [],
  );

test("without violations, the console shows no guarantee as broken, and shows untested guarantees as not judged", () => {
  const verdicts = Object.fromEntries(
    judgePromises(cleanFindings).map(({ name, verdict }) => [name, verdict]),
  );
  assert.equal(verdicts.durable, "holds");
  assert.equal(verdicts.honest, "not-judged", "no request has failed");
  assert.deepEqual(brokenGuarantees({}), []);
});

test("each kind of violation marks the corresponding guarantee as broken, and no other guarantee", () => {
  const violations = [{ rule: "lost-order", history: "order 3 …" }] as const;
  assert.deepEqual(brokenGuarantees({ violations }), ["durable"]);
  assert.equal(judgePromises({ ...cleanFindings, violations })[0]?.history, "order 3 …");
  assert.deepEqual(brokenGuarantees({ violations: [{ rule: "backward-read", history: "" }] }), [
    "linearizable",
  ]);
  const mismatches = [{ promise: "exactly-once", message: "two numbers" }] as const;
  assert.deepEqual(brokenGuarantees({ mismatches }), ["exactly-once"]);
  assert.deepEqual(brokenGuarantees({ errors: 2 }), ["available"]);
  const hashes = ["a", "b"].map((hash, i) => ({ name: `order-${i + 1}`, position: 7, hash }));
  assert.deepEqual(brokenGuarantees({ states: { kind: "different", position: 7, hashes } }), ["identical"]);
});

test("the console treats failed requests as expected only if most replicas are down, or a front-end is paused or disconnected", () => {
  assert.equal(areClientErrorsExpected(makeClusterStatus()), false);
  assert.equal(areClientErrorsExpected(makeClusterStatus({ "order-1": { life: "down" } })), false);
  assert.equal(
    areClientErrorsExpected(makeClusterStatus({ "order-1": { life: "down" }, "order-2": { life: "down" } })),
    true,
  );
  assert.equal(areClientErrorsExpected(makeClusterStatus({ "frontend-1": { life: "paused" } })), true);
  const links = { cuts: [{ from: "frontend-1", to: "order-3" }], slows: [] };
  assert.equal(areClientErrorsExpected(makeClusterStatus({}, { links })), true);
});
