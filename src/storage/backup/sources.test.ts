import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterStatus } from "../../protocol/process.ts";
import { acknowledgedThrough } from "./sources.ts";

type Row = ClusterStatus["processes"][number];

const replica = (id: number, lastIndex: number, facts: Partial<Row> = {}): Row => ({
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

const down = { up: false, life: "down" } as const;
const cases: readonly (readonly [string, readonly Row[], number | undefined])[] = [
  ["all replicas answer", [replica(1, 7), replica(2, 9), replica(3, 8)], 9],
  ["a majority answers", [replica(1, 7), replica(2, 99, down), replica(3, 8)], 8],
  ["one of three replicas answers", [replica(1, 7), replica(2, 9, down), replica(3, 8, down)], undefined],
  [
    "two of four replicas answer",
    [replica(1, 7), replica(2, 9), replica(3, 8, down), replica(4, 8, down)],
    undefined,
  ],
  [
    "one of the two running replicas has stopped responding",
    [replica(1, 7), replica(2, 9, { silent: true }), replica(3, 8, down)],
    undefined,
  ],
  [
    "one of the two running replicas has lost the end of its log",
    [replica(1, 7), replica(2, 5, { inDoubt: true }), replica(3, 8, down)],
    undefined,
  ],
  [
    "one of the two running replicas is recovering",
    [replica(1, 7), replica(2, 5, { state: "recovering" }), replica(3, 8, down)],
    undefined,
  ],
  [
    "the only voter answers, and a learner is ahead of it",
    [replica(1, 7), replica(2, 9, { membership: "learner" })],
    7,
  ],
  ["the market has a single replica", [replica(1, 7)], 7],
];

for (const [what, replicas, expected] of cases) {
  test(`for a backup, the log index of the last acknowledged entry is ${expected === undefined ? "unknown" : "known"} when ${what}`, () => {
    assert.equal(acknowledgedThrough(replicas), expected);
  });
}
