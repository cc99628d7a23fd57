import assert from "node:assert/strict";
import { test } from "node:test";
import type { HostRecord } from "../data-directory/host-record.ts";
import type { KnownHost } from "./host-registry.ts";
import { LeaderEligibility } from "./leader-eligibility.ts";

const record = (id: number, changes: Partial<HostRecord>): HostRecord => ({
  ...{ name: `host-${id}`, address: "127.0.0.1", controlPort: 1, beat: 0, highestPosition: 100 },
  ...{ orders: [{ id, name: `order-${id}`, port: 1 }], reaches: [1, 11], candidates: [id], ...changes },
});

const other = (changes: Partial<HostRecord> = {}, isCurrent = true): KnownHost => {
  return { record: record(11, changes), isUp: true, isCurrent, isAbandoned: false, clockOffsetMs: 0 };
};

const draining = { isDraining: true, candidates: [] };

/** The verdicts on the replica of a host that begins to drain, for each state of the other host. */
function verdicts(...others: readonly KnownHost[]): readonly unknown[] {
  const advice = new LeaderEligibility();
  advice.evaluate(record(1, {}), [other()]);
  return others.map((host) => advice.evaluate(record(1, draining), [host]).get(1));
}

test("a draining host announces the drain, hands over leadership, and then leads only as a last resort", () => {
  assert.deepEqual(verdicts(other(), other(), other(), other()), [
    "fit",
    "unfit",
    "last-resort",
    "last-resort",
  ]);
});

test("a draining host leads as usual without a successor", () => {
  for (const host of [other(draining), other({}, false), other({ reaches: [1] })])
    assert.deepEqual(verdicts(host, host, host), ["fit", "fit", "fit"]);
  assert.deepEqual(verdicts(other(), other(draining)), ["fit", "fit"], "both began together");
  assert.equal(verdicts(other(), other(), other(), other({}, false)).at(-1), "fit", "the successor was lost");
});
