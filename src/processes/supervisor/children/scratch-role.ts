/**
 * Runs a temporary second replica, catalog or front-end inside a process. It serves a throwaway ("scratch") market that
 * is used to warm up the code. Its events and metrics are discarded.
 */
import { unavailableFailure } from "../../../lib/failure.ts";
import type { ProcessHost, RunningProcess } from "../../../protocol/process.ts";

export interface ScratchRole {
  readonly started: Promise<unknown>;
  /** Stops the role, even if it is still starting. Rejects if the role has failed. */
  stop(): Promise<void>;
}

/**
 * Starts a replica, catalog or front-end for the throwaway market that warms up the code. A fatal error in it stops
 * only that service, and not the whole process.
 */
export function startScratchRole(start: (host: ProcessHost) => Promise<RunningProcess>): ScratchRole {
  const stopping = new AbortController();
  const outcome = Promise.withResolvers<void>();
  const started = start({
    watched: false,
    stopSignal: stopping.signal,
    emit() {},
    fatal(error) {
      outcome.reject(error);
      stopping.abort();
    },
    cluster: () =>
      Promise.reject(
        unavailableFailure(
          "No status is available, because this is a temporary market that only warms up the code at startup.",
        ),
      ),
    metrics: async () => [],
  });
  stopping.signal.addEventListener("abort", () => {
    started.then((role) => role.stop()).then(outcome.resolve, outcome.reject);
  });
  // Avoid an unhandled rejection: `stop` reports the failure later.
  outcome.promise.catch(() => {});
  return {
    started,
    stop() {
      stopping.abort();
      return outcome.promise;
    },
  };
}
