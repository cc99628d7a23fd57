/** `bazaar evaluate`: repeats the experiments of the published systems, on markets of its own. */
import type { MarketOptions } from "../harness/market.ts";
import { describeCacheSizes, measureCacheSizes } from "./cache-size.ts";
import { describeCoherence, measureCoherence } from "./coherence.ts";
import { type EvaluationOptions, experimentMarketOptions, withMarkets } from "./experiment-market.ts";
import { describeFaults, findDatabaseProblem, measureFaults } from "./faults.ts";
import { describeLatency, measureLatency } from "./latency.ts";
import type { RemoteEvaluation } from "./remote.ts";
import { type ReportSection, renderFindings, renderPage } from "./report.ts";
import { measureWithMetadata, quickRunNotice, runMetadataRows } from "./run-facts.ts";
import { describeTiers, measureTiers } from "./tier-times.ts";

export type Evaluation = Awaited<ReturnType<typeof evaluate>>;

/**
 * Runs all five experiments, and passes progress lines to `tell`. The first three experiments compare a market that has
 * a cache with one that has none. `compared` overrides the options of both markets, so that tests can make them
 * smaller. Rejects with the abort reason if `trial.signal` is aborted.
 */
export async function evaluate(
  trial: EvaluationOptions,
  tell: (line: string) => void,
  compared: MarketOptions = {},
) {
  const step = async <Result>(name: string, run: () => Promise<Result>): Promise<Result> => {
    const begun = performance.now();
    tell(name);
    const result = await run();
    tell(`  ${((performance.now() - begun) / 1_000).toFixed(0)} s`);
    return result;
  };
  return await measureWithMetadata(trial, async () => {
    const pair = {
      cached: experimentMarketOptions(10, compared),
      uncached: experimentMarketOptions(10, { ...compared, cache: "off" }),
    };
    const comparison = await withMarkets(pair, trial, async (markets) => ({
      // This experiment must run first: it needs the uncached front-end to hold no lease, and the other experiments'
      // reads would make it take one.
      coherence: await step("1 of 5: what coherent caches cost", () => measureCoherence(markets, trial)),
      latency: await step("2 of 5: latency by order probability", () => measureLatency(markets, trial)),
      tiers: await step("3 of 5: time in each tier", () => measureTiers(markets, trial)),
    }));
    const faults = await step("4 of 5: processes killed under load", () => measureFaults(trial));
    const cacheSizes = await step("5 of 5: hit rate by cache size", () => measureCacheSizes(trial));
    return { ...comparison, faults, cacheSizes };
  });
}

/** Whether no client got a wrong answer or an error, and all databases held exactly the confirmed orders. */
export function isEvaluationErrorFree({
  latency,
  faults,
}: Pick<Evaluation, "latency"> & Partial<Evaluation>): boolean {
  const runs = [...latency, ...(faults === undefined ? [] : [faults.warmUp, ...faults.runs])];
  return (
    runs.every(({ errors, mismatches }) => errors + mismatches === 0) &&
    (faults === undefined || findDatabaseProblem(faults) === undefined)
  );
}

function describeExperiments(evaluation: Evaluation): readonly ReportSection[] {
  return [
    describeLatency(evaluation.latency),
    describeTiers(evaluation.tiers),
    describeCoherence(evaluation.coherence),
    describeFaults(evaluation.faults),
    describeCacheSizes(evaluation.cacheSizes),
  ];
}

/** Returns the headline figures of each experiment that ran, as text for a terminal. */
export function renderEvaluationSummary(evaluation: Evaluation | RemoteEvaluation): string {
  const sections =
    "markets" in evaluation ? [describeLatency(evaluation.latency)] : describeExperiments(evaluation);
  return renderFindings(sections, evaluation.quick ? [quickRunNotice] : []);
}

export function renderEvaluationPage(evaluation: Evaluation, version: string, command: string): string {
  const { quick } = evaluation;
  return renderPage({
    title: "Bazaar beside the published systems",
    introduction: [
      "Bazaar replaces the servers of four published course systems. This page repeats their experiments with Bazaar and shows the published figures where their documents have any. The document of the stock bazaar on Flask has none.",
      "The absolute times are not comparable. The published systems ran on other machines, years ago, and some of them over a real network; here the clients and all processes share one machine. Compare how the times change: with and without a cache, from tier to tier, before and after a fault. Differences of a few percent are noise.",
      ...(quick ? [quickRunNotice] : []),
    ],
    facts: [
      ...runMetadataRows(evaluation, version, command),
      ["Market", "1 front-end, 2 catalogs, 3 order replicas; for the hit rate, a standalone market"],
    ],
    sections: describeExperiments(evaluation),
  });
}
