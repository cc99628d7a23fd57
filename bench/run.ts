/**
 * Benchmarks Bazaar and its alternatives, one after the other on this machine.
 *
 *     npm run bench                                     the headline table: typical shop workloads
 *     npm run bench -- headline --list                  list the names that --only accepts
 *     npm run bench -- --only vs-redis --rounds 1       run one row of the table, one group, or one workload
 *     npm run bench -- --json FILE --plot FILE          save the results, and a plot of the ratios as SVG
 *
 * Machines differ and are noisy, so only ratios within one run are meaningful.
 */

import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { availableParallelism, cpus, totalmem } from "node:os";
import { parseArgs } from "node:util";
import { installMissingTools } from "../scripts/debian-tools.ts";
import { requireCurrentBundles } from "./current-bundles.ts";
import { exitWithError } from "./exit-with-error.ts";
import { allRows, headline } from "./headline.ts";
import { buildComparisons, headlineTable } from "./headline-table.ts";
import { requireWrk } from "./load.ts";
import { databaseTools } from "./peers/programs.ts";
import { ratioPlot } from "./ratio-plot.ts";
import { buildGroupTable, buildProcessorTable, formatAsPlainText, type RunInfo } from "./report.ts";
import { runBenchmarks } from "./runner.ts";
import { benchmarkGroups } from "./scenarios.ts";
import { listBenchmarkNames, selectBenchmarks } from "./selection.ts";

const { values } = parseArgs({
  options: {
    only: { type: "string", multiple: true },
    rounds: { type: "string", default: "16" },
    seconds: { type: "string", default: "2" },
    list: { type: "boolean", default: false },
    json: { type: "string" },
    plot: { type: "string" },
  },
});

/**
 * Reads a flag that must be a positive integer. That includes `--seconds`, because `wrk` accepts only whole seconds.
 */
function positiveIntegerFlag(name: "rounds" | "seconds"): number {
  const number = Number(values[name]);
  if (!Number.isSafeInteger(number) || number < 1) exitWithError(`--${name} must be a positive integer`);
  return number;
}

if (values.list) {
  console.log("Rows");
  for (const { name, title, peer } of allRows) {
    console.log(`  ${name.padEnd(18)} ${title}${peer === undefined ? "" : `; peer: ${peer}`}`);
  }
  for (const { name, title, works } of benchmarkGroups) {
    console.log(`${name.padEnd(20)} ${title}`);
    for (const work of works) if (!work.isWarmUp) console.log(`  ${work.name.padEnd(18)} ${work.title}`);
  }
  process.exit();
}

const options = {
  rounds: positiveIntegerFlag("rounds"),
  seconds: positiveIntegerFlag("seconds"),
};
const unknownNames =
  values.only?.filter((name) => !listBenchmarkNames(benchmarkGroups, allRows).includes(name)) ?? [];
if (unknownNames.length > 0)
  exitWithError(
    `there is no benchmark named ${unknownNames.join(", ")}; \`npm run bench -- headline --list\` shows the names`,
  );
const isHeadlineOnly = values.only === undefined;
const chosenGroups = selectBenchmarks(
  benchmarkGroups,
  allRows,
  values.only ?? headline.map(({ name }) => name),
);
const installedPackages = installMissingTools(databaseTools);
if (installedPackages.length > 0) console.error(`installed ${installedPackages.join(", ")}`);
await requireCurrentBundles();
await requireWrk().catch((error: Error) => exitWithError(error.message));

/** Returns the checked-out commit, or "unknown" if git is missing or this directory is not a repository. */
function currentCommit(): string {
  const { status, stdout } = spawnSync("git", ["describe", "--always", "--dirty"], { encoding: "utf8" });
  return status === 0 ? stdout.trim() : "unknown";
}

// The commit is read first, because the sources may be edited while the benchmarks run.
const commit = currentCommit();
const startedAt = performance.now();
const elapsedMinutes = (): string => ((performance.now() - startedAt) / 60_000).toFixed(1);
const { results, failures } = await runBenchmarks(chosenGroups, {
  ...options,
  log: (line) => console.error(`${elapsedMinutes().padStart(5)} min  ${line}`),
});

const runInfo: RunInfo = {
  ...options,
  date: new Date().toISOString().slice(0, 10),
  commit,
};
const tables = chosenGroups.map((group) => buildGroupTable(group, results, runInfo));
for (const [name, operation] of Object.entries({ "hot-holds": "a checkout", "shop-orders": "an order" })) {
  const own = results.filter(({ work }) => work === name);
  if (own.length > 0)
    tables.push(buildProcessorTable(`Where the processor time of ${operation} goes`, own, runInfo));
}
const comparisons = buildComparisons(allRows, results);
const summaryTable = headlineTable(comparisons, runInfo);
const shownTables = [...(isHeadlineOnly ? [] : tables), ...(comparisons.length > 0 ? [summaryTable] : [])];
const machine = {
  processor: cpus()[0]?.model ?? "unknown",
  processors: availableParallelism(),
  memoryGiB: Math.round(totalmem() / 2 ** 30),
  node: process.version,
};

console.log(
  `${machine.processors} × ${machine.processor}, ${machine.memoryGiB} GiB, Node.js ${machine.node}; took ${elapsedMinutes()} minutes\n`,
);
console.log([...shownTables.map(formatAsPlainText), ...failures].join("\n\n"));
if (values.json !== undefined) {
  const report = { ...runInfo, machine, failures, results };
  writeFileSync(values.json, `${JSON.stringify(report, undefined, 1)}\n`);
}
if (values.plot !== undefined) writeFileSync(values.plot, ratioPlot(comparisons));
if (failures.length > 0) process.exitCode = 1;
