import assert from "node:assert/strict";
import { test } from "node:test";
import { baseName, gapTable, hostsTable, ownName, phaseTable, type Row } from "./report.ts";

const row = (load: Row["load"], system: string, gaps: readonly number[]): Row => ({
  log: "embedded",
  load,
  fault: "killed",
  system,
  samples: gaps.map((gapMs) => ({
    victim: "order-3",
    gapMs,
    clientFailures: [],
    loadFailures: ["refused", "broken", "refused"],
    loadOrdersPerSecond: 900,
    handBacks: 1,
    phasesMs: [1, 2, 3, 4, gapMs - 10],
  })),
});
const rows = [
  row("idle", baseName, [100]),
  row("loaded", ownName, [90, 40, 50]),
  row("loaded", baseName, [200]),
];

test("a row is compared with the base version under the same load, and sums its failures by kind", () => {
  assert.deepEqual(gapTable(rows).rows[1]?.slice(3), [
    "3",
    "50",
    "90",
    "0.250",
    "3",
    "0",
    "3 broken, 6 refused",
    "900",
  ]);
});

test("the profile has the median of each phase", () => {
  assert.deepEqual(phaseTable(rows).rows[1]?.slice(2), ["3", "1.0", "2.0", "3.0", "4.0", "40.0"]);
});

test("on three hosts, a row is compared with the base version on the same log", () => {
  const onEtcd = [row("loaded", ownName, [100]), row("loaded", baseName, [1_000])];
  const table = hostsTable([...rows, ...onEtcd.map((each): Row => ({ ...each, log: "etcd" }))]);
  assert.deepEqual(table.rows[3]?.slice(5, 8), ["100", "100", "0.100"]);
});
