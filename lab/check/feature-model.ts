/** What a feature's `model.ts` adds to both checkers. Like them, it imports nothing of the product but src/lib. */
import type { Recording } from "./history.ts";
import type { Contradiction, Requests, Write } from "./requests.ts";
import type { SequentialObject } from "./sequential-object.ts";

export interface Inferences {
  /**
   * Writes that the market may have made without a request, such as expiries. `start` is the earliest possible time.
   * `end` and the position of `operation` come from an answer that shows the write, and are infinite or absent without
   * such an answer.
   */
  readonly unrequested: readonly Write[];
  /** Answers that contradict each other, whatever the order of events. */
  readonly contradictions: readonly Contradiction[];
  /** Parts of the market that the feature models as a whole. */
  readonly objects: readonly SequentialObject[];
}

export type FeatureModel = (history: Recording, requests: Requests) => Partial<Inferences>;
