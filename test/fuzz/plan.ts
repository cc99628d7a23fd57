/** Runs all fuzz targets: first those that run inside this process, then those that need a running market. */
import assert from "node:assert/strict";
import { decoderTargets } from "./decoders.ts";
import { FuzzedMarket, listPidsAndRestarts } from "./fuzzed-market.ts";
import { runHttpTarget } from "./http.ts";
import { diskTarget } from "./log-directories.ts";
import { runOverloadTarget } from "./overload-target.ts";
import { pyroTargets } from "./pyro.ts";
import { stateCopyTargets } from "./state-copies.ts";
import { type FuzzBudget, type FuzzResult, formatErrorWithStack, type Target } from "./target.ts";
import { textTargets } from "./text-parsers.ts";
import { runWireTarget } from "./wire-ports.ts";

export interface Plan {
  readonly seed: number;
  /** The fraction of a full run's cases to run, such as 0.1. */
  readonly share: number;
  /**
   * The time budget of the whole run, which is divided among the targets. A target starts no new case once its part is
   * used up.
   */
  readonly ms: number;
  /** If set, only the fuzz target with this name runs. */
  readonly only?: string;
  readonly path?: string;
  readonly skip?: readonly string[];
}

export interface TargetReport extends FuzzResult {
  readonly target: string;
  readonly unit: string;
  readonly seconds: number;
}

/** Lists all fuzz targets. Those that need a running market get it from `fuzzed`, which starts it on first use. */
async function allTargets(fuzzed: () => Promise<FuzzedMarket>): Promise<Target[]> {
  const onMarket = (
    name: string,
    count: number,
    timeShare: number,
    run: (fuzzed: FuzzedMarket, budget: FuzzBudget) => Promise<FuzzResult>,
  ): Target => {
    const watched = async (budget: FuzzBudget): Promise<FuzzResult> => {
      const market = await fuzzed();
      const incarnations = await listPidsAndRestarts(market);
      const result = await run(market, budget);
      assert.deepEqual(await listPidsAndRestarts(market), incarnations, "no process has died");
      return result;
    };
    return { name, unit: "requests", count, timeShare, run: watched };
  };
  return [
    ...decoderTargets(),
    ...textTargets(),
    ...pyroTargets(),
    await diskTarget(),
    ...(await stateCopyTargets()),
    onMarket("http", 150_000, 0.45, runHttpTarget),
    { ...onMarket("wire", 60_000, 0.05, runWireTarget), unit: "frames" },
    onMarket("crowding", 1, 0.2, runOverloadTarget),
  ];
}

async function runTarget({ name, unit, run }: Target, budget: FuzzBudget): Promise<TargetReport> {
  const started = performance.now();
  const result = await run(budget).catch((error: unknown): FuzzResult => {
    const replay = `npm run fuzz -- --only ${name} --seed ${budget.seed} --count ${budget.count}`;
    return { count: 1, figures: {}, failures: [{ what: formatErrorWithStack(error), replay }] };
  });
  return { target: name, unit, seconds: (performance.now() - started) / 1_000, ...result };
}

/** Returns the number of cases in a full fuzzing run, not counting requests that only measure latency. */
export async function countCasesInFullRun(): Promise<number> {
  const targets = await allTargets(() => Promise.reject(new Error("not to be run")));
  return targets.reduce((sum, { count }) => sum + count, 0);
}

/**
 * Runs the planned fuzz targets, and calls `tell` with each one's report as it finishes. Rejects immediately if `only`
 * names no target.
 */
export async function runFuzzPlan(plan: Plan, tell: (report: TargetReport) => void): Promise<TargetReport[]> {
  const { seed, share, ms, only, path, skip = [] } = plan;
  let fuzzed: Promise<FuzzedMarket> | undefined;
  const all = await allTargets(() => {
    fuzzed ??= FuzzedMarket.start();
    return fuzzed;
  });
  const chosen = all.filter(({ name }) => (only === undefined || name === only) && !skip.includes(name));
  if (chosen.length === 0)
    throw new Error(`no target ${only}; there are ${all.map(({ name }) => name).join(", ")}`);
  const timeShares = chosen.reduce((sum, { timeShare }) => sum + timeShare, 0);
  const reports: TargetReport[] = [];
  try {
    for (const target of chosen) {
      // The "crowding" target overloads the market, and expects its orders to succeed. Give it a fresh market, because
      // earlier fuzzed requests may have put the items behind a waiting room.
      if (target.name === "crowding") {
        await (await fuzzed)?.close();
        fuzzed = undefined;
      }
      const count = Math.max(1, Math.ceil(target.count * share));
      const budget = { seed, count, ms: (ms * target.timeShare) / timeShares };
      const report = await runTarget(target, path === undefined ? budget : { ...budget, path });
      reports.push(report);
      tell(report);
    }
  } finally {
    await (await fuzzed)?.close();
  }
  return reports;
}

const formatCount = (count: number): string => count.toLocaleString("en-US");

export function formatReport({
  target,
  unit,
  count,
  seconds,
  figures,
  failures,
  late = [],
}: TargetReport): string {
  const time = seconds.toFixed(1).padStart(7);
  return [
    `${target.padEnd(26)} ${formatCount(count).padStart(11)} ${unit.padEnd(9)} ${time} s`,
    ...Object.entries(figures).map(([name, value]) => `    ${name}: ${value}`),
    ...late.map((what) => `    LATE: ${what}`),
    ...failures.flatMap(({ what, replay }) => [
      `    FAILED: ${what}`,
      ...(replay === "" ? [] : [`    again: ${replay}`]),
    ]),
  ].join("\n");
}

/** Formats the summary of all reports. */
export function formatTotals(reports: readonly TargetReport[]): string {
  const sum = (of: (report: TargetReport) => number, some = reports): number =>
    some.reduce((total, report) => total + of(report), 0);
  const counts = [...Map.groupBy(reports, ({ unit }) => unit)].map(
    ([unit, some]) => `${formatCount(sum(({ count }) => count, some))} ${unit}`,
  );
  const total = formatCount(sum(({ count }) => count));
  const failed = sum(({ failures }) => failures.length);
  const late = sum((report) => report.late?.length ?? 0);
  return `\n${counts.join(", ")}: ${total} in total\n${failed} failed, ${late} late`;
}
