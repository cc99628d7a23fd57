/** Limits a scrub's share of the processor, and lets another thread stop it. */
import { unavailableFailure } from "../../../lib/failure.ts";

/** A scrub calls this between its transactions. It may throw to end the scrub, and may rest unless `isUrgent`. */
export type Pace = (isUrgent?: boolean) => void;

export interface ScrubControl {
  readonly isPaced: boolean;
  /** One integer in shared memory. The scrub stops once it is not 0. */
  readonly stopFlag: Int32Array;
}

/** A paced scrub takes about a quarter of a core. */
const workMs = 10;
const restMs = 30;

export function createPace({ isPaced, stopFlag }: ScrubControl): Pace {
  let restedAtMs = performance.now();
  return (isUrgent = false) => {
    if (isPaced && !isUrgent && performance.now() - restedAtMs >= workMs) {
      Atomics.wait(stopFlag, 0, 0, restMs);
      restedAtMs = performance.now();
    }
    if (Atomics.load(stopFlag, 0) !== 0)
      throw unavailableFailure("the scrub gave way to other work, such as a shutdown or a state copy");
  };
}
