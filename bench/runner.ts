/** Runs groups of benchmarks. The systems take turns in every round, so that a slow period of the machine affects them all. */
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../lab/harness/wait.ts";
import type { BenchmarkResult, Measurement, RoleUsage, RoundSample } from "./measurement.ts";
import { formatSignificant } from "./numbers.ts";
import { readProcessorTimes, sumProcessorTimeByRole } from "./part-times.ts";
import { memoryMiB, type ProcessorTime, processorSeconds, readMachineProcessorTime } from "./processes.ts";
import type { BenchmarkGroup } from "./scenarios.ts";
import type { BenchmarkSystem, Server } from "./servers.ts";
import { isStored, type Workload } from "./works.ts";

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

const storedPollMs = 400;
/** The share of one processor that a market uses at most while it has nothing to do. */
const idleShareMax = 0.12;
/** A system is quiet once it uses less than `busySeconds` of processor time in one window. */
const quiet = { windowMs: 100, busySeconds: 0.025, windowsMax: 30 } as const;

/** Resolves to false if the processes stay busy. */
async function waitUntilQuiet(pids: readonly number[]): Promise<boolean> {
  for (let i = 0; i < quiet.windowsMax; i++) {
    const before = processorSeconds(pids);
    await sleep(quiet.windowMs);
    if (processorSeconds(pids) - before < quiet.busySeconds) return true;
  }
  return false;
}

/**
 * Waits for the work that a server has deferred, which would otherwise slow down the next system's turn. Resolves to its
 * processor seconds. A market's metrics tell when it has finished, but answering for them is not part of the load. That
 * time is left out if the market was quiet. If a write begins during an answer, its first milliseconds are left out too.
 */
async function finishDeferredWork(
  server: Server,
  pids: readonly number[],
  indexPauseMs = 0,
): Promise<number> {
  const atStart = processorSeconds(pids);
  let metricsSeconds = 0;
  if (server.market !== undefined)
    await eventually("all databases to be complete", async () => {
      await sleep(storedPollMs - quiet.windowMs);
      const isQuiet = await waitUntilQuiet(pids);
      const before = processorSeconds(pids);
      const isComplete = await isStored(server);
      if (isQuiet) metricsSeconds += processorSeconds(pids) - before;
      return isComplete;
    });
  if (server.market !== undefined && indexPauseMs > 0) {
    // An idle market uses some time too, which is no part of the load.
    const isIdleSince = async (): Promise<boolean> => {
      const before = processorSeconds(pids);
      await sleep(indexPauseMs + storedPollMs);
      const usedSeconds = processorSeconds(pids) - before;
      const isIdle = usedSeconds < (idleShareMax * indexPauseMs) / 1_000;
      if (isIdle) metricsSeconds += usedSeconds;
      return isIdle;
    };
    await eventually("the index of changes to catch up", isIdleSince, 120_000);
  }
  await waitUntilQuiet(pids);
  return Math.max(0, processorSeconds(pids) - atStart - metricsSeconds);
}

/**
 * Runs a load, and charges it for deferred work: if that adds a tenth to the processor time, the load counts as a tenth
 * longer. The wait itself is not charged, because most of it is the pause between two writes.
 */
async function measureWithDeferredWork(
  work: Workload,
  server: Server,
  seconds: number,
  pids: readonly number[],
): Promise<Measurement & Pick<RoundSample, "deferredSeconds">> {
  const atStart = processorSeconds(pids);
  const measured = await work.measure(server, seconds);
  const atEnd = processorSeconds(pids);
  const deferred = await finishDeferredWork(server, pids, work.indexPauseMs);
  const deferredShare = atEnd > atStart ? deferred / (atEnd - atStart) : 0;
  const deferredSeconds = work.isLight ? 0 : deferredShare * measured.seconds;
  return { ...measured, seconds: measured.seconds + deferredSeconds, deferredSeconds };
}

