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
 * Returns the processor time used between two readings, summed by role. Each process counts under its role at the
 * second reading, because a follower may have become the leader.
 *
 * Linux adds an exited process's time to its parent's. The total is still right, but the split by role is right only if
 * both have the same role, as in PostgreSQL.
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
