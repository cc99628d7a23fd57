/** Processor time and memory of processes, from Linux's /proc. */
import { readdirSync, readFileSync } from "node:fs";

export interface ProcessorTime {
  readonly userSeconds: number;
  /** The time spent in the kernel: sockets, files, scheduling. */
  readonly systemSeconds: number;
}

/** proc(5) counts in clock ticks of 10 ms. */
const ticksPerSecond = 100;

/**
 * Reads /proc/PID/stat, and returns its fields starting with the third. Returns `undefined` if the process has exited.
 */
function readStatFields(pid: number | `${number}/task/${number}`): readonly string[] | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
    return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  } catch {
    return undefined;
  }
}

/** Returns the pids of the root process and all its descendants. */
export function processTree(root: number): readonly number[] {
  const children = new Map<number, number[]>();
  for (const name of readdirSync("/proc")) {
    const parent = /^\d+$/.test(name) ? readStatFields(Number(name))?.[1] : undefined;
    if (parent === undefined) continue;
    const siblings = children.get(Number(parent));
    if (siblings === undefined) children.set(Number(parent), [Number(name)]);
    else siblings.push(Number(name));
  }
  const tree = [root];
  for (const pid of tree) tree.push(...(children.get(pid) ?? []));
  return tree;
}

/** Returns the total processor time used so far by these processes and by their exited children. */
export function processorTime(pids: readonly number[]): ProcessorTime {
  let [user, system] = [0, 0];
  for (const pid of pids) {
    const fields = readStatFields(pid) ?? [];
    user += Number(fields[11] ?? 0) + Number(fields[13] ?? 0);
    system += Number(fields[12] ?? 0) + Number(fields[14] ?? 0);
  }
  return { userSeconds: user / ticksPerSecond, systemSeconds: system / ticksPerSecond };
}

/** Returns the sum of both parts of `processorTime`. */
export function processorSeconds(pids: readonly number[]): number {
  const { userSeconds, systemSeconds } = processorTime(pids);
  return userSeconds + systemSeconds;
}

/** Returns the processor time of this process's children that have exited. */
export function endedChildrenSeconds(): number {
  const fields = readStatFields(process.pid) ?? [];
  return (Number(fields[13] ?? 0) + Number(fields[14] ?? 0)) / ticksPerSecond;
}

/** Returns the processor time used so far by the main thread of a process. */
export function mainThreadSeconds(pid: number): number {
  const fields = readStatFields(`${pid}/task/${pid}`) ?? [];
  return (Number(fields[11] ?? 0) + Number(fields[12] ?? 0)) / ticksPerSecond;
}

/**
 * Returns the total memory of these processes. Pages that several processes share count once. `Pss_Anon` leaves out
 * mapped files, which the kernel can evict.
 */
export function memoryMiB(pids: readonly number[], field: "Pss" | "Pss_Anon" = "Pss"): number {
  let kibibytes = 0;
  for (const pid of pids) {
    try {
      const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, "latin1");
      kibibytes += Number(new RegExp(`^${field}: +(\\d+)`, "m").exec(rollup)?.[1] ?? 0);
    } catch {
      // The process has exited.
    }
  }
  return kibibytes / 1_024;
}

/**
 * Returns the busy and total time of all processors since boot. Time stolen by other virtual machines counts as busy.
 */
export function readMachineProcessorTime(): { readonly busySeconds: number; readonly totalSeconds: number } {
  const line = readFileSync("/proc/stat", "latin1").split("\n", 1)[0] ?? "";
  // The columns are user, nice, system, idle, iowait, irq, softirq and steal.
  const ticks = line.trim().split(/\s+/).slice(1, 9).map(Number);
  const total = ticks.reduce((sum, n) => sum + n, 0);
  const idle = (ticks[3] ?? 0) + (ticks[4] ?? 0);
  return { busySeconds: (total - idle) / ticksPerSecond, totalSeconds: total / ticksPerSecond };
}
