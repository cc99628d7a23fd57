/** Runs groups of benchmarks. The systems take turns in every round, so that a slow period of the machine affects them all. */
import type { BenchmarkResult, Measurement, RoleUsage, RoundSample } from "./measurement.ts";
import { formatSignificant } from "./numbers.ts";
import { readProcessorTimes, sumProcessorTimeByRole } from "./part-times.ts";
import { memoryMiB, type ProcessorTime, processorTime, readMachineProcessorTime } from "./processes.ts";
import type { BenchmarkGroup } from "./scenarios.ts";
import type { BenchmarkSystem, Server } from "./servers.ts";
import type { Workload } from "./works.ts";

export interface RunOptions {
  readonly rounds: number;
  /** How long a workload runs, in seconds. A workload can multiply this duration with its `times` field. */
  readonly seconds: number;
  /** Called with each line of progress. */
  readonly log: (line: string) => void;
}

export interface RunOutcome {
  readonly results: readonly BenchmarkResult[];
  /** One message for each system that could not run, with the reason. */
  readonly failures: readonly string[];
}

const totalProcessorSeconds = ({ userSeconds, systemSeconds }: ProcessorTime): number =>
  userSeconds + systemSeconds;

async function measureSample(
  work: Workload,
  server: Server,
  seconds: number,
  round: number,
): Promise<RoundSample> {
  const before = work.sinceStart ? [] : readProcessorTimes(await server.parts());
  // Measure the load generators' processor time. They are children of this process and exit before `measure` resolves,
  // so Linux adds their time to this process's.
  const clientBefore = totalProcessorSeconds(processorTime([process.pid]));
  const machineBefore = readMachineProcessorTime();
  const measured: Measurement = await work.measure(server, seconds);
  const machineAfter = readMachineProcessorTime();
  const clientSeconds = totalProcessorSeconds(processorTime([process.pid])) - clientBefore;
  const pids = await server.parts();
  const perOperation = (used: number): number => (used * 1e6) / measured.operations;
  let usedSeconds = clientSeconds;
  const parts = [...sumProcessorTimeByRole(before, readProcessorTimes(pids))].map(
    ([part, used]): RoleUsage => {
      usedSeconds += totalProcessorSeconds(used);
      return {
        part,
        userUs: perOperation(used.userSeconds),
        systemUs: perOperation(used.systemSeconds),
        memoryMiB: memoryMiB(pids.get(part) ?? []),
      };
    },
  );
  const busySeconds = machineAfter.busySeconds - machineBefore.busySeconds;
  const totalSeconds = machineAfter.totalSeconds - machineBefore.totalSeconds;
  const othersShare = work.sinceStart ? 0 : Math.max(0, (busySeconds - usedSeconds) / totalSeconds);
  return { ...measured, round, parts, clientUs: perOperation(clientSeconds), othersShare };
}

/** Rotates the list of systems in each round, so that no system is always measured first. */
const rotateSystems = (systems: readonly BenchmarkSystem[], round: number): readonly BenchmarkSystem[] => {
  const first = (round - 1) % systems.length;
  return [...systems.slice(first), ...systems.slice(0, first)];
};

export async function runBenchmarks(
  groups: readonly BenchmarkGroup[],
  options: RunOptions,
): Promise<RunOutcome> {
  const samples = new Map<string, RoundSample[]>();
  const failures: string[] = [];
  const keyOf = (group: BenchmarkGroup, work: Workload, system: BenchmarkSystem): string =>
    `${group.name}/${work.name}/${system.name}`;

  const worksOf = (group: BenchmarkGroup, system: BenchmarkSystem): readonly Workload[] =>
    group.works.filter(({ systems }) => systems?.includes(system.name) !== false);

  const runSystem = async (group: BenchmarkGroup, system: BenchmarkSystem, round: number): Promise<void> => {
    const server = await system.start();
    try {
      for (const work of worksOf(group, system)) {
        const measured = await measureSample(work, server, (work.times ?? 1) * options.seconds, round);
        if (work.isWarmUp) continue;
        const key = keyOf(group, work, system);
        samples.set(key, [...(samples.get(key) ?? []), measured]);
        const value = work.isDuration
          ? `${formatSignificant(measured.seconds)} s`
          : `${formatSignificant(measured.operations / measured.seconds)}/s`;
        const errors = measured.errors > 0 ? `, ${measured.errors} errors` : "";
        options.log(
          `${group.name} ${round}/${options.rounds}  ${system.name}  ${work.title}  ${value}${errors}`,
        );
      }
    } finally {
      await server.close();
    }
  };

  for (const group of groups) {
    const systems = group.systems.filter((system) =>
      worksOf(group, system).some(({ isWarmUp }) => !isWarmUp),
    );
    const failed = new Set<BenchmarkSystem>();
    // If a system fails, the report names it, and the other systems are still measured.
    const attempt = async (
      system: BenchmarkSystem,
      action: () => Promise<void> | undefined,
    ): Promise<void> => {
      if (failed.has(system)) return;
      try {
        await action();
      } catch (error) {
        failed.add(system);
        failures.push(
          `${system.name} failed in ${group.name}: ${error instanceof Error ? error.message : error}`,
        );
        options.log(failures.at(-1) ?? "");
      }
    };
    try {
      for (const system of systems) await attempt(system, () => system.prepare?.());
      for (let round = 1; round <= Math.min(options.rounds, group.roundsMax ?? options.rounds); round++) {
        for (const system of rotateSystems(systems, round)) {
          await attempt(system, () => runSystem(group, system, round));
        }
      }
    } finally {
      for (const { dispose } of systems) await dispose?.();
    }
  }
  const results = groups.flatMap((group) =>
    group.works.flatMap((work) =>
      group.systems.flatMap((system): BenchmarkResult[] => {
        const own = samples.get(keyOf(group, work, system));
        return own ? [{ group: group.name, work: work.name, system: system.name, samples: own }] : [];
      }),
    ),
  );
  return { results, failures };
}
