/** Tests the alert rules with Prometheus' own evaluator. The process tests check that a market exports the series used here. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";

const skip = spawnSync("promtool", ["--version"]).status !== 0 && "promtool is not installed";

test("the alerts fire in the cases of cases.yml, and only there", { skip }, () => {
  const { status, stdout, stderr } = spawnSync("promtool", ["test", "rules", "cases.yml"], {
    cwd: import.meta.dirname,
    encoding: "utf8",
  });
  assert.equal(status, 0, stdout + stderr);
});
