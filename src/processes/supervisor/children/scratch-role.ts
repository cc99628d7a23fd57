/**
 * A second role that a process runs temporarily, to serve the scratch market used for warming up. Its events and
 * metrics are discarded.
 */
import { OperatingFailure } from "../../../lib/failure.ts";
import type { ProcessHost, RunningProcess } from "../../../protocol/process.ts";

export interface ScratchRole {
  readonly started: Promise<unknown>;
  /** Stops the role, even if it is still starting. Rejects if the role has failed. */
  stop(): Promise<void>;
}

/** Starts a role for the warm-up's scratch market. A fatal error in it stops only this role, and not the process. */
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
    cluster: () => Promise.reject(new OperatingFailure("unavailable", "A scratch market has no status.")),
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
