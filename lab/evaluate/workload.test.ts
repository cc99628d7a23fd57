import assert from "node:assert/strict";
import { test } from "node:test";
import type { BazaarClient } from "../../src/client/client.ts";
import { ClientFailure } from "../../src/client/failure.ts";
import { runWorkload, type WorkloadResult } from "./workload.ts";

const replyFacts = { position: 5, startNs: 0, endNs: 1 };
const order = { number: 0, lines: [{ name: "A", quantity: 1 }] };

/**
 * Runs a workload of one client (look-up, order, look-up, order query) against a stub market. `faults` overrides
 * methods of the stub, which is otherwise correct.
 */
function runWorkloadWithFaults(faults: Readonly<Record<string, () => unknown>>): Promise<WorkloadResult> {
  const market = {
    item: () => ({ kind: "found", facts: replyFacts }),
    order: () => ({ kind: "placed", order, facts: replyFacts }),
    orderByNumber: () => ({ kind: "found", order, facts: replyFacts }),
    ...faults,
  };
  const rounds = [true, false].map((orders) => ({ item: "A", orders }));
  return runWorkload(market as unknown as BazaarClient, [rounds], new AbortController().signal);
}

test("the latency workload counts a stale look-up, a lost order and an altered order as wrong answers", async () => {
  assert.equal((await runWorkloadWithFaults({})).mismatches, 0);
  for (const [call, reply] of [
    ["item", { kind: "found", facts: { ...replyFacts, position: 4 } }],
    ["orderByNumber", { kind: "missing", facts: replyFacts }],
    ["orderByNumber", { kind: "found", order: { ...order, lines: [] }, facts: replyFacts }],
  ] as const)
    assert.equal((await runWorkloadWithFaults({ [call]: () => reply })).mismatches, 1);
});

test("the latency benchmark records an unanswered order as an error, but throws if an order is refused", async () => {
  const failure = new ClientFailure("unreachable", "no reply", { definite: true });
  const { errors, firstError, requests } = await runWorkloadWithFaults({
    order: () => Promise.reject(failure),
  });
  assert.deepEqual([errors, firstError, requests.lookup?.count], [1, "no reply", 1]);
  const refusal = { kind: "refused", reason: "insufficient-stock", facts: replyFacts };
  await assert.rejects(runWorkloadWithFaults({ order: () => refusal }), /refused \(insufficient-stock\)/);
});
