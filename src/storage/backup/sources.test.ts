import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterStatus } from "../../protocol/process.ts";
import { maxPossiblyAcknowledgedIndex } from "./sources.ts";

type ProcessStatus = ClusterStatus["processes"][number];

const replicaStatus = (id: number, lastIndex: number, facts: Partial<ProcessStatus> = {}): ProcessStatus => ({
  name: `order-${id}`,
  role: "order",
  id,
  pid: id,
  address: "127.0.0.1",
  port: id,
  up: true,
  life: "ready",
  restarts: 0,
  state: "follower",
  lastIndex,
  ...facts,
});

const downStatus = { up: false, life: "down" } as const;
const cases: readonly (readonly [string, readonly ProcessStatus[], number | undefined])[] = [
  ["all replicas answer", [replicaStatus(1, 7), replicaStatus(2, 9), replicaStatus(3, 8)], 9],
  ["a majority answers", [replicaStatus(1, 7), replicaStatus(2, 99, downStatus), replicaStatus(3, 8)], 8],
  [
    "one of three replicas answers",
    [replicaStatus(1, 7), replicaStatus(2, 9, downStatus), replicaStatus(3, 8, downStatus)],
    undefined,
  ],
  [
    "two of four replicas answer",
    [
      replicaStatus(1, 7),
      replicaStatus(2, 9),
      replicaStatus(3, 8, downStatus),
      replicaStatus(4, 8, downStatus),
    ],
    undefined,
  ],
  [
    "one of the two running replicas has stopped responding",
    [replicaStatus(1, 7), replicaStatus(2, 9, { silent: true }), replicaStatus(3, 8, downStatus)],
    undefined,
  ],
  [
    "one of the two running replicas has lost the end of its log",
    [replicaStatus(1, 7), replicaStatus(2, 5, { inDoubt: true }), replicaStatus(3, 8, downStatus)],
    undefined,
  ],
  [
    "one of the two running replicas is recovering",
    [replicaStatus(1, 7), replicaStatus(2, 5, { state: "recovering" }), replicaStatus(3, 8, downStatus)],
    undefined,
  ],
  [
    "the only voter answers, and a learner is ahead of it",
    [replicaStatus(1, 7), replicaStatus(2, 9, { membership: "learner" })],
    7,
  ],
  ["the market has a single replica", [replicaStatus(1, 7)], 7],
];

for (const [what, replicas, expected] of cases) {
  test(`the log index that a backup must reach to include all acknowledged entries is ${expected === undefined ? "unknown" : "known"} when ${what}`, () => {
    assert.equal(maxPossiblyAcknowledgedIndex(replicas), expected);
  });
}
