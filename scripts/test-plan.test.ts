import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "./check.ts";
import { groups, quickStages } from "./test-plan.ts";

// CI runs at the standard depth, so it would not notice that such a file fails under `npm test`.
test("every file in a quick group has at least one test that runs at the quick depth", () => {
  const quick = quickStages.flatMap((stage) => stage.groups);
  const empty = globSync("{src,lab,scripts,bench,test}/**/*.test.ts", { cwd: root }).filter((file) => {
    const text = readFileSync(join(root, file), "utf8");
    if (!/\b(long|full)Test\(/.test(text) || /^\s*(test\(|it\(|if \(isQuick\))/m.test(text)) return false;
    return quick.includes(groups.find((group) => group.matches(file))?.name ?? "");
  });
  assert.deepEqual(empty, []);
});
