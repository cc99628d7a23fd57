/**
 * Runs test files in a child process and counts their results.
 *
 * It does not use Node's own totals, which count a file without tests as one passed test, and ignore skipped suites.
 * This runner fails a file without tests, and lists skipped suites.
 */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { run } from "node:test";
import { fileURLToPath } from "node:url";
import { inspect } from "node:util";
import { root } from "./check.ts";

export interface FileTally {
  passed: number;
  failed: number;
  /** Names of skipped and `todo` tests and suites. */
  readonly skipped: string[];
  /** Texts that describe the failures, including the output of the file. */
  readonly report: string[];
  /** The duration of each test file or program in seconds, keyed by its name. */
  readonly seconds: Record<string, number>;
}

export const isCi = process.env.CI === "true";

/**
 * With CI=true, a skipped test counts as a failure unless its reason matches this pattern. These reasons, such as not
 * running as root, cannot be fixed by installing packages.
 */
const acceptableSkipPattern = /\b(root|Linux|git does not have)\b/;

/** The report of a failed test file shows at most this many of the last lines of its output. */
const outputLinesMax = 200;

function formatTestError(error: unknown): string {
  const cause = error instanceof Error && error.cause !== undefined ? error.cause : error;
  if (typeof cause === "string") return cause;
  const text = inspect(cause, { colors: process.stdout.isTTY, depth: 8 });
  return text.replace(/^.*\(?node:internal\/[^\n{]*$\n?/gm, "");
}

const indent = (text: string): string => text.replace(/^/gm, "    ");

const seedPropertiesUrl = new URL("seed-properties.ts", import.meta.url).href;

/** Whether a test file changes or measures its whole process, and so cannot share one with other files. */
export const needsOwnProcess = (file: string): boolean =>
  /process\.env\.\w+ = |"node:v8"|\/hooks\.ts"|^\/\/ Needs its own process/m.test(readFileSync(file, "utf8"));

/** A test process is short-lived, so it starts with a large heap instead of collecting garbage while the heap grows. */
const largeHeapFlags = ["--initial-old-space-size=512", "--min-semi-space-size=64", "--v8-pool-size=1"];

/** Returns the Node flags for a test file that runs alone. One that uses fast-check preloads seed-properties.ts. */
const nodeFlagsForTestFile = (file: string): string[] => [
  ...(needsOwnProcess(file) ? [] : largeHeapFlags),
  ...(readFileSync(file, "utf8").includes('"fast-check"') ? ["--import", seedPropertiesUrl] : []),
];

const testHostPath = fileURLToPath(new URL("test-host.ts", import.meta.url));

/**
 * Runs test files in one child process. If a file takes longer than `limitMs`, the process is killed, and that file
 * fails.
 */
export async function runTestFiles(files: readonly string[], limitMs: number): Promise<FileTally> {
  const tally: FileTally = { passed: 0, failed: 0, skipped: [], report: [], seconds: {} };
  const isShared = files.length > 1;
  const [first = "", ...waiting] = files;
  const program = isShared ? testHostPath : first;
  const limit = new AbortController();
  const timer = setTimeout(() => limit.abort(), limitMs);
  const results = (): number => tally.passed + tally.failed + tally.skipped.length;
  const begin = (file: string) => ({ file, atMs: performance.now(), results: results() });
  let current = begin(first);
  let unfinished = isShared ? files.length : 0;
  /** The names of the current test and the suites around it, the outermost first. */
  const path: string[] = [];
  let output = "";
  const fail = (title: string, details: string, file = current.file): void => {
    tally.failed++;
    tally.report.push(`✖ ${file}: ${title}\n${indent(details)}`);
  };
  const skip = (title: string, given: string | boolean | undefined): void => {
    const reason = typeof given === "string" && given !== "" ? ` (${given})` : "";
    if (isCi && !acceptableSkipPattern.test(reason))
      fail(title, `It was skipped${reason}, which CI=true does not allow.`);
    else tally.skipped.push(`${current.file}: ${title}${reason}`);
  };
  const end = (): void => {
    if (results() === current.results)
      fail(
        "the file ran no tests",
        "Every test file must run at least one test. Add one, or delete the file.",
      );
    tally.seconds[current.file] = (performance.now() - current.atMs) / 1_000;
  };
  for await (const { type, data } of run({
    files: [program],
    concurrency: 1,
    signal: limit.signal,
    ...(isShared ? { argv: files, execArgv: largeHeapFlags } : { execArgv: nodeFlagsForTestFile(first) }),
  })) {
    if (type === "test:start") {
      path.length = data.nesting;
      path.push(data.name);
    } else if (type === "test:stdout" || type === "test:stderr") {
      output += data.message;
    } else if (type === "test:diagnostic" && data.message.startsWith("Error:")) {
      // Node reports an error that was thrown after its test ended as a diagnostic. The message names the test.
      output += `${data.message}\n`;
    } else if (type === "test:pass" || type === "test:fail") {
      const title = [...path.slice(0, data.nesting), data.name].slice(isShared ? 1 : 0).join(" › ");
      const isSuite = data.details.type === "suite";
      if (data.nesting === 0 && data.name === program) {
        if (type === "test:pass") continue;
        fail(
          "the test process failed",
          limit.signal.aborted ? `killed after ${limitMs / 1_000} s` : formatTestError(data.details.error),
          unfinished > 0 ? current.file : files.join(" "),
        );
      } else if (data.nesting === 0 && data.file === testHostPath && !isSuite) {
        if (type === "test:fail" || --unfinished === 0) continue;
        end();
        current = begin(waiting.shift() ?? "");
        timer.refresh();
      } else if (data.skip !== undefined || data.todo !== undefined) {
        skip(title, data.skip ?? data.todo);
      } else if (type === "test:pass") {
        if (!isSuite) tally.passed++;
      } else if (failedByItself(data.details.error)) {
        fail(title || "the file failed outside of any test", formatTestError(data.details.error));
      } else if (!isSuite) {
        tally.failed++;
      }
    }
  }
  clearTimeout(timer);
  if (unfinished > 0)
    fail(
      "the test process exited before all of its test files had finished",
      `Unfinished: ${files.slice(-unfinished).join(" ")}`,
    );
  end();
  if (tally.failed > 0 && output !== "") {
    const lines = output.trimEnd().split("\n").slice(-outputLinesMax);
    tally.report.push(`  output of the process:\n${indent(lines.join("\n"))}`);
  }
  return tally;
}

/** Runs a program of this project, such as `test/fuzz/run.ts --seed 7`, as one test. It passes if it exits with 0. */
export async function runProgram(command: string, limitMs: number): Promise<FileTally> {
  const limit = {
    cwd: root,
    timeout: limitMs,
    killSignal: "SIGKILL",
    maxBuffer: Number.POSITIVE_INFINITY,
  } as const;
  const beganMs = performance.now();
  const { promise, resolve } = Promise.withResolvers<FileTally>();
  execFile(process.execPath, command.split(" "), limit, (error, stdout, stderr) => {
    const lines = `${stdout}${stderr}`.trimEnd().split("\n").slice(-outputLinesMax);
    // Report the output even on success, because it contains measurements that a person compares with earlier runs.
    const report = [`${error === null ? "✔" : "✖"} ${command}\n${indent(lines.join("\n"))}`];
    const failed = error === null ? 0 : 1;
    const seconds = { [command]: (performance.now() - beganMs) / 1_000 };
    resolve({ passed: 1 - failed, failed, skipped: [], report, seconds });
  });
  return await promise;
}

/** Whether a test or suite itself failed, as opposed to one of its subtests. */
function failedByItself(error: Error): boolean {
  return (error as Error & { readonly failureType?: unknown }).failureType !== "subtestsFailed";
}
