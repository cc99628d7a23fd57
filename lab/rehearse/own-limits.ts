/**
 * Detects and works around the limits of the rehearsal's own process. It simulates all buyers, so it can run out of
 * file descriptors or CPU time before the market does.
 */
import { httpLimits } from "../../src/api/http/request/limits.ts";
import type { RehearsalOptions } from "./options.ts";

/** File descriptors for everything but the buyers' connections. */
const reservedFiles = 256;
/** The minimum limit on open files with which a market can run. */
const minMarketOpenFiles = 320;
/**
 * How many connections the simulated buyers may open beyond a front-end's limit, so that the rehearsal can actually hit
 * that limit.
 */
const extraConnections = httpLimits.connectionsRefusedAtOnce;
/** A second counts as saturated if the event loop was busy for more than this share of it. */
const saturationThreshold = 0.9;

export type FileBudget = ReturnType<typeof computeFileBudget>;

/**
 * Divides this process's file descriptors among the front-ends. `filesMax` is its limit on open files, if it has one.
 */
export function computeFileBudget(
  { buyers, frontends }: Pick<RehearsalOptions, "buyers" | "frontends">,
  filesMax = Number.POSITIVE_INFINITY,
) {
  const most = httpLimits.connections + extraConnections;
  /** How many connections the buyers may have to each front-end. */
  const connections = Math.min(most, Math.max(8, Math.floor((filesMax - reservedFiles) / frontends)));
  const isShort = connections < Math.min(most, buyers / frontends);
  const lowered = Math.min(filesMax, Math.max(minMarketOpenFiles, connections + httpLimits.reservedFiles));
  return {
    connections,
    /**
     * A lower open-file limit (`ulimit -n`) for the market under rehearsal. It is set only if the simulated buyers cannot
     * open as many connections as the front-ends would otherwise accept.
     */
    copyFilesMax: isShort ? lowered : undefined,
  };
}

/**
 * Samples this process's event loop utilization until `ended` is aborted. Returns a function that gives the number of
 * seconds so far in which the loop was saturated.
 */
export function watchSaturation(ended: AbortSignal): () => number {
  let saturatedMs = 0;
  let last = performance.eventLoopUtilization();
  const timer = setInterval(() => {
    const { utilization, active, idle } = performance.eventLoopUtilization(last);
    if (utilization > saturationThreshold) saturatedMs += active + idle;
    last = performance.eventLoopUtilization();
  }, 1_000).unref();
  ended.addEventListener("abort", () => clearInterval(timer));
  return () => Math.round(saturatedMs / 1_000);
}
