/** `bazaar evaluate --protocol`: runs one published system's experiments on its own protocol, and on Bazaar. */
import type { DialectName } from "../../../src/protocol/dialects.ts";
import { type EvaluationOptions, withMarkets } from "../experiment-market.ts";
import { renderFindings, renderPage } from "../report.ts";
import { measureWithMetadata, quickRunNotice, type RunMetadata, runMetadataRows } from "../run-facts.ts";
import { type CrashRun, describeCrashRuns, measureCrashes } from "./crashes.ts";
import { compareLatency, describeLatencyRuns, type LatencyRun } from "./latency.ts";
import { type System, systemName, systemOptions, systems } from "./systems.ts";
import { compareTiers, describeTierRuns, type TierRun } from "./tiers.ts";

/** Pygmy's evaluation has `tiers`, and those of the other systems have `latency`. */
export interface ProtocolEvaluation extends RunMetadata {
  readonly protocol: DialectName;
  readonly latency?: readonly LatencyRun[];
  readonly tiers?: readonly TierRun[];
  readonly faults: readonly CrashRun[];
}

/** Passes progress lines to `tell`. Rejects with the abort reason if `trial.signal` is aborted. */
export async function evaluateProtocol(
  protocol: DialectName,
  trial: EvaluationOptions,
  tell: (line: string) => void,
): Promise<ProtocolEvaluation> {
  const pairOf = (system: System) => ({
    cached: systemOptions(system, protocol),
    uncached: systemOptions(system, protocol, { cache: "off" }),
  });
  return await measureWithMetadata(trial, async () => {
    tell("1 of 2: times with and without the cache");
    const times = await withMarkets(pairOf("protocol"), trial, (published) =>
      withMarkets(pairOf("bazaar"), trial, async (bazaar) => {
        const markets = { protocol: published, bazaar };
        return protocol === "pygmy"
          ? { tiers: await compareTiers(markets, trial) }
          : { latency: await compareLatency(markets, protocol, trial) };
      }),
    );
    tell("2 of 2: servers killed under load");
    const faults: CrashRun[] = [];
    for (const system of systems) faults.push(await measureCrashes(system, protocol, trial));
    return { protocol, ...times, faults };
  });
}

/** A published protocol's errors are findings, whereas Bazaar's are failures. */
export function isBazaarErrorFree({ latency = [], faults }: ProtocolEvaluation): boolean {
  const isBazaar = ({ system }: { readonly system: System }): boolean => system === "bazaar";
  const own = faults.filter(isBazaar);
  const runs = [...latency.filter(isBazaar), ...own.flatMap(({ crashes }) => crashes)];
  return (
    runs.every(({ errors, mismatches }) => errors + mismatches === 0) &&
    own.every(
      ({ replicas, reconciliation }) => replicas === "equal" && reconciliation.differences.length === 0,
    )
  );
}

/** Returns the HTML page, and its findings as text for a terminal. */
export function renderProtocolEvaluation(evaluation: ProtocolEvaluation, version: string, command: string) {
  const { protocol, latency, tiers, faults, quick } = evaluation;
  const sections = [
    ...(latency ? [describeLatencyRuns(latency, protocol)] : []),
    ...(tiers ? describeTierRuns(tiers) : []),
    describeCrashRuns(faults, protocol),
  ];
  const notes = quick ? [quickRunNotice] : [];
  const page = renderPage({
    title: `${systemName("protocol", protocol)} beside Bazaar`,
    introduction: [
      "The same clients use the published system's API on its own protocol, and on Bazaar. The protocol runs in our implementation, not in its authors' code. The clients and all servers share one machine, so published times are not comparable with these. Differences of a few percent are noise.",
      ...notes,
    ],
    facts: runMetadataRows(evaluation, version, command),
    sections,
  });
  return { page, summary: renderFindings(sections, notes) };
}
