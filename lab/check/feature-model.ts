/**
 * What a feature's `model.ts` infers from a history, for use by both the position-based and the linearizability
 * checker. Like the checkers, a model imports nothing from src/ except src/lib.
 */
import type { Recording } from "./history.ts";
import type { Contradiction, MergedRequests, MergedWrite } from "./requests.ts";
import type { SequentialObject } from "./sequential-object.ts";

export interface FeatureInferences {
  /**
   * Writes that the market may have made without a request, such as expiries of holds. A write's `start` is its
   * earliest possible time. Its `end` and its operation's position come from an answer that reveals the write. Without
   * such an answer, `end` is infinite and the position is absent.
   */
  readonly unrequested: readonly MergedWrite[];
  /** Answers that contradict each other, whatever the order of events. */
  readonly contradictions: readonly Contradiction[];
  /** Groups of items that must be checked together, each with a sequential model of the whole group. */
  readonly objects: readonly SequentialObject[];
}

export type FeatureModel = (history: Recording, requests: MergedRequests) => Partial<FeatureInferences>;
