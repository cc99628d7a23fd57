import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import {
  allFaultKinds,
  damagesDisk,
  faultKinds,
  parseFaultsFlag,
  resourcesAffectedBy,
} from "./fault-kinds.ts";
import {
  type ClusterShape,
  type FaultRound,
  generateFaultRounds,
  hasTarget,
  maxMinoritySize,
} from "./schedule.ts";

const defaultClusterShape: ClusterShape = { orders: 3, frontends: 2, catalogs: 2 };

function drawRounds(seed: number, count: number, given: ClusterShape = defaultClusterShape): FaultRound[] {
  const kinds = allFaultKinds.filter((kind) => hasTarget(kind, given));
  const rounds: FaultRound[] = [];
  for (const round of generateFaultRounds(seed, kinds, given))
    if (rounds.push(round) === count) return rounds;
  return rounds;
}

const clusterShapeArbitrary = fc.record({
  orders: fc.constantFrom(1, 3, 5),
  frontends: fc.integer({ min: 1, max: 4 }),
  catalogs: fc.integer({ min: 0, max: 3 }),
});

test("the same seed produces the same fault schedule, and a different seed a different one", () => {
  assert.deepEqual(drawRounds(7, 50), drawRounds(7, 50));
  assert.notDeepEqual(drawRounds(7, 50), drawRounds(8, 50));
});

test("the faults of one round never hit the same resource, and damage the disks of at most a minority of replicas", async () => {
  await fc.assert(
    fc.property(fc.nat(), clusterShapeArbitrary, (seed, given) => {
      for (const { faults } of drawRounds(seed, 40, given)) {
        const affected = faults.flatMap(({ kind, target }) => resourcesAffectedBy(kind, target));
        assert.equal(new Set(affected).size, affected.length);
        const harmed = faults.filter(({ kind }) => damagesDisk(kind)).length;
        assert.ok(harmed <= maxMinoritySize(given.orders));
      }
    }),
  );
});

test("the fault schedule always lets the market recover after disk damage, but only sometimes after other faults", () => {
  const rounds = drawRounds(1, 500);
  const damaging = rounds.filter(({ faults }) => faults.some(({ kind }) => damagesDisk(kind)));
  assert.ok(damaging.length > 0);
  assert.ok(damaging.every(({ waitsForRecovery }) => waitsForRecovery));
  assert.ok(rounds.some(({ waitsForRecovery }) => !waitsForRecovery));
});

test("scheduled faults have start times and durations within their limits, and each round is sorted by start time", () => {
  for (const { faults, restMs } of drawRounds(2, 500)) {
    assert.ok(restMs <= 600);
    assert.deepEqual(
      faults,
      faults.toSorted((a, b) => a.afterMs - b.afterMs),
    );
    for (const { kind, afterMs, lastsMs } of faults) {
      assert.ok(afterMs <= 1_500);
      const [low, high] = faultKinds[kind].lasts ?? [0, 0];
      assert.ok(lastsMs >= low && lastsMs <= high, `${kind} lasts ${lastsMs} ms`);
    }
  }
});

test("the fault schedule includes every kind of fault at least once before any kind occurs a third time", () => {
  const rounds = drawRounds(3, 60);
  const counts = new Map<string, number>();
  for (const { kind } of rounds.flatMap(({ faults }) => faults)) {
    const count = (counts.get(kind) ?? 0) + 1;
    counts.set(kind, count);
    if (count === 3) {
      assert.equal(counts.size, allFaultKinds.length);
      break;
    }
  }
  assert.ok(rounds.some(({ faults }) => faults.length === 1));
  assert.ok(rounds.some(({ faults }) => faults.length === 3));
});

test("faults never target processes that the market does not have", () => {
  const rounds = drawRounds(4, 300, { orders: 3, frontends: 1, catalogs: 0 });
  for (const { kind, target } of rounds.flatMap(({ faults }) => faults)) {
    assert.doesNotMatch(kind, /catalog/);
    assert.doesNotMatch(target, /catalog/);
  }
  assert.ok(!hasTarget("lost-disk", { orders: 1, frontends: 1, catalogs: 0 }));
});

test("--faults accepts fault names and name prefixes, and reports an unknown name", () => {
  assert.deepEqual(parseFaultsFlag("all"), { kinds: allFaultKinds });
  assert.deepEqual(parseFaultsFlag("lost-disk, kill-leader"), { kinds: ["kill-leader", "lost-disk"] });
  assert.deepEqual(parseFaultsFlag("pause"), {
    kinds: ["pause-leader", "pause-follower", "pause-front-end", "pause-catalog", "pause-several"],
  });
  assert.deepEqual(parseFaultsFlag("kill-leader,flood"), { unknown: "flood" });
  assert.deepEqual(parseFaultsFlag(""), { unknown: "" });
});
