/** Measures the time and memory that other processes need for a piece of work. Memory is anonymous PSS. */
import type { Market } from "../../lab/harness/market.ts";
import { present } from "../../src/lib/assert.ts";
import { memoryMiB, processorSeconds, processTree } from "../processes.ts";

export interface Cost {
  readonly seconds: number;
  /** Of all descendants of this process. A busy machine changes it less than `seconds`. */
  readonly processorSeconds: number;
  readonly beforeMiB: number;
  readonly peakMiB: number;
}

/** A sample walks the page tables of the measured processes, so a long job is sampled less often. */
const samplePauseMs = (elapsedMs: number): number => Math.min(100 + elapsedMs / 50, 500);

export const marketMiB = (market: Market): number =>
  memoryMiB(processTree(present(market.supervisor.pid, "a pid")), "Pss_Anon");

const descendantsMiB = (): number => memoryMiB(processTree(process.pid).slice(1), "Pss_Anon");

function descendantsProcessorSeconds(): number {
  const total = processorSeconds(processTree(process.pid));
  const { user, system } = process.cpuUsage();
  return total - (user + system) / 1e6;
}

/** By default, the memory is that of all descendants of this process: the market and the subcommands. */
export async function measureCost(work: () => Promise<unknown>, readMiB = descendantsMiB): Promise<Cost> {
  const beforeMiB = readMiB();
  let peakMiB = beforeMiB;
  const [usedSeconds, beganMs] = [descendantsProcessorSeconds(), performance.now()];
  let sampler = setTimeout(function sample() {
    peakMiB = Math.max(peakMiB, readMiB());
    sampler = setTimeout(sample, samplePauseMs(performance.now() - beganMs));
  }, samplePauseMs(0));
  await work().finally(() => clearTimeout(sampler));
  return {
    seconds: (performance.now() - beganMs) / 1_000,
    processorSeconds: descendantsProcessorSeconds() - usedSeconds,
    beforeMiB,
    peakMiB: Math.max(peakMiB, readMiB()),
  };
}
