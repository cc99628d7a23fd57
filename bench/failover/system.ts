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
  "host-stopped": { title: "host stopped", every: 1 },
  "host-drained": { title: "host drained and stopped", every: 1 },
  "host-killed": { title: "host killed", every: 1 },
} as const;
export type Fault = keyof typeof faults;

const onThreeHosts = ["killed", "stopped", "host-stopped", "host-drained", "host-killed"] as const;
/** The logs by the names that `--log` takes, and their faults. The embedded log runs on one host. */
export const logs = {
  embedded: { title: "embedded", faults: ["none", "killed", "stopped", "paused", "frontend", "hand-back"] },
  etcd: { title: "etcd", faults: onThreeHosts },
  postgres: { title: "PostgreSQL", faults: onThreeHosts },
} as const;
export type Log = keyof typeof logs;

export interface FailoverSystem {
  /** `settle` may change it. */
  readonly target: Target;
  /** Waits until the system is ready for the fault. No client runs meanwhile. */
  settle(fault: Fault): Promise<void>;
  /** Injects the fault while clients run, and resolves when the system has recovered, or has failed over if it has `recover`. */
  inject(fault: Fault): Promise<FaultWindow>;
  /** Starts what the fault has left stopped. No client runs meanwhile. */
  recover?(): Promise<void>;
  /** The ids of all stored orders. Resolves to `undefined` if the system's orders cannot carry an id. */
  storedIds(): Promise<readonly string[] | undefined>;
  close(): Promise<void>;
}
