/** Scheduling priority of worker threads. */
import { readlinkSync } from "node:fs";
import { setPriority } from "node:os";

/**
 * Lower the priority of the calling thread, so that other threads and processes run first. Linux has priorities per
 * thread, and `/proc/thread-self` gives the thread's id. No effect on other systems.
 */
export function lowerThreadPriority(): void {
  try {
    setPriority(Number(readlinkSync("/proc/thread-self").split("/").at(-1)), 10);
  } catch {
    // This is not Linux, or the change is not permitted. The thread keeps its priority.
  }
}
