/**
 * `npm run check`: all static checks, such as types, format, lint, layers and dead code. All checks run even if one
 * fails. The output of the failed ones is printed at the end.
 */
import { spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import { delimiter, join } from "node:path";
import { performance } from "node:perf_hooks";

interface Check {
  readonly name: string;
  readonly command: string;
  readonly arguments: readonly string[];
  /** Whether the check is so slow that `npm test` leaves it out. */
  readonly isLong?: true;
}

/**
 * Defines the type check of one project. It is incremental, so a later run checks only what has changed. It uses a
 * single checker thread, because several would each resolve the same types.
 */
function defineTypeCheck(name: string, project: string): Check {
  const state = `node_modules/.cache/${name.replace(" ", "-")}.tsbuildinfo`;
  const flags = ["--noEmit", "--checkers", "1", "--incremental", "--tsBuildInfoFile", state];
  return { name, command: "tsc", arguments: ["-p", project, ...flags] };
}

/** All static checks. The slowest come first, so that they run in parallel with the others. */
const checks: readonly Check[] = [
  defineTypeCheck("types", "."),
  { name: "dead code", command: "knip", arguments: ["--no-progress", "--no-config-hints"], isLong: true },
  { name: "layers", command: "node", arguments: ["scripts/layers.ts"], isLong: true },
  { name: "promises", command: "oxlint", arguments: ["--deny-warnings"], isLong: true },
  { name: "format and lint", command: "biome", arguments: ["check", "--error-on-warnings", "."] },
  // This check merely imports the module. That registers all features, and throws if two of them use the same code or
  // flag bit in their binary encodings.
  { name: "features", command: "node", arguments: ["src/protocol/reads/read-request.ts"] },
  { ...defineTypeCheck("page types", "src/ui/console"), isLong: true },
  defineTypeCheck("example types", "examples/drop/page"),
  defineTypeCheck("client types", "tsconfig.client.json"),
];

export interface CheckTally {
  readonly passed: number;
  readonly failed: number;
  readonly seconds: number;
}

interface CheckResult {
  readonly check: Check;
  readonly succeeded: boolean;
  readonly output: string;
}

export const root = join(import.meta.dirname, "..");

/**
 * The environment variables for tools and tests. They put the project's own tools on the PATH, even without
 * npm, and enable a shared compile cache.
 */
export const toolEnvironment = {
  ...process.env,
  PATH: [join(root, "node_modules", ".bin"), process.env.PATH].join(delimiter),
  NODE_COMPILE_CACHE: join(root, "node_modules", ".cache", "compiled"),
};

function runCheck(check: Check): Promise<CheckResult> {
  const started = performance.now();
  return new Promise((resolve) => {
    const child = spawn(check.command, check.arguments, {
      cwd: root,
      // Raise Go's GC threshold: the type checkers are Go programs, and would otherwise spend much of their time
      // collecting garbage.
      env: { GOGC: "400", ...toolEnvironment },
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    const collect = (text: string): void => {
      output += text;
    };
    child.stdout.setEncoding("utf8").on("data", collect);
    child.stderr.setEncoding("utf8").on("data", collect);
    child.on("error", (error) => collect(`${error.message}\n`));
    child.on("close", (code) => {
      const succeeded = code === 0;
      const seconds = ((performance.now() - started) / 1_000).toFixed(1);
      console.log(`${succeeded ? "ok    " : "FAILED"}  ${check.name.padEnd(16)} ${seconds.padStart(5)} s`);
      resolve({ check, succeeded, output });
    });
  });
}

/** Runs the checks in parallel, one per core, and prints their results. */
export async function runChecks(which: "quick" | "all"): Promise<CheckTally> {
  const started = performance.now();
  const waiting = checks.filter(({ isLong }) => which === "all" || !isLong);
  const finished: CheckResult[] = [];
  const lane = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      finished.push(await runCheck(next));
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, lane));
  const failed = finished.filter((one) => !one.succeeded);
  for (const { check, output } of failed) {
    console.log(`\n── ${check.name}: ${check.command} ${check.arguments.join(" ")}\n${output.trimEnd()}`);
  }
  return {
    passed: finished.length - failed.length,
    failed: failed.length,
    seconds: (performance.now() - started) / 1_000,
  };
}

if (import.meta.main) {
  const { failed } = await runChecks("all");
  if (failed > 0) process.exitCode = 1;
}
