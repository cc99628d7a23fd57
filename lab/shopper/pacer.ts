/**
 * A rate limiter shared by all simulated clients: it grants one time slot every 1/rate seconds. After a stall, it drops
 * the missed slots except for one, so that a recovering service does not get a burst.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { ClockNs } from "../../src/client/clock.ts";

export class Pacer {
  readonly #intervalNs: number;
  readonly #clock: ClockNs;
  #nextNs: number;

  constructor(perSecond: number, clock: ClockNs) {
    this.#intervalNs = 1e9 / perSecond;
    this.#clock = clock;
    this.#nextNs = clock();
  }

  /** Reserves the next time slot, and returns its time in nanoseconds. */
  reserve(nowNs: number): number {
    // Make up for a timer that fired a few milliseconds late, but not for a longer stall, which would cause a burst.
    const at = Math.max(this.#nextNs, nowNs - Math.max(this.#intervalNs, maxCatchUpNs));
    this.#nextNs = at + this.#intervalNs;
    return at;
  }

  /** Waits until the caller's time slot has come, or `signal` is aborted. */
  async waitForSlot(signal: AbortSignal): Promise<void> {
    const now = this.#clock();
    const waitMs = (this.reserve(now) - now) / 1e6;
    if (waitMs > 0.5) await sleep(waitMs, undefined, { signal }).catch(() => undefined);
  }
}

/**
 * If a timer fires late, the rate limiter catches up by granting the next slots early. It makes up for at most this
 * much lost time, or one slot interval if that is longer.
 */
const maxCatchUpNs = 5e6;
