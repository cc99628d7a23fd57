/**
 * The *nemesis*, in Jepsen's sense: it injects rounds of faults until the time is up, and checks between rounds that
 * the market recovers. If the market does not become healthy or answer orders once no fault is active, that counts as
 * an anomaly, just as a wrong answer does.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Market } from "../harness/market.ts";
import type { InjectedFault, SkippedFault } from "./fault-injector.ts";
import type { FaultKind } from "./fault-kinds.ts";
import { type RunContext, waitForHealthOrExplain } from "./recorded-run.ts";
import { type ClusterShape, generateFaultRounds, type PlannedFault } from "./schedule.ts";

const ordersBetweenRounds = 10;

export interface NemesisOptions extends ClusterShape {
  readonly seed: number;
  readonly kinds: readonly FaultKind[];
  readonly seconds: number;
}

export function createNemesis(options: NemesisOptions, print: (line: string) => void) {
  let rounds = 0;
  const injected: InjectedFault[] = [];
  const skipped: SkippedFault[] = [];
  /** Describes the market's failure to recover, if that ended the run early; otherwise empty. */
  const anomalies: string[] = [];

  return {
    anomalies,
    skipped,
    injected,
    get rounds() {
      return rounds;
    },

    /**
     * Injects rounds of faults until the configured time is up. Aborting `signal` ends the run after the current round.
     */
    async run(market: Market, { load, injector }: RunContext, signal: AbortSignal): Promise<void> {
      const { seed, kinds, seconds } = options;
      const began = performance.now();
      const strike = async (fault: PlannedFault): Promise<void> => {
        await sleep(fault.afterMs);
        const outcome = await injector.inject(fault);
        const at = `${((performance.now() - began) / 1_000).toFixed(1).padStart(7)} s  `;
        if ("why" in outcome) {
          skipped.push(outcome);
          print(`${at}skipped: ${outcome.kind}, ${outcome.why}`);
        } else {
          injected.push(outcome);
          print(`${at}${outcome.description}`);
        }
      };
      for (const round of generateFaultRounds(seed, kinds, options)) {
        if (performance.now() - began > seconds * 1_000 || signal.aborted) break;
        rounds++;
        // Wait for all of the round's faults even if one throws, so that each of them is undone.
        const ended = await Promise.allSettled(round.faults.map(strike));
        const failed = ended.find((end) => end.status === "rejected");
        if (failed !== undefined) throw failed.reason;
        if (round.waitsForRecovery) {
          const why = await waitForHealthOrExplain(market);
          if (why !== undefined) {
            anomalies.push(`P6 ${why}, after ${round.faults.map(({ kind }) => kind).join(", ")}`);
            break;
          }
          injector.markAllHealthy();
          await load.waitForOrders(ordersBetweenRounds);
        }
        await sleep(round.restMs);
      }
    },
  };
}
