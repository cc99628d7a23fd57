/**
 * Runs the Raft simulation (test/cluster) with a deliberate bug (a mutant) in the Raft core, until a run violates an
 * invariant or the seeds run out.
 */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { confirmCatch, type HuntResult } from "../../lab/sim/mutant-hunt.test-support.ts";

const mutantHooksUrl = new URL("../../lab/sim/hooks.ts", import.meta.url).href;
const clusterRunnerPath = fileURLToPath(new URL("../cluster/run.ts", import.meta.url));
/** The time limit of one child process, because some deliberate bugs cause endless loops. */
const childTimeoutMs = 300_000;

interface RunOutput {
  readonly stdout: string;
}

/** Runs the Raft simulation with the mutant, if any, in a child process. Returns its output, even if it failed or timed out. */
async function runSimulationWithMutant(
  mutant: string | undefined,
  from: number,
  histories: number,
): Promise<string> {
  const words = ["--seeds", `${histories}`, "--from", `${from}`, "--first"];
  const flags = [
    "--disable-warning=ExperimentalWarning",
    "--import",
    mutantHooksUrl,
    clusterRunnerPath,
    ...words,
  ];
  const options = { env: { ...process.env, BAZAAR_SIM_MUTANT: mutant }, timeout: childTimeoutMs };
  try {
    return (await promisify(execFile)(process.execPath, flags, options)).stdout;
  } catch (error) {
    return (error as RunOutput).stdout;
  }
}

/** Throws if the detecting seed also fails without the mutant. */
export async function findMutantInClusterSimulation(
  mutant: string,
  from: number,
  histories: number,
): Promise<HuntResult> {
  const result = await findFailingSeed(mutant, from, histories);
  if (result.caught === undefined) return result;
  return confirmCatch(mutant, result, await findFailingSeed(undefined, result.caught.seed, 1));
}

async function findFailingSeed(
  mutant: string | undefined,
  from: number,
  histories: number,
): Promise<HuntResult> {
  const began = performance.now();
  const said = await runSimulationWithMutant(mutant, from, histories);
  // Wall time approximates processor time, as long as each worker has a processor of its own.
  const cpuSeconds = (performance.now() - began) / 1_000;
  const [, seed, by = ""] = /--seed (\d+) .*# (.*)$/m.exec(said) ?? [];
  if (seed === undefined) return { seeds: histories, caught: undefined, cpuSeconds };
  return {
    seeds: Number(seed) - from + 1,
    caught: { seed: Number(seed), by: `the log alone: ${by}` },
    cpuSeconds,
  };
}
