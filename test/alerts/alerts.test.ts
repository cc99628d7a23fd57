/**
 * Tests the alert rules with Prometheus' own evaluator. Other tests, in test/processes, check that a real market
 * exports the series that these rules use.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";

const skip = spawnSync("promtool", ["--version"]).status !== 0 && "promtool is not installed";

test("the Prometheus alerts fire exactly as their test cases expect", { skip }, () => {
  const files = ["cases.yml", "day-long-cases.yml"];
  const { status, stdout, stderr } = spawnSync("promtool", ["test", "rules", ...files], {
    cwd: import.meta.dirname,
    encoding: "utf8",
  });
  assert.equal(status, 0, stdout + stderr);
});
