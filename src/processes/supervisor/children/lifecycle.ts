/**
 * The lifecycle of a process across restarts, as a state machine. Pure: the clock is an argument.
 *
 *     down ──spawned──▶ starting ──ready──▶ ready ◀──pause, resume──▶ paused
 *      ▲                   │                  │                          │
 *      └──────exited───────┴──────────────────┴──────────────────────────┘
 *
 * A process that exits is restarted, unless it was told to stay down. The first restart is immediate, because the
 * cluster tolerates one fault less while a replica is down. Further restarts wait twice as long each time, so that a
 * process that keeps crashing does not overload the machine. A process whose start cannot succeed, or that exits
 * several times during startup, has `failed` and is not restarted: endless retries would hide that an operator has to
 * look.
 */
import type { ClusterStatus } from "../../../protocol/process.ts";

export type LifecycleState = ClusterStatus["processes"][number]["life"];

export interface Lifecycle {
  readonly state: LifecycleState;
  /** Whether the process is restarted when it exits. */
  readonly desired: "running" | "down";
  /** How often the process has been restarted after an exit, in total. */
  readonly restarts: number;
  /** When the process became ready. Undefined while it is still starting. */
  readonly readyAtMs: number | undefined;
  /** Why the process cannot start, according to its own report. */
  readonly failure: string | undefined;
  /** The delay before the next restart. */
  readonly delayMs: number;
  /** The number of consecutive exits before the process was ready. */
  readonly exitsBeforeReady: number;
}

export const restartTimes = {
  backoffFirstMs: 100,
  backoffMaxMs: 5_000,
  /**
   * A process that has been ready for this long counts as stable: after its next exit, it is restarted without delay.
   */
  stableAfterMs: 10_000,
  exitsBeforeReadyMax: 5,
} as const;

const initialExitCounters = { delayMs: 0, exitsBeforeReady: 0 } as const;

export const neverStarted: Lifecycle = {
  state: "down",
  desired: "running",
  restarts: 0,
  readyAtMs: undefined,
  failure: undefined,
  ...initialExitCounters,
};

export function afterSpawn(lifecycle: Lifecycle): Lifecycle {
  return { ...lifecycle, state: "starting", desired: "running", readyAtMs: undefined, failure: undefined };
}

export function afterReady(lifecycle: Lifecycle, nowMs: number): Lifecycle {
  return { ...lifecycle, state: "ready", readyAtMs: nowMs, failure: undefined };
}

/** Records that an operator has asked to start the process. This resets its restart delay and its count of exits. */
export function afterStartRequest(lifecycle: Lifecycle): Lifecycle {
  return { ...lifecycle, desired: "running", ...initialExitCounters };
}

/**
 * Whether the process has exited three times in a row, each time during or soon after startup, and is still being
 * restarted.
 */
export function isCrashLooping({ state, desired, readyAtMs, delayMs }: Lifecycle, nowMs: number): boolean {
  if (desired === "down" || state === "failed" || delayMs < 4 * restartTimes.backoffFirstMs) return false;
  return state === "down" || nowMs - (readyAtMs ?? nowMs) < restartTimes.stableAfterMs;
}

/** Records an exit. The result's `restartInMs` is the delay before the next start, or `null` if the process is not restarted. */
export function afterExit(
  lifecycle: Lifecycle,
  nowMs: number,
): { readonly lifecycle: Lifecycle; readonly restartInMs: number | null } {
  if (lifecycle.desired === "down") return { lifecycle: { ...lifecycle, state: "down" }, restartInMs: null };
  const { readyAtMs } = lifecycle;
  const exitsBeforeReady = readyAtMs === undefined ? lifecycle.exitsBeforeReady + 1 : 0;
  if (lifecycle.failure !== undefined || exitsBeforeReady >= restartTimes.exitsBeforeReadyMax) {
    return { lifecycle: { ...lifecycle, state: "failed" }, restartInMs: null };
  }
  const wasStable = readyAtMs !== undefined && nowMs - readyAtMs >= restartTimes.stableAfterMs;
  const restartInMs = wasStable ? 0 : lifecycle.delayMs;
  const doubledMs = Math.max(restartInMs * 2, restartTimes.backoffFirstMs);
  const delayMs = Math.min(doubledMs, restartTimes.backoffMaxMs);
  const restarts = lifecycle.restarts + 1;
  return { lifecycle: { ...lifecycle, state: "down", restarts, delayMs, exitsBeforeReady }, restartInMs };
}
