/**
 * Timestamps by which events of different processes can be sorted. All processes of a machine share its
 * monotonic clock, which is never set. The supervisor alone converts these times to Unix time for display, so the
 * conversion does not change their order.
 */

/** Reads the monotonic clock, in fractional milliseconds. Readings are comparable between all processes of one machine. */
export function monotonicMs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1_000 + nanoseconds / 1e6;
}

/** Smaller differences between the clocks are ignored, because `Date.now()` returns whole milliseconds. */
const driftToleranceMs = 5;

export class EventClock {
  #offsetMs = Date.now() - monotonicMs();

  /** Convert a monotonic time to Unix milliseconds. Follows the wall clock if that was set since the last call. */
  unixMs(reading: number): number {
    const offsetMs = Date.now() - monotonicMs();
    if (Math.abs(offsetMs - this.#offsetMs) > driftToleranceMs) this.#offsetMs = offsetMs;
    return Math.round((reading + this.#offsetMs) * 1_000) / 1_000;
  }
}