async function measureSample(
  work: Workload,
  server: Server,
  seconds: number,
  round: number,
): Promise<RoundSample> {
  const before = work.sinceStart ? [] : readProcessorTimes(await server.parts());
  // Measure the load generators' processor time. They are children of this process and exit before `measure` resolves,
  // so Linux adds their time to this process's.
  const clientBefore = processorSeconds([process.pid]);
  const machineBefore = readMachineProcessorTime();
  const measured = work.isDuration
    ? await work.measure(server, seconds)
    : await measureWithDeferredWork(
        work,
        server,
        seconds,
        before.map(({ pid }) => pid),
      );
  const machineAfter = readMachineProcessorTime();
  const clientSeconds = processorSeconds([process.pid]) - clientBefore;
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

/** Lists the turns of all rounds. Every other round is reversed (ABBA), so that a drift in speed favours no system. */
function listTurns(
  systems: readonly BenchmarkSystem[],
  rounds: number,
): readonly (readonly [BenchmarkSystem, round: number])[] {
  return Array.from({ length: rounds }, (_, i) =>
    (i % 2 === 0 ? systems : systems.toReversed())
      .filter(({ isSecondary }) => !isSecondary || i < rounds / 2)
      .map((system) => [system, i + 1] as const),
  ).flat();
}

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

  const servers = new Map<BenchmarkSystem, Server>();
  const closeServers = async (): Promise<void> => {
    for (const server of servers.values()) await server.close();
    servers.clear();
  };

  /** Runs those of the workloads that apply to the system, which it starts if necessary. Resolves to the operations done. */
  const runTurn = async (
    group: BenchmarkGroup,
    works: readonly Workload[],
    system: BenchmarkSystem,
    round: number,
  ): Promise<number> => {
    let operations = 0;
    const server = servers.get(system) ?? (await system.start());
    servers.set(system, server);
    for (const work of worksOf(group, system).filter((own) => works.includes(own))) {
      const measured = await measureSample(
        work,
        server,
        Math.ceil((work.times ?? 1) * options.seconds),
        round,
      );
      operations += measured.operations;
      if (work.isWarmUp) continue;
      const key = keyOf(group, work, system);
      samples.set(key, [...(samples.get(key) ?? []), measured]);
      const value = work.isDuration
        ? `${formatSignificant(measured.seconds)} s`
        : `${formatSignificant(measured.operations / measured.seconds)}/s`;
      const errors = measured.errors > 0 ? `, ${measured.errors} errors` : "";
      options.log(`${group.name} ${round}  ${system.name}  ${work.title}  ${value}${errors}`);
    }
    return operations;
  };

  for (const group of groups) {
    const systems = group.systems.filter((system) =>
      worksOf(group, system).some(({ isWarmUp }) => !isWarmUp),
    );
    const failed = new Set<BenchmarkSystem>();
    // If a system fails, the report names it, and the other systems are still measured.
    const attempt = async (
      system: BenchmarkSystem,
      action: () => Promise<unknown> | undefined,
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
    // Warm-ups take turns too, because an idle Bazaar gives its memory back, and its compiled code with it.
    const warmUp = async (work: Workload): Promise<void> => {
      for (let done = 0; done < (work.operationsMin ?? 1);) {
        const counts: number[] = [];
        for (const system of systems)
          await attempt(system, async () => counts.push(await runTurn(group, [work], system, 0)));
        // If no system has done anything, the minimum is infinite, which ends the loop.
        done += Math.min(...counts.filter((count) => count > 0));
      }
    };
    try {
      for (const system of systems) await attempt(system, () => system.prepare?.());
      if (group.restarts === undefined) {
        for (const work of group.works.filter(({ isWarmUp }) => isWarmUp)) await warmUp(work);
        const turns = listTurns(systems, Math.ceil(options.rounds * (group.roundsShare ?? 1)));
        for (const work of group.works.filter(({ isWarmUp }) => !isWarmUp))
          for (const [system, round] of turns)
            await attempt(system, () => runTurn(group, [work], system, round));
      } else {
        for (const [system, round] of listTurns(systems, Math.min(options.rounds, group.restarts))) {
          await attempt(system, () => runTurn(group, group.works, system, round));
          await closeServers();
        }
      }
    } finally {
      await closeServers();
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
