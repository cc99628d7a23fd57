/** Computes the processor time that each role of a system (leader, followers, and so on) used between two readings. */
import { type ProcessorTime, processorTime } from "./processes.ts";

/** The processor time of a process since it started, and its current role. */
export interface ProcessReading extends ProcessorTime {
  readonly pid: number;
  readonly part: string;
}

export function readProcessorTimes(parts: ReadonlyMap<string, readonly number[]>): readonly ProcessReading[] {
  return [...parts].flatMap(([part, pids]) => pids.map((pid) => ({ pid, part, ...processorTime([pid]) })));
}

/**
 * Sums the processor time between two readings by role. A process counts under its latest role, because a follower may
 * have become the leader. Linux adds an exited process's time to its parent's, so the split by role is only right if
 * parent and child have the same role, as in PostgreSQL. The total is always right.
 */
export function sumProcessorTimeByRole(
  before: readonly ProcessReading[],
  after: readonly ProcessReading[],
): ReadonlyMap<string, ProcessorTime> {
  const used = new Map<string, ProcessorTime>();
  const add = (part: string, time: ProcessorTime, sign: 1 | -1): void => {
    const sum = used.get(part);
    used.set(part, {
      userSeconds: (sum?.userSeconds ?? 0) + sign * time.userSeconds,
      systemSeconds: (sum?.systemSeconds ?? 0) + sign * time.systemSeconds,
    });
  };
  const lastPart = new Map(after.map(({ pid, part }) => [pid, part]));
  for (const reading of after) add(reading.part, reading, 1);
  for (const reading of before) add(lastPart.get(reading.pid) ?? reading.part, reading, -1);
  return used;
}
