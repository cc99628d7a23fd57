import assert from "node:assert/strict";
import { test } from "node:test";
import { makeClusterStatus } from "../../health/cluster.test-support.ts";
import type { EngineServers } from "../../replication/external/port/engine.ts";
import { type EngineFacts, engineChecks } from "./engine-checks.ts";

const findingsText = (facts: EngineFacts): string =>
  engineChecks
    .flatMap((check) => check(facts))
    .map(({ severity, title, meaning }) => `${severity}: ${title}. ${meaning}`)
    .join("\n");

test("the engine has no finding only if a server was seen to be spare, and a warning if one is missing or none is spare", () => {
  const cases: readonly (readonly [EngineServers["kind"], Partial<EngineServers>, RegExp])[] = [
    ["etcd", { up: 3, needed: 2 }, /^$/],
    [
      "etcd",
      { up: 2, down: 1, needed: 2, failedAddresses: ["c:1"] },
      /^warning: Only 2 of 3.*c:1. If one more/,
    ],
    ["etcd", { up: 4, down: 1, needed: 3 }, /^warning: Only 4 of 5.*go on if 1 more/],
    ["etcd", { up: 2, needed: 2 }, /^warning: etcd has only two members/],
    ["etcd", { up: 1, unknown: 1, needed: 2 }, /^warning: etcd has only two members/],
    ["etcd", { up: 1, needed: 1 }, /^notice: etcd has a single member/],
    ["etcd", { up: 1, unknown: 2, needed: 2 }, /^notice: This host sees only 1 of 3/],
    ["etcd", { up: 3 }, /^notice: etcd did not list its members/],
    ["etcd", { up: 2, down: 1 }, /^warning: .*cannot tell/],
    ["etcd", { down: 3, failedAddresses: ["a:1"] }, /^warning: Only 0 of 3.*need a majority/],
    ["postgres", { up: 3, needed: 2 }, /^$/],
    ["postgres", { up: 2, down: 1, needed: 2, standbys: ["b"] }, /^warning: A standby.*: b. If one more/],
    ["postgres", { up: 3, needed: 2, absent: ["d"] }, /^notice: .*d, which is either the primary/],
    ["postgres", { up: 3, needed: 2, absent: ["*"] }, /^notice: .*which standbys to expect/],
    ["postgres", { up: 1, needed: 2 }, /^warning: A standby.*: none. Orders need 2/],
    ["postgres", { up: 2, needed: 2 }, /^warning: PostgreSQL has no spare standby/],
    ["postgres", { up: 2, needed: 2, absent: ["c"] }, /^warning: PostgreSQL has no spare standby/],
    ["postgres", { up: 2, unknown: 1, needed: 2 }, /^notice: .*failover manager/],
  ];
  for (const [kind, counts, expected] of cases) {
    const engineServers = { kind, up: 0, down: 0, unknown: 0, ...counts };
    assert.match(findingsText({ cluster: makeClusterStatus({}, { engine: kind }), engineServers }), expected);
  }
});

test("servers that were not counted are a notice, unless the market has no engine", () => {
  assert.match(
    findingsText({ cluster: makeClusterStatus({}, { engine: "etcd" }) }),
    /^notice: .*not counted/,
  );
  const cluster = makeClusterStatus({}, { engine: "postgres" });
  assert.match(
    findingsText({ cluster, engineCountProblem: "permission denied" }),
    /counted. permission denied$/,
  );
  assert.equal(findingsText({ cluster: makeClusterStatus() }), "");
});
