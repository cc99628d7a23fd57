/**
 * Runs the deliberately unsafe published protocols (published/) in the simulator, which must find their known violations.
 * This is evidence that the simulator and the checkers would also find such faults in Bazaar.
 */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { type DialectName, dialectNames } from "../../src/protocol/dialects.ts";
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
import type { TaskResult } from "./world/task.ts";

const simulatedSeconds = 20;

const violationKinds = (proofs: readonly ViolationProof[]) => proofs.map(({ kind }) => kind);

async function verifyRecording({ header, operations }: Recording) {
  const text = [header, ...operations].map((line) => `${JSON.stringify(line)}\n`).join("");
  return await verifyHistory(Readable.from([text]));
}

test("simulating the unsafe course protocol finds lost orders, doubled orders and stock taken without an order", async (t) => {
  const from = firstSeed();
  const options = {
    protocol: "asterix",
    from,
    seeds: 400,
    seconds: simulatedSeconds,
    faults: true,
    workers: 1,
  } as const;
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
  const options = { protocol: "asterix", from: 1, seeds: 15, seconds: 5, faults: true, workers: 1 } as const;
  const assumed = await searchViolations({ ...options, model: "assumed" });
  assert.equal(assumed.histories, options.seeds);
  // When a leader dies just before answering, the front-end resends the order. That can cause either of two violations:
  // "doubled" or "refused but placed". The race for a last copy needs no crash. With one, it may show only as a
  // negative stock (docs/course/published-protocols.md).
  const allowed = ["refused but placed", "oversold", "negative stock"];
  assert.deepEqual(
    Object.keys(assumed.counts).filter((kind) => !allowed.includes(kind)),
    ["doubled"],
  );
  assert.match(
    formatSearch(assumed, { ...options, model: "assumed" }),
    /--fault-model assumed\n.* 0 {2}lost\n/s,
  );
  const crashes = await searchViolations({ ...options, seeds: 5, model: "crashes" });
  assert.ok(violationKinds(crashes.proofs).includes("unrecorded"));
});

test("without any fault, Pygmy sells its last copy twice, while the toy store's single catalog call prevents that", async () => {
  const options = { from: 1, seeds: 6, seconds: 3, faults: true, model: "concurrency", workers: 1 } as const;
  const pygmy = await searchViolations({ ...options, protocol: "pygmy" });
  const proof = pygmy.proofs.find(({ kind }) => kind === "oversold");
  assert.ok(proof !== undefined);
  assert.match(proof.replay, / --protocol pygmy --seed \d+ --seconds 3 --fault-model concurrency$/);
  assert.equal(proof.recording.operations.length, 2);
  assert.equal((await verifyRecording(proof.recording)).kind, "illegal");
  assert.equal(pygmy.counts.other, undefined);
  assert.equal((await searchViolations({ ...options, protocol: "toystore" })).rejected, 0);
});

for (const protocol of byDepth<readonly DialectName[]>(
  ["pygmy"],
  ["pygmy"],
  ["pygmy", "toystore", "flask"],
)) {
  test(`the search finds the known violations of ${protocol}, and stops there`, async () => {
    const options = { protocol, from: 1, seeds: 100, seconds: simulatedSeconds, faults: true, workers: 1 };
    const { missing, histories, proofs } = await searchViolations(options);
    assert.deepEqual(missing, []);
    assert.equal(histories, Math.max(...proofs.map((proof) => proof.histories)));
  });
}

test("simulating the course protocol with the same seed gives the same result in another process", async () => {
  const from = firstSeed();
  const once = async (): Promise<readonly string[]> => {
    const told: string[] = [];
    const task = { ms: simulatedSeconds * 1_000, faults: true, traced: false, log: "course" } as const;
    await runTasks({
      tasks: byDepth<readonly DialectName[]>(["pygmy"], ["pygmy"], dialectNames).map((protocol) => ({
        ...task,
        protocol,
        seed: from,
      })),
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

test("the checker accepts runs of all four protocols that have no faults and no concurrency", async () => {
  const seed = firstSeed();
  const task = { seed, ms: simulatedSeconds * 1_000, faults: false, traced: false, log: "course" } as const;
  const results: TaskResult[] = [];
  await runTasks({
    tasks: dialectNames.map((protocol) => ({ ...task, protocol })),
    workers: 1,
    answered: (answer) => {
      results.push(answer);
      return false;
    },
  });
  // Of the 26 orders, the second ones for the two contested items are refused.
  assert.deepEqual(
    results.map((result) => (result.kind === "ok" ? result.verdict.orders : result.message)),
    [24, 24, 24, 24],
    `seed ${seed}`,
  );
});

test("the search for the course system's known bugs fails if it misses one, or reports one when no faults were injected", () => {
  const none = { histories: 1, rejected: 1, operations: 1, counts: {}, proofs: [], realSeconds: 1 };
  const options = { protocol: "asterix", from: 1, seeds: 1, seconds: simulatedSeconds } as const;
  const underFaults = { ...options, faults: true };
  assert.ok(!isExpectedSearchResult({ ...none, missing: ["lost"] }, underFaults));
  assert.match(
    formatSearch({ ...none, missing: ["lost"] }, underFaults),
    /NOT FOUND: lost.*\n.*\nINCOMPLETE: no history shows lost/,
  );
  const undisturbed = { ...options, faults: false };
  assert.ok(isExpectedSearchResult({ ...none, rejected: 0, missing: [] }, undisturbed));
  assert.ok(!isExpectedSearchResult({ ...none, missing: [] }, undisturbed));
  assert.match(formatSearch({ ...none, missing: [] }, undisturbed), /REJECTED, although/);
});
