/**
 * A rate limiter shared by all simulated clients: it grants one time slot every 1/rate seconds. After a stall, it drops
 * the missed slots except for one, so that a recovering service does not get a burst.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { ClockNs } from "../../src/client/clock.ts";

export function createPacer(perSecond: number, clock: ClockNs) {
  const intervalNs = 1e9 / perSecond;
  let nextNs: number = clock();

  /** Reserves the next time slot, and returns its time in nanoseconds. */
  function reserve(nowNs: number): number {
    // Make up for a timer that fired a few milliseconds late, but not for a longer stall, which would cause a burst.
    const at = Math.max(nextNs, nowNs - Math.max(intervalNs, maxCatchUpNs));
    nextNs = at + intervalNs;
    return at;
  }

  return {
    reserve,

    /** Waits until the caller's time slot has come, or `signal` is aborted. */
    async waitForSlot(signal: AbortSignal): Promise<void> {
      const now = clock();
      const waitMs = (reserve(now) - now) / 1e6;
      if (waitMs > 0.5) await sleep(waitMs, undefined, { signal }).catch(() => undefined);
    },
  };
}
export type Pacer = ReturnType<typeof createPacer>;

/**
 * If a timer fires late, the rate limiter catches up by granting the next slots early. It makes up for at most this
 * much lost time, or one slot interval if that is longer.
 */
const maxCatchUpNs = 5e6;
