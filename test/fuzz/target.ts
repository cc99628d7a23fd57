/**
 * What a fuzz target is, and how its cases run: as properties of fast-check, which also shrinks failing inputs. A seed
 * and a path replay a case.
 */
import fc from "fast-check";
import { DecodeError } from "../../src/lib/bytes.ts";

export interface Failure {
  /** Description of the failure and its input. */
  readonly what: string;
  /** The command that replays the failure; empty if only the whole run reproduces it. */
  readonly replay: string;
}

/** How much of a target to run, and from which seed. */
export interface Budget {
  readonly seed: number;
  readonly count: number;
  /** No new case begins after this time. */
  readonly ms: number;
  /** A fast-check path: run only this case of the seed. */
  readonly path?: string;
}

export interface Result {
  readonly count: number;
  readonly figures: Readonly<Record<string, number | string>>;
  readonly failures: readonly Failure[];
  /** Results that only exceeded a time or size limit, which can also be caused by the machine. */
  readonly late?: readonly string[];
}

export interface Target {
  readonly name: string;
  /** The unit in which this target's cases are counted. */
  readonly unit: "frames" | "texts" | "disks" | "rows" | "requests";
  /** Number of cases in a full run. */
  readonly count: number;
  /** Share of a full run's time; a target that finishes early leaves the rest unused. */
  readonly timeShare: number;
  readonly run: (budget: Budget) => Promise<Result>;
}

/**
 * Maximum processor time for one case. It is far above any valid case, and far below a loop whose length the input
 * controls.
 */
const caseCpuMsMax = 1_000;
/** Maximum growth of the process's peak memory during one target. */
const memoryGrowthMiBMax = 512;
/** Parallel lanes usually find the same failures. */
const failuresShown = 3;

/** Runs cases in parallel lanes, each with a seed of its own. Returns the number of cases. */
export async function runCases<T>(
  target: string,
  { seed, count, ms, path }: Budget,
  given: fc.Arbitrary<T>,
  run: (value: T) => Promise<void>,
  lanes = 1,
): Promise<{ readonly count: number; readonly failures: readonly Failure[] }> {
  const replayed = path === undefined ? {} : { path, numRuns: 1 };
  const lane = (_: unknown, number: number): Promise<fc.RunDetails<[T]>> =>
    fc.check(fc.asyncProperty(given, run), {
      seed: seed + number,
      numRuns: Math.ceil(count / lanes),
      interruptAfterTimeLimit: ms,
      markInterruptAsFailure: false,
      ...replayed,
    });
  const results = await Promise.all(Array.from({ length: path === undefined ? lanes : 1 }, lane));
  const failures = results.flatMap((result): Failure[] => {
    if (!result.failed) return [];
    const { counterexample, counterexamplePath, errorInstance, numShrinks } = result;
    const input = fc.stringify(counterexample).slice(0, 600);
    const what = `${messageOf(errorInstance)}\n    with (shrunk ${numShrinks} times): ${input}`;
    const replay = `npm run fuzz -- --only ${target} --seed ${result.seed} --path ${counterexamplePath ?? "0"}`;
    return [{ what, replay }];
  });
  return {
    count: results.reduce((sum, { numRuns }) => sum + numRuns, 0),
    failures: failures.slice(0, failuresShown),
  };
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

/**
 * A target of independent cases. `read` returns whether the input was accepted. It fails if it throws, or takes too
 * long, for example because a number in its input controls a loop.
 */
export function caseTarget<T>(
  name: string,
  unit: Target["unit"],
  count: number,
  given: fc.Arbitrary<T>,
  read: (value: T) => boolean | Promise<boolean>,
): Target {
  const run = async (budget: Budget): Promise<Result> => {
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
  // Targets that wait for a disk are slow; the others finish much earlier.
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
