/**
 * Defines fuzz targets, and runs their cases as fast-check properties, which also shrinks failing inputs. A failed case
 * can be replayed from its seed and its fast-check path.
 */
import * as fc from "fast-check";
import { DecodeError } from "../../src/lib/bytes.ts";

export interface FuzzFailure {
  /** Description of the failure and its input. */
  readonly what: string;
  /** The command that replays the failure; empty if only the whole run reproduces it. */
  readonly replay: string;
}

/** How many cases of a fuzz target to run, for how long, and with which seed. */
export interface FuzzBudget {
  readonly seed: number;
  readonly count: number;
  /** The time limit in milliseconds, after which no new case starts. */
  readonly ms: number;
  /** The fast-check path of a failed case. If set, only that case is replayed. */
  readonly path?: string;
}

export interface FuzzResult {
  readonly count: number;
  readonly figures: Readonly<Record<string, number | string>>;
  readonly failures: readonly FuzzFailure[];
  /**
   * Messages about exceeded time or size limits. They are kept apart from failures, because a busy machine can also
   * cause them.
   */
  readonly late?: readonly string[];
}

export interface Target {
  readonly name: string;
  /** The unit in which this target's cases are counted. */
  readonly unit: "frames" | "texts" | "disks" | "rows" | "requests";
  /** Number of cases in a full run. */
  readonly count: number;
  /** This target's share of a full run's time budget. If it finishes early, other targets do not get the rest. */
  readonly timeShare: number;
  readonly run: (budget: FuzzBudget) => Promise<FuzzResult>;
}

/**
 * The maximum processor time for one case. It is far more than a valid case needs, so exceeding it suggests a loop
 * whose length the input controls.
 */
const caseCpuMsMax = 1_000;
/** Maximum growth of the process's peak memory during one target. */
const memoryGrowthMiBMax = 512;
/** The maximum number of failures reported per target, because concurrent runs usually find the same ones. */
const reportedFailuresMax = 3;

/**
 * Runs a target's cases in `lanes` concurrent fast-check runs, each with its own seed. Returns the number of cases and
 * the failures.
 */
export async function runCases<T>(
  target: string,
  { seed, count, ms, path }: FuzzBudget,
  given: fc.Arbitrary<T>,
  run: (value: T) => Promise<void>,
  lanes = 1,
): Promise<{ readonly count: number; readonly failures: readonly FuzzFailure[] }> {
  const replayed = path === undefined ? {} : { path, numRuns: 1 };
  const lane = (_: unknown, number: number): Promise<fc.RunDetails<[T]>> =>
    new Promise((resolve, reject) => {
      fc.assert(
        fc.property(given, (value) => run(value)),
        {
          seed: seed + number,
          numRuns: Math.ceil(count / lanes),
          // The default plugins would throw at a failure, instead of reporting its details.
          noDefaultPlugins: true,
          plugins: [fc.interruptAfterTimeLimit(ms), () => ({ onAllRunsComplete: resolve })],
          ...replayed,
        },
      ).catch(reject);
    });
  const results = await Promise.all(Array.from({ length: path === undefined ? lanes : 1 }, lane));
  const failures = results.flatMap((result): FuzzFailure[] => {
    if (!result.failed) return [];
    const { counterexample, counterexamplePath, errorInstance, numShrinks } = result;
    const input = fc.stringify(counterexample).slice(0, 600);
    const what =
      counterexample === null
        ? `no case finished within ${Math.round(ms)} ms; raise --seconds`
        : `${formatErrorWithStack(errorInstance)}\n    with (shrunk ${numShrinks} times): ${input}`;
    const replay = `npm run fuzz -- --only ${target} --seed ${result.seed} --path ${counterexamplePath ?? "0"}`;
    return [{ what, replay }];
  });
  return {
    count: results.reduce((sum, { numRuns }) => sum + numRuns, 0),
    failures: failures.slice(0, reportedFailuresMax),
  };
}

export function formatErrorWithStack(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

/**
 * Creates a fuzz target that calls `read` on each generated input. `read` returns whether it accepted the input. A case
 * fails if `read` throws or takes too long, for example because a number in the input controls a loop.
 */
export function defineCaseTarget<T>(
  name: string,
  unit: Target["unit"],
  count: number,
  given: fc.Arbitrary<T>,
  read: (value: T) => boolean | Promise<boolean>,
): Target {
  const run = async (budget: FuzzBudget): Promise<FuzzResult> => {
    const residentMiB = (): number => process.resourceUsage().maxRSS / 1_024;
    const residentBefore = residentMiB();
    let accepted = 0;
    const { count: cases, failures } = await runCases(name, budget, given, async (value) => {
      const before = process.threadCpuUsage();
      if (await read(value)) accepted++;
      const { user, system } = process.threadCpuUsage(before);
      const ms = Math.round((user + system) / 1_000);
      if (ms > caseCpuMsMax) throw new Error(`it took ${ms} ms of the processor`);
    });
    const grown = Math.round(residentMiB() - residentBefore);
    const growth =
      grown > memoryGrowthMiBMax ? [{ what: `the process grew by ${grown} MiB`, replay: "" }] : [];
    const understood = `${Math.round((100 * accepted) / Math.max(1, cases))} %`;
    return { count: cases, figures: { understood }, failures: [...failures, ...growth] };
  };
  // Fuzz targets whose inputs are whole disks get a larger share of the time, because their cases are much slower.
  return { name, unit, count, timeShare: unit === "disks" ? 0.1 : 0.01, run };
}

/** Returns the result of `read`, or `undefined` if it throws `DecodeError`. Any other error is a failure. */
export function tryDecode<T>(read: () => T): { readonly value: T } | undefined {
  try {
    return { value: read() };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return undefined;
  }
}
