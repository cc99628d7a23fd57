/**
 * Runs the static checks and the groups of test-plan.ts, and prints a table of results. The last line is
 * `N passed, N failed`. The exit code is 1 if anything failed or a group had no tests. With CI=true, a missing program
 * is a failure too.
 *
 *     node scripts/test.ts                  `npm test`: the checks and the quick groups, with small sizes
 *     node scripts/test.ts --changed        only the files that local changes can affect; also with --all or --only
 *     node scripts/test.ts --all            `npm run test:all`: standard sizes and the slow groups too; installs what they need
 *     node scripts/test.ts --only unit      one group (may be repeated)
 *     node scripts/test.ts FILE…            these files, without a build first; also with --all or --full
 *     node scripts/test.ts --full           `npm run prove`: the long programs, then all groups at full depth; also with --only
 *     node scripts/test.ts --full --torture-minutes 60
 *
 * Tests read how thorough to be (quick, standard or full) from BAZAAR_TEST_DEPTH. With --full, they also get a new
 * random seed in BAZAAR_TEST_SEED (test-seed.ts).
 */

import { randomInt } from "node:crypto";
import { globSync } from "node:fs";
import { relative, resolve } from "node:path";
import { performance } from "node:perf_hooks";
import { parseArgs } from "node:util";
import { present } from "../src/lib/assert.ts";
import { isMarketConfigVariable } from "../src/lib/command-line/setting.ts";
import { root, runChecks, toolEnvironment } from "./check.ts";
import { provideTestTools } from "./debian-tools.ts";
import { rebuildStaleBundles } from "./stale-bundles.ts";
import { affectedByChanges } from "./test-changes.ts";
import { type FileTally, isCi, runProgram, runTestFiles } from "./test-file.ts";
import {
  assignFilesToProcesses,
  proveProgramsByGroup,
  proveStages,
  quickStages,
  slowestFiles,
  slowStages,
  type TestGroup,
  testGroups,
} from "./test-plan.ts";

const { values, positionals } = parseArgs({
  options: {
    only: { type: "string", multiple: true },
    changed: { type: "boolean", default: false },
    all: { type: "boolean", default: false },
    full: { type: "boolean", default: false },
    "torture-minutes": { type: "string", default: "10" },
  },
  allowPositionals: true,
});

/** The time limit of a test file or a program under `--full`. */
const fullDepthTimeLimitMs = 4 * 60 * 60_000;

/** Test files that take at least this many seconds are listed as slow in the output. */
const slowFileSeconds = 10;

/** How many lines of each failure the summary repeats, for those who see only the end of the output. */
const summaryLines = 12;

interface GroupResult {
  readonly name: string;
  readonly files: number;
  readonly passed: number;
  readonly failed: number;
  readonly skipped: readonly string[];
  /** The first lines of each failure's report, which the final summary repeats. */
  readonly failures: readonly string[];
  readonly seconds: number;
}

/** The work of one child process: either some test files, or one test program. */
interface Job {
  readonly names: readonly string[];
  readonly group: string;
  readonly run: () => Promise<FileTally>;
}

const createTestFilesJob = (names: readonly string[], group: string, limitMs: number): Job => {
  const files = names.map((name) => resolve(root, name));
  return { names, group, run: () => runTestFiles(files, values.full ? fullDepthTimeLimitMs : limitMs) };
};

const secondsSince = (then: number): number => (performance.now() - then) / 1_000;

/**
 * Runs jobs concurrently, and returns a result row for each test group. A row's `seconds` is the time until the group's
 * last job ended.
 */
