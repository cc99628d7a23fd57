/** One process plays all buyers, so its open files and its processor time can run out before the market's do. */
import { httpLimits } from "../../src/api/http/request/limits.ts";
import type { RehearsalOptions } from "./options.ts";

/** File descriptors for everything but the buyers' connections. */
const reservedFiles = 256;
/** The minimum limit on open files with which a market can run. */
const copyFilesMin = 320;
/** Buyers must be able to open more connections than a front-end serves, or they would never meet its limit. */
const extraConnections = httpLimits.connectionsRefusedAtOnce;
/** A second counts as saturated if the event loop was busy for more than this share of it. */
const saturatedShare = 0.9;

export interface FileBudget {
  /** How many connections the buyers may have to each front-end. */
  readonly connections: number;
  /** A lower limit on the copy's open files, if its front-ends could keep more connections than the buyers. */
  readonly copyFilesMax: number | undefined;
}

/** `filesMax`: this process's limit on open files, if it has one. */
export function fileBudget(
  { buyers, frontends }: Pick<RehearsalOptions, "buyers" | "frontends">,
  filesMax = Number.POSITIVE_INFINITY,
): FileBudget {
  const most = httpLimits.connections + extraConnections;
  const connections = Math.min(most, Math.max(8, Math.floor((filesMax - reservedFiles) / frontends)));
  const isShort = connections < Math.min(most, buyers / frontends);
  const lowered = Math.min(filesMax, Math.max(copyFilesMin, connections + httpLimits.reservedFiles));
  return { connections, copyFilesMax: isShort ? lowered : undefined };
}

/** Returns a function that tells for how many seconds this process has been saturated. `ended` stops the sampling. */
export function watchSaturation(ended: AbortSignal): () => number {
  let saturatedMs = 0;
  let last = performance.eventLoopUtilization();
  const timer = setInterval(() => {
    const { utilization, active, idle } = performance.eventLoopUtilization(last);
    if (utilization > saturatedShare) saturatedMs += active + idle;
    last = performance.eventLoopUtilization();
  }, 1_000).unref();
  ended.addEventListener("abort", () => clearInterval(timer));
  return () => Math.round(saturatedMs / 1_000);
}
