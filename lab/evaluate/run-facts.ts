/** When, where and for how long an evaluation ran. */
import { statfsSync } from "node:fs";
import { arch, cpus, release, tmpdir, totalmem, type } from "node:os";
import type { EvaluationOptions } from "./experiment-market.ts";
import type { ReportPage } from "./report.ts";

export interface RunMetadata {
  readonly date: string;
  readonly machine: string;
  readonly quick: boolean;
  readonly seconds: number;
}

export const quickRunNotice =
  "This is the short form (--quick), with few requests. It shows that everything works, but its figures are rough.";

/** Linux's magic number for tmpfs, a file system in memory. */
const tmpfsMagicNumber = 0x01021994;

function describeMachine(): string {
  const [processor] = cpus();
  const memory = `${Math.round(totalmem() / 2 ** 30)} GiB of memory`;
  const disk =
    statfsSync(tmpdir()).type === tmpfsMagicNumber
      ? "; temporary data is in memory (tmpfs), not on a disk"
      : "";
  return `${cpus().length} × ${processor?.model.trim() ?? "unknown processor"}, ${memory}, ${type()} ${release()} (${arch()}), Node.js ${process.version}${disk}`;
}

/**
 * Runs `measure`, and adds the date, the machine and the duration to its results. If the trial's signal is aborted,
 * this rejects with the signal's reason.
 */
export async function measureWithMetadata<Results>(
  { quick, signal }: EvaluationOptions,
  measure: () => Promise<Results>,
): Promise<RunMetadata & Results> {
  const started = performance.now();
  const date = new Date().toISOString();
  try {
    const results = await measure();
    return {
      date,
      machine: describeMachine(),
      quick,
      seconds: (performance.now() - started) / 1_000,
      ...results,
    };
  } catch (error) {
    // If the run was aborted, report the abort and not the error that it caused.
    signal.throwIfAborted();
    throw error;
  }
}

export function runMetadataRows(
  { date, machine, seconds }: RunMetadata,
  version: string,
  command: string,
): ReportPage["facts"] {
  return [
    ["Machine", machine],
    ["Version", `Bazaar ${version}`],
    ["Date", `${date.slice(0, 16).replace("T", " ")} UTC`],
    ["Command", command],
    ["Duration", `${Math.round(seconds)} s`],
  ];
}
