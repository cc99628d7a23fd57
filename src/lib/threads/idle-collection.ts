/**
 * Gives a thread's garbage back to the operating system once the thread is idle. Without its memory reducer
 * (layout.ts), V8 collects only while a thread allocates, so after a load peak each heap would keep its largest size.
 *
 * Only a stop-the-world collection unmaps the free pages, and it takes about 3 ms for each MiB of live objects.
 * A long pause would delay an order, or cause an election. So an incremental collection first shows how much is live.
 *
 * The stop-the-world collection also discards the compiled code that refers to unused object shapes, which is most of a
 * load peak's. The thread is then as slow as after its start, so a short lull must not count as idleness.
 */
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { measureMemory, runInNewContext } from "node:vm";
import { withoutWarnings } from "./without-warnings.ts";

const mebibyte = 2 ** 20;

/** A thread is idle if it has worked for less than this share of a period, `idlePeriodsMin` times in a row. */
const idleUtilizationMax = 0.05;
const idlePeriodsMin = 5;
/** Each thread picks a random period, so that the replicas do not pause together. */
const periodMs = { min: 9_000, spread: 700 } as const;
/** A heap that has changed by less since the last collection is not worth a pause. Shrinking counts too, because V8 keeps the freed pages mapped. */
const changeBytesMin = 8 * mebibyte;
/** A thread with more live objects gets no stop-the-world collection. */
const liveBytesMax = 48 * mebibyte;
/** V8 collects before a heap has grown fourfold, so a larger one had too many live objects at its last collection. */
const usedBytesMax = 4 * liveBytesMax;

/** The memory that the heap and its buffers occupy. */
function footprintBytes(): number {
  const { total_physical_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
  return heapBytes + bufferBytes;
}

/** The size of the objects that a collection may have to move, including garbage. */
const oldSpaceBytes = (): number =>
  getHeapSpaceStatistics().find(({ space_name: name }) => name === "old_space")?.space_used_size ??
  Number.POSITIVE_INFINITY;

/** Node has no other way to start an incremental collection. */
const collectIncrementally = (): Promise<unknown> =>
  withoutWarnings(() => measureMemory({ execution: "eager" }));

/**
 * Collects what a process's start has left, without stopping the thread. V8 lets the heap grow to twice what was live
 * at its last collection. If that collection saw the 170 MiB that a replica needs only to load a peak's ended holds,
 * the process would take as much again.
 */
export async function collectAfterStart(): Promise<void> {
  if (oldSpaceBytes() > liveBytesMax) await collectIncrementally();
}

/**
 * Runs one collection at most, and resolves to whether nothing more can be given back. A load peak can begin during the
 * incremental collection, so the stop-the-world collection waits for a further idle period.
 */
async function collectGarbage(mayStopThread: boolean): Promise<boolean> {
  if (oldSpaceBytes() > liveBytesMax) {
    if (oldSpaceBytes() <= usedBytesMax) await collectIncrementally();
    return oldSpaceBytes() > liveBytesMax;
  }
  if (!mayStopThread) return false;
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")({ type: "major", execution: "sync", flavor: "last-resort" });
  return true;
}

/** Call it once in each thread that runs for long. It does not keep the thread alive. Returns a function that stops it. */
export function collectWhenIdle(
  everyMs: number = periodMs.min + Math.random() * periodMs.spread,
): () => void {
  let periodStart = performance.eventLoopUtilization();
  let collectedBytes = 0;
  let idlePeriods = 0;
  async function endPeriod(): Promise<void> {
    const isIdle = performance.eventLoopUtilization(periodStart).utilization < idleUtilizationMax;
    idlePeriods = isIdle ? idlePeriods + 1 : 0;
    const isDue =
      idlePeriods >= idlePeriodsMin - 1 && Math.abs(footprintBytes() - collectedBytes) >= changeBytesMin;
    if (isDue && (await collectGarbage(idlePeriods >= idlePeriodsMin))) collectedBytes = footprintBytes();
    periodStart = performance.eventLoopUtilization();
    timer.refresh();
  }
  const timer = setTimeout(() => void endPeriod(), everyMs).unref();
  return () => clearTimeout(timer);
}
