/**
 * Timestamps for sorting the events of different processes. All processes on a machine share its monotonic clock, which
 * never jumps. Only the supervisor converts these timestamps to Unix time for display, so the conversion preserves
 * their order.
 */

/** Reads the monotonic clock, in fractional milliseconds. Readings are comparable between all processes of one machine. */
export function monotonicMs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1_000 + nanoseconds / 1e6;
}

/**
 * The offset between the wall clock and the monotonic clock jitters, because `Date.now()` returns whole milliseconds.
 * Changes up to this size are ignored.
 */
const driftToleranceMs = 5;

export class EventClock {
  #offsetMs = Date.now() - monotonicMs();

  /**
   * Converts a monotonic timestamp to Unix milliseconds. If the wall clock was adjusted since the last call, the result
   * uses the new time.
   */
  unixMs(reading: number): number {
    const offsetMs = Date.now() - monotonicMs();
    if (Math.abs(offsetMs - this.#offsetMs) > driftToleranceMs) this.#offsetMs = offsetMs;
    return Math.round((reading + this.#offsetMs) * 1_000) / 1_000;
  }
}
