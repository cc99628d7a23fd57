/**
 * The `sim` subcommand: runs the whole system in a deterministic simulation, once per seed. With `--protocol`, it
 * simulates one of the four published protocols instead, to reproduce that protocol's known flaws.
 */
import { randomInt } from "node:crypto";
import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../../src/lib/command-line/command-failure.ts";
import {
  formatSearch,
  isExpectedSearchResult,
  replayCourse,
  searchViolations,
  type ViolationSearchOptions,
} from "../../sim/course-search.ts";
import { formatReport, replaySeed, type SimulateOptions, simulate } from "../../sim/main.ts";
import { defaultProtocol } from "../../sim/world/task.ts";

/** A random first seed, above the small seeds that tests use. */
const randomFirstSeed = (): number => randomInt(1e6, 2 ** 40);

/**
 * The default number of simulated seconds per seed. The course protocol needs fewer, because its clients place only a
 * few orders.
 */
const defaultSecondsByLog = { embedded: 120, course: 20 } as const;

export async function run(flags: FlagsOf<"sim">): Promise<ExitCode> {
  const { protocol, log = protocol === undefined ? "embedded" : "course" } = flags;
  if (protocol !== undefined && log !== "course")
    throw usageFailure(
      `--protocol chooses a published protocol, and --log ${log} Bazaar's own. Leave one out.`,
    );
  if (flags["fault-model"] !== undefined && (log !== "course" || flags["no-faults"]))
    throw usageFailure("--fault-model needs --protocol, and cannot be combined with --no-faults.");
  if (log === "course") return await simulateCourseProtocol(flags);
  const { seed, seeds, minutes, seconds = defaultSecondsByLog.embedded, json } = flags;
  const from = flags.from ?? randomFirstSeed();
  const faults = !flags["no-faults"];
  const options: SimulateOptions = { from, seeds, minutes, seconds, faults, hasEngine: log === "engine" };
  if (seed !== undefined) return (await replaySeed(options, seed)) ? exitCodes.ok : exitCodes.verification;
  if (!json) process.stderr.write(`seeds from ${from}\n`);
  const report = await simulate(options, ({ message, replay: command, history }) => {
    process.stderr.write(`${message}\n  ${command}\n  recorded history: ${history}\n\n`);
  });
  const text = json ? JSON.stringify(report, undefined, 2) : formatReport(report);
  process.stdout.write(`${text}\n`);
  return report.failures.length + report.missing.length > 0 ? exitCodes.verification : exitCodes.ok;
}

/**
 * Runs `sim --protocol`. By default it starts at seed 1, not at a random seed, so that the output matches the
 * documentation.
 */
async function simulateCourseProtocol(flags: FlagsOf<"sim">): Promise<ExitCode> {
  const { seed, from = 1, seeds, seconds = defaultSecondsByLog.course, minutes, json } = flags;
  if (minutes !== undefined)
    throw usageFailure("A published protocol does not support --minutes; use --seeds.");
  const options: ViolationSearchOptions = {
    protocol: flags.protocol ?? defaultProtocol,
    from: seed ?? from,
    seeds,
    seconds,
    faults: !flags["no-faults"],
    model: flags["fault-model"],
  };
  if (seed !== undefined) return (await replayCourse(options)) ? exitCodes.ok : exitCodes.verification;
  const result = await searchViolations(options);
  const text = json ? JSON.stringify(result, undefined, 2) : formatSearch(result, options);
  process.stdout.write(`${text}\n`);
  return isExpectedSearchResult(result, options) ? exitCodes.ok : exitCodes.verification;
}
