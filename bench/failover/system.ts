/** The faults of the failover benchmark, and what it needs from a system that suffers them. */
import type { Target } from "./client.ts";
import type { FaultWindow } from "./sample.ts";

/** The faults by the names that `--only` takes. Each is injected once in `every` rounds. */
export const faults = {
  none: { title: "none", every: 3 },
  killed: { title: "leader killed", every: 1 },
  stopped: { title: "leader stopped", every: 1 },
  paused: { title: "leader paused", every: 3 },
  frontend: { title: "front-end killed", every: 3 },
  "hand-back": { title: "replica returns", every: 5 },
} as const;
export type Fault = keyof typeof faults;

export interface FailoverSystem {
  readonly target: Target;
  /** Waits until the system is ready for the fault. No client runs meanwhile. */
  settle(fault: Fault): Promise<void>;
  /** Injects the fault while clients run, and resolves when the system has recovered. */
  inject(fault: Fault): Promise<FaultWindow>;
  /** The ids of all stored orders. Resolves to `undefined` if the system's orders cannot carry an id. */
  storedIds(): Promise<readonly string[] | undefined>;
  close(): Promise<void>;
}
