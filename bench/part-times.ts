/** The processor time that each part of a system used between two readings. */
import { type ProcessorTime, processorTime } from "./processes.ts";

/** What a process has used since it started, and its task at the moment. */
export interface Reading extends ProcessorTime {
  readonly pid: number;
  readonly part: string;
}

export function readTimes(parts: ReadonlyMap<string, readonly number[]>): readonly Reading[] {
  return [...parts].flatMap(([part, pids]) => pids.map((pid) => ({ pid, part, ...processorTime([pid]) })));
}

/**
 * A process counts for the task that it has in the end: a follower may have become the leader. One that has ended
 * counts for the task that it had. Linux adds all its time to its parent's, so the parts are only right if both
 * have the same task, as in PostgreSQL. The sum is always right.
 */
export function timeByPart(
  before: readonly Reading[],
  after: readonly Reading[],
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