async function runJobs(jobs: readonly Job[], concurrency: number): Promise<readonly GroupResult[]> {
  const started = performance.now();
  const rank = ({ names }: Job): number =>
    Math.min(
      ...names.map((name) =>
        slowestFiles.includes(name) ? slowestFiles.indexOf(name) : slowestFiles.length,
      ),
    );
  const waiting = jobs.toSorted((a, b) => rank(a) - rank(b) || b.names.length - a.names.length);
  const ended: { readonly group: string; readonly tally: FileTally; readonly seconds: number }[] = [];
  const slow: string[] = [];
  const lane = async (): Promise<void> => {
    for (let job = waiting.shift(); job !== undefined; job = waiting.shift()) {
      const tally = await job.run();
      for (const [name, seconds] of Object.entries(tally.seconds))
        if (seconds >= slowFileSeconds) slow.push(`${name.replace(`${root}/`, "")} ${seconds.toFixed(0)} s`);
      for (const text of tally.report) console.log(`${text}\n`);
      ended.push({ group: job.group, tally, seconds: secondsSince(started) });
    }
  };
  await Promise.all(Array.from({ length: concurrency }, lane));
  const rows = Array.from(
    Map.groupBy(ended, ({ group }) => group),
    ([name, own]): GroupResult => ({
      name,
      files: own.flatMap(({ tally }) => Object.keys(tally.seconds)).length,
      passed: own.reduce((sum, { tally }) => sum + tally.passed, 0),
      failed: own.reduce((sum, { tally }) => sum + tally.failed, 0),
      skipped: own.flatMap(({ tally }) => tally.skipped),
      failures: own
        .flatMap(({ tally }) => tally.report)
        .filter((text) => text.startsWith("✖"))
        .map((text) => text.split("\n", summaryLines).join("\n")),
      seconds: own.at(-1)?.seconds ?? 0,
    }),
  );
  for (const { name, passed, failed, seconds } of rows) {
    console.log(`${name}: ${passed} passed, ${failed} failed, ${seconds.toFixed(1)} s`);
  }
  if (slow.length > 0) console.log(`  ${slow.join(", ")}`);
  return rows;
}

/** Returns all test files, keyed by the name of their test group. */
function filesByGroup(): ReadonlyMap<string, readonly string[]> {
  const files = globSync("{src,published,lab,scripts,bench,test}/**/*.test.ts", { cwd: root }).sort();
  const groupOf = (file: string): TestGroup | undefined => testGroups.find(({ matches }) => matches(file));
  return Map.groupBy(files, (file) => present(groupOf(file), file).name);
}

async function runStaticChecks(): Promise<GroupResult> {
  const { passed, failed, seconds } = await runChecks(
    process.env.BAZAAR_TEST_DEPTH === "quick" ? "quick" : "all",
  );
  return { name: "check", files: 0, passed, failed, skipped: [], failures: [], seconds };
}

/** Prints the table of results and the final "N passed, N failed" line. Returns whether everything passed. */
function printSummary(rows: readonly GroupResult[], seconds: number): boolean {
  const line = (name: string, ...cells: readonly (number | string)[]): string =>
    name.padEnd(17) + cells.map((cell) => String(cell).padStart(9)).join("");
  const sum = (count: (row: GroupResult) => number): number =>
    rows.reduce((total, row) => total + count(row), 0);
  console.log(`\n${line("group", "files", "passed", "failed", "skipped", "seconds")}`);
  const skipped = rows.flatMap((row) => row.skipped);
  const total = { name: "total", files: sum((row) => row.files), skipped, seconds };
  const [passed, failed] = [sum((row) => row.passed), sum((row) => row.failed)];
  for (const row of [...rows, { ...total, passed, failed }]) {
    const cells = [row.files || "", row.passed, row.failed, row.skipped.length, row.seconds.toFixed(1)];
    console.log(line(row.name, ...cells));
  }
  for (const name of skipped) console.log(`skipped: ${relative(root, name)}`);
  for (const text of rows.flatMap((row) => row.failures)) console.log(`\n${text}`);
  const isExcused = (row: GroupResult): boolean =>
    proveGroupNames.includes(row.name) && row.skipped.length > 0;
  const idle = rows.filter((row) => row.passed + row.failed === 0 && !isExcused(row));
  for (const row of idle) console.log(`FAILED: the group ${row.name} ran no test`);
  console.log(
    `\n${passed} passed, ${failed} failed${skipped.length > 0 ? `, ${skipped.length} skipped` : ""}`,
  );
  return failed === 0 && idle.length === 0;
}

