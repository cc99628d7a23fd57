import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "./check.ts";
import { quickStages, slowStages, testGroups } from "./test-plan.ts";

// A file with only long tests would fail `npm test` for having no tests. CI would not notice, because it runs the long
// tests too.
test("every test file that `npm test` loads has at least one test that is not reserved for longer runs", () => {
  const quick = quickStages.flatMap((stage) => stage.groups);
  const empty = globSync("{src,published,lab,scripts,bench,test}/**/*.test.ts", { cwd: root }).filter(
    (file) => {
      const text = readFileSync(join(root, file), "utf8");
      if (!/\b(long|full)Test\(/.test(text) || /^\s*(test\(|it\(|if \(isQuickRun\))/m.test(text))
        return false;
      return quick.includes(testGroups.find((group) => group.matches(file))?.name ?? "");
    },
  );
  assert.deepEqual(empty, []);
});

test("the hosted workflow runs every group of CI exactly once", () => {
  const workflow = readFileSync(join(root, ".github/workflows/ci.yml"), "utf8");
  assert.deepEqual(
    Array.from(workflow.matchAll(/--only ([\w-]+)/g), ([, group]) => group).sort(),
    ["check", ...[...quickStages, ...slowStages].flatMap((stage) => stage.groups)].sort(),
  );
});
