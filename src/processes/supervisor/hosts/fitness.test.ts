import assert from "node:assert/strict";
import { test } from "node:test";
import { hasBetterConnectedCandidate, isClockOutlier } from "./fitness.ts";

test("a host's clock counts as wrong only if a majority of running hosts agrees on another time", () => {
  const hour = 3_600_000;
  for (const [offsets, expected] of [
    [[], false],
    [[hour], false],
    [[hour, hour + 2_000], true],
    [[-hour, -hour], true],
    [[hour, 0], false],
    [[hour, -hour], false],
    [[4_000, 4_000], false],
    [[hour, hour, 0], false],
    [[hour, hour, hour, 0], true],
  ] as const)
    assert.equal(isClockOutlier(offsets), expected, `${offsets}`);
});

test("a replica counts as poorly connected only if another candidate for leader is reachable from more hosts", () => {
  const poor = (...hosts: { reaches?: number[]; candidates?: number[] }[]) =>
    [1, 11].filter((id) => hasBetterConnectedCandidate(id, hosts));
  assert.deepEqual(poor({ reaches: [1, 11], candidates: [1] }, { reaches: [11], candidates: [11] }), [1]);
  assert.deepEqual(poor({ reaches: [1, 11], candidates: [1] }, { reaches: [11], candidates: [] }), []);
  assert.deepEqual(poor({ reaches: [1], candidates: [1] }, { reaches: [11], candidates: [11] }), []);
});