const { only, all, full } = values;
const longTestProgramsByGroup = full ? proveProgramsByGroup(Number(values["torture-minutes"])) : {};
const quickGroupNames = ["check", ...quickStages.flatMap((stage) => stage.groups)];
const slowGroupNames = [
  ...Object.keys(longTestProgramsByGroup),
  ...slowStages.flatMap((stage) => stage.groups),
];
const proveGroupNames = full ? proveStages.flatMap((stage) => stage.groups) : [];
const allGroupNames = [...quickGroupNames, ...slowGroupNames, ...proveGroupNames];
const unknownGroups = only?.filter((name) => !allGroupNames.includes(name)) ?? [];
if (unknownGroups.length > 0) {
  console.error(`no group ${unknownGroups.join(", ")}; there are ${allGroupNames.join(", ")}`);
  process.exit(2);
}
const selectedGroups = new Set(only ?? (all || full ? allGroupNames : quickGroupNames));
// Test files and their child processes use the same Node and tools as under npm.
Object.assign(process.env, toolEnvironment, full && { BAZAAR_TEST_DEPTH: "full" });
// The slow test groups cannot run at the "quick" depth, so selecting one raises the depth to "standard".
const includesSlowGroups = all || slowGroupNames.some((name) => selectedGroups.has(name));
process.env.BAZAAR_TEST_DEPTH ??= includesSlowGroups ? "standard" : "quick";
for (const name of Object.keys(process.env).filter(isMarketConfigVariable)) delete process.env[name];
if (full) {
  process.env.BAZAAR_TEST_SEED ??= `${randomInt(2 ** 31)}`;
  console.log(`BAZAAR_TEST_SEED=${process.env.BAZAAR_TEST_SEED}`);
}
const startedAt = performance.now();
const groupResults: GroupResult[] = [];
const missing = [...slowGroupNames, ...proveGroupNames].some((name) => selectedGroups.has(name))
  ? provideTestTools()
  : [];
if (missing.length > 0) {
  const problem = isCi ? "FAILED: programs are missing, and CI=true" : "some tests will be skipped";
  console.log(`${problem}; to run all tests: apt-get install ${missing.join(" ")}`);
  if (isCi) process.exit(1);
}
if (positionals.length > 0) {
  const jobs = positionals.map((file) =>
    createTestFilesJob([relative(root, resolve(file))], "files", 600_000),
  );
  groupResults.push(...(await runJobs(jobs, 1)));
} else {
  if (selectedGroups.has("check")) groupResults.push(await runStaticChecks());
  if (!(await rebuildStaleBundles(root))) process.exit(1);
  for (const [group, commands] of Object.entries(longTestProgramsByGroup)) {
    const jobs = commands.map(
      (name): Job => ({ names: [name], group, run: () => runProgram(name, fullDepthTimeLimitMs) }),
    );
    if (selectedGroups.has(group)) groupResults.push(...(await runJobs(jobs, 1)));
  }
  const files = filesByGroup();
  const isWanted = values.changed ? affectedByChanges(root) : () => true;
  for (const stage of [...quickStages, ...slowStages, ...proveStages]) {
    const jobs = testGroups
      .filter(({ name }) => stage.groups.includes(name) && selectedGroups.has(name))
      .flatMap(({ name, limitMs }) =>
        assignFilesToProcesses(name, present(files.get(name), `files of ${name}`).filter(isWanted)).map(
          (own) => createTestFilesJob(own, name, limitMs),
        ),
      );
    if (jobs.length > 0) groupResults.push(...(await runJobs(jobs, stage.concurrency)));
  }
}
process.exitCode = printSummary(groupResults, secondsSince(startedAt)) ? 0 : 1;
