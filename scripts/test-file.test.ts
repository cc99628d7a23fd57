import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { longTest } from "../src/lib/depth.test-support.ts";
import { type FileTally, runProgram } from "./test-file.ts";

const runnerSource = `
  import { runTestFiles } from ${JSON.stringify(new URL("./test-file.ts", import.meta.url).href)};
  console.log(JSON.stringify(await runTestFiles(JSON.parse(process.env.PLANTED_FILES), Number(process.env.PLANTED_LIMIT_MS))));
`;

/**
 * Writes test files with these sources, runs them, and returns the tally. It uses a child process, because a test
 * cannot run other tests.
 */
async function runTestSources(
  sources: string | readonly string[],
  limitMs = 20_000,
  isCi = false,
): Promise<FileTally> {
  const folder = mkdtempSync(join(tmpdir(), "bazaar-test-file-"));
  try {
    const files = [sources].flat().map((source, i) => {
      const file = join(folder, `planted-${i}.test.mjs`);
      writeFileSync(
        file,
        `import assert from "node:assert/strict";\nimport { suite, test } from "node:test";\n${source}`,
      );
      return file;
    });
    const { NODE_TEST_CONTEXT: _, ...inherited } = process.env;
    const runner = join(folder, "runner.mjs");
    writeFileSync(runner, runnerSource);
    const child = spawn(process.execPath, [runner], {
      env: {
        ...inherited,
        CI: `${isCi}`,
        PLANTED_FILES: JSON.stringify(files),
        PLANTED_LIMIT_MS: String(limitMs),
      },
      stdio: ["ignore", "pipe", "inherit"],
    });
    return JSON.parse(await text(child.stdout)) as FileTally;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

test("the test runner counts each test once, and does not count suites as tests", async () => {
  const { passed, failed, skipped } = await runTestSources(`
    test("one", () => {});
    suite("of two", () => { test("two", () => {}); test("three", () => {}); });
  `);
  assert.deepEqual({ passed, failed, skipped }, { passed: 3, failed: 0, skipped: [] });
});

test("the test runner reports a failed test once, with the names of its enclosing suites and the file's output", async () => {
  const { passed, failed, report } = await runTestSources(`
    suite("outer", () => { test("inner", () => { console.log("a clue"); assert.equal(1, 2); }); });
  `);
  assert.deepEqual({ passed, failed, reports: report.length }, { passed: 0, failed: 1, reports: 2 });
  assert.match(report[0] ?? "", /outer › inner\n(?:.*\n)+.*1 !== 2/);
  assert.match(report[1] ?? "", /a clue/);
});

longTest("the test runner lists skipped tests and suites by name, with the reason for skipping", async () => {
  const { passed, skipped } = await runTestSources(`
    test("runs", () => {});
    test("needs strace", { skip: "no strace here" }, () => {});
    suite("all of it", { skip: true }, () => { test("inside", () => {}); });
    test("some day", { todo: true }, () => assert.fail());
  `);
  assert.equal(passed, 1);
  assert.deepEqual(
    skipped.map((name) => name.replace(/^.*: /, "")),
    ["needs strace (no strace here)", "all of it", "some day"],
  );
});

longTest(
  "with CI=true, the test runner counts a skipped test or suite as failed, unless it was skipped because it needs root",
  async () => {
    const source = `
    test("mounts", { skip: "needs Linux and root" }, () => {});
    suite("on etcd", { skip: "etcd is not installed" }, () => { test("inside", () => {}); });
    test("without a reason", (t) => t.skip());`;
    const { failed, skipped, report } = await runTestSources(source, undefined, true);
    assert.deepEqual([failed, skipped.length], [2, 1]);
    assert.match(report[0] ?? "", /on etcd\n.*skipped \(etcd is not installed\)/);
  },
);

longTest("the test runner fails a file that has no tests, throws while loading, or exits early", async () => {
  const sources = ["", "throw new Error('at once');", "test('cut short', async () => process.exit(0));"];
  for (const source of sources) {
    const { passed, failed } = await runTestSources(source);
    assert.deepEqual({ passed, failed }, { passed: 0, failed: 1 }, source);
  }
});

longTest(
  "the test runner counts a failing `after` hook as a failure, even if every test passed",
  async () => {
    const { failed } = await runTestSources(`
    import { after } from "node:test";
    suite("hooked", () => { after(() => assert.fail("after")); test("fine", () => {}); });
  `);
    assert.equal(failed, 1);
  },
);

longTest("the test runner kills a hanging test file at its time limit, and counts it as failed", async () => {
  const { failed, report } = await runTestSources(
    `setInterval(() => {}, 1_000); test("fine", () => {});`,
    1_000,
  );
  assert.ok(failed > 0);
  assert.match(report.join("\n"), /killed after 1 s/);
});

test("test files that share a process run one after another, and one file's hooks and failures do not affect the others", async () => {
  const { passed, failed, report } = await runTestSources([
    `test.beforeEach(() => { globalThis.hooks = 1; }); test.after(() => { globalThis.hooks++; }); test("one", () => {});`,
    `assert.equal(globalThis.hooks, 2); await 0; test("two", () => assert.equal(globalThis.hooks, 2));`,
    "",
    "throw new Error('at once');",
    `test("wrong", () => assert.fail());`,
    `test("three", () => new Promise((resolve) => setTimeout(resolve, 20).unref()));`,
  ]);
  assert.deepEqual({ passed, failed }, { passed: 3, failed: 3 });
  assert.deepEqual(
    report.map((text) => /planted-(.*)/.exec(text)?.[1]),
    [
      "2.test.mjs: the file ran no tests",
      "3.test.mjs: the file failed outside of any test",
      "4.test.mjs: wrong",
    ],
  );
});

longTest(
  "the test runner reports a failure if a process with several test files exits early, or throws after a test has finished",
  async () => {
    const fine = `test("fine", () => {});`;
    const early = await runTestSources([fine, `${fine} test("cut short", () => process.exit(0));`, fine]);
    assert.match(early.report.join(), /Unfinished: .*planted-1.*planted-2/);
    const late = await runTestSources([`test("leaks", () => void setTimeout(assert.fail, 20));`, fine]);
    assert.ok(early.failed > 0 && late.failed > 0);
    assert.match(late.report.join(), /leaks/);
  },
);

longTest(
  "the test runner passes a program only if it exits with 0, and reports its output either way",
  async () => {
    const good = await runProgram("bin/bazaar.mjs --version", 20_000);
    assert.deepEqual([good.passed, good.failed], [1, 0]);
    assert.match(good.report.join(), /\d+\.\d+\.\d+/);
    const bad = await runProgram("bin/bazaar.mjs statsu", 20_000);
    assert.deepEqual([bad.passed, bad.failed], [0, 1]);
    assert.match(bad.report.join(), /Did you mean `status`/);
  },
);
