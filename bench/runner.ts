/** Runs groups of benchmarks. The systems take turns in every round, so that a slow period of the machine affects them all. */
import type { Measurement, Result, RoleUsage, Sample } from "./measurement.ts";
import { formatSignificant } from "./numbers.ts";
import { readTimes, timeByPart } from "./part-times.ts";
import { machineTime, memoryMiB, type ProcessorTime, processorTime } from "./processes.ts";
import type { Group } from "./scenarios.ts";
import type { Server, System } from "./servers.ts";
import type { Workload } from "./works.ts";

export interface RunOptions {
  readonly rounds: number;
  /** The duration of most workloads, in seconds. A workload with `times` runs that many times as long. */
  readonly seconds: number;
  /** Called with each line of progress. */
  readonly log: (line: string) => void;
}

export interface Outcome {
  readonly results: readonly Result[];
  /** One message for each system that could not run, with the reason. */
  readonly failures: readonly string[];
}

const sumOf = ({ userSeconds, systemSeconds }: ProcessorTime): number => userSeconds + systemSeconds;

async function sample(work: Workload, server: Server, seconds: number, round: number): Promise<Sample> {
  const before = work.sinceStart ? [] : readTimes(await server.parts());
  // This process's time includes the load generators, which are its children and exit before `measure` resolves.
  const clientBefore = sumOf(processorTime([process.pid]));
  const machineBefore = machineTime();
  const measured: Measurement = await work.measure(server, seconds);
  const machineAfter = machineTime();
  const clientSeconds = sumOf(processorTime([process.pid])) - clientBefore;
  const pids = await server.parts();
  const perOperation = (used: number): number => (used * 1e6) / measured.operations;
  let usedSeconds = clientSeconds;
  const parts = [...timeByPart(before, readTimes(pids))].map(([part, used]): RoleUsage => {
    usedSeconds += sumOf(used);
    return {
      part,
      userUs: perOperation(used.userSeconds),
      systemUs: perOperation(used.systemSeconds),
      memoryMiB: memoryMiB(pids.get(part) ?? []),
    };
  });
  const busySeconds = machineAfter.busySeconds - machineBefore.busySeconds;
  const totalSeconds = machineAfter.totalSeconds - machineBefore.totalSeconds;
  const othersShare = work.sinceStart ? 0 : Math.max(0, (busySeconds - usedSeconds) / totalSeconds);
  return { ...measured, round, parts, clientUs: perOperation(clientSeconds), othersShare };
}

/** Rotates the list of systems in each round, so that no system is always measured first. */
const rotateSystems = (systems: readonly System[], round: number): readonly System[] => {
  const first = (round - 1) % systems.length;
  return [...systems.slice(first), ...systems.slice(0, first)];
};

export async function run(groups: readonly Group[], options: RunOptions): Promise<Outcome> {
  const samples = new Map<string, Sample[]>();
  const failures: string[] = [];
  const keyOf = (group: Group, work: Workload, system: System): string =>
    `${group.name}/${work.name}/${system.name}`;

  const worksOf = (group: Group, system: System): readonly Workload[] =>
    group.works.filter(({ systems }) => systems?.includes(system.name) !== false);

  const runSystem = async (group: Group, system: System, round: number): Promise<void> => {
    const server = await system.start();
    try {
      for (const work of worksOf(group, system)) {
        const measured = await sample(work, server, (work.times ?? 1) * options.seconds, round);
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
    const failed = new Set<System>();
    // If a system fails, the report names it, and the other systems are still measured.
    const attempt = async (system: System, action: () => Promise<void> | undefined): Promise<void> => {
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
      group.systems.flatMap((system): Result[] => {
        const own = samples.get(keyOf(group, work, system));
        return own ? [{ group: group.name, work: work.name, system: system.name, samples: own }] : [];
      }),
    ),
  );
  return { results, failures };
}
