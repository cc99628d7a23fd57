/**
 * Runs the deliberately unsafe published protocol (lab/course) in the simulator, which must find its known violations.
 * This is evidence that the simulator and the checkers would also find such faults in Bazaar.
 */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import type { Recording } from "../check/history.ts";
import { formatVerdict, verifyHistory } from "../check/main.ts";
import { firstSeed } from "../check/random-history.test-support.ts";
import {
  formatSearch,
  isExpectedSearchResult,
  searchViolations,
  type ViolationProof,
} from "./course-search.ts";
import { runTasks } from "./runner.ts";

const simulatedSeconds = 20;

const violationKinds = (proofs: readonly ViolationProof[]) => proofs.map(({ kind }) => kind);

async function verifyRecording({ header, operations }: Recording) {
  const text = [header, ...operations].map((line) => `${JSON.stringify(line)}\n`).join("");
  return await verifyHistory(Readable.from([text]));
}

test("simulating the unsafe course protocol finds lost orders, doubled orders and stock taken without an order", async (t) => {
  const from = firstSeed();
  const options = { from, seeds: 400, seconds: simulatedSeconds, faults: true, workers: 1 };
  const result = await searchViolations(options);
  const { proofs, missing, histories, rejected } = result;
  t.diagnostic(`seeds from ${from}: ${proofs.map((one) => `${one.kind} ${one.histories}`).join(", ")}`);
  assert.deepEqual(missing, [], `seeds from ${from}`);
  assert.ok(isExpectedSearchResult(result, options));
  for (const kind of ["lost", "doubled", "unrecorded"] as const)
    assert.ok(violationKinds(proofs).includes(kind));
  assert.ok(rejected > 0 && rejected <= histories);
  for (const { kind, seed, recording } of proofs) {
    const result = await verifyRecording(recording);
    assert.equal(result.kind, "illegal", `${kind}, seed ${seed}: ${formatVerdict(result)}`);
  }
  assert.match(formatSearch(result, options), /VIOLATIONS FOUND, as expected/);
});

test("the published course's replication protocol loses no stock under the crashes it was designed for, but does under arbitrary ones", async () => {
  const options = { from: 1, seeds: 30, seconds: 5, faults: true, workers: 1 };
  const assumed = await searchViolations({ ...options, model: "assumed" });
  assert.equal(assumed.histories, options.seeds);
  // When a leader dies just before answering, the front-end resends the order. That can cause either of two violations:
  // "doubled" or "refused but placed".
  assert.deepEqual(
    Object.keys(assumed.counts).filter((kind) => kind !== "refused but placed"),
    ["doubled"],
  );
  assert.match(
    formatSearch(assumed, { ...options, model: "assumed" }),
    /--fault-model assumed\n.* 0 {2}lost\n/s,
  );
  const crashes = await searchViolations({ ...options, seeds: 10, model: "crashes" });
  assert.ok(violationKinds(crashes.proofs).includes("unrecorded"));
});

test("simulating the course protocol with the same seed gives the same result in another process", async () => {
  const from = firstSeed();
  const once = async (): Promise<readonly string[]> => {
    const told: string[] = [];
    const task = { ms: simulatedSeconds * 1_000, faults: true, traced: false, log: "course" } as const;
    await runTasks({
      tasks: byDepth([0], [0], [0, 1, 2, 3]).map((i) => ({ ...task, seed: from + i })),
      workers: 1,
      answered: (answer) => {
        told.push(JSON.stringify(answer.kind === "ok" ? answer.verdict : [answer.message, answer.history]));
        return false;
      },
    });
    return told;
  };
  assert.deepEqual(await once(), await once(), `seeds from ${from}`);
});

test("the checker accepts runs of the course protocol that have no faults and no concurrency", async () => {
  const options = { from: firstSeed(), seeds: 10, seconds: simulatedSeconds, faults: false, workers: 1 };
  const result = await searchViolations(options);
  const { histories, rejected, operations, missing } = result;
  assert.deepEqual({ histories, rejected, missing }, { histories: 10, rejected: 0, missing: [] });
  assert.ok(operations > 10 * 22, "every order, and more");
  assert.ok(isExpectedSearchResult(result, options));
});

test("the search for the course system's known bugs fails if it misses one, or reports one when no faults were injected", () => {
  const none = { histories: 1, rejected: 1, operations: 1, counts: {}, proofs: [], realSeconds: 1 };
  const options = { from: 1, seeds: 1, seconds: simulatedSeconds };
  const underFaults = { ...options, faults: true };
  assert.ok(!isExpectedSearchResult({ ...none, missing: ["lost"] }, underFaults));
  assert.match(
    formatSearch({ ...none, missing: ["lost"] }, underFaults),
    /NOT FOUND: lost.*\n.*\nINCOMPLETE: no history shows lost/,
  );
  const undisturbed = { ...options, faults: false };
  assert.ok(!isExpectedSearchResult({ ...none, missing: [] }, undisturbed));
  assert.match(formatSearch({ ...none, missing: [] }, undisturbed), /REJECTED, although/);
});
