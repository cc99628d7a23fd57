/** Messages between `bazaar sim` and its worker processes. */
import type { Operation } from "../../check/history.ts";
import type { ProvenViolation } from "./course-violations.ts";

/** The classes of faults under which the failures of the published protocol are counted apart. */
export const faultModels = {
  assumed: "replicas crash, but a leader only before an order or after it has notified all replicas",
  crashes: "replicas crash at any moment",
  partitions: "replicas are paused and cut off, but none crashes",
} as const;
export type FaultModel = keyof typeof faultModels;

export interface Task {
  readonly seed: number;
  /** Virtual milliseconds until the fault phase ends. */
  readonly ms: number;
  readonly faults: boolean;
  /** Print the trace. */
  readonly traced: boolean;
  /** `engine`: with the log on an external engine. `course`: the published protocol instead of our own system. */
  readonly log?: "engine" | "course";
  /** Restricts the faults of the published protocol. */
  readonly model?: FaultModel | undefined;
}

/** The result of a history without violations. */
export interface Verdict {
  /** Hash of all events in order: the same seed always gives the same hash. */
  readonly hash: number;
  readonly steps: number;
  readonly operations: number;
  readonly orders: number;
  /** The longest time between two answered orders, in virtual milliseconds. */
  readonly gapMs: number;
}

export type TaskResult = {
  readonly seed: number;
  readonly counts: readonly (readonly [situation: string, times: number])[];
  /** Processor time in milliseconds. */
  readonly cpuMs: number;
} & (
  | { readonly kind: "ok"; readonly verdict: Verdict }
  | {
      readonly kind: "broken";
      readonly message: string;
      readonly history: readonly Operation[];
      /** Proven violations of the published protocol. */
      readonly violations?: readonly ProvenViolation[];
    }
);
